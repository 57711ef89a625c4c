// The commands of `stopgap`, one function each.

#ifndef CLI_COMMON_COMMAND_H_
#define CLI_COMMON_COMMAND_H_

#include <string>
#include <vector>

namespace model {
struct Schedule;
}

namespace cli {

// Exit codes of every command (docs/internals/design.md#results-reports-and-cli).
inline constexpr int kAllReadable = 0;
inline constexpr int kUnreadableWindow = 1;
inline constexpr int kWrongInput = 2;
inline constexpr int kLimitReached = 3;
inline constexpr int kStaleDocument = 4;    // What is checked in says something else than was seen.
inline constexpr int kCannotCompare = 125;  // What `git bisect run` skips.

// Each takes the words after the command's name and returns the exit code. Results go to standard
// output; progress, warnings and errors to standard error.
int Gate(const std::vector<std::string>& words);
int Merge(const std::vector<std::string>& words);
int Replay(const std::vector<std::string>& words);
int Try(const std::vector<std::string>& words);
int ShowWitness(const std::vector<std::string>& words);
int Table(const std::vector<std::string>& words);
int Compare(const std::vector<std::string>& words);
int Coverage(const std::vector<std::string>& words);
int SafetyState(const std::vector<std::string>& words);
int ShowGuarantees(const std::vector<std::string>& words);

// The design that schedules of `stopgap try` name, and `stopgap replay` of one.
inline constexpr char kTryDesign[] = "the controller's own";
int TryAgain(const model::Schedule& schedule);

// Says what is wrong with the input, and returns kWrongInput.
int Refuse(const std::string& message);

// Returns the root of the tree: where scenarios/ and docs/ are.
std::string Root();

// Returns the program as it was called, for commands that people copy from what is printed.
std::string Program();

// Returns the command that replays a schedule, as somebody types it; empty for no file.
std::string ReplayCommand(const std::string& file);

// Returns the revision of the tree as whoever started us knows it; "unknown" otherwise.
std::string Revision();

}  // namespace cli

#endif  // CLI_COMMON_COMMAND_H_
