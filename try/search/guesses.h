// Finds the answers of `rest-api` that a finding may rest on, although the real API may give
// others. See: docs/try/applications.md#when-the-stub-has-to-guess

#ifndef TRY_SEARCH_GUESSES_H_
#define TRY_SEARCH_GUESSES_H_

#include <string>
#include <vector>

#include "try/sandbox/run.h"

namespace try_ {

// Returns the run's repeated POSTs, and its errors that `reference` lacks, oldest first.
std::vector<protocol::Guess> GuessesIn(const RunRecord& run, const RunRecord& reference);

// Returns the sentences that name the call, and ask the user what the real API does.
std::string QuestionAbout(const protocol::Guess& guess);

}  // namespace try_

#endif  // TRY_SEARCH_GUESSES_H_
