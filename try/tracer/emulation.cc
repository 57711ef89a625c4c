#include "try/tracer/emulation.h"

#include <elf.h>
#include <sys/resource.h>
#include <sys/times.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>
#include <vector>

namespace try_::tracer {

uint64_t Random::Next() {
  uint64_t x = state_ += 0x9e3779b97f4a7c15;
  x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
  x = (x ^ x >> 27) * 0x94d049bb133111eb;
  return x ^ x >> 31;
}

int64_t WriteEntropy(const Tracee& tracee, uint64_t address, size_t size, Random& entropy) {
  size = std::min<size_t>(size, 1 << 25);  // As the kernel does.
  std::vector<uint64_t> words((size + 7) / 8);
  for (uint64_t& word : words) word = entropy.Next();
  return tracee.Write(address, words.data(), size) ? static_cast<int64_t>(size) : -EFAULT;
}

int64_t ReadUuid(Tracee& tracee, int file, Random& entropy) {
  std::string text = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx\n";  // RFC 9562, section 5.4.
  for (char& digit : text) {
    if (digit == 'x') digit = "0123456789abcdef"[entropy.Next() % 16];
  }
  const size_t offset = std::min<size_t>(lseek(file, 0, SEEK_CUR), text.size());
  const std::string part = text.substr(offset, tracee.argument(2));
  if (!tracee.Write(tracee.argument(1), part.data(), part.size())) return -EFAULT;
  lseek(file, std::ssize(part), SEEK_CUR);
  return std::ssize(part);
}

std::optional<int64_t> EmulateCall(Tracee& tracee, Page& page, Random& entropy) {
  const uint64_t first = tracee.argument(0), second = tracee.argument(1);
  switch (tracee.call()) {
    case SYS_clock_gettime:  // CPU-time clocks read the monotonic time.
      return tracee.WriteTime(second, page.Read(first), 1) ? 0 : -EFAULT;
    case SYS_gettimeofday: {
      const uint64_t utc = 0;
      if (second != 0 && !tracee.Write(second, &utc, sizeof utc)) return -EFAULT;
      return first == 0 || tracee.WriteTime(first, page.Read(CLOCK_REALTIME), kMicrosecond)
                 ? 0
                 : -EFAULT;
    }
    case SYS_time: {
      const int64_t seconds = page.Read(CLOCK_REALTIME) / kSecond;
      return first == 0 || tracee.Write(first, &seconds, sizeof seconds) ? seconds : -EFAULT;
    }
    case SYS_getrusage: {
      const Nanos used = page.Read(CLOCK_PROCESS_CPUTIME_ID);
      rusage usage = {};
      usage.ru_utime = {.tv_sec = used / kSecond, .tv_usec = used % kSecond / kMicrosecond};
      return tracee.Write(second, &usage, sizeof usage) ? 0 : -EFAULT;
    }
    case SYS_times: {
      constexpr Nanos kTick = 10 * kMillisecond;  // USER_HZ is 100.
      tms usage = {};
      usage.tms_utime = page.Read(CLOCK_PROCESS_CPUTIME_ID) / kTick;
      return first == 0 || tracee.Write(first, &usage, sizeof usage) ? usage.tms_utime : -EFAULT;
    }
    case SYS_getrandom:
      return WriteEntropy(tracee, first, second, entropy);
    case SYS_sched_getaffinity: {  // Runtimes size their thread pools by it.
      const uint64_t one_processor = 1;
      if (second < sizeof one_processor) return -EINVAL;
      return tracee.Write(tracee.argument(2), &one_processor, sizeof one_processor)
                 ? int64_t{sizeof one_processor}
                 : -EFAULT;
    }
    default:
      return std::nullopt;
  }
}

void SeedAuxiliaryVector(Tracee tracee, Random& entropy) {
  uint64_t at = tracee.registers().rsp;
  const auto next = [&] {
    uint64_t word = 0;
    tracee.Read(std::exchange(at, at + sizeof word), &word, sizeof word);
    return word;
  };
  const uint64_t arguments = next();
  at += sizeof at * (arguments + 1);
  while (next() != 0) continue;  // The environment.
  for (uint64_t key; (key = next()) != AT_NULL;) {
    if (const uint64_t value = next(); key == AT_RANDOM) WriteEntropy(tracee, value, 16, entropy);
  }
}

bool EmulateInstruction(Tracee tracee, Page& page) {
  user_regs_struct& registers = tracee.registers();
  uint8_t code[3] = {};
  if (!tracee.Read(registers.rip, code, sizeof code) || code[0] != 0x0f) return false;
  const bool reads_processor = code[1] == 0x01 && code[2] == 0xf9;
  if (code[1] != 0x31 && !reads_processor) return false;
  const uint64_t count = page.Read(CLOCK_MONOTONIC);
  registers.rax = count & UINT32_MAX;
  registers.rdx = count >> 32;
  if (reads_processor) registers.rcx = 0;
  registers.rip += reads_processor ? 3 : 2;
  tracee.StoreRegisters();
  return true;
}

}  // namespace try_::tracer
