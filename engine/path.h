// Path is a human-readable, replayable sequence of steps from an initial state.
//
// Each entry holds a step's label, its non-default choices and the crash point, if any, at which it
// was interrupted. For a given system this determines the execution.
#ifndef ENGINE_PATH_H_
#define ENGINE_PATH_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/key.h"

namespace engine {

// One choice point of a step at which something other than option 0 was picked.
struct Choice {
  uint32_t point = 0;    // Its position among the choice points of its step, from 0.
  std::string label;     // The subject of the choice, e.g. "create job/a".
  uint32_t picked = 0;   // 1 to options - 1.
  uint32_t options = 0;  // At least 2.
  std::string meaning;   // Describes the option, e.g. "response lost, stored".
  friend bool operator==(const Choice&, const Choice&) = default;
};

// The point at which a step was interrupted. Ordinals start at 1; 0 means the step completed.
struct CrashPoint {
  uint32_t ordinal = 0;
  std::string label;  // E.g. "stop after dispatch-mark schema/a"; empty at the end of a step.
  friend bool operator==(const CrashPoint&, const CrashPoint&) = default;
};

struct PathEntry {
  std::string step;  // E.g. "pass schema/a"; unique among the steps of its state.
  std::vector<Choice> choices;
  CrashPoint crash_point;
  // The resulting state; {} if it was not recorded or the step had no successor.
  Key128 key;

  // Whether the step has a choice or a crash. A step may also be a fault as a whole.
  bool HasFaults() const { return !choices.empty() || crash_point.ordinal != 0; }
  friend bool operator==(const PathEntry&, const PathEntry&) = default;
};

struct Path {
  uint32_t initial = 0;  // Position in the system's list of initial states.
  std::vector<PathEntry> entries = {};
  friend bool operator==(const Path&, const Path&) = default;
};

}  // namespace engine

#endif  // ENGINE_PATH_H_
