// Asks the user on a terminal.

#ifndef TRY_COMMANDS_QUESTION_H_
#define TRY_COMMANDS_QUESTION_H_

#include <string>

namespace try_ {

// Returns whether standard input and standard error are terminals.
bool CanAsk();

// Prints `prompt`, and returns the answer without surrounding spaces. Returns "" at the end of the
// input, and at once without a terminal.
std::string AskForLine(const std::string& prompt);

// Prints `question`, and returns whether the answer is yes. Without a terminal, only returns false.
bool Ask(const char* question);

}  // namespace try_

#endif  // TRY_COMMANDS_QUESTION_H_
