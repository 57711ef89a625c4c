#include "try/oracles/trace.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "try/oracles/difference.h"
#include "try/oracles/state.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

void AddLosses(const Object& object, const Snapshot& after, Tracer::Changes& changes) {
  using enum Effect::Type;
  const Object* next = after.FindUid(object.uid);
  if (!object.is_deleting && (next == nullptr || next->is_deleting)) {
    changes.push_back({{kDeletion, object.family}, object.uid});
  }
  for (const auto& [path, values] : object.symbols) {
    const std::set<std::string> kept = after.SymbolsAt(object.family, path);
    for (const std::string& value : values) {
      if (!kept.contains(value)) changes.push_back({{kValueLoss, object.family, path}, value});
    }
  }
  if (next == nullptr || !ManagesPods(object.kind) || next->pod_template == object.pod_template)
    return;
  const auto in_template = [](const std::string& path) { return IsWithin(path, "spec.template"); };
  if (absl::c_none_of(ChangedPaths(object.fields, next->fields), in_template)) {
    changes.push_back({{kRestart, object.family}, object.uid});
  }
}

// A Job for a deleted owner is collected at once. Any controller with a cache can create one.
void AddCreation(const Object& object, bool may_repeat, Tracer::Changes& changes) {
  if (!IsOneOff(object) || object.is_garbage || KindInTitle(object.owner) == "Job") return;
  changes.push_back({{Effect::Type::kJob, object.family}, object.uid});
  if (may_repeat) return;
  Effect spec = {Effect::Type::kJobSpec, object.kind + " with image"};
  for (const auto& [path, value] : object.fields) {
    if (!absl::StrContains(path, "spec.containers[")) continue;
    if (path.ends_with("].image")) absl::StrAppend(&spec.subject, " ", value.text);
    absl::StrAppend(&spec.path, path, "=", value.text, "\n");
  }
  changes.push_back({spec, object.uid});
}

Tracer::Changes ChangesBetween(const Snapshot& before, const Snapshot& after,
                               const std::vector<std::string>& may_repeat) {
  Tracer::Changes changes;
  for (const auto& [title, object] : before.objects) {
    if (after.Find(title) != object) AddLosses(*object, after, changes);
  }
  for (const auto& [title, object] : after.objects) {
    if (before.Find(title) != object && before.FindUid(object->uid) == nullptr)
      AddCreation(*object, NameContains(object->family, may_repeat), changes);
  }
  for (size_t i = before.execs.size(); i < after.execs.size(); ++i) {
    changes.push_back({{Effect::Type::kExec, after.execs[i]}, ""});
  }
  return changes;
}

void CountEffect(Effect effect, const std::string& id, const Snapshot& established, Stage& stage) {
  bool is_established = false;
  if (effect.type == Effect::Type::kDeletion) {
    const Object* object = established.FindUid(id);
    if (object == nullptr && stage.state->FindUid(id)->is_garbage) return;
    is_established = object != nullptr;
    if (is_established) effect.subject = object->family;
  } else if (effect.type == Effect::Type::kValueLoss) {
    is_established = established.SymbolsAt(effect.subject, effect.path).contains(id);
    const Object* holder = stage.state->Find(effect.subject);
    if (!is_established && holder != nullptr && holder->is_garbage) return;
  } else if (effect.type == Effect::Type::kRestart) {
    is_established = absl::c_any_of(stage.state->objects, [&](const auto& entry) {
      return entry.second->kind == "Pod" && entry.second->owner_uid == id;
    });
  }
  ++stage.effects[effect].all;
  stage.effects[effect].established += is_established ? 1 : 0;
}

// Returns the unconverged stage at the end of `trace`, extended to `step`.
Stage& OpenStage(int64_t step, Trace& trace) {
  if (trace.back().converged != nullptr) {
    trace.push_back(Stage(trace.back()));
    trace.back().converged = nullptr;
    trace.back().stalled = nullptr;
  }
  Stage& stage = trace.back();
  if (step > stage.last && trace.size() > 1 && trace[trace.size() - 2].last == stage.last) {
    // Effects of a restart since that convergence point count towards the new step.
    for (const auto& [effect, tally] : trace[trace.size() - 2].effects) {
      stage.effects[effect].established -= tally.established;
      if ((stage.effects[effect].all -= tally.all) == 0) stage.effects.erase(effect);
    }
    stage.first = stage.last + 1;
    stage.before = trace[trace.size() - 2].state;
  }
  stage.last = std::max(stage.last, step);
  return stage;
}

}  // namespace

Tally Stage::Count(const Effect& effect) const {
  const auto tally = effects.find(effect);
  return tally == effects.end() ? Tally() : tally->second;
}

bool NameContains(const std::string& title, const std::vector<std::string>& texts) {
  return absl::c_any_of(texts, [&](const std::string& text) {
    return title.find(text, title.find('/')) != std::string::npos;
  });
}

bool IsOneOff(const Object& object) {
  return object.kind == "Job" || (object.kind == "Pod" && IsOneOf(object.Text("spec.restartPolicy"),
                                                                  {"Never", "OnFailure"}));
}

bool ManagesPods(const std::string& kind) {
  return IsOneOf(kind, {"Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job"});
}

void Tracer::Advance(const std::string& snapshot, Trace& trace) {
  const Snapshot& after = snapshots_.Get(snapshot);
  Stage& stage = OpenStage(after.steps_done, trace);
  const auto [changes, is_new] = changes_.try_emplace({stage.state, &after});
  if (is_new) changes->second = ChangesBetween(*stage.state, after, may_repeat_);
  const Snapshot& established = trace.size() > 1 ? *trace[trace.size() - 2].state : *stage.before;
  for (const auto& [effect, id] : changes->second) CountEffect(effect, id, established, stage);
  stage.state = &after;
}

Trace Tracer::TraceOf(const History& history) {
  Trace trace = {{.before = &snapshots_.Get(start_), .state = &snapshots_.Get(start_)}};
  for (const Segment& segment : history) {
    const RunRecord& run = *segment.record;
    int64_t changed_ms = 0, longest_ms = 0;
    for (size_t at = 0, point = 0;; ++at) {
      for (; point < segment.converged && run.converged[point].writes() <= at; ++point) {
        Advance(run.converged[point].snapshot(), trace);
        trace.back().converged = &run.converged[point];
      }
      if (at == segment.writes) break;
      const WriteRecord& write = run.writes[at];
      if (write.snapshot().empty()) continue;
      const bool by_user = write.by() == WriteRecord::USER;
      Stage& stage = OpenStage(write.step() + (by_user ? 1 : 0), trace);
      if (by_user) {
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
    }
    if (snapshots_.KeyOf(segment.snapshot) != trace.back().state->key)
      Advance(segment.snapshot, trace);
  }
  return trace;
}

}  // namespace try_
