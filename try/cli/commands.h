// Runs the commands of stopgap-try, the crash tester's program.

#ifndef TRY_CLI_COMMANDS_H_
#define TRY_CLI_COMMANDS_H_

#include <string>
#include <vector>

namespace cli::try_program {

// Parses `arguments` (without the program name), runs the command and returns its exit code
// (base/command.h). Results go to standard output; progress and errors to standard error.
int RunCommand(const std::vector<std::string>& arguments);

}  // namespace cli::try_program

#endif  // TRY_CLI_COMMANDS_H_
