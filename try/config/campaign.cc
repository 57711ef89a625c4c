#include "try/config/campaign.h"

#include "absl/time/time.h"

namespace try_::config {

int64_t Milliseconds(const std::string& duration) {
  absl::Duration parsed;
  return absl::ParseDuration(duration, &parsed) ? absl::ToInt64Milliseconds(parsed) : 0;
}

std::vector<std::string> CommandOf(const Campaign& campaign) {
  if (campaign.processes().empty()) return {};
  return {campaign.processes(0).command().begin(), campaign.processes(0).command().end()};
}

std::vector<Step> ChangesOf(const Campaign& campaign) {
  std::vector<Step> steps(campaign.steps().begin(), campaign.steps().end());
  std::erase_if(steps, [](const Step& step) { return step.has_expect(); });
  return steps;
}

std::string LabelOf(const Step& step) {
  switch (step.action_case()) {
    case Step::kApply:
      return "apply " + step.apply();
    case Step::kPatch:
      return "patch " + step.patch().object();
    case Step::kDelete:
      return "delete " + step.delete_();
    case Step::kAdvance:
      return "advance " + step.advance();
    case Step::kExpect:
      return "expect " + step.expect();
    case Step::ACTION_NOT_SET:
      break;
  }
  return "";
}

}  // namespace try_::config
