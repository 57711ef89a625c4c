#include "try/tracer/waits.h"

#include <fcntl.h>
#include <linux/futex.h>
#include <linux/openat2.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace try_::tracer {
namespace {

// The kernel's internal results for an interrupted call. See: include/linux/errno.h.
constexpr int64_t kRestartSys = -512, kRestartNoHandler = -514, kRestartBlock = -516;

// A `connect` to a Pod on a lost node waits as a write does.
constexpr int kWritingCalls[] = {SYS_write,    SYS_writev,   SYS_sendto, SYS_sendmsg,
                                 SYS_sendmmsg, SYS_sendfile, SYS_connect};

bool IsIn(const auto& calls, int number) { return std::ranges::count(calls, number) > 0; }

const TimedCall* FindTimed(const Tracee& tracee) {
  const TimedCall* call = std::ranges::find(kTimedCalls, tracee.call(), &TimedCall::number);
  return call == std::end(kTimedCalls) ? nullptr : call;
}

bool IsSleep(int number) { return number == SYS_nanosleep || number == SYS_clock_nanosleep; }
bool IsSelect(int number) { return number == SYS_select || number == SYS_pselect6; }

// Returns the clock of a call's timeout if that is an absolute time.
std::optional<clockid_t> AbsoluteClockOf(Tracee& tracee) {
  const int flags = tracee.argument(1);
  if (tracee.call() == SYS_clock_nanosleep && (flags & TIMER_ABSTIME) != 0)
    return tracee.argument(0);
  if (tracee.call() == SYS_futex && (flags & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET)
    return flags & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  return std::nullopt;
}

// Returns nullopt for an invalid timeout, which the kernel rejects.
std::optional<Nanos> DeadlineOf(Tracee& tracee, const TimedCall& call, const Page& page) {
  const uint64_t timeout = tracee.argument(call.timeout);
  if (const int length = timeout; call.unit == kMillisecond)
    return length < 0 ? kNever : page.Now() + length * kMillisecond;
  if (timeout == 0 && !IsSleep(call.number)) return kNever;
  const std::optional<Nanos> time = tracee.ReadTime(timeout, call.unit);
  if (!time) return std::nullopt;
  const std::optional<clockid_t> id = AbsoluteClockOf(tracee);
  return id ? *time - page.OffsetOf(*id) : page.Now() + *time;
}

bool IsUuidSource(int file, const struct stat& info) {
  const bool may_be_in_proc = S_ISREG(info.st_mode) && info.st_size == 0;
  std::error_code ignored;
  return may_be_in_proc && std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file),
                                                         ignored) == "/proc/sys/kernel/random/uuid";
}

std::optional<Wait> WaitForInput(Tracee& tracee, int process, const Page& page) {
  const int number = tracee.call();
  const int flags = number == SYS_recvmsg                              ? tracee.argument(2)
                    : number == SYS_recvfrom || number == SYS_recvmmsg ? tracee.argument(3)
                                                                       : 0;
  if ((flags & MSG_DONTWAIT) != 0) return std::nullopt;
  Wait wait;
  const int file = wait.descriptors.Add(process, tracee.argument(0), POLLIN);
  struct stat info;
  if (fstat(file, &info) != 0) return std::nullopt;
  if (number == SYS_read && IsUuidSource(file, info)) {
    wait.uuid_file = file;
    return wait;
  }
  if (S_ISREG(info.st_mode)) return std::nullopt;
  wait.reads_entropy = number == SYS_read && S_ISCHR(info.st_mode) &&
                       (info.st_rdev == makedev(1, 8) || info.st_rdev == makedev(1, 9));
  if (wait.reads_entropy) return wait;
  const int mode = fcntl(file, F_GETFL);
  if ((mode & O_NONBLOCK) != 0 || (mode & O_ACCMODE) == O_WRONLY) return std::nullopt;
  timeval limit = {};
  socklen_t size = sizeof limit;
  if (S_ISSOCK(info.st_mode)) getsockopt(file, SOL_SOCKET, SO_RCVTIMEO, &limit, &size);
  if (limit.tv_sec != 0 || limit.tv_usec != 0)
    wait.deadline = page.Now() + limit.tv_sec * kSecond + limit.tv_usec * kMicrosecond;
  wait.needs_kernel = (flags & MSG_WAITALL) != 0;
  return wait;
}

// The kernel's limit on open files is far lower by default.
size_t CountOf(uint64_t argument) { return std::min<uint32_t>(argument, 1 << 20); }

std::vector<pollfd> PolledBy(Tracee& tracee) {
  std::vector<pollfd> all(CountOf(tracee.argument(1)));
  tracee.Read(tracee.argument(0), all.data(), all.size() * sizeof(pollfd));
  return all;
}

