// The properties that the checker holds every run to. Their names are the headings of
// docs/gate/properties.md.
//
// What has to be the case for a property to say anything is its premise. It is counted each time it
// was true; over a whole gate one that never was fails as vacuous, because it proved nothing. A
// property that only a test of its own can hold says which.
//
// See: docs/gate/properties.md, docs/gate/properties.md#verdicts,
// docs/internals/design.md#properties.

#ifndef MODEL_PROPERTIES_PROPERTIES_H_
#define MODEL_PROPERTIES_PROPERTIES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace model {

enum class Property : uint32_t {
  kOneJobPerClaim,
  kNeverDispatchedTwice,
  kFinalizerBeforeClaim,
  kNamesNeverRepeat,
  kSnapshotBeforeJob,
  kAllBeforeTheMark,
  kOneDecisionOneDispatch,
  kOnlyTheAuthorizedPlan,
  kSpentBeforeMarked,
  kOneExecutorPerRealm,
  kNoResultAfterALostLease,
  kLapseByOwnWatch,
  kRecordedJobWasReadBack,
  kClaimOrRecord,
  kDispatchedIsNeverDiscarded,
  kAccountOnlyFromTheFrame,
  kResultEndsItsClaim,
  kReleaseOnlyWhenOwed,
  kNoOwedReleaseForgotten,
  kCleanupOfOwnJobsOnly,
  kPodEvidenceOnlyGrows,
  kRealmHeldThroughTheProof,
  kDeletionWaitsForExecutors,
  kUnresolvedRunBlocks,
  kCopyBracketsTheRecord,
  kEvidenceOrAPersonSettles,
  kAcknowledgmentNamesItsRun,
  kOldEpochAuthorizesNothing,
  kRotationForgetsNothing,
  kAccountNamesTheRightDatabase,
  kSummarySaysNoMore,
  kConvergenceIsNotAttribution,
  kNewerStateIsUntouched,
  kUnknownTypesAreInert,
  kOnePodOrUnknown,
  kSuspensionKeepsTheRun,
  kContestedRealmStartsNothing,
  kNoGrantNoJob,
  kUnadmittedContestNothing,
  kManagerIdentityBindsNothing,
  kChangedJobIsNoSecondExecutor,
  kStaleReadingIsNoReplay,
  kPlanRunsOnce,
  kLeaseOutlivesTheExecutor,
  kControllerAndWebhookAgree,
  kPhasesDecideNothing,
  kOnlyReadsUnderAProof,
  kProofWaitsForTheExecutor,
  kMovedInputsAreNotHarvested,
  kWithdrawalIsNarrow,
  kProjectionIsExactlyItsPlan,
  kAuthorizationNeedsNoRealm,
  kLossIsAnnounced,
  kPeopleWriteNoStatus,
  kRetiredReadingKeepsItsRealm,
  kApprovalGoesStaleWithItsPlan,
  kCopiedRecordIsExact,
  kEveryClaimEnds,
  kEveryOutcomeIsRecorded,
  kEveryProofCompletes,
  kUnresolvedRunIsReadAgain,
  kRealmsComeBack,
  kReadingsPauseBeforeARetry,
  kRefusedCreateIsNotLost,
  kGrantIsNoticed,
  kRotationFinishes,
  kDeletionFinishes,
  kPublicationResumes,
  kNoSpin,
  kContentionDoesNotStarve,
  kSpentAndRetiredAsksAgain,
  kNoFaultNoDoubt,
  kEveryVerdictIsSound,  // Every verdict is true (docs/gate/properties.md#verdicts): what makes a
                         // window readable.
  kEveryWriteIsListed,   // Every stored change of a manager's is an entry of
                         // docs/lifecycle/writes.md.
  kFailedReadProvesNothing,  // Nothing is stored on the strength of a read that was not answered,
                             // but an account that leaves the realm to lapse (evaluate-the-job;
                             // docs/lifecycle/tables.md#verdict-on-a-job), and only the census and
                             // lists of candidates are read from a cache
                             // (docs/lifecycle/objects.md#reading-and-writing).
  kPodStartsAsBound,         // A Pod of an operation starts only as its claim's snapshot binds it
                             // (docs/lifecycle/objects.md#pod-intent-webhook).
  kJobMatchesItsSpec,  // A Job is told how its resource wants its artifact fetched and its database
                       // worked on (docs/lifecycle/objects.md#spec-of-a-schema,
                       // docs/lifecycle/objects.md#spec-of-a-migration).
  kReadingKeepsItsRealm,   // No realm is given back while a Job of the claim that held it reads
                           // (account-for-a-lost-lease, delete-a-schema).
  kConditionsAreAccurate,  // No condition stands True that the rest of the status contradicts
                           // (docs/lifecycle/objects.md#status-of-a-schema).
  kDecisionInTimeIsUsed,  // A decision that still fits is used: no reading goes before it, and none
                          // puts it aside (decide-on-a-schema-plan, keep-what-still-fits).
  kWaitingSaysWhy,        // What waits for a person says what for
                          // (docs/lifecycle/objects.md#common-values).
  kDoubtIsEarned,  // No run is recorded as unknown whose end could be read, or was still to come.
  kRefusalIsReported,  // Whoever can lift a refusal that lasts hears of it.
  kRecoveryEnds,  // Recovery ends, for reasons none of every-claim-ends, every-outcome-is-recorded,
                  // every-proof-completes, unresolved-run-is-read-again, realms-come-back,
                  // readings-pause-before-a-retry, refused-create-is-not-lost, grant-is-noticed,
                  // rotation-finishes, deletion-finishes and publication-resumes names.
};
inline constexpr uint32_t kPropertyCount = static_cast<uint32_t>(Property::kRecoveryEnds) + 1;

// How a property is held: in every state or step of the world, at every write or pass, by the
// recovery of every state, by running one thing twice (compare.h), or by a test of its own. Only
// the last has no premise to count.
enum class PropertyKind : uint8_t { kState, kWrite, kRecovery, kComparison, kTest };

struct PropertyInfo {
  absl::string_view name;  // "one-job-per-claim".
  PropertyKind kind;
  absl::string_view promise;    // What it promises, in a few words.
  absl::string_view broken;     // What is so where it does not hold, as a sentence.
  absl::string_view risk;       // What may follow where it does not hold.
  absl::string_view test = {};  // Of kind kTest: what proves it.
};

const PropertyInfo& InfoOf(Property property);
absl::string_view PropertyKindName(PropertyKind kind);
// Whether worse may follow where the one does not hold than where the other does not.
bool IsGraver(Property one, Property other);

// Returns the property of this name; nullopt for any other text.
std::optional<Property> PropertyByName(absl::string_view name);

}  // namespace model

#endif  // MODEL_PROPERTIES_PROPERTIES_H_
