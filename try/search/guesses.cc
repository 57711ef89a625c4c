#include "try/search/guesses.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/oracles/json.h"
#include "try/state/mask.h"

namespace try_ {

std::vector<protocol::Guess> GuessesIn(const RunRecord& run, const RunRecord& reference) {
  std::vector<protocol::Guess> guesses;
  for (const protocol::Guess& guess : run.observations.guesses()) {
    const bool is_usual_error =
        guess.code() != 0 &&
        absl::c_any_of(reference.observations.guesses(), [&](const protocol::Guess& usual) {
          return usual.call() == guess.call() && usual.code() == guess.code();
        });
    if (!is_usual_error) guesses.push_back(guess);
  }
  return guesses;
}

std::string QuestionAbout(const protocol::Guess& guess) {
  const bool is_error = guess.code() != 0;
  return absl::StrCat(
      is_error ? absl::StrCat("`rest-api` answered ", guess.call(), " with ", guess.code(), ".")
               : absl::StrCat("`rest-api` stored an identical ", guess.call(), " twice."),
      " What does the real API do? If it does the same, add `confirmed: [", guess.call(),
      "]` to `rest-api`. Otherwise ", is_error ? "" : "add its unique field to `keys`, or ",
      "use a stub script.");
}

std::string QuestionAbout(const Difference& one) {
  const std::string path = absl::StrReplaceAll(GenericPath(PathOf(one)), {{"[]", "[#*]"}});
  const std::string place = absl::StrCat(SelectorOf(FamilyOf(one.stem.value_or(one.object))),
                                         path.empty() ? ":" : ": ", WithoutNumbers(path));
  return absl::StrCat("Is that intended? If so, add this to `rules`, and otherwise with `action: ",
                      "fail`: {match: {check: [", CheckOf(one.kind).name, "], field: [",
                      PrintJson(place), "]}, action: ignore, reason: It is intended.}");
}

}  // namespace try_