void AddSelected(Tracee& tracee, int process, Descriptors& descriptors) {
  const size_t count = CountOf(tracee.argument(0));
  for (const auto& [set, events] : {std::pair(1, POLLIN), std::pair(2, POLLOUT)}) {
    std::vector<uint8_t> bytes((count + 7) / 8);
    if (tracee.argument(set) != 0) tracee.Read(tracee.argument(set), bytes.data(), bytes.size());
    for (size_t i = 0; i < count; ++i) {
      if ((bytes[i / 8] >> i % 8 & 1) != 0) descriptors.Add(process, i, events);
    }
  }
}

void WriteRemainder(Tracee& tracee, const TimedCall& call, Nanos left) {
  if (call.remainder >= 0 && tracee.argument(call.remainder) != 0 && !AbsoluteClockOf(tracee))
    tracee.WriteTime(tracee.argument(call.remainder), std::max<Nanos>(left, 0), call.unit);
}

// Returns a descriptor, or -1. No link leads out of the thread's root.
int Open(const Fifo& fifo, int flags) {
  const int root = open(fifo.root.c_str(), O_PATH | O_CLOEXEC);
  open_how how = {};
  how.flags = flags | O_CLOEXEC;
  how.resolve = RESOLVE_IN_ROOT;
  const int file = syscall(SYS_openat2, root, fifo.path.c_str(), &how, sizeof how);
  close(root);
  return file;
}

}  // namespace

Descriptors& Descriptors::operator=(Descriptors&& other) noexcept {
  all_.swap(other.all_);
  std::swap(is_fifo_, other.is_fifo_);
  has_invalid_ = other.has_invalid_;
  return *this;
}

Descriptors::~Descriptors() {
  for (const pollfd& one : all_) close(one.fd);
}

int Descriptors::Add(int process, int descriptor, short events) {
  const int copy = syscall(SYS_pidfd_getfd, process, descriptor, 0);
  if (copy >= 0) all_.push_back({copy, events, 0});
  has_invalid_ |= copy < 0;
  return copy;
}

bool Descriptors::AddFifo(const Fifo& fifo) {
  int file = Open(fifo, O_RDONLY | O_NONBLOCK);
  if (!fifo.is_reader) close(std::exchange(file, Open(fifo, O_WRONLY | O_NONBLOCK)));
  if (file < 0) return false;
  all_.push_back({file, static_cast<short>(fifo.is_reader ? POLLIN : POLLOUT), 0});
  is_fifo_ = true;
  return true;
}

void Descriptors::ReplaceWriter() {
  if (!is_fifo_ || all_[0].events != POLLIN || !HasOtherEnd()) return;
  const std::string path = "/proc/self/fd/" + std::to_string(all_[0].fd);
  all_.push_back({open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC), 0, 0});
}

// For a reader, a writer counts also after it has left.
bool Descriptors::HasOtherEnd() {
  pollfd& end = all_[0];
  while (poll(&end, 1, 0) < 0 && errno == EINTR) continue;
  if (end.events == POLLOUT) return (end.revents & POLLERR) == 0;
  if (end.revents != 0) return true;
  char unused;  // The FIFO is empty, so this takes nothing. Without a writer it returns 0.
  return read(end.fd, &unused, 1) != 0;
}

bool Descriptors::IsReady() {
  if (is_fifo_) return HasOtherEnd();
  if (has_invalid_ || all_.empty()) return has_invalid_;
  int count;
  while ((count = poll(all_.data(), all_.size(), 0)) < 0 && errno == EINTR) continue;
  return count > 0;
}

std::optional<Wait> WaitOf(Tracee& tracee, int process, const Page& page) {
  const int number = tracee.call();
  if (IsIn(kReadingCalls, number)) return WaitForInput(tracee, process, page);
  Wait wait;
  wait.polls = IsIn(kLockingCalls, number);
  wait.needs_kernel = wait.polls || IsIn(kSignalledCalls, number);
  if (number == SYS_sched_yield) wait.deadline = page.Now();
  const TimedCall* call = FindTimed(tracee);
  if (call == nullptr) {
    return wait.needs_kernel || wait.deadline != kNever ? std::optional(std::move(wait))
                                                        : std::nullopt;
  }
  const std::optional<Nanos> deadline = DeadlineOf(tracee, *call, page);
  if (!deadline) return std::nullopt;
  wait.deadline = *deadline;
  if (number == SYS_epoll_wait || number == SYS_epoll_pwait || number == SYS_epoll_pwait2) {
    wait.descriptors.Add(process, tracee.argument(0), POLLIN);
    wait.needs_kernel = number != SYS_epoll_wait && tracee.argument(4) != 0;  // A signal mask.
  } else if (number == SYS_poll || number == SYS_ppoll) {
    for (const pollfd& one : PolledBy(tracee)) {
      if (one.fd >= 0) wait.descriptors.Add(process, one.fd, one.events);
    }
  } else if (IsSelect(number)) {
    AddSelected(tracee, process, wait.descriptors);
  }
  // These may change the signal mask, or report the real time that they took.
  wait.needs_kernel |= number == SYS_ppoll || IsSelect(number) || number == SYS_rt_sigtimedwait;
  return wait;
}

