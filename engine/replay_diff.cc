#include "engine/replay_diff.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"

namespace engine::replay_diff {
namespace {

std::string Quoted(const std::string& text) { return absl::StrCat("\"", text, "\""); }

std::string PointDiffers(const Choice& recorded, const std::string& now) {
  return absl::StrCat("choice point ", recorded.point, " was ", Quoted(recorded.label), " with ",
                      recorded.options, " options when recorded, ", now);
}

}  // namespace

std::optional<size_t> OnlyMatch(const std::vector<std::string>& labels, const std::string& label) {
  const auto first = std::find(labels.begin(), labels.end(), label);
  if (first == labels.end()) return std::nullopt;
  if (std::find(first + 1, labels.end(), label) != labels.end()) {
    STOPGAP_UNREACHABLE(absl::StrCat("two steps of one state are called ", Quoted(label)));
  }
  return static_cast<size_t>(first - labels.begin());
}

std::optional<std::string> ChoicesDiffer(const std::vector<Choice>& recorded,
                                         const std::vector<Choice>& made,
                                         const std::vector<uint32_t>& options) {
  for (size_t i = 0; i < recorded.size(); ++i) {
    const Choice& before = recorded[i];
    if (before.point >= options.size()) {
      return PointDiffers(before, "but the step now ends before it");
    }
    if (i >= made.size()) {
      return PointDiffers(before, absl::StrCat("it has ", options[before.point], " now"));
    }
    const Choice& now = made[i];
    if (now.label != before.label || now.options != before.options) {
      return PointDiffers(
          before, absl::StrCat("it is ", Quoted(now.label), " with ", now.options, " options now"));
    }
    if (now.meaning != before.meaning) {
      return absl::StrCat("option ", before.picked, " of ", Quoted(before.label), " meant ",
                          Quoted(before.meaning), " when recorded, it means ", Quoted(now.meaning),
                          " now");
    }
  }
  return std::nullopt;
}

std::string NoSuchInitialState(uint32_t recorded, size_t count) {
  return absl::StrCat("the path starts in initial state ", recorded, ", of which there are ", count,
                      " now");
}

std::string LedNowhere(const std::string& step) {
  return absl::StrCat("step ", Quoted(step), " follows a step that no longer has a successor");
}

std::string NoSuchStep(const std::string& step, const std::vector<std::string>& enabled) {
  constexpr size_t kShown = 12;
  std::vector<std::string> shown;
  for (const std::string& label : enabled) {
    if (shown.size() == kShown) break;
    shown.push_back(Quoted(label));
  }
  const size_t more = enabled.size() - shown.size();
  return absl::StrCat("step ", Quoted(step), " is not enabled; enabled steps: ",
                      enabled.empty() ? "nothing" : absl::StrJoin(shown, ", "),
                      more > 0 ? absl::StrCat(" and ", more, " more") : "");
}

std::string NoSuchCrashPoint(const CrashPoint& recorded) {
  return absl::StrCat("the step has no crash point ", recorded.ordinal, " now, which was ",
                      Quoted(recorded.label), " when recorded");
}

std::string CrashPointDiffers(const CrashPoint& recorded, const std::string& label_now) {
  return absl::StrCat("crash point ", recorded.ordinal, " was ", Quoted(recorded.label),
                      " when recorded, it is ", Quoted(label_now), " now");
}

}  // namespace engine::replay_diff
