#include "model/table/conditions.h"

#include <iterator>
#include <map>
#include <optional>
#include <tuple>

#include "absl/algorithm/container.h"

namespace model::table {
namespace {

constexpr size_t kLiteralsMax = 3;

// The outcomes of each distinct combination of facts.
using Outcomes = std::map<Facts, std::set<int>>;

bool Holds(const Conjunction& conjunction, const Facts& facts) {
  return absl::c_all_of(conjunction, [&](Literal literal) { return facts.Has(literal); });
}

bool HoldsAny(const std::vector<Conjunction>& any_of, const Facts& facts) {
  return absl::c_any_of(any_of, [&](const Conjunction& one) { return Holds(one, facts); });
}

// Searches for a conjunction that holds for many of `wanted` and none of `others`.
class ConjunctionSearch {
 public:
  // Returns the one that covers the most, and of those the shortest; nullopt if there is none.
  static std::optional<Conjunction> Best(const std::vector<Facts>& wanted,
                                         const std::vector<Facts>& others) {
    ConjunctionSearch search;
    for (size_t size = 1; size <= kLiteralsMax; ++size) search.Extend(0, size, wanted, others);
    return search.best_;
  }

 private:
  void Extend(int first, size_t size, const std::vector<Facts>& wanted,
              const std::vector<Facts>& others) {
    if (wanted.size() <= covered_) return;
    if (current_.size() == size) {
      if (others.empty()) std::tie(best_, covered_) = std::pair(current_, wanted.size());
      return;
    }
    for (int fact = first; fact < kFactCount; ++fact) {
      for (const bool value : {true, false}) {
        current_.push_back({static_cast<Fact>(fact), value});
        const std::vector<Facts> still_wanted = Matching(wanted);
        if (still_wanted.size() > covered_) Extend(fact + 1, size, still_wanted, Matching(others));
        current_.pop_back();
      }
    }
  }

  std::vector<Facts> Matching(std::vector<Facts> all) const {
    std::erase_if(all, [&](const Facts& facts) { return !facts.Has(current_.back()); });
    return all;
  }

  Conjunction current_;
  std::optional<Conjunction> best_;
  size_t covered_ = 0;
};

// Returns a condition that holds in `left` exactly where the outcomes are `outcomes`, or nullopt.
std::optional<std::vector<Conjunction>> Cover(const Outcomes& left, const std::set<int>& outcomes) {
  std::vector<Facts> wanted, others;
  for (const auto& [facts, seen] : left) (seen == outcomes ? wanted : others).push_back(facts);
  std::vector<Conjunction> any_of;
  while (!wanted.empty()) {
    const std::optional<Conjunction> best = ConjunctionSearch::Best(wanted, others);
    if (!best) return std::nullopt;
    std::erase_if(wanted, [&](const Facts& facts) { return Holds(*best, facts); });
    any_of.push_back(*best);
  }
  return any_of;
}

size_t LiteralsIn(const std::vector<Conjunction>& any_of) {
  size_t count = 0;
  for (const Conjunction& one : any_of) count += one.size();
  return count;
}

// Restricts `conjunction` to one family if `all` has both and it holds in `left` for only one.
void NameTheFamily(const Outcomes& all, const Outcomes& left, Conjunction& conjunction) {
  if (conjunction.front().fact == Fact::kSchema) return;
  for (const bool schema : {true, false}) {
    const Literal other = {Fact::kSchema, !schema};
    const auto of_other = [&](const auto& one) { return one.first.Has(other); };
    const auto seen = [&](const auto& one) {
      return of_other(one) && Holds(conjunction, one.first);
    };
    if (absl::c_any_of(all, of_other) && absl::c_none_of(left, seen)) {
      conjunction.insert(conjunction.begin(), {Fact::kSchema, schema});
      return;
    }
  }
}

}  // namespace

const Case& CaseOf(const std::vector<Case>& cases, const Facts& facts) {
  return *absl::c_find_if(
      cases, [&](const Case& one) { return one.any_of.empty() || HoldsAny(one.any_of, facts); });
}

std::vector<Case> Separate(const std::vector<Sample>& samples) {
  Outcomes all;
  for (const Sample& sample : samples) all[sample.facts].insert(sample.outcome);
  const std::set<int> usual = all[samples.front().facts];
  Outcomes left = all;
  std::vector<Case> cases;
  while (true) {
    std::set<std::set<int>> tried = {usual};
    std::optional<std::vector<Conjunction>> best;
    for (const auto& [facts, outcomes] : left) {
      if (!tried.insert(outcomes).second) continue;
      const auto cover = Cover(left, outcomes);
      if (cover && (!best || LiteralsIn(*cover) < LiteralsIn(*best))) best = cover;
    }
    if (!best) break;
    for (Conjunction& conjunction : *best) NameTheFamily(all, left, conjunction);
    Case& found = cases.emplace_back();
    found.any_of = *best;
    found.overlaps = absl::c_any_of(all, [&](const auto& one) {
      return !left.contains(one.first) && HoldsAny(*best, one.first);
    });
    std::erase_if(left, [&](const auto& one) { return HoldsAny(*best, one.first); });
  }
  cases.emplace_back();
  for (size_t at = 0; at < samples.size(); ++at) {
    Case& first = cases[&CaseOf(cases, samples[at].facts) - cases.data()];
    first.outcomes.insert(samples[at].outcome);
    first.samples.push_back(at);
  }
  // The last exception may have the same outcomes as the rest, if no fact separates those.
  while (cases.size() > 1 && cases.end()[-2].outcomes == cases.back().outcomes) {
    absl::c_copy(cases.end()[-2].samples, std::back_inserter(cases.back().samples));
    cases.erase(cases.end() - 2);
  }
  absl::c_sort(cases.back().samples);
  return cases;
}

}  // namespace model::table
