// Generalizes texts that vary between runs, such as "user=ann password=x7f2", to patterns.

#ifndef TRY_STATE_PATTERN_H_
#define TRY_STATE_PATTERN_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"

namespace try_ {

// The input with which a part of a text varies.
enum class Source : uint8_t { kEntropy, kClock, kVersions, kPeriodic };

using Texts = std::set<std::string>;

// The text around the varying parts. The most specific pattern is the lowest.
struct Pattern {
  size_t length = 0;  // Of all literals.
  std::vector<std::string> literals;

  bool operator<(const Pattern& other) const {
    return length != other.length ? length > other.length : literals < other.literals;
  }
};

// The patterns for the texts at one place, such as a field or the names of a kind.
class Patterns {
 public:
  using Symbol = absl::FunctionRef<std::string(const std::string& part, Source)>;

  // Each sample has the results of Apply in one run. A text that only the first one has gets a
  // pattern, if each other sample has such a text too. Returns whether there was any.
  bool Learn(const std::vector<Texts>& samples, Source source);

  // Replaces the varying parts of `text`, which are never empty.
  std::string Apply(std::string text, Symbol symbol) const;

  bool Has(Source source) const { return by_source_.contains(source); }

 private:
  struct Learned {
    std::set<Pattern> patterns;
    Texts constants;  // Exempt, because several runs have them.
  };
  std::map<Source, Learned> by_source_;
};

}  // namespace try_

#endif  // TRY_STATE_PATTERN_H_
