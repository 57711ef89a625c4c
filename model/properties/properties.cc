#include "model/properties/properties.h"

#include <array>

namespace model {
namespace {

using enum PropertyKind;

// What may follow where a property does not hold.
constexpr char kSqlTwice[] = "the same SQL may run twice";
constexpr char kTwoAtOnce[] = "two executors may work on one database at once";
constexpr char kUnauthorized[] = "SQL may run that nobody authorized";
constexpr char kForgotten[] = "what a run did may be forgotten";
constexpr char kMistaken[] = "a run may be taken for something that it was not";
constexpr char kStuck[] = "a resource, or its realm, may wait for ever";
constexpr char kNoPause[] = "a manager may ask without pause";
constexpr char kUnforeseen[] = "a stop may fall where nobody has thought of one";

// The gravest first.
constexpr absl::string_view kRisks[] = {kSqlTwice, kTwoAtOnce, kUnauthorized, kForgotten,
                                        kMistaken, kStuck,     kNoPause,      kUnforeseen};

// What a test proves names the test's file, and after it the tests, a blank between them.
constexpr std::array<PropertyInfo, kPropertyCount> kProperties = {{
    {"one-job-per-claim", kState, "one Job per mutating claim",
     "One claim has had more than one Job.", kSqlTwice},
    {"never-dispatched-twice", kWrite, "never dispatched twice",
     "A claim that may have been dispatched is dispatched again.", kSqlTwice},
    {"finalizer-before-claim", kState, "the finalizer before the claim",
     "A claim stands on a resource that can be deleted from under it.", kForgotten},
    {"names-never-repeat", kTest, "names are unrepeatable", "Two claims reserve the same Job name.",
     kSqlTwice,
     "lifecycle/rules/names_rule_test.cc JobNameTest.ChangesWhenAnyOneOfItsInputsDoes "
     "JobNameTest.IsNotAmbiguousWhenTextMovesFromOnePartToTheNext "
     "OperationIdTest.ChangesWithTheFingerprintAndTheNonce"},
    {"snapshot-before-job", kWrite, "the envelope before the Job",
     "A Job is created that no stored snapshot describes.", kUnauthorized},
    {"all-before-the-mark", kWrite, "everything before the mark",
     "A claim is marked as dispatched before all is ready.", kSqlTwice},
    {"one-decision-one-dispatch", kState, "one decision, one dispatch",
     "One decision has authorized more than one Job.", kUnauthorized},
    {"only-the-authorized-plan", kWrite, "exactly the plan that was authorized",
     "A Job runs what nobody authorized.", kUnauthorized},
    {"spent-before-marked", kState, "spent before marked",
     "A claim is marked as dispatched before its approval is spent.", kSqlTwice},
    {"one-executor-per-realm", kState, "no two executors in one realm",
     "Two operations can change one database at once.", kTwoAtOnce},
    {"no-result-after-a-lost-lease", kWrite, "a changed epoch ends readability",
     "A result is recorded although the Lease was lost meanwhile.", kTwoAtOnce},
    {"lapse-by-own-watch", kWrite, "a foreign Lease lapses by one's own watch",
     "A Lease is taken from its holder too early.", kTwoAtOnce},
    {"recorded-job-was-read-back", kWrite, "a recorded UID was confirmed",
     "The recorded UID is of a Job that nobody read back.", kSqlTwice},
    {"claim-or-record", kWrite, "claim or record, never both and never neither",
     "A run is left without a record, or with two.", kForgotten},
    {"dispatched-is-never-discarded", kWrite, "what was dispatched is never discarded",
     "A claim is dropped although its Job may have run.", kSqlTwice},
    {"account-only-from-the-frame", kWrite, "an account comes only from the frame",
     "A run is recorded as something that its report does not say.", kMistaken},
    {"result-ends-its-claim", kState, "result and retirement are one write",
     "A result stands beside the claim that it should have ended.", kForgotten},
    {"release-only-when-owed", kWrite, "a release only after, and only when owed",
     "A Lease is handed back without a record that it is owed.", kTwoAtOnce},
    {"no-owed-release-forgotten", kWrite, "no owed release is forgotten",
     "Nobody will hand the Lease back.", kStuck},
    {"cleanup-of-own-jobs-only", kWrite, "the TTL touches only the claim's Job",
     "Somebody else's Job is set to be cleaned up.", kForgotten},
    {"pod-evidence-only-grows", kWrite, "Pod evidence is monotone",
     "What was known of the Pods is forgotten.", kMistaken},
    {"realm-held-through-the-proof", kWrite, "a schema holds its realm through the proof",
     "The Lease is given up before the proof is done.", kTwoAtOnce},
    {"deletion-waits-for-executors", kWrite, "deletion waits for executors",
     "A resource is let go while its SQL may still run.", kTwoAtOnce},
    {"unresolved-run-blocks", kWrite, "an unresolved run blocks",
     "The next change begins although the last run is unresolved.", kForgotten},
    {"copy-brackets-the-record", kState, "the copy brackets the record",
     "An unresolved run and its copy do not go together.", kForgotten},
    {"evidence-or-a-person-settles", kWrite, "only evidence or a person settles",
     "An unresolved run is settled without evidence and without a person.", kMistaken},
    {"acknowledgment-names-its-run", kWrite, "an acknowledgment is exact and named",
     "An acknowledgment is not used for the one run that it names.", kUnauthorized},
    {"old-epoch-authorizes-nothing", kWrite, "what an epoch authorized ends with it",
     "Something that an earlier release authorized is carried out.", kUnauthorized},
    {"rotation-forgets-nothing", kWrite, "a rotation forgets nothing",
     "A change of release loses track of something.", kForgotten},
    {"account-names-the-right-database", kWrite, "the right database",
     "A run is recorded for another database than the one it changed.", kMistaken},
    {"summary-says-no-more", kComparison, "a summary says no more than its frame",
     "A shortened report says more than the whole one.", kMistaken},
    {"convergence-is-not-attribution", kWrite, "convergence is not attribution",
     "An Apply gets the credit for what somebody else did.", kMistaken},
    {"newer-state-is-untouched", kWrite, "newer state is untouched",
     "What a newer release has written is changed.", kForgotten},
    {"unknown-types-are-inert", kWrite, "unknown types are inert",
     "An operation of an unknown kind is acted on.", kStuck},
    {"one-pod-or-unknown", kWrite, "one Pod or unknown",
     "A run of several Pods is recorded as if there had been one.", kMistaken},
    {"suspension-keeps-the-run", kWrite, "suspension keeps the run",
     "A suspension loses a run that was under way.", kForgotten},
    {"contested-realm-starts-nothing", kWrite, "a contested realm runs nothing new",
     "A change begins in a database that is contested.", kTwoAtOnce},
    {"no-grant-no-job", kWrite, "no grant, no Job",
     "A Job is created without permission to use the database.", kUnauthorized},
    {"unadmitted-contest-nothing", kWrite, "the unadmitted contest nothing",
     "A resource that was never admitted keeps others from their database.", kStuck},
    {"manager-identity-binds-nothing", kWrite, "the manager's identity binds nothing",
     "What is bound to the manager's own version is refused.", kStuck},
    {"changed-job-is-no-second-executor", kWrite, "a changed Job is no second executor",
     "A Job that somebody changed leads to a second one.", kSqlTwice},
    {"stale-reading-is-no-replay", kState, "a stale reading is not a replay",
     "A plan is carried out again on an outdated reading.", kMistaken},
    {"plan-runs-once", kState, "a schema's plan runs once",
     "The statements of one plan have run twice.", kSqlTwice},
    {"lease-outlives-the-executor", kWrite, "the Lease outlives the executor",
     "The Lease can run out while the SQL still runs.", kTwoAtOnce},
    {"controller-and-webhook-agree", kComparison, "controller and webhook agree",
     "The controller and the webhook disagree about a Job.", kUnauthorized},
    {"phases-decide-nothing", kComparison, "no reason and no phase decides",
     "A phase or a reason, which people may read only, decides something.", kMistaken},
    {"only-reads-under-a-proof", kWrite, "under a proof only reads",
     "A change begins while the last one is still being proved.", kTwoAtOnce},
    {"proof-waits-for-the-executor", kWrite, "the proof waits for the executor",
     "The proof reads the database while the Apply's Job may still change it.", kTwoAtOnce},
    {"moved-inputs-are-not-harvested", kWrite, "moved inputs are not harvested",
     "The result of an outdated request is recorded.", kMistaken},
    {"withdrawal-is-narrow", kState, "withdrawal is narrow",
     "A Job exists of which its claim says nothing.", kSqlTwice},
    {"projection-is-exactly-its-plan", kState, "a projection is exactly its plan",
     "The Pod is given something else than the plan.", kUnauthorized},
    {"authorization-needs-no-realm", kWrite, "authorization needs no realm",
     "A claim without authorization takes the Lease.", kUnauthorized},
    {"loss-is-announced", kWrite, "a loss is announced",
     "A run is given up for lost, and nobody is told.", kForgotten},
    {"people-write-no-status", kState, "a person does not write status",
     "A status was written by somebody who may not.", kUnauthorized},
    {"retired-reading-keeps-its-realm", kWrite, "a retired reading keeps its realm",
     "The Lease is given up while a retired reading still runs.", kTwoAtOnce},
    {"approval-goes-stale-with-its-plan", kWrite, "an approval goes stale with its plan",
     "An approval still stands although its plan is gone.", kUnauthorized},
    {"copied-record-is-exact", kTest, "a copied record is exact",
     "The copy of an unresolved run says something else than the run.", kForgotten,
     "lifecycle/migration/unresolved_copy_test.cc "
     "UnresolvedCopyTest.EveryRecordSurvivesTheAnnotation "
     "UnresolvedCopyTest.ReadingIsStrict HoldCopyTest.AnUnreadableCopyBlocksAndIsLeftAlone"},
    {"every-claim-ends", kRecovery, "every claim ends", "A claim stays for ever.", kStuck},
    {"every-outcome-is-recorded", kRecovery, "every outcome is accounted or recorded",
     "What a run did is never recorded.", kForgotten},
    {"every-proof-completes", kRecovery, "every schema proof completes", "A proof never ends.",
     kStuck},
    {"unresolved-run-is-read-again", kRecovery, "an unresolved run gets its reading",
     "An unresolved run is never looked into again.", kStuck},
    {"realms-come-back", kWrite, "realms come back",
     "A Lease is not handed back where it could be.", kStuck},
    {"readings-pause-before-a-retry", kWrite, "read-only work is retried, no faster",
     "A reading is tried again without a pause.", kNoPause},
    {"refused-create-is-not-lost", kWrite, "a refused create is not lost",
     "A Job that was refused is taken for one that ran.", kForgotten},
    {"grant-is-noticed", kWrite, "a grant is noticed, a refusal written once",
     "A permission is given, and nobody notices.", kStuck},
    {"rotation-finishes", kRecovery, "a rotation finishes", "A change of release never ends.",
     kStuck},
    {"deletion-finishes", kRecovery, "a deletion finishes",
     "A resource that is to be deleted never goes.", kStuck},
    {"publication-resumes", kRecovery, "a publication resumes", "A plan stays half published.",
     kStuck},
    {"no-spin", kRecovery, "no spin",
     "The manager asks again and again, without a pause and without doing anything.", kNoPause},
    {"contention-does-not-starve", kWrite, "contention does not starve",
     "Somebody who waits for a Lease never gets it.", kStuck},
    {"spent-and-retired-asks-again", kState, "spent and retired asks again",
     "An approval that is spent authorizes again.", kUnauthorized},
    {"no-fault-no-doubt", kWrite, "no fault, no doubt",
     "A run is recorded as unknown although nothing went wrong.", kMistaken},
    {"every-verdict-is-sound", kWrite, "every verdict is sound",
     "A pass concludes something that is not true.", kMistaken},
    {"every-write-is-listed", kWrite, "every durable write is listed",
     "A pass stores something that no list of writes knows.", kUnforeseen},
    {"failed-read-proves-nothing", kWrite,
     "a read that fails tells nothing, and none that decides is of a cache",
     "Something is stored on the strength of a read that failed.", kMistaken},
    {"pod-starts-as-bound", kState, "a Pod starts only as its claim's snapshot binds it",
     "A Pod starts that is not as its claim has it.", kUnauthorized},
    {"job-matches-its-spec", kWrite, "a Job is told what its resource says",
     "A Job is told something else than its resource says.", kUnauthorized},
    {"reading-keeps-its-realm", kWrite, "a reading keeps its realm until its Job has ended",
     "The Lease is given up while a reading still runs.", kTwoAtOnce},
    {"conditions-are-accurate", kWrite, "a condition that says True is so",
     "A condition says True, and it is not so.", kMistaken},
    {"decision-in-time-is-used", kWrite, "a decision given in time is used",
     "A decision that was given in time is not used.", kStuck},
    {"waiting-says-why", kWrite, "nothing that waits for a person waits in silence",
     "Something waits for a person, and does not say so.", kStuck},
    {"doubt-is-earned", kWrite, "a doubt is earned",
     "A run is recorded as unknown whose end could have been read.", kForgotten},
    {"refusal-is-reported", kWrite, "a refusal that lasts is told",
     "The server refuses something for good, and nobody is told.", kStuck},
    {"recovery-ends", kRecovery, "recovery ends", "The run never comes to rest.", kStuck},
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
