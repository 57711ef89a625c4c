#include "try/oracles/effects.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace try_ {
namespace {

using enum Difference::Kind;
using enum Effect::Type;

// Different calls can lead to the same state, so they count only if there is no state to compare.
bool HasApplicationState(const Stage& stage) {
  return absl::c_any_of(std::vector{stage.before, stage.state}, [](const Snapshot* snapshot) {
    const Object* state = snapshot->Find(kExternalState);
    return state != nullptr && absl::c_any_of(state->fields, [](const auto& field) {
             return field.first.starts_with("app/");
           });
  });
}

std::optional<Difference> CompareRuns(const Effect& effect, const Stage& expected,
                                      const Stage& stage, const Trace& history) {
  const Tally found = stage.Count(effect), usual = expected.Count(effect);
  if (found.all == 0) {
    const bool counts = effect.type == kJob || effect.type == kCommand ||
                        (effect.type == kCall && !HasApplicationState(expected));
    if (!counts || stage.converged == nullptr) return std::nullopt;
    return Difference{.kind = kOmitted, .object = usual.title};
  }
  // No controller can run a command exactly once. An early step may cancel a Job and start it
  // again.
  if (effect.type == kCommand || effect.type == kCall) return std::nullopt;
  const bool ran_earlier = absl::c_any_of(history, [&](const Stage& one) {
    return one.last < stage.first && one.effects.contains(effect);
  });
  const int64_t allowed = std::max<int64_t>(usual.all, ran_earlier ? 0 : 1) +
                          (effect.type == kJob ? stage.last - stage.first : 0);
  if (found.all <= allowed) return std::nullopt;
  return Difference{.kind = kRepeated,
                    .object = found.title,
                    .expected = absl::StrCat(allowed),
                    .found = absl::StrCat(found.all)};
}

// Returns whether an object, template or value from before the stage is still there at its end.
bool Survives(const Effect& effect, const Stage& stage) {
  return absl::c_any_of(stage.before->objects, [&](const auto& entry) {
    const Object& old = *entry.second;
    const Object* now = old.family == effect.subject ? stage.state->FindUid(old.uid) : nullptr;
    if (now == nullptr || effect.type == kDeletion) return now != nullptr;
    if (effect.type == kRollout) return now->pod_template == old.pod_template;
    return old.symbols.contains(effect.path) && now->symbols.contains(effect.path) &&
           old.symbols.at(effect.path) == now->symbols.at(effect.path);
  });
}

std::optional<Difference> CompareLosses(const Effect& effect, const Stage& expected,
                                        const Stage& stage) {
  const Tally found = stage.Count(effect), usual = expected.Count(effect);
  Difference difference = {.kind = effect.type == kDeletion  ? kDeleted
                                   : effect.type == kRollout ? kRolled
                                                             : kReplaced,
                           .object = effect.subject,
                           .field = effect.path,
                           .expected = absl::StrCat(usual.all),
                           .found = absl::StrCat(found.all)};
  // Temporary objects and values may be replaced freely, and so may unfinished duplicates.
  const Object* object = expected.state->Find(effect.subject);
  const bool lasts =
      object != nullptr && (effect.path.empty() || object->symbols.contains(effect.path));
  if (found.established > usual.established && (lasts || effect.type == kDeletion))
    return difference;
  if (found.all > usual.all && lasts && !absl::StrContains(effect.subject, '*')) {
    difference.when = {"unfinished"};
    return difference;
  }
  if (stage.converged == nullptr || found.all >= usual.established || !lasts ||
      !Survives(effect, stage))
    return std::nullopt;
  return Difference{.kind = kKept,
                    .object = effect.subject,
                    .field = effect.type == kRollout ? "spec.template" : effect.path};
}

// Counts the creations within `window_ms` of `center`, which must itself be one.
int64_t CreationsAround(const WriteRecord& center, int64_t window_ms, const RunRecord& run,
                        const std::string& glob) {
  const auto is_near = [&](const WriteRecord& write) {
    return write.by() == WriteRecord::CONTROLLER && write.verb() == "create" && write.changed() &&
           std::abs(write.ms() - center.ms()) <= window_ms &&
           MatchesGlob(glob, Title(write.kind(), write.namespace_(), write.name()));
  };
  return is_near(center) ? absl::c_count_if(run.writes, is_near) : 0;
}

}  // namespace

Differences CompareEffects(const Stage& expected, const Stage& stage, const Trace& history,
                           bool is_upgrade) {
  std::map<Effect, Tally> all = stage.effects;
  all.insert(expected.effects.begin(), expected.effects.end());
  Differences differences;
  for (const auto& [effect, unused] : all) {
    if (effect.type == kContainers && !is_upgrade) continue;
    const auto difference = effect.type < kJob ? CompareLosses(effect, expected, stage)
                                               : CompareRuns(effect, expected, stage, history);
    if (difference) differences.push_back(*difference);
  }
  return differences;
}

Differences CheckTicks(const History& history, const RunRecord& reference, const Mask& mask) {
  // The reference run gets twice this window, so that jitter in a short period does not count.
  constexpr int64_t kRetryMs = 12'000;
  const RunRecord& run = *history[0].record;
  const auto lost =
      absl::c_find_if(run.writes, [](const WriteRecord& one) { return one.faulted(); });
  if (history.size() > 1 || history[0].request.fault.kind != Fault::Kind::kLostResponse ||
      lost == run.writes.end() || run.restarts > 0)
    return {};
  for (const std::string& glob : mask.periodic_objects) {
    int64_t usual = 1;
    for (const WriteRecord& write : reference.writes)
      usual = std::max(usual, CreationsAround(write, 2 * kRetryMs, reference, glob));
    const int64_t count = CreationsAround(*lost, kRetryMs, run, glob);
    if (count <= usual) continue;
    return {{.kind = kRepeated,
             .object = glob,
             .expected = absl::StrCat(usual),
             .found = absl::StrCat(count),
             .step = lost->step()}};
  }
  return {};
}

}  // namespace try_
