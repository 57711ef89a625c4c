// The entry point of the `stopgap` command line.

#ifndef CLI_COMMANDS_H_
#define CLI_COMMANDS_H_

#include <string>
#include <vector>

namespace cli {

// Parses `arguments` (without the program name), runs the command and returns its exit code
// (base/command.h). Results go to standard output; progress and errors to standard error.
int RunCommand(const std::vector<std::string>& arguments);

}  // namespace cli

#endif  // CLI_COMMANDS_H_
