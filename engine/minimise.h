// Shrinks a path while preserving the problem it reproduces.
//
// Paths from the explorer are already minimal, but hand-written or older ones may not be. Minimise
// removes steps, the steps that depend on them, and injected faults until no single removal works.
#ifndef ENGINE_MINIMISE_H_
#define ENGINE_MINIMISE_H_

#include <cstddef>
#include <utility>

#include "absl/functional/function_ref.h"
#include "engine/path.h"
#include "engine/replay.h"
#include "engine/system.h"

namespace engine {

template <class State>
using PersistsFn = absl::FunctionRef<bool(const Replayed<State>&)>;

// Replays `candidate`, skipping entries that no longer apply. If the problem persists, stores the
// replayed path in `path` and returns true.
template <Explorable System>
bool TryPath(System& system, Path candidate, PersistsFn<typename System::State> persists,
             Path& path) {
  for (PathEntry& entry : candidate.entries) entry.key = {};
  const auto replayed = Replay(system, candidate, {.skip_misfits = true});
  if (replayed.divergence || !persists(replayed)) return false;
  path = replayed.path();
  return true;
}

// Tries to remove entry `at`, or else one of its faults. Returns whether `path` was changed.
template <Explorable System>
bool ShrinkEntry(System& system, size_t at, PersistsFn<typename System::State> persists,
                 Path& path) {
  Path without = path;
  without.entries.erase(without.entries.begin() + static_cast<ptrdiff_t>(at));
  if (TryPath(system, std::move(without), persists, path)) return true;
  if (path.entries[at].crash_point.ordinal != 0) {
    Path without_crash = path;
    without_crash.entries[at].crash_point = {};
    if (TryPath(system, std::move(without_crash), persists, path)) return true;
  }
  for (size_t choice = path.entries[at].choices.size(); choice-- > 0;) {
    Path fewer_choices = path;
    auto& choices = fewer_choices.entries[at].choices;
    choices.erase(choices.begin() + static_cast<ptrdiff_t>(choice));
    if (TryPath(system, std::move(fewer_choices), persists, path)) return true;
  }
  return false;
}

// Returns the shrunk path with recomputed keys. `persists` returns whether a replay still shows the
// problem. If it is false for `path` itself, the path is returned unchanged.
template <Explorable System>
Path Minimise(System& system, Path path, PersistsFn<typename System::State> persists) {
  if (!TryPath(system, path, persists, path)) return path;
  for (bool shrank = true; shrank;) {
    shrank = false;
    // Work backwards, so that entries after the problem are dropped first.
    for (size_t at = path.entries.size(); at-- > 0;) {
      if (at < path.entries.size() && ShrinkEntry(system, at, persists, path)) shrank = true;
    }
  }
  return path;
}

}  // namespace engine

#endif  // ENGINE_MINIMISE_H_
