#include "try/tracer/tracee.h"

#include <sys/ptrace.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <map>

namespace try_::tracer {

namespace {

// The events that waitpid has reported and no caller has taken. Like waitpid, it is process-wide.
std::map<pid_t, int>& Unclaimed() {
  static auto& events = *new std::map<pid_t, int>;
  return events;
}

}  // namespace

// It waits for any thread, because the end of a main thread is reported after those of all others.
std::optional<int> NextEventUnlessInterrupted(pid_t id) {
  while (!Unclaimed().contains(id)) {
    int status = 0;
    const pid_t found = waitpid(-1, &status, __WALL);
    if (found < 0) return errno == EINTR ? std::nullopt : std::optional(SIGKILL);
    Unclaimed()[status >> 16 == PTRACE_EVENT_EXEC ? id : found] = status;
  }
  return Unclaimed().extract(id).mapped();
}

int NextEvent(pid_t id) {
  for (;;) {
    if (const std::optional<int> status = NextEventUnlessInterrupted(id)) return *status;
  }
}

void PutBackEvent(pid_t id, int status) { Unclaimed()[id] = status; }

bool HasEvent(pid_t id) { return Unclaimed().contains(id); }

bool AwaitStop(pid_t id) {
  const int status = NextEvent(id);
  if (!WIFSTOPPED(status)) PutBackEvent(id, status);
  return WIFSTOPPED(status);
}

int ExitCodeOf(int status) {
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

Tracee::Tracee(pid_t id) : id_(id) { ptrace(PTRACE_GETREGS, id_, nullptr, &registers_); }

void Tracee::StoreRegisters() const { ptrace(PTRACE_SETREGS, id_, nullptr, &registers_); }

unsigned long long& Tracee::argument(int index) {
  using R = user_regs_struct;
  static constexpr decltype(&R::rdi) kOrder[] = {&R::rdi, &R::rsi, &R::rdx,
                                                 &R::r10, &R::r8,  &R::r9};
  return registers_.*kOrder[index];
}

void Tracee::SkipCall(int64_t result) {
  registers_.orig_rax = -1;
  registers_.rax = result;
  StoreRegisters();
}

bool Tracee::Read(uint64_t address, void* data, size_t size) const {
  const iovec local = {data, size}, remote = {reinterpret_cast<void*>(address), size};
  return process_vm_readv(id_, &local, 1, &remote, 1, 0) == static_cast<ssize_t>(size);
}

bool Tracee::Write(uint64_t address, const void* data, size_t size) const {
  const iovec local = {const_cast<void*>(data), size};
  const iovec remote = {reinterpret_cast<void*>(address), size};
  return process_vm_writev(id_, &local, 1, &remote, 1, 0) == static_cast<ssize_t>(size);
}

std::optional<Nanos> Tracee::ReadTime(uint64_t address, Nanos unit) const {
  timespec time;
  if (!Read(address, &time, sizeof time)) return std::nullopt;
  if (time.tv_sec < 0 || time.tv_nsec < 0 || time.tv_nsec >= kSecond) return std::nullopt;
  return std::min<Nanos>(time.tv_sec, UINT32_MAX) * kSecond + time.tv_nsec * unit;
}

bool Tracee::WriteTime(uint64_t address, Nanos time, Nanos unit) const {
  const timespec parts = {time / kSecond, time % kSecond / unit};
  return Write(address, &parts, sizeof parts);
}

std::string ProcPath(pid_t id, const std::string& file) {
  return "/proc/" + std::to_string(id) + "/" + file;
}

std::optional<uint64_t> ProcField(pid_t id, const std::string& file, const std::string& label,
                                  int base) {
  std::ifstream lines(ProcPath(id, file));
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(label)) return std::strtoull(line.c_str() + label.size(), nullptr, base);
  }
  return std::nullopt;
}

}  // namespace try_::tracer
