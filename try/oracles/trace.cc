#include "try/oracles/trace.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "try/state/entries.h"
#include "try/state/positions.h"

namespace try_ {
namespace {

using enum Effect::Type;
using Changes = std::vector<Tracer::Change>;

void AddLosses(const Object& object, const Snapshot& after, Changes& changes) {
  const Object* next = after.FindUid(object.uid);
  const auto add = [&](Effect::Type type, const std::string& path, const std::string& id) {
    changes.push_back({{type, object.family, path}, object.family, id});
  };
  const bool remains = next != nullptr && !next->is_deleting;
  const bool follows_scheduler = object.is_interchangeable && object.kind != "Node";
  const bool may_vanish = follows_scheduler || object.family == ExternalState();
  if (!object.is_deleting && !remains && !may_vanish) add(kDeletion, "", object.uid);
  for (const auto& [path, values] : object.symbols) {
    const Texts kept = after.SymbolsAt(object.family, path);
    for (const std::string& value : values) {
      if (!kept.contains(value)) add(kValueLoss, path, value);
    }
  }
  if (next != nullptr && ManagesPods(object.kind) && next->pod_template != object.pod_template)
    add(kRollout, "", object.uid);
}

// A Job has run only once it has started a Pod. A Job for a deleted owner is collected at once. Any
// controller with a cache can create one.
void AddStart(const Object& object, Changes& changes) {
  if (!object.is_one_off || object.has_no_pods || object.is_garbage) return;
  std::string containers;
  for (const auto& [path, value] : object.fields) {
    if (absl::StrContains(path, "spec.containers[")) absl::StrAppend(&containers, path, value.text);
  }
  changes.push_back({{kJob, object.family}, object.family});
  changes.push_back({{.type = kContainers, .text = containers}, object.family});
}

Changes ChangesBetween(const Snapshot& before, const Snapshot& after,
                       const std::vector<std::string>& at_most_once) {
  Changes changes;
  for (const auto& [subject, object] : before.objects) {
    if (after.Find(subject) != object) AddLosses(*object, after, changes);
  }
  for (const auto& [subject, object] : after.objects) {
    if (before.Find(subject) == object) continue;
    const Object* earlier = before.FindUid(object->uid);
    if (earlier == nullptr || earlier->has_no_pods) AddStart(*object, changes);
  }
  if (before.external_digest != after.external_digest) {
    for (const std::string& path : EntriesOnlyIn(before, after))
      changes.push_back({{kEntryDeletion, ExternalState(), path}, ExternalState()});
    for (const std::string& path : RecordsAmong(EntriesOnlyIn(after, before)))
      changes.push_back({{kEntryCreation, ExternalState(), FamilyOfEntry(path)}, ExternalState()});
  }
  for (size_t i = before.commands.size(); i < after.commands.size(); ++i) {
    const Subject& command = after.commands[i];
    changes.push_back(
        {{command.type == Subject::Type::kCall ? kCall : kCommand, command}, command});
    for (const std::string& text : at_most_once) {
      if (absl::StrContains(TitleOf(command), text) || absl::StrContains(command.name, text))
        changes.push_back({{.type = kAtMostOnce, .text = text}, command});
    }
  }
  return changes;
}

bool HasStartedPod(const Object& object, const Snapshot& state) {
  if (object.kind == "Pod") return !object.address.empty();
  return absl::c_any_of(state.WithDependents(object),
                        [](const Object* one) { return one->kind == "Pod"; });
}

void CountChange(const Tracer::Change& change, const Snapshot& established, Stage& stage) {
  Effect effect = change.effect;
  const Object* holder = stage.state->Find(effect.subject);
  bool is_established = established.SymbolsAt(effect.subject, effect.path).contains(change.id);
  if (effect.type == kDeletion || effect.type == kRollout) {
    holder = stage.state->FindUid(change.id);
    const Object* object = established.FindUid(change.id);
    is_established = object != nullptr;
    if (is_established) effect.subject = object->family;
  }
  const bool is_unfinished_garbage =
      effect.is_loss() && !is_established && holder != nullptr && holder->is_garbage;
  if (is_unfinished_garbage) return;
  Tally& tally = stage.effects[effect];
  ++tally.all;
  if (is_established) ++tally.established;
  if (effect.type == kDeletion && holder != nullptr)
    tally.had_pods |= HasStartedPod(*holder, *stage.state);
  tally.last = effect.is_loss() ? effect.subject : change.subject;
}

void NoteTimes(const Snapshot& state, Stage& stage) {
  stage.ended_ms[stage.last] = state.time_ms;
  for (const auto& [subject, object] : state.objects) {
    for (const auto& [path, times] : object->times) {
      for (auto time = times.upper_bound(state.time_ms); time != times.end(); ++time)
        stage.future_times[{object->family, path}].emplace(*time, state.time_ms);
    }
  }
}

// Returns the unconverged stage at the end of `trace`, extended to `step`.
Stage& OpenStage(int64_t step, Trace& trace) {
  if (trace.back().converged != nullptr) {
    trace.push_back(Stage(trace.back()));
    trace.back().converged = nullptr;
    trace.back().view = nullptr;
    trace.back().stalled = nullptr;
  }
  Stage& stage = trace.back();
  const Stage* previous = trace.size() > 1 ? &trace[trace.size() - 2] : nullptr;
  const bool repeats_previous = previous != nullptr && previous->last == stage.last;
  if (step > stage.last && repeats_previous) {
    // Effects of a restart since that convergence point count towards the new step.
    for (const auto& [effect, earlier] : previous->effects) {
      Tally& tally = stage.effects[effect];
      tally.established -= earlier.established;
      tally.all -= earlier.all;
      if (tally.all == 0) stage.effects.erase(effect);
    }
    stage.first = stage.last + 1;
    stage.before = previous->state;
  }
  stage.last = std::max(stage.last, step);
  return stage;
}

}  // namespace

Tally Stage::Count(const Effect& effect) const {
  const auto tally = effects.find(effect);
  return tally == effects.end() ? Tally() : tally->second;
}

std::optional<Stage> PartOf(const Trace& trace, const Stage& stage) {
  std::map<int64_t, const Stage*> parts;
  for (const Stage& part : trace) {
    if (part.converged != nullptr && part.last >= stage.first && part.last <= stage.last)
      parts[part.last] = &part;
  }
  if (!parts.contains(stage.last)) return std::nullopt;
  Stage sum = *parts.extract(stage.last).mapped();
  for (const auto& [step, part] : parts) {
    sum.delay_ms += part->delay_ms;
    for (const auto& [effect, tally] : part->effects) {
      Tally& total = sum.effects[effect];
      total = {total.all + tally.all, total.established + tally.established, tally.last};
    }
  }
  return sum;
}

bool ManagesPods(const std::string& kind) {
  return IsOneOf(kind, {"Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job"});
}

void Tracer::Advance(const std::string& snapshot, Trace& trace) {
  const Snapshot& after = snapshots_.Get(snapshot);
  Stage& stage = OpenStage(after.steps_done, trace);
  const auto [changes, is_new] = changes_.try_emplace({stage.state, &after});
  if (is_new) changes->second = ChangesBetween(*stage.state, after, at_most_once_);
  const Snapshot& established = trace.size() > 1 ? *trace[trace.size() - 2].state : *stage.before;
  std::optional<Texts> established_entries;
  for (const Change& change : changes->second) {
    CountChange(change, established, stage);
    if (change.effect.type != kEntryDeletion) continue;
    if (!established_entries) established_entries = EntriesIn(established);
    // An entry has no UID. Only its first deletion hits the incarnation that was established.
    if (established_entries->contains(change.effect.path))
      stage.effects[change.effect].established = 1;
  }
  NoteTimes(after, stage);
  stage.state = &after;
}

Trace Tracer::TraceOf(const RunRecord& run) {
  Trace trace = TraceUpTo(EndOf(run), run);
  if (snapshots_.KeyOf(run.snapshot) != trace.back().state->key) Advance(run.snapshot, trace);
  return trace;
}

Trace Tracer::TraceUpTo(const Position& end, const RunRecord& run) {
  const Snapshot* initial = &snapshots_.Get(run.initial_snapshot());
  Trace trace = {{.before = initial, .state = initial}};
  int64_t changed_ms = 0, longest_ms = 0;
  const auto on_start = [&](const protocol::Start& start) {
    changed_ms = start.ms();
    longest_ms = 0;
  };
  const auto on_point = [&](const protocol::Converged& point) {
    Advance(point.snapshot(), trace);
    trace.back().converged = &point;
    if (const int view = point.view(); view < run.observations.views_size())
      trace.back().view = &run.observations.views(view);
    trace.back().delay_ms = point.delay_ms();
  };
  const auto on_write = [&](size_t at) {
    const WriteRecord& write = run.writes[at];
    if (write.snapshot().empty()) return;
    const bool by_user = write.by() == WriteRecord::USER;
    Stage& stage = OpenStage(write.step() + (by_user ? 1 : 0), trace);
    if (by_user) {
      if (write.verb() == "delete") stage.last_deletion = stage.last;
      stage.after_early_deletion |= write.verb() == "delete" && stage.is_coalesced();
      changed_ms = write.ms();
      longest_ms = 0;
    } else if (write.changed() && !write.periodic()) {
      const int64_t gap_ms = write.ms() - std::exchange(changed_ms, write.ms());
      if (gap_ms > longest_ms && !write.election()) {
        longest_ms = gap_ms;
        stage.stalled = stage.state;
      }
    }
    Advance(write.snapshot(), trace);
  };
  Visit(run, end, {on_start, on_point, on_write});
  return trace;
}

}  // namespace try_
