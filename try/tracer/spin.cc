#include "try/tracer/spin.h"

#include <sys/ptrace.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <bit>
#include <csignal>
#include <cstddef>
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

  struct State {
    uint64_t address;
    size_t size;
  };

  // Returns the state, if it has changed by up to `draws_max` draws since the constructor. Go 1.27
  // has 32 bits of it, and earlier releases have 64.
  std::optional<State> FindState(const Tracee& thread, uint64_t draws_max) const {
    Bytes after = {};
    thread.Read(record_, after.data(), sizeof after);
    return Find<uint64_t, 0xa0761d6478bd642f, 0x939c72e4af1e62cf>(after, draws_max).or_else([&] {
      return Find<uint32_t, 0x53c5ca59, 0xca2cdde9>(after, draws_max);
    });
  }

 private:
  using Bytes = std::array<std::byte, 2048>;

  // Each draw adds kIncrement to a Word.
  template <class Word, Word kIncrement, Word kInverse>
  std::optional<State> Find(const Bytes& after, uint64_t draws_max) const {
    static_assert(kIncrement * kInverse == 1);
    using Words = std::array<Word, sizeof after / sizeof(Word)>;
    const auto earlier = std::bit_cast<Words>(before_), later = std::bit_cast<Words>(after);
    for (size_t i = 0; i < later.size(); ++i) {
      const Word draws = (later[i] - earlier[i]) * kInverse;
      if (draws > 0 && draws <= draws_max) return State{record_ + i * sizeof(Word), sizeof(Word)};
    }
    return std::nullopt;
  }

  uint64_t record_ = 0;
  Bytes before_ = {};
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
  const auto random_state = generator.FindState(thread, probe.steps_max);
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
  if (random_state) WriteEntropy(thread, random_state->address, random_state->size, entropy);
  return true;
}

}  // namespace try_::tracer
