#include "base/interruption.h"

#include <signal.h>

namespace base {
namespace {

volatile std::sig_atomic_t interrupted = 0;

}  // namespace

volatile std::sig_atomic_t* InstallInterruptHandler() {
  struct sigaction action = {};
  action.sa_handler = [](int) { interrupted = 1; };
  sigaction(SIGTERM, &action, nullptr);
  action.sa_flags = SA_RESETHAND;
  sigaction(SIGINT, &action, nullptr);
  return &interrupted;
}

}  // namespace base
