// Catches SIGINT and SIGTERM so that an interrupted command can report partial results.

#ifndef CLI_COMMON_INTERRUPTION_H_
#define CLI_COMMON_INTERRUPTION_H_

#include <csignal>

namespace cli {

// Installs the handlers and returns a flag that becomes nonzero on either signal. A second signal
// of the same kind terminates the process.
volatile std::sig_atomic_t* InstallInterruptHandler();

}  // namespace cli

#endif  // CLI_COMMON_INTERRUPTION_H_
