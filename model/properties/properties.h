// The properties that the model checker verifies. properties.cc defines each, and
// docs/gate/properties.md is generated from it.
//
// A property's premise is the condition under which it applies. Premises are counted, and a full
// gate fails if one never held, since that property was only vacuously true.
//
// See: docs/internals/design.md#properties.

#ifndef MODEL_PROPERTIES_PROPERTIES_H_
#define MODEL_PROPERTIES_PROPERTIES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace model {

enum class Property : uint32_t {
  // The guarantees (model/guarantees/spec.cc), which the other properties support.
  kSqlRunsOnce,
  kSqlIsAuthorized,
  kOneExecutorPerRealm,
  kOperatorStopsNoExecutor,
  kNoRunIsForgotten,
  kNothingIsLeftInSilence,
  kClaimOrRecord,
  // The supporting properties.
  kOneJobPerClaim,
  kNeverDispatchedTwice,
  kFinalizerBeforeClaim,
  kNamesNeverRepeat,
  kSnapshotBeforeJob,
  kAllBeforeTheMark,
  kOneDecisionOneDispatch,
  kOnlyTheAuthorizedPlan,
  kSpentBeforeMarked,
  kNoResultAfterALostLease,
  kTakeoverWaitsForExpiry,
  kRecordedJobWasReadBack,
  kTelemetryFollowsTheRecord,
  kOutcomeOnlyFromTheFrame,
  kResultEndsItsClaim,
  kReleaseOnlyWhenOwed,
  kNoOwedReleaseForgotten,
  kCleanupOfOwnJobsOnly,
  kPodEvidenceOnlyGrows,
  kRealmHeldThroughTheProof,
  kDeletionWaitsForExecutors,
  kUnresolvedRunBlocks,
  kUnresolvedRunHasACopy,
  kEvidenceOrAPersonSettles,
  kAcknowledgmentNamesItsRun,
  kSettlementNamesItsProof,
  kOldEpochAuthorizesNothing,
  kRotationForgetsNothing,
  kOutcomeNamesTheRightDatabase,
  kSummaryNeverOverstates,
  kOnlySuccessIsCredited,
  kNewerStateIsUntouched,
  kUnknownTypesAreInert,
  kOnePodOrUnknown,
  kSuspensionKeepsTheRun,
  kContestedRealmStartsNothing,
  kNoGrantNoJob,
  kUnadmittedCausesNoConflict,
  kManagerUpgradePreservesWork,
  kChangedJobIsNotRedispatched,
  kLeaseOutlivesTheExecutor,
  kControllerAndWebhookAgree,
  kPhasesDecideNothing,
  kOnlyReadsUnderAProof,
  kProofWaitsForTheExecutor,
  kChangedInputsVoidTheResult,
  kUnmarkedApplyHasNoJob,
  kProjectionIsExactlyItsPlan,
  kAuthorizationNeedsNoRealm,
  kLossIsAnnounced,
  kOnlyManagerWritesStatus,
  kRetiredReadingKeepsItsRealm,
  kApprovalGoesStaleWithItsPlan,
  kCopiedRecordIsExact,
  kEveryClaimEnds,
  kEveryOutcomeIsRecorded,
  kEveryProofCompletes,
  kUnresolvedRunIsReadAgain,
  kUnusedLeaseBecomesFree,
  kReadingsPauseBeforeARetry,
  kRefusedCreateIsNotLost,
  kGrantIsNoticed,
  kRotationFinishes,
  kDeletionFinishes,
  kPublicationResumes,
  kNoSpin,
  kContentionDoesNotStarve,
  kSpentApprovalIsReplaceable,
  kFaultFreeOutcomeIsKnown,
  // The remaining properties are general. Reports prefer a violation of one of those above.
  kEveryVerdictIsSound,
  kEveryWriteIsListed,
  kFailedReadProvesNothing,
  kPodStartsAsBound,
  kJobMatchesItsSpec,
  kReadingKeepsItsRealm,
  kConditionsAreAccurate,
  kFaultFreeRunLosesNoWork,
  kWritesMatchTheirSources,
  kErrorsAreNotIgnored,
  kEventsFollowWrites,
  kAdmissionRejectsForgeries,
  kDecisionsCheckTheirInputs,
  kEditedStatesFollowTheRules,
  kDecisionInTimeIsUsed,
  kWaitingSaysWhy,
  kWaitsMatchTheirLimits,
  kUnknownOutcomeIsJustified,
  kRefusalIsReported,
  kMemoryIsLostInACrash,
  kRecoveryEnds,
};
inline constexpr uint32_t kPropertyCount = static_cast<uint32_t>(Property::kRecoveryEnds) + 1;

constexpr bool IsGuarantee(Property property) { return property < Property::kOneJobPerClaim; }

// How a property is checked: in every state or step, at every write or pass, by liveness analysis,
// by a differential check (compare.h), or by unit tests. kTest has no premise count.
enum class PropertyKind : uint8_t { kState, kWrite, kRecovery, kComparison, kTest };

struct PropertyInfo {
  absl::string_view name;  // "one-job-per-claim".
  PropertyKind kind;
  absl::string_view promise = {};     // The requirement, as a short phrase.
  absl::string_view risk;             // The possible consequence of a violation.
  absl::string_view definition = {};  // In full. Reports print it without context.
  absl::string_view check = {};       // When and how it is checked.
  absl::string_view test = {};        // kTest only: the test file and test names, space-separated.
};

const PropertyInfo& InfoOf(Property property);
absl::string_view PropertyKindName(PropertyKind kind);
// Whether a violation of `one` has a more severe risk than a violation of `other`.
bool IsGraver(Property one, Property other);

// Whether the property is a guarantee, or a check of the search whose violation can harm a database
// or lose a run. Reports lead with such violations, since others tend to be their side effects.
bool EndangersData(Property property);

// Returns the property of this name; nullopt for any other text.
std::optional<Property> PropertyByName(absl::string_view name);

}  // namespace model

#endif  // MODEL_PROPERTIES_PROPERTIES_H_
