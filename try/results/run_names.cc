#include "try/results/run_names.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace try_ {

RunNames::Replacements RunNames::Add(const Snapshot& snapshot) {
  std::vector<std::pair<std::string, std::string>> generated;  // The symbolic and the real name.
  for (const auto& [subject, object] : snapshot.objects) {
    if (subject.name.find('*') != std::string::npos)
      generated.emplace_back(subject.name, object->name);
  }
  // A name comes before those that are built from it, as that of a Job before those of its Pods.
  absl::c_stable_sort(generated, [](const auto& left, const auto& right) {
    return left.first.size() < right.first.size();
  });
  Replacements replacements;
  for (const auto& [name, real] : generated) {
    const size_t star = name.rfind('*');
    const size_t end = std::min(name.find_first_not_of("0123456789", star + 1), name.size());
    const std::string symbol = name.substr(0, end);
    if (!replacements.contains(symbol)) {
      std::string& stable = symbols_[real.substr(0, real.size() - (name.size() - end))];
      if (stable.empty()) {
        stable = absl::StrReplaceAll(name.substr(0, star), replacements) + "*";
        if (const int number = ++counts_[stable]; number > 1) absl::StrAppend(&stable, number);
      }
      replacements[symbol] = stable;
    }
    names_[real] = absl::StrReplaceAll(name, replacements);
  }
  return replacements;
}

std::string RunNames::LabelOf(const HistoryStep& step, SnapshotStore& snapshots) const {
  std::string label = step.label;
  size_t at = 0;
  for (const WriteRecord* write : step.named) {
    if (write->kind().empty()) continue;
    const std::string unnumbered = snapshots.SubjectOf(*write).name;
    at = label.find(unnumbered, at);
    if (at == std::string::npos) break;
    const auto known = names_.find(write->name());
    const std::string& name = known == names_.end() ? unnumbered : known->second;
    label.replace(at, unnumbered.size(), name);
    at += name.size();
  }
  return label;
}

}  // namespace try_
