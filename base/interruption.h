// Catches SIGINT and SIGTERM so that an interrupted command can report partial results.

#ifndef BASE_INTERRUPTION_H_
#define BASE_INTERRUPTION_H_

#include <csignal>

namespace base {

// Installs the handlers and returns a flag that becomes nonzero on either signal. A second SIGINT,
// as from Ctrl-C, terminates the process. A second SIGTERM does not: `timeout` and CI systems send
// one to the process and another to its group.
volatile std::sig_atomic_t* InstallInterruptHandler();

}  // namespace base

#endif  // BASE_INTERRUPTION_H_
