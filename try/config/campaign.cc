#include "try/config/campaign.h"

#include <map>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/sha256.h"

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
    case Step::kRun:
      return "run a client";
    case Step::kUpgrade:
      return "upgrade the controller";
    case Step::ACTION_NOT_SET:
      break;
  }
  return "";
}

std::vector<std::string> StepNamesOf(const Campaign& campaign) {
  constexpr size_t kMergeBytesMax = 60, kDigestDigits = 8;
  std::vector<std::string> names = {"initial"};
  std::map<std::string, int> counts;
  for (const Step& step : ChangesOf(campaign)) {
    std::string name = LabelOf(step);
    if (const Patch& patch = step.patch(); patch.has_file()) {
      absl::StrAppend(&name, " ", patch.file());
    } else if (patch.merge().size() > kMergeBytesMax) {
      absl::StrAppend(&name, " ", base::Sha256Hex(patch.merge()).substr(0, kDigestDigits));
    } else if (patch.has_merge()) {
      absl::StrAppend(&name, " ", patch.merge());
    }
    if (step.has_propagation()) absl::StrAppend(&name, " (", step.propagation(), ")");
    if (step.has_when()) absl::StrAppend(&name, " when ", step.when());
    const int count = ++counts[name];
    names.push_back(count == 1 ? name : absl::StrCat(name, " (", count, ")"));
  }
  return names;
}

bool HasUpgradeStep(const Campaign& campaign) {
  return std::ranges::any_of(campaign.steps(), &Step::has_upgrade);
}

}  // namespace try_::config
