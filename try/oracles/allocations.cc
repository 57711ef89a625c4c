#include "try/oracles/allocations.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace try_ {
namespace {

bool IsNumberOrAddress(const std::string& shown) {
  return !shown.empty() && shown.find_first_not_of("0123456789.:/\"") == std::string::npos;
}

bool IsNewPermutation(const std::vector<Difference*>& group, const Snapshot& established,
                      const Snapshot& state) {
  std::multiset<std::string> expected, found;
  for (const Difference* one : group) {
    const Object* old = established.Find(one->object);
    const Object* now = state.Find(one->object);
    if (now == nullptr || !IsNumberOrAddress(one->found)) return false;
    if (old != nullptr && old->fields.contains(one->field) &&
        old->Text(one->field) != now->Text(one->field)) {
      return false;
    }
    expected.insert(one->expected);
    found.insert(one->found);
  }
  return expected == found;
}

}  // namespace

void DowngradeReorderedAllocations(const Snapshot& established, const Snapshot& state,
                                   Differences& differences) {
  std::map<std::pair<std::string, std::string>, std::vector<Difference*>> groups;
  for (Difference& one : differences) {
    if (one.kind == Difference::Kind::kField && IsWithin(one.field, "status"))
      groups[{KindInTitle(one.object), one.field}].push_back(&one);
  }
  for (const auto& [field, group] : groups) {
    if (!IsNewPermutation(group, established, state)) continue;
    for (Difference* one : group) one->severity = Severity::kWarning;
  }
}

}  // namespace try_
