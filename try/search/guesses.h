// Words the questions that only the user can answer: about a difference that may be intended, and
// about an answer of `rest-api` that the real API may not give.
// See: docs/try/findings.md#questions

#ifndef TRY_SEARCH_GUESSES_H_
#define TRY_SEARCH_GUESSES_H_

#include <string>
#include <vector>

#include "try/oracles/difference.h"
#include "try/sandbox/run.h"

namespace try_ {

// Returns the run's repeated POSTs, and its errors that `reference` lacks, oldest first.
std::vector<protocol::Guess> GuessesIn(const RunRecord& run, const RunRecord& reference);

// Returns the sentences that name the call, and ask the user what the real API does.
std::string QuestionAbout(const protocol::Guess& guess);

// Returns the sentences that ask whether a difference is intended, with the rule that answers.
std::string QuestionAbout(const Difference& one);

}  // namespace try_

#endif  // TRY_SEARCH_GUESSES_H_
