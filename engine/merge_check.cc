#include "engine/merge_check.h"

namespace engine {
namespace {

// Describes the first element that is in only one of the two sets.
template <class Sets>
std::optional<std::string> OnlyOne(const Sets& first, const Sets& merged_state, const char* what) {
  for (const std::string& one : first) {
    if (!merged_state.contains(one))
      return "only the first " + std::string(what) + " \"" + one + "\"";
  }
  for (const std::string& one : merged_state) {
    if (!first.contains(one)) return "only the second " + std::string(what) + " \"" + one + "\"";
  }
  return std::nullopt;
}

std::set<std::string> LeadingElsewhere(const Outcomes& from, const Outcomes& other) {
  std::set<std::string> steps;
  for (const auto& [key, step] : from.leads_to) {
    if (!other.leads_to.contains(key)) steps.insert(step);
  }
  return steps;
}

}  // namespace

std::optional<std::string> OutcomesDiffer(const Outcomes& first, const Outcomes& merged_state) {
  if (auto steps = OnlyOne(first.steps, merged_state.steps, "offers")) return steps;
  for (const auto& [from, other, which] :
       {std::tuple(&first, &merged_state, "first"), std::tuple(&merged_state, &first, "second")}) {
    const std::set<std::string> steps = LeadingElsewhere(*from, *other);
    if (!steps.empty()) {
      return "only the " + std::string(which) + " reaches one of its successors by \"" +
             *steps.begin() + "\"";
    }
  }
  return OnlyOne(first.violated, merged_state.violated, "violates");
}

}  // namespace engine
