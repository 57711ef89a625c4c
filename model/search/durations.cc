#include "model/search/durations.h"

#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/time/time.h"

namespace model {
namespace {

// A value as a text and its numbers: "took 2m0s" is "took #" and {120000}.
struct SplitValue {
  std::string text;
  std::vector<int64_t> numbers;
};

// Removes a duration or an integer from the start of `text`. A duration is in milliseconds.
std::optional<int64_t> ConsumeNumber(absl::string_view& text) {
  if (!absl::ascii_isdigit(text.front())) return std::nullopt;
  absl::string_view word = text.substr(0, text.find_first_not_of("0123456789.hmsun"));
  if (word.back() == '.') word.remove_suffix(1);  // It ends a sentence.
  if (absl::Duration duration; absl::ParseDuration(word, &duration)) {
    text.remove_prefix(word.size());
    return absl::ToInt64Milliseconds(duration);
  }
  word = text.substr(0, text.find_first_not_of("0123456789"));
  int64_t number = 0;
  if (!absl::SimpleAtoi(word, &number)) return std::nullopt;
  text.remove_prefix(word.size());
  return number;
}

// The values of one place, as in a list, are joined.
std::map<FactPlace, SplitValue> ValuesOf(const std::set<StoredFact>& facts) {
  std::map<FactPlace, SplitValue> values;
  for (const StoredFact& fact : facts) {
    if (fact.kind != StoredFact::Kind::kHasValue) continue;
    SplitValue& value = values[fact.place];
    for (absl::string_view rest = fact.value; !rest.empty();) {
      if (const std::optional<int64_t> number = ConsumeNumber(rest)) {
        value.numbers.push_back(*number);
        value.text += '#';
      } else {
        value.text += rest.front();
        rest.remove_prefix(1);
      }
    }
  }
  return values;
}

bool IsWithinDelays(const SplitValue& prompt, const SplitValue& delayed, const SplitValue& actual,
                    int64_t delays) {
  for (const SplitValue* other : {&delayed, &actual}) {
    if (other->text != prompt.text || other->numbers.size() != prompt.numbers.size()) return false;
  }
  for (size_t at = 0; at < prompt.numbers.size(); ++at) {
    const int64_t growth = std::abs(delayed.numbers[at] - prompt.numbers[at]);
    if (std::abs(actual.numbers[at] - prompt.numbers[at]) > growth * delays) return false;
  }
  return delayed.numbers != prompt.numbers;
}

}  // namespace

std::set<FactPlace> PlacesWithinDelays(const DelayedFacts& facts, int64_t delays) {
  std::map<FactPlace, SplitValue> delayed = ValuesOf(facts.delayed);
  std::map<FactPlace, SplitValue> actual = ValuesOf(facts.actual);
  std::set<FactPlace> places;
  for (const auto& [place, value] : ValuesOf(facts.prompt)) {
    if (IsWithinDelays(value, delayed[place], actual[place], delays)) places.insert(place);
  }
  return places;
}

}  // namespace model
