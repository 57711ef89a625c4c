#include "model/properties/properties.h"

#include <array>

namespace model {
namespace {

using enum PropertyKind;

// Possible consequences of a violation.
constexpr char kSqlTwice[] = "the same SQL may run twice";
constexpr char kTwoAtOnce[] = "two executors may work on one database at once";
constexpr char kUnauthorized[] = "unauthorized SQL may run";
constexpr char kForgotten[] = "a run's outcome may be lost";
constexpr char kMisreported[] = "the status may misreport a run";
constexpr char kStuck[] = "a resource or its realm may be stuck forever";
constexpr char kNoPause[] = "the manager may retry in a hot loop";
constexpr char kUnforeseen[] = "a crash may leave an undocumented state";

// Most severe first.
constexpr absl::string_view kRisks[] = {kSqlTwice,    kTwoAtOnce, kUnauthorized, kForgotten,
                                        kMisreported, kStuck,     kNoPause,      kUnforeseen};

// In the order of enum Property.
constexpr std::array<PropertyInfo, kPropertyCount> kProperties = {{
    {"one-job-per-claim", kState, "one Job per mutating claim",
     "One claim has had more than one Job.", kSqlTwice},
    {"never-dispatched-twice", kWrite, "never dispatched twice",
     "A claim that may have been dispatched is dispatched again.", kSqlTwice},
    {"finalizer-before-claim", kState, "the finalizer is added before the claim",
     "A resource has a claim but no finalizer.", kForgotten},
    {"names-never-repeat", kTest, "Job names are unique", "Two claims reserve the same Job name.",
     kSqlTwice,
     "lifecycle/rules/names_rule_test.cc JobNameTest.ChangesWhenAnyOneOfItsInputsDoes "
     "JobNameTest.IsNotAmbiguousWhenTextMovesFromOnePartToTheNext "
     "OperationIdTest.ChangesWithTheFingerprintAndTheNonce"},
    {"snapshot-before-job", kWrite, "the admission snapshot is stored before the Job",
     "A Job is created that no stored snapshot describes.", kUnauthorized},
    {"all-before-the-mark", kWrite, "all prerequisites precede the dispatch mark",
     "A claim is marked as dispatched before its prerequisites are stored.", kSqlTwice},
    {"one-decision-one-dispatch", kState, "one dispatch per approval",
     "One approval authorized more than one Apply.", kUnauthorized},
    {"only-the-authorized-plan", kWrite, "only the authorized plan runs",
     "An outdated or unauthorized plan is used.", kUnauthorized},
    {"spent-before-marked", kState, "the approval is spent before the dispatch mark",
     "A claim is marked as dispatched before its approval is spent.", kSqlTwice},
    {"one-executor-per-realm", kState, "no two executors in one realm",
     "Two operations can change one database at once.", kTwoAtOnce},
    {"no-result-after-a-lost-lease", kWrite, "losing the Lease invalidates the result",
     "A result is recorded although the Lease was lost meanwhile.", kTwoAtOnce},
    {"lapse-by-own-watch", kWrite, "a takeover waits a full Lease duration",
     "A Lease is taken from its holder too early.", kTwoAtOnce},
    {"recorded-job-was-read-back", kWrite, "a recorded UID was confirmed",
     "A Job's UID is recorded without reading and validating the Job.", kSqlTwice},
    {"claim-or-record", kWrite, "a run has either a claim or a record",
     "A run has both a claim and a record, or neither.", kForgotten},
    {"dispatched-is-never-discarded", kWrite, "a dispatched claim is never discarded",
     "A claim is dropped although its Job may have run.", kSqlTwice},
    {"account-only-from-the-frame", kWrite, "an outcome comes only from the frame or summary",
     "An outcome is recorded without a valid frame or summary.", kMisreported},
    {"result-ends-its-claim", kState, "result and retirement are one write",
     "A result is stored while its claim is still active.", kForgotten},
    {"release-only-when-owed", kWrite, "a Lease is released only when staged and safe",
     "A Lease is released without a pending release, or while its executor can write.", kTwoAtOnce},
    {"no-owed-release-forgotten", kWrite, "every Lease release is staged",
     "The last record of a held Lease is removed without staging its release.", kStuck},
    {"cleanup-of-own-jobs-only", kWrite, "the TTL touches only the claim's Job",
     "A cleanup TTL is set on the wrong Job, too early or with the wrong value.", kForgotten},
    {"pod-evidence-only-grows", kWrite, "Pod evidence is monotone",
     "A proof loses its record of an Apply's Pods.", kMisreported},
    {"realm-held-through-the-proof", kWrite, "a schema holds its realm through the proof",
     "The Lease is not held until the proof is settled.", kTwoAtOnce},
    {"deletion-waits-for-executors", kWrite, "deletion waits for executors",
     "A resource can be deleted while its SQL may still run.", kTwoAtOnce},
    {"unresolved-run-blocks", kWrite, "an unresolved run blocks new Applies",
     "An Apply starts while an earlier run is unresolved.", kForgotten},
    {"copy-brackets-the-record", kState, "an unresolved run always has its copy",
     "An unresolved run and its annotation copy are inconsistent.", kForgotten},
    {"evidence-or-a-person-settles", kWrite, "only a reading or an acknowledgment settles a run",
     "A run is settled without a valid reading or acknowledgment.", kMisreported},
    {"acknowledgment-names-its-run", kWrite, "an acknowledgment settles only the run it names",
     "An acknowledgment is applied or attributed incorrectly.", kUnauthorized},
    {"old-epoch-authorizes-nothing", kWrite, "authorization ends with its epoch",
     "A retired epoch is used again.", kUnauthorized},
    {"rotation-forgets-nothing", kWrite, "a rotation records the old plan and Job",
     "A rotation loses track of a plan, Job or outcome.", kForgotten},
    {"account-names-the-right-database", kWrite, "an outcome names the database that was used",
     "A run is recorded against the wrong database.", kMisreported},
    {"summary-says-no-more", kComparison, "a summary never overstates its frame",
     "The outcome taken from a summary disagrees with the frame.", kMisreported},
    {"convergence-is-not-attribution", kWrite, "only a successful Apply is credited",
     "The schema's status.applied misreports which Apply converged.", kMisreported},
    {"newer-state-is-untouched", kWrite, "newer state is untouched",
     "A manager writes despite state from a newer release.", kForgotten},
    {"unknown-types-are-inert", kWrite, "claims of unknown types are ignored",
     "An operation of an unknown kind is acted on.", kStuck},
    {"one-pod-or-unknown", kWrite, "several executors mean an unknown outcome",
     "A run of several Pods is recorded as if there had been one.", kMisreported},
    {"suspension-keeps-the-run", kWrite, "suspension does not abandon a run",
     "A suspended resource stops supervising its run.", kForgotten},
    {"contested-realm-starts-nothing", kWrite, "a contested realm runs nothing new",
     "An operation starts in a contested realm.", kTwoAtOnce},
    {"no-grant-no-job", kWrite, "a realm requires a grant",
     "An operation starts in a realm that does not admit its resource.", kUnauthorized},
    {"unadmitted-contest-nothing", kWrite, "unadmitted resources cause no conflict",
     "A resource that is not admitted to a realm blocks one that is.", kStuck},
    {"manager-identity-binds-nothing", kWrite, "a manager-only upgrade preserves work",
     "Changing only the manager image discards an epoch, plan or run.", kStuck},
    {"changed-job-is-no-second-executor", kWrite, "a mismatched Job is not dispatched again",
     "An Apply with a mismatched or unsettled Job may be followed by another.", kSqlTwice},
    {"stale-reading-is-no-replay", kState, "migration files run once and in order",
     "A migration file runs twice, out of order or outside its plan.", kMisreported},
    {"plan-runs-once", kState, "a schema's plan runs once",
     "The statements of one plan have run twice.", kSqlTwice},
    {"lease-outlives-the-executor", kWrite, "the Lease outlives the executor",
     "The Lease can expire while SQL is still running.", kTwoAtOnce},
    {"controller-and-webhook-agree", kComparison, "controller and webhook agree",
     "The controller and the webhook disagree about a Job.", kUnauthorized},
    {"phases-decide-nothing", kComparison, "phases and reasons are informational",
     "A verdict depends on a phase or condition reason.", kMisreported},
    {"only-reads-under-a-proof", kWrite, "only read-only operations run during a proof",
     "An unrelated operation starts while a proof is open.", kTwoAtOnce},
    {"proof-waits-for-the-executor", kWrite, "the proof waits for the executor",
     "The proof reads the database while the Apply's Job may still change it.", kTwoAtOnce},
    {"moved-inputs-are-not-harvested", kWrite, "results are ignored after inputs change",
     "A result is read although the run's spec or binding changed.", kMisreported},
    {"withdrawal-is-narrow", kState, "only a rejected create withdraws the mark",
     "A claim has no dispatch mark although its Job may exist.", kSqlTwice},
    {"projection-is-exactly-its-plan", kState, "a projection is exactly its plan",
     "The ConfigMaps mounted by a Pod differ from its plan.", kUnauthorized},
    {"authorization-needs-no-realm", kWrite, "authorization is checked before the Lease",
     "An unauthorized claim acquires or waits for the Lease.", kUnauthorized},
    {"loss-is-announced", kWrite, "losing an unresolved run emits a Warning",
     "An unresolved run can be lost without a Warning Event.", kForgotten},
    {"people-write-no-status", kState, "only the manager writes status",
     "A user other than the manager wrote a status.", kUnauthorized},
    {"retired-reading-keeps-its-realm", kWrite, "a retired reading keeps its realm",
     "The Lease is not held while a retired reading still runs.", kTwoAtOnce},
    {"approval-goes-stale-with-its-plan", kWrite, "an approval goes stale with its plan",
     "An approval remains usable after its plan is dropped.", kUnauthorized},
    {"copied-record-is-exact", kTest, "a copied record is exact",
     "An unresolved run differs from the copy it was restored from.", kForgotten,
     "lifecycle/migration/unresolved_copy_test.cc "
     "UnresolvedCopyTest.EveryRecordSurvivesTheAnnotation "
     "UnresolvedCopyTest.ReadingIsStrict HoldCopyTest.AnUnreadableCopyBlocksAndIsLeftAlone"},
    {"every-claim-ends", kRecovery, "every claim ends", "A claim is never retired.", kStuck},
    {"every-outcome-is-recorded", kRecovery, "every outcome is accounted or recorded",
     "The outcome of a run is never recorded.", kForgotten},
    {"every-proof-completes", kRecovery, "every schema proof completes", "A proof never ends.",
     kStuck},
    {"unresolved-run-is-read-again", kRecovery, "an unresolved run is rechecked",
     "The history is not read again after an unresolved run.", kStuck},
    {"realms-come-back", kWrite, "an unused Lease becomes available",
     "An unused Lease is never released or taken over.", kStuck},
    {"readings-pause-before-a-retry", kWrite, "retries wait for their delay",
     "A read-only operation is retried too early or not at all.", kNoPause},
    {"refused-create-is-not-lost", kWrite, "a rejected create is retried",
     "An Apply is not retried after its Job create was rejected.", kForgotten},
    {"grant-is-noticed", kWrite, "a realm refusal is rechecked and written once",
     "A realm refusal is rechecked too late or rewritten unchanged.", kStuck},
    {"rotation-finishes", kRecovery, "a rotation finishes", "A rotation never finishes.", kStuck},
    {"deletion-finishes", kRecovery, "a deletion finishes", "A deleted resource is never removed.",
     kStuck},
    {"publication-resumes", kRecovery, "a publication resumes",
     "A plan remains partially published.", kStuck},
    {"no-spin", kRecovery, "no hot reconcile loop",
     "The manager requeues immediately forever without writing anything.", kNoPause},
    {"contention-does-not-starve", kWrite, "a contended Lease is polled",
     "A claim waiting for a Lease does not requeue within five seconds.", kStuck},
    {"spent-and-retired-asks-again", kState, "an approval spent without a Job can be replaced",
     "A resource does not request or accept a replacement for a spent approval.", kUnauthorized},
    {"no-fault-no-doubt", kWrite, "a fault-free run has a known outcome",
     "A run is recorded as unknown although no fault was injected.", kMisreported},
    {"every-verdict-is-sound", kWrite, "every verdict is sound",
     "A verdict contradicts the ground truth.", kMisreported},
    {"every-write-is-listed", kWrite, "every durable write is listed",
     "A pass makes an unlisted or incomplete write.", kUnforeseen},
    {"failed-read-proves-nothing", kWrite, "failed and cached reads decide nothing",
     "A pass relies on a failed read or on a cached read that must be direct.", kMisreported},
    {"pod-starts-as-bound", kState, "a Pod matches its admission snapshot",
     "A Pod differs from its claim's admission snapshot.", kUnauthorized},
    {"job-matches-its-spec", kWrite, "a Job matches its resource's spec",
     "A Job's configuration differs from its resource's spec.", kUnauthorized},
    {"reading-keeps-its-realm", kWrite, "a reading keeps its realm until its Job has ended",
     "The Lease is released while a reading still runs.", kTwoAtOnce},
    {"conditions-are-accurate", kWrite, "True conditions are accurate",
     "A True condition contradicts the rest of the status.", kMisreported},
    {"decision-in-time-is-used", kWrite, "a valid approval is used",
     "A valid approval is ignored or marked stale.", kStuck},
    {"waiting-says-why", kWrite, "a blocked resource explains why",
     "A resource needs user action but has no message explaining it.", kStuck},
    {"doubt-is-earned", kWrite, "an unknown outcome is justified",
     "A run is recorded as unknown although its outcome could be determined.", kForgotten},
    {"refusal-is-reported", kWrite, "a persistent rejection is reported",
     "The API server persistently rejects a write, but no Warning Event reports it.", kStuck},
    {"recovery-ends", kRecovery, "recovery ends", "The system never converges.", kStuck},
}};

}  // namespace

bool IsGraver(Property one, Property other) {
  const auto rank = [](Property property) {
    return std::find(std::begin(kRisks), std::end(kRisks), InfoOf(property).risk);
  };
  return rank(one) < rank(other);
}

const PropertyInfo& InfoOf(Property property) {
  return kProperties[static_cast<uint32_t>(property)];
}

absl::string_view PropertyKindName(PropertyKind kind) {
  switch (kind) {
    case kState:
      return "state";
    case kWrite:
      return "write";
    case kRecovery:
      return "recovery";
    case kComparison:
      return "comparison";
    case kTest:
      return "test";
  }
  return "";
}

std::optional<Property> PropertyByName(absl::string_view name) {
  for (uint32_t number = 0; number < kPropertyCount; ++number) {
    if (kProperties[number].name == name) return static_cast<Property>(number);
  }
  return std::nullopt;
}

}  // namespace model
