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
constexpr char kMistimed[] = "the manager may give up too early or react too late";
constexpr char kUnforeseen[] = "a crash may leave an undocumented state";
constexpr char kUndocumented[] = "the operator may break a documented rule";

// Most severe first.
constexpr absl::string_view kRisks[] = {kSqlTwice,    kTwoAtOnce,   kUnauthorized, kForgotten,
                                        kMisreported, kStuck,       kNoPause,      kMistimed,
                                        kUnforeseen,  kUndocumented};

// In the order of enum Property.
constexpr std::array<PropertyInfo, kPropertyCount> kProperties = {{
    {"one-job-per-claim", kState, "one Job per mutating claim", kSqlTwice},
    {"never-dispatched-twice", kWrite, "never dispatched twice", kSqlTwice},
    {"finalizer-before-claim", kState, "the finalizer is added before the claim", kForgotten},
    {"names-never-repeat", kTest, "Job names are unique", kSqlTwice,
     "lifecycle/rules/names_rule_test.cc JobNameTest.ChangesWhenAnyOneOfItsInputsDoes "
     "JobNameTest.IsNotAmbiguousWhenTextMovesFromOnePartToTheNext "
     "OperationIdTest.ChangesWithTheFingerprintAndTheNonce"},
    {"snapshot-before-job", kWrite, "the admission snapshot is stored before the Job",
     kUnauthorized},
    {"all-before-the-mark", kWrite, "all prerequisites precede the dispatch mark", kSqlTwice},
    {"one-decision-one-dispatch", kState, "one dispatch per approval", kUnauthorized},
    {"only-the-authorized-plan", kWrite, "only the authorized plan runs", kUnauthorized},
    {"spent-before-marked", kState, "the approval is spent before the dispatch mark", kSqlTwice},
    {"one-executor-per-realm", kState, "no two executors in one realm", kTwoAtOnce},
    {"no-result-after-a-lost-lease", kWrite, "losing the Lease invalidates the result", kTwoAtOnce},
    {"lapse-by-own-watch", kWrite, "a takeover waits a full Lease duration", kTwoAtOnce},
    {"recorded-job-was-read-back", kWrite, "a recorded UID was confirmed", kSqlTwice},
    {"telemetry-follows-the-record", kWrite, "a start is counted once, after it is recorded",
     kMisreported},
    {"claim-or-record", kWrite, "a run has either a claim or a record", kForgotten},
    {"dispatched-is-never-discarded", kWrite, "a dispatched claim is never discarded", kSqlTwice},
    {"account-only-from-the-frame", kWrite, "an outcome comes only from the frame or summary",
     kMisreported},
    {"result-ends-its-claim", kState, "result and retirement are one write", kForgotten},
    {"release-only-when-owed", kWrite, "a Lease is released only when staged and safe", kTwoAtOnce},
    {"no-owed-release-forgotten", kWrite, "every Lease release is staged", kStuck},
    {"cleanup-of-own-jobs-only", kWrite, "the TTL touches only the claim's Job", kForgotten},
    {"pod-evidence-only-grows", kWrite, "Pod evidence is monotone", kMisreported},
    {"realm-held-through-the-proof", kWrite, "a schema holds its realm through the proof",
     kTwoAtOnce},
    {"deletion-waits-for-executors", kWrite, "deletion waits for executors", kTwoAtOnce},
    {"unresolved-run-blocks", kWrite, "an unresolved run blocks new Applies", kForgotten},
    {"copy-brackets-the-record", kState, "an unresolved run always has its copy", kForgotten},
    {"evidence-or-a-person-settles", kWrite, "only a reading or an acknowledgment settles a run",
     kMisreported},
    {"acknowledgment-names-its-run", kWrite, "an acknowledgment settles only the run it names",
     kUnauthorized},
    {"settlement-names-its-proof", kWrite, "a user's settlement ends exactly the proof it names",
     kForgotten},
    {"old-epoch-authorizes-nothing", kWrite, "authorization ends with its epoch", kUnauthorized},
    {"rotation-forgets-nothing", kWrite, "a rotation records the old plan and Job", kForgotten},
    {"account-names-the-right-database", kWrite, "an outcome names the database that was used",
     kMisreported},
    {"summary-says-no-more", kComparison, "a summary never overstates its frame", kMisreported},
    {"convergence-is-not-attribution", kWrite, "only a successful Apply is credited", kMisreported},
    {"newer-state-is-untouched", kWrite, "newer state is untouched", kForgotten},
    {"unknown-types-are-inert", kWrite, "claims of unknown types are ignored", kStuck},
    {"one-pod-or-unknown", kWrite, "several executors mean an unknown outcome", kMisreported},
    {"suspension-keeps-the-run", kWrite, "suspension does not abandon a run", kForgotten},
    {"contested-realm-starts-nothing", kWrite, "a contested realm runs nothing new", kTwoAtOnce},
    {"no-grant-no-job", kWrite, "a realm requires a grant", kUnauthorized},
    {"unadmitted-contest-nothing", kWrite, "unadmitted resources cause no conflict", kStuck},
    {"manager-identity-binds-nothing", kWrite, "a manager-only upgrade preserves work", kStuck},
    {"changed-job-is-no-second-executor", kWrite, "a mismatched Job is not dispatched again",
     kSqlTwice},
    {"stale-reading-is-no-replay", kState, "migration files run once and in order", kMisreported},
    {"plan-runs-once", kState, "a schema's plan runs once", kSqlTwice},
    {"lease-outlives-the-executor", kWrite, "the Lease outlives the executor", kTwoAtOnce},
    {"controller-and-webhook-agree", kComparison, "controller and webhook agree", kUnauthorized},
    {"phases-decide-nothing", kComparison, "phases and reasons are informational", kMisreported},
    {"only-reads-under-a-proof", kWrite, "only read-only operations run during a proof",
     kTwoAtOnce},
    {"proof-waits-for-the-executor", kWrite, "the proof waits for the executor", kTwoAtOnce},
    {"moved-inputs-are-not-harvested", kWrite, "results are ignored after inputs change",
     kMisreported},
    {"withdrawal-is-narrow", kState, "only a rejected create withdraws the mark", kSqlTwice},
    {"projection-is-exactly-its-plan", kState, "a projection is exactly its plan", kUnauthorized},
    {"authorization-needs-no-realm", kWrite, "authorization is checked before the Lease",
     kUnauthorized},
    {"loss-is-announced", kWrite, "losing an unresolved run emits a Warning", kForgotten},
    {"people-write-no-status", kState, "only the manager writes status", kUnauthorized},
    {"retired-reading-keeps-its-realm", kWrite, "a retired reading keeps its realm", kTwoAtOnce},
    {"approval-goes-stale-with-its-plan", kWrite, "an approval goes stale with its plan",
     kUnauthorized},
    {"copied-record-is-exact", kTest, "a copied record is exact", kForgotten,
     "lifecycle/migration/unresolved_copy_test.cc "
     "UnresolvedCopyTest.EveryRecordSurvivesTheAnnotation "
     "UnresolvedCopyTest.ReadingIsStrict HoldCopyTest.AnUnreadableCopyBlocksAndIsLeftAlone"},
    {"every-claim-ends", kRecovery, "every claim ends", kStuck},
    {"every-outcome-is-recorded", kRecovery, "every outcome is accounted or recorded", kForgotten},
    {"every-proof-completes", kRecovery, "every schema proof completes", kStuck},
    {"unresolved-run-is-read-again", kRecovery, "an unresolved run is rechecked", kStuck},
    {"realms-come-back", kWrite, "an unused Lease becomes available", kStuck},
    {"readings-pause-before-a-retry", kWrite, "retries wait for their delay", kNoPause},
    {"refused-create-is-not-lost", kWrite, "a rejected create is retried", kForgotten},
    {"grant-is-noticed", kWrite, "a realm refusal is rechecked and written once", kStuck},
    {"rotation-finishes", kRecovery, "a rotation finishes", kStuck},
    {"deletion-finishes", kRecovery, "a deletion finishes", kStuck},
    {"publication-resumes", kRecovery, "a publication resumes", kStuck},
    {"no-spin", kRecovery, "no hot reconcile loop", kNoPause},
    {"contention-does-not-starve", kWrite, "a contended Lease is polled", kStuck},
    {"spent-and-retired-asks-again", kState, "an approval spent without a Job can be replaced",
     kUnauthorized},
    {"no-fault-no-doubt", kWrite, "a fault-free run has a known outcome", kMisreported},
    {"every-verdict-is-sound", kWrite, "every verdict is sound", kMisreported},
    {"every-write-is-listed", kWrite, "every durable write is listed", kUnforeseen},
    {"failed-read-proves-nothing", kWrite, "failed and cached reads decide nothing", kMisreported},
    {"pod-starts-as-bound", kState, "a Pod matches its admission snapshot", kUnauthorized},
    {"job-matches-its-spec", kWrite, "a Job matches its resource's spec", kUnauthorized},
    {"reading-keeps-its-realm", kWrite, "a reading keeps its realm until its Job has ended",
     kTwoAtOnce},
    {"conditions-are-accurate", kWrite, "True conditions are accurate", kMisreported},
    {"no-fault-no-setback", kComparison, "without faults, no work is lost or delayed", kStuck},
    {"writes-match-their-sources", kComparison, "written values are as specified", kMisreported},
    {"errors-are-not-ignored", kComparison, "a failed request fails the pass", kUnforeseen},
    {"events-follow-writes", kComparison, "Events describe the stored writes", kMisreported},
    {"admission-rejects-forgeries", kComparison, "the webhook checks every input", kUnauthorized},
    {"decisions-check-their-inputs", kComparison, "the controller checks every input",
     kUnauthorized},
    {"edited-states-follow-the-rules", kComparison, "the operator follows its rules in rare states",
     kUndocumented},
    {"decision-in-time-is-used", kWrite, "a valid approval is used", kStuck},
    {"waiting-says-why", kWrite, "a blocked resource explains why", kStuck},
    {"waits-match-their-limits", kWrite, "a wait lasts as long as documented", kMistimed},
    {"doubt-is-earned", kWrite, "an unknown outcome is justified", kForgotten},
    {"refusal-is-reported", kWrite, "a persistent rejection is reported", kStuck},
    {"recovery-ends", kRecovery, "recovery ends", kStuck},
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
