#include "try/tracer/spin.h"

#include <sys/ptrace.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "try/tracer/tracee.h"

namespace try_::tracer {
namespace {

// Compiled code keeps the counters of its outer loops in this part of the stack.
constexpr uint64_t kStackBytes = 2048;

// An instruction in one activation of a function.
struct Position {
  uint64_t stack = 0;
  uint64_t code = 0;
  friend bool operator==(const Position&, const Position&) = default;
};

Position PositionOf(Tracee& thread) { return {thread.registers().rsp, thread.registers().rip}; }

// The stack grows downwards, so the outermost function has the highest stack pointer.
bool IsFurtherOut(const Position& one, const Position& other) {
  return one.stack != other.stack ? one.stack > other.stack : one.code < other.code;
}

std::string RegistersOf(Tracee& thread) {
  return {reinterpret_cast<const char*>(&thread.registers()), sizeof(user_regs_struct)};
}

std::string StackOf(Tracee& thread) {
  std::string bytes(kStackBytes, '\0');
  thread.Read(thread.registers().rsp, bytes.data(), bytes.size());  // It may end earlier.
  return bytes;
}

class Stepper {
 public:
  explicit Stepper(pid_t id) : thread_(id) {}

  Tracee& thread() { return thread_; }

  // Executes one instruction. Returns false if that is not safe, or if something else happens.
  bool Step() {
    if (!CanStep()) return false;
    ptrace(PTRACE_SINGLESTEP, thread_.id(), nullptr, nullptr);
    const int status = NextEvent(thread_.id());
    const bool has_stepped = WIFSTOPPED(status) && status >> 8 == SIGTRAP;
    if (!has_stepped) PutBackEvent(thread_.id(), status);
    thread_ = Tracee(thread_.id());
    return has_stepped;
  }

 private:
  // A system call may block, pushf would show the trap flag to the program, and the signal of int3
  // would be taken for that of the step.
  bool CanStep() {
    const uint64_t address = thread_.registers().rip;
    if (!checked_.insert(address).second) return true;
    uint8_t code[2] = {};
    if (!thread_.Read(address, code, sizeof code)) return false;
    const bool is_syscall = code[0] == 0x0f && code[1] == 0x05;
    const bool is_pushf = code[0] == 0x9c, is_int3 = code[0] == 0xcc;
    return !is_syscall && !is_pushf && !is_int3;
  }

  Tracee thread_;
  std::set<uint64_t> checked_;
};

// The steps between two equal states.
struct Period {
  std::vector<Position> positions;  // Empty if no state has recurred.
  bool has_new_values = false;      // In the registers, at another step.
};

Period FindPeriod(Stepper& stepper, int steps_max) {
  std::vector<Position> path;
  std::set<std::string> seen_registers;
  std::map<std::string, size_t> seen_states;  // With the length of `path` at that time.
  size_t last_new = 0;                        // The same.
  while (std::ssize(path) < steps_max && stepper.Step()) {
    path.push_back(PositionOf(stepper.thread()));
    const std::string registers = RegistersOf(stepper.thread());
    if (seen_registers.insert(registers).second) {  // As at most steps of a computation.
      last_new = path.size();
      continue;
    }
    const auto [state, is_new] =
        seen_states.emplace(registers + StackOf(stepper.thread()), path.size());
    if (is_new) continue;
    const size_t began = state->second;
    return {.positions = {path.begin() + began, path.end()}, .has_new_values = last_new > began};
  }
  return {};
}

// Go's `select` draws from a generator in the runtime's record of the thread. Its state would show
// how often a spin has gone round. See: cheaprand in Go's runtime/rand.go.
class GoGenerator {
 public:
  // In another language, this reads arbitrary memory or none.
  explicit GoGenerator(Tracee& thread) {
    constexpr uint64_t kThreadInGoroutine = 48;  // The offset of g.m.
    uint64_t goroutine = 0;
    thread.Read(thread.registers().fs_base - sizeof goroutine, &goroutine, sizeof goroutine);
    thread.Read(goroutine + kThreadInGoroutine, &record_, sizeof record_);
    thread.Read(record_, before_.data(), sizeof before_);
  }

  // Returns the address of the state, if it has changed by up to `draws_max` draws since the
  // constructor.
  std::optional<uint64_t> FindState(const Tracee& thread, uint64_t draws_max) const {
    constexpr uint64_t kIncrement = 0xa0761d6478bd642f, kInverse = 0x939c72e4af1e62cf;
    static_assert(kIncrement * kInverse == 1);
    Words after = {};
    thread.Read(record_, after.data(), sizeof after);
    for (size_t i = 0; i < after.size(); ++i) {
      const uint64_t draws = (after[i] - before_[i]) * kInverse;
      if (draws > 0 && draws <= draws_max) return record_ + i * sizeof(uint64_t);
    }
    return std::nullopt;
  }

 private:
  using Words = std::array<uint64_t, 256>;
  uint64_t record_ = 0;
  Words before_ = {};
};

}  // namespace

bool StepIntoSpin(pid_t id, Probe probe, uint64_t& suspect, const Page& page, Random& entropy) {
  const uint64_t earlier_suspect = std::exchange(suspect, 0);
  const Nanos began = page.Now();
  Stepper stepper(id);
  Tracee& thread = stepper.thread();
  const bool is_in_call = thread.call() >= 0;
  if (is_in_call) return false;
  const GoGenerator generator(thread);
  const Period period = FindPeriod(stepper, probe.steps_max);
  if (period.positions.empty() || page.Now() != began) return false;
  const std::optional<uint64_t> random_state = generator.FindState(thread, probe.steps_max);
  const bool may_be_counting = period.has_new_values && !random_state;
  if (may_be_counting && !probe.accepts_counting) return false;
  const Position head = std::ranges::min(period.positions, IsFurtherOut);
  if (probe.needs_confirmation && head.code != earlier_suspect) {
    if (earlier_suspect == 0) suspect = head.code;
    return false;
  }
  for (int steps = 0; PositionOf(thread) != head; ++steps) {
    if (steps == probe.steps_max || !stepper.Step()) return false;
  }
  if (random_state) WriteEntropy(thread, *random_state, sizeof(uint64_t), entropy);
  return true;
}

}  // namespace try_::tracer
