// Describes what a system call waits for, so that the scheduler can do the waiting in its place.

#ifndef TRY_TRACER_WAITS_H_
#define TRY_TRACER_WAITS_H_

#include <poll.h>
#include <sys/syscall.h>

#include <cerrno>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "try/tracer/tracee.h"

namespace try_::tracer {

// A system call with a timeout.
struct TimedCall {
  int number;
  int timeout;         // The index of the argument.
  Nanos unit = 1;      // As for Tracee::ReadTime, or kMillisecond if the argument is an int.
  int remainder = -1;  // The index of the argument that receives the time left, if any.
  int result = 0;      // Returned after a timeout.
};

inline constexpr TimedCall kTimedCalls[] = {
    {.number = SYS_futex, .timeout = 3, .result = -ETIMEDOUT},
    {.number = SYS_epoll_pwait, .timeout = 3, .unit = kMillisecond},
    {.number = SYS_epoll_wait, .timeout = 3, .unit = kMillisecond},
    {.number = SYS_epoll_pwait2, .timeout = 3},
    {.number = SYS_poll, .timeout = 2, .unit = kMillisecond},
    {.number = SYS_ppoll, .timeout = 2, .remainder = 2},
    {.number = SYS_select, .timeout = 4, .unit = kMicrosecond, .remainder = 4},
    {.number = SYS_pselect6, .timeout = 4, .remainder = 4},
    {.number = SYS_nanosleep, .timeout = 0, .remainder = 1},
    {.number = SYS_clock_nanosleep, .timeout = 2, .remainder = 3},
    {.number = SYS_rt_sigtimedwait, .timeout = 2, .result = -EAGAIN},
    {.number = SYS_semtimedop, .timeout = 3, .result = -EAGAIN},
};

// Calls that wait for input on the descriptor in their first argument.
inline constexpr int kReadingCalls[] = {SYS_read,     SYS_readv,  SYS_recvfrom, SYS_recvmsg,
                                        SYS_recvmmsg, SYS_accept, SYS_accept4};
// Calls that a signal or the end of a child process completes.
inline constexpr int kSignalledCalls[] = {SYS_wait4, SYS_waitid, SYS_pause, SYS_rt_sigsuspend};
// Calls that wait for a lock. The kernel does not announce its release, so they are polled.
inline constexpr int kLockingCalls[] = {SYS_flock, SYS_fcntl, SYS_semop, SYS_semtimedop};

// One end of a named pipe. See: fifo(7).
struct Fifo {
  std::string root;  // The thread's root directory, in /proc.
  std::string path;  // Absolute, within `root`.
  bool is_reader;
};

// Duplicates of another process's descriptors, each with the events that it waits for.
class Descriptors {
 public:
  Descriptors() = default;
  Descriptors(Descriptors&& other) noexcept { *this = std::move(other); }
  Descriptors& operator=(Descriptors&& other) noexcept;
  ~Descriptors();

  // Returns the duplicate, or -1. `process` is a pidfd. An invalid descriptor counts as ready.
  int Add(int process, int descriptor, short events);

  // Opens a FIFO in the place of a thread whose `open` has been interrupted, so that an `open` of
  // the other end succeeds. That makes it ready. Returns false if the FIFO cannot be opened.
  bool AddFifo(const Fifo& fifo);

  // Lets a reader's `open` of a FIFO that is ready succeed, even if the writer has left again.
  void ReplaceWriter();

  bool IsReady();

 private:
  bool HasOtherEnd();

  std::vector<pollfd> all_;
  bool is_fifo_ = false;  // Whether all_[0] is from AddFifo.
  bool has_invalid_ = false;
};

struct Wait {
  Descriptors descriptors;
  Nanos deadline = kNever;
  bool needs_kernel = false;   // Only the kernel can say whether the call blocks; see TryCall.
  bool polls = false;          // It is one of kLockingCalls.
  bool reads_entropy = false;  // It reads /dev/random or /dev/urandom, and so does not block.
  // It reads /proc/sys/kernel/random/uuid. This is the duplicate, which `descriptors` owns.
  std::optional<int> uuid_file;
};

// Returns what the call that `tracee` is entering waits for, or nullopt if it cannot block.
// `process` is a pidfd. The condition of a futex is left to the caller.
std::optional<Wait> WaitOf(Tracee& tracee, int process, const Page& page);

// Returns the result of the call that `tracee` is entering as if it had timed out, and writes the
// call's outputs.
int64_t TimeOut(Tracee& tracee);

// Lets the kernel execute the call that `tracee` is entering, but not block in it. Returns true if
// it would have blocked: when resumed, the thread then handles any pending signal, and enters the
// call again unless a handler makes it fail. `left` is the time until the call's deadline.
bool TryCall(Tracee tracee, Nanos left);

// Returns the descriptor that a running thread is blocked in writing to, if any.
std::optional<Wait> BlockedWrite(pid_t id, int process);

// Returns the FIFO that a thread is blocked or has been interrupted in opening, if any.
std::optional<Fifo> BlockedOpen(pid_t id);

}  // namespace try_::tracer

#endif  // TRY_TRACER_WAITS_H_
