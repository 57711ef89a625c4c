// The files that declare properties. Each function returns those of one file.

#ifndef MODEL_JUDGE_TOPICS_H_
#define MODEL_JUDGE_TOPICS_H_

#include <vector>

#include "model/judge/properties.h"

namespace model {

using Topic = std::vector<PropertyInfo>();

Topic GuaranteedProperties;
Topic PermissionInvariants;
Topic AuthorizationInvariants;
Topic DispatchInvariants;
Topic StateInvariants;
Topic DecisionInvariants;
Topic LeaseInvariants;
Topic OutcomeInvariants;
Topic LifecycleInvariants;
Topic FailedOperationInvariants;
Topic RecordInvariants;
Topic RotationInvariants;
Topic RealmInvariants;
Topic RecoveryInvariants;
Topic SummaryInvariants;
Topic RerunInvariants;
Topic WebhookInvariants;
Topic JobInvariants;
Topic UploadInvariants;
Topic PodInvariants;
Topic ConditionInvariants;
Topic UnknownOutcomeInvariants;
Topic WaitInvariants;
Topic ReadInvariants;
Topic WriteInvariants;
Topic VerdictInvariants;
Topic TelemetryConventions;
Topic WriteConventions;
Topic PollConventions;
namespace sampled {
Topic SampledProperties;
}

// Among equally short violations, reports prefer that of the earlier topic.
inline constexpr Topic* kTopics[] = {
    GuaranteedProperties,      PermissionInvariants, AuthorizationInvariants,
    DispatchInvariants,        StateInvariants,      DecisionInvariants,
    LeaseInvariants,           OutcomeInvariants,    LifecycleInvariants,
    FailedOperationInvariants, RecordInvariants,     RotationInvariants,
    RealmInvariants,           RecoveryInvariants,   SummaryInvariants,
    RerunInvariants,           WebhookInvariants,    JobInvariants,
    UploadInvariants,          PodInvariants,        ConditionInvariants,
    UnknownOutcomeInvariants,  WaitInvariants,       ReadInvariants,
    WriteInvariants,           VerdictInvariants,    TelemetryConventions,
    WriteConventions,          PollConventions,      sampled::SampledProperties};

}  // namespace model

#endif  // MODEL_JUDGE_TOPICS_H_