int64_t TimeOut(Tracee& tracee) {
  const int number = tracee.call();
  if (number == SYS_poll || number == SYS_ppoll) {
    std::vector<pollfd> all = PolledBy(tracee);
    for (pollfd& one : all) one.revents = 0;
    tracee.Write(tracee.argument(0), all.data(), all.size() * sizeof(pollfd));
  }
  for (int set = 1; set <= 3 && IsSelect(number); ++set) {
    const std::vector<char> zeros((CountOf(tracee.argument(0)) + 63) / 64 * 8);
    if (tracee.argument(set) != 0) tracee.Write(tracee.argument(set), zeros.data(), zeros.size());
  }
  const TimedCall* call = FindTimed(tracee);
  if (call == nullptr) return number == SYS_sched_yield ? 0 : -EAGAIN;
  if (!IsSleep(number)) WriteRemainder(tracee, *call, 0);
  return call->result;
}

// A pending PTRACE_INTERRUPT makes a call that would block return as it does for a signal.
bool TryCall(Tracee tracee, Nanos left) {
  const TimedCall* call = FindTimed(tracee);
  if (call != nullptr) {  // An absolute time would be compared with the real clock.
    Tracee untimed = tracee;
    if (IsSleep(call->number)) untimed.registers().orig_rax = SYS_pause;
    untimed.argument(call->timeout) = call->unit == kMillisecond ? -1 : 0;
    untimed.StoreRegisters();
  }
  ptrace(PTRACE_INTERRUPT, tracee.id(), nullptr, nullptr);
  ptrace(PTRACE_SYSCALL, tracee.id(), nullptr, nullptr);
  if (!AwaitStop(tracee.id())) return false;
  const int64_t result = Tracee(tracee.id()).registers().rax;
  const bool blocks = result == -EINTR || (result >= kRestartBlock && result <= kRestartSys);
  const bool would_not_restart = result == -EINTR || call != nullptr;
  tracee.registers().rax = blocks && would_not_restart ? kRestartNoHandler : result;
  tracee.StoreRegisters();
  if (call != nullptr) WriteRemainder(tracee, *call, left);
  return blocks;
}

std::optional<Wait> BlockedWrite(pid_t id, int process) {
  int number = -1;
  uint64_t descriptor = 0;
  std::ifstream(ProcPath(id, "syscall")) >> number >> std::hex >> descriptor;
  if (!IsIn(kWritingCalls, number)) return std::nullopt;
  Wait wait;
  const int file = wait.descriptors.Add(process, descriptor, POLLOUT);
  if (wait.descriptors.IsReady() || (fcntl(file, F_GETFL) & O_NONBLOCK) != 0) return std::nullopt;
  return wait;
}

std::optional<Fifo> BlockedOpen(pid_t id) {
  std::ifstream call(ProcPath(id, "syscall"));
  int number = -1;
  uint64_t directory = AT_FDCWD, address = 0, flags = 0;
  call >> number >> std::hex;
  if (number != SYS_open && number != SYS_openat) return std::nullopt;
  if (number == SYS_openat) call >> directory;
  call >> address >> flags;
  const bool may_block = (flags & (O_NONBLOCK | O_PATH)) == 0 && (flags & O_ACCMODE) != O_RDWR;
  if (!may_block) return std::nullopt;
  std::string name;
  std::ifstream memory(ProcPath(id, "mem"));
  std::getline(memory.seekg(address), name, '\0');
  const int base = directory;
  std::error_code ignored;
  const std::filesystem::path parent = std::filesystem::read_symlink(
      ProcPath(id, base == AT_FDCWD ? "cwd" : "fd/" + std::to_string(base)), ignored);
  const Fifo fifo = {.root = ProcPath(id, "root"),
                     .path = parent / name,
                     .is_reader = (flags & O_ACCMODE) == O_RDONLY};
  const int file = Open(fifo, O_PATH);
  struct stat info;
  const bool is_fifo = fstat(file, &info) == 0 && S_ISFIFO(info.st_mode);
  close(file);
  return is_fifo ? std::optional(fifo) : std::nullopt;
}

}  // namespace try_::tracer
