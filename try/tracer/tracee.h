// Access to the registers, memory and /proc files of a thread in a ptrace stop, on x86-64.
//
// A thread can be killed at any time. Operations then have no effect, and waitpid reports its exit.

#ifndef TRY_TRACER_TRACEE_H_
#define TRY_TRACER_TRACEE_H_

#include <sys/types.h>
#include <sys/user.h>

#include <optional>
#include <string>

#include "try/tracer/page.h"

namespace try_::tracer {

class Tracee {
 public:
  // Loads the registers. Changes to them take effect with StoreRegisters.
  explicit Tracee(pid_t id);

  pid_t id() const { return id_; }
  user_regs_struct& registers() { return registers_; }
  void StoreRegisters() const;

  // The current system call's number, and its argument `index` (0 to 5).
  int call() const { return registers_.orig_rax; }
  unsigned long long& argument(int index);

  // Makes the system call that is about to start return `result` (or -errno) without running.
  void SkipCall(int64_t result);

  // These return false if the memory is inaccessible.
  bool Read(uint64_t address, void* data, size_t size) const;
  bool Write(uint64_t address, const void* data, size_t size) const;

  // Transfer a timespec (`unit` is 1) or a timeval (kMicrosecond). ReadTime returns nullopt for an
  // inaccessible or invalid value, and caps others at about 136 years.
  std::optional<Nanos> ReadTime(uint64_t address, Nanos unit) const;
  bool WriteTime(uint64_t address, Nanos time, Nanos unit) const;

 private:
  pid_t id_;
  user_regs_struct registers_ = {};
};

// Returns the next status that waitpid reports for a traced thread, and keeps those of others for
// later calls. For the running thread, that may be an exec under its process's id.
int NextEvent(pid_t id);

// The same, but returns nullopt if a signal handler has run.
std::optional<int> NextEventUnlessInterrupted(pid_t id);

// Makes NextEvent return `status` again.
void PutBackEvent(pid_t id, int status);

// Returns whether NextEvent would return a status that has already been reported.
bool HasEvent(pid_t id);

// Waits for the next stop of a thread. Returns false if it ends, which NextEvent then reports.
bool AwaitStop(pid_t id);

// Returns the exit code in a status, or 128 plus the number of the fatal signal.
int ExitCodeOf(int status);

// Returns "/proc/ID/FILE".
std::string ProcPath(pid_t id, const std::string& file);

// Returns the number on the line of /proc/ID/FILE that starts with `label`, if there is one.
std::optional<uint64_t> ProcField(pid_t id, const std::string& file, const std::string& label,
                                  int base = 10);

}  // namespace try_::tracer

#endif  // TRY_TRACER_TRACEE_H_
