#include "lifecycle/dispatch/conditions.h"

#include <algorithm>
#include <string>

#include "lifecycle/api/names.h"

namespace lifecycle::dispatch {
namespace {

api::Condition& Find(absl::string_view type, Conditions& conditions) {
  for (api::Condition& condition : conditions) {
    if (condition.type() == type) return condition;
  }
  api::Condition& added = *conditions.Add();
  added.set_type(std::string(type));
  return added;
}

}  // namespace

absl::string_view Shortened(absl::string_view text, size_t bytes_max) {
  const auto continues_a_character = [](char byte) { return (byte & 0xC0) == 0x80; };
  size_t end = bytes_max;
  while (end > 0 && end < text.size() && continues_a_character(text[end])) --end;
  return text.substr(0, end);
}

void SetCondition(const ConditionValue& value, Conditions& conditions) {
  api::Condition& condition = Find(value.type, conditions);
  const char* status = value.status ? api::condition_status::kTrue : api::condition_status::kFalse;
  if (condition.status() != status) {
    condition.set_status(status);
    condition.set_last_transition_time_ms(value.now_ms);
  }
  condition.set_reason(std::string(value.reason));
  condition.set_message(std::string(Shortened(value.message)));
  condition.set_observed_generation(value.generation);
}

void RemoveCondition(absl::string_view type, Conditions& conditions) {
  const auto has_type = [&](const api::Condition& condition) { return condition.type() == type; };
  const auto found = std::find_if(conditions.begin(), conditions.end(), has_type);
  if (found != conditions.end()) conditions.erase(found);
}

bool IsTrue(const Conditions& conditions, absl::string_view type) {
  for (const api::Condition& condition : conditions) {
    if (condition.type() == type) return condition.status() == api::condition_status::kTrue;
  }
  return false;
}

}  // namespace lifecycle::dispatch
