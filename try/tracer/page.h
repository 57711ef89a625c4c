// The virtual time, in memory shared by the tracer, its client and every traced process.

#ifndef TRY_TRACER_PAGE_H_
#define TRY_TRACER_PAGE_H_

#include <array>
#include <cstdint>
#include <ctime>

namespace try_::tracer {

using Nanos = int64_t;
inline constexpr Nanos kMicrosecond = 1'000;
inline constexpr Nanos kMillisecond = 1'000'000;
inline constexpr Nanos kSecond = 1'000'000'000;
inline constexpr Nanos kNever = INT64_MAX;

// Each reading advances the clock by this much, so that timestamps differ and spin loops end.
inline constexpr Nanos kReadingCost = 100;

// Sets of clock ids. CPU-time clocks are in neither.
inline constexpr uint32_t kWallClocks =
    1 << CLOCK_REALTIME | 1 << CLOCK_REALTIME_COARSE | 1 << CLOCK_REALTIME_ALARM | 1 << CLOCK_TAI;
inline constexpr uint32_t kAllClocks = kWallClocks | 1 << CLOCK_MONOTONIC |
                                       1 << CLOCK_MONOTONIC_RAW | 1 << CLOCK_MONOTONIC_COARSE |
                                       1 << CLOCK_BOOTTIME | 1 << CLOCK_BOOTTIME_ALARM;

constexpr bool Contains(uint32_t clocks, uint32_t id) { return id < 32 && (clocks >> id & 1) != 0; }

// vdso.cc and the Go package internal/host/lockstep depend on the layout.
class Page {
 public:
  // The monotonic time. All deadlines are on this scale.
  Nanos Now() const { return __atomic_load_n(&monotonic_, __ATOMIC_SEQ_CST); }

  // Returns the new monotonic time.
  Nanos Advance(Nanos length) { return __atomic_add_fetch(&monotonic_, length, __ATOMIC_SEQ_CST); }

  // How far the clock `id` is ahead of the monotonic time.
  Nanos OffsetOf(clockid_t id) const {
    return Contains(kWallClocks, id) ? __atomic_load_n(&wall_offset_, __ATOMIC_SEQ_CST) : 0;
  }

  // Reads the clock `id` on behalf of a traced process.
  Nanos Read(clockid_t id) { return Advance(kReadingCost) + OffsetOf(id); }

  // The bytes of each UUID that a process with only the wall clock draws; zero for random ones.
  std::array<uint64_t, 2> Uuid() const {
    return {__atomic_load_n(&uuid_[0], __ATOMIC_SEQ_CST),
            __atomic_load_n(&uuid_[1], __ATOMIC_SEQ_CST)};
  }

  // CLOCK_REALTIME_COARSE before the tracer started. The client may create files from then on.
  Nanos RealStart() const { return __atomic_load_n(&real_start_, __ATOMIC_SEQ_CST); }

  // The sender whose unread input is lost, as its IPv4 address << 16 | its port; 0 if there is
  // none.
  uint64_t LostSender() const { return __atomic_load_n(&lost_sender_, __ATOMIC_SEQ_CST); }
  void ClearLostSender() { __atomic_store_n(&lost_sender_, 0, __ATOMIC_SEQ_CST); }

 private:
  Nanos monotonic_ = 0;
  // Written by the client.
  Nanos wall_offset_ = 0;
  uint64_t uuid_[2] = {};
  Nanos real_start_ = 0;
  uint64_t lost_sender_ = 0;
};

}  // namespace try_::tracer

#endif  // TRY_TRACER_PAGE_H_
