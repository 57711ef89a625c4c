// Notices that somebody wants the process to end, so that it can still say what it knows.

#ifndef CLI_COMMON_INTERRUPTION_H_
#define CLI_COMMON_INTERRUPTION_H_

#include <csignal>

namespace cli {

// From now on the first SIGINT and the first SIGTERM only set what this returns; the next one ends
// the process as ever.
volatile std::sig_atomic_t* NoticeInterruptions();

}  // namespace cli

#endif  // CLI_COMMON_INTERRUPTION_H_
