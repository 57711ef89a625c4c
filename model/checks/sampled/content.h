// Checks writes-match-their-sources: each written field has the value that
// docs/lifecycle/objects.md derives from the spec, the claim, the frame or the clock.

#ifndef MODEL_CHECKS_SAMPLED_CONTENT_H_
#define MODEL_CHECKS_SAMPLED_CONTENT_H_

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "lifecycle/api/frame.pb.h"
#include "model/checks/sampled/fields.h"
#include "model/passes/check_context.h"

namespace model::sampled {

// Each function adds the wrong fields of one stored write to `fields`. The first three require an
// update of a resource, of the family in their name if any.
void CheckStatus(const CheckContext& context, Fields& fields);
void CheckSchemaStatus(const CheckContext& context, Fields& fields);
void CheckMigrationStatus(const CheckContext& context, Fields& fields);
// For any other kind.
void CheckObject(const CheckContext& context, Fields& fields);
void CheckNewJob(const CheckContext& context, const api::Job& job, Fields& fields);

using Conditions = google::protobuf::RepeatedPtrField<api::Condition>;

// Checks the form and the transition times of conditions written at `now_ms`.
void CheckConditions(const Conditions& before, const Conditions& after, int64_t now_ms,
                     Fields& fields);
// Checks a manager record against the Job of the claim that the write retires.
void CheckDispatcher(const CheckContext& context, const api::ManagerRecord& record, Fields& fields);

// Whether the Job of the claim that the write retires has failed. Its executor may still have
// finished after the deadline, but that result is not used.
bool HadFailedJob(const CheckContext& context);

// Returns the condition of this type, or an empty one.
const api::Condition& ConditionOf(const Conditions& conditions, absl::string_view type);
// Returns the value of a label, or an empty string.
std::string LabelOf(const api::ObjectMeta& meta, const std::string& key);

// Whether docs/lifecycle/objects.md specifies the content and the admission of this stored write
// to an object other than the resource. It says nothing of new fields or further ConfigMaps.
bool IsSpecified(const SentWrite& write);

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_CONTENT_H_
