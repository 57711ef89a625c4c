// Compares a replay with its recording and formats the differences as one-line messages.
#ifndef ENGINE_REPLAY_DIFF_H_
#define ENGINE_REPLAY_DIFF_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/path.h"

namespace engine::replay_diff {

// Returns the index of `label`, or nullopt. Aborts on a duplicate: step labels must be unique.
std::optional<size_t> OnlyMatch(const std::vector<std::string>& labels, const std::string& label);

// Describes the first difference between the `recorded` choices and those `made` on replay, or
// returns nullopt. `options` holds the option count of each choice point met on replay.
std::optional<std::string> ChoicesDiffer(const std::vector<Choice>& recorded,
                                         const std::vector<Choice>& made,
                                         const std::vector<uint32_t>& options);

// Each returns the message for one divergence. In order: the initial state's index is not below
// `count`; the step before `step` had no successor; `step` is not among the `enabled` labels; the
// crash point is gone; its label has changed.
std::string NoSuchInitialState(uint32_t recorded, size_t count);
std::string LedNowhere(const std::string& step);
std::string NoSuchStep(const std::string& step, const std::vector<std::string>& enabled);
std::string NoSuchCrashPoint(const CrashPoint& recorded);
std::string CrashPointDiffers(const CrashPoint& recorded, const std::string& label_now);

}  // namespace engine::replay_diff

#endif  // ENGINE_REPLAY_DIFF_H_
