// Emulates the system calls and instructions whose results would differ between executions: clocks,
// resource usage, random numbers and the number of processors.

#ifndef TRY_TRACER_EMULATION_H_
#define TRY_TRACER_EMULATION_H_

#include <sys/syscall.h>

#include <optional>

#include "try/tracer/tracee.h"

namespace try_::tracer {

// See: Steele et al., "Fast Splittable Pseudorandom Number Generators" (2014), SplitMix64.
class Random {
 public:
  explicit Random(uint64_t seed) : state_(seed) {}
  uint64_t Next();

 private:
  uint64_t state_;
};

inline constexpr int kEmulatedCalls[] = {SYS_clock_gettime,    SYS_gettimeofday, SYS_time,
                                         SYS_getrusage,        SYS_times,        SYS_getrandom,
                                         SYS_sched_getaffinity};

// Returns the result of the call that `tracee` is entering, if it is one of kEmulatedCalls.
std::optional<int64_t> EmulateCall(Tracee& tracee, Page& page, Random& entropy);

// Fills a buffer of `tracee` as getrandom does, and returns the size or -errno.
int64_t WriteEntropy(const Tracee& tracee, uint64_t address, size_t size, Random& entropy);

// Returns the result of the `read` of /proc/sys/kernel/random/uuid that `tracee` is entering.
// `file` is a duplicate of its descriptor. See: random(4).
int64_t ReadUuid(Tracee& tracee, int file, Random& entropy);

// Overwrites AT_RANDOM of a process that is stopped at exec. It seeds Go's maps and `select`.
void SeedAuxiliaryVector(Tracee tracee, Random& entropy);

// Executes the rdtsc or rdtscp at which `tracee` has received SIGSEGV. Returns false if it is at
// another instruction. Before version 1.22, Go seeds each thread from this counter.
bool EmulateInstruction(Tracee tracee, Page& page);

}  // namespace try_::tracer

#endif  // TRY_TRACER_EMULATION_H_
