#include "try/oracles/oracle.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "try/oracles/effects.h"
#include "try/oracles/json.h"
#include "try/oracles/learn.h"
#include "try/oracles/progress.h"
#include "try/oracles/state.h"

namespace try_ {
namespace {

using enum Difference::Kind;

bool HasFault(const History& history, std::initializer_list<Fault::Kind> kinds) {
  return absl::c_any_of(history, [&](const Segment& one) {
    return absl::c_linear_search(kinds, one.request.fault.kind);
  });
}

bool HasInterference(const History& history) {
  return HasFault(history, {Fault::Kind::kDeletedChild, Fault::Kind::kUndoneWrite});
}

// Returns whether `effect` is in an object or status that Kubernetes derives from that of `cause`.
bool Follows(const Difference& effect, const Difference& cause) {
  const std::string kind = KindInTitle(effect.object), from = KindInTitle(cause.object);
  if (cause.step > effect.step || cause.kind == kInvariant || effect.kind == kInvariant)
    return false;
  if (IsOneOf(kind, {"Endpoints", "EndpointSlice"}))
    return cause.field.empty() && (IsOneOf(from, {"Pod", "Service"}) || ManagesPods(from));
  if (kind == "PersistentVolume")
    return from == "PersistentVolumeClaim" &&
           (cause.field.empty() || absl::StrContains(effect.object, "<" + cause.object + ">"));
  if (!ManagesPods(from) ||
      (!cause.field.empty() && (cause.kind != kField && cause.kind != kKept)) ||
      (!cause.field.empty() && !IsWithin(cause.field, "spec")))
    return false;
  const std::string workload = FamilyOf(cause.object);
  return (FamilyOf(effect.owner) == workload && IsOneOf(kind, {"Pod", "ReplicaSet"})) ||
         (FamilyOf(effect.object) == workload && IsWithin(effect.field, "status"));
}

// Adds the step, the owners and the stems.
Differences Completed(Differences all, const Stage& expected, const Stage& stage) {
  for (Difference& one : all) {
    one.step = stage.last;
    if (stage.before->Find(one.object) != nullptr) one.when.insert("established");
    if (stage.after_early_deletion) one.when.insert("early-deletion");
    bool has_claims = false;
    for (const Snapshot* snapshot : {stage.before, expected.state, stage.state}) {
      const Object* object = snapshot->Find(one.object);
      if (object != nullptr) one.stem = object->stem;
      has_claims |= object != nullptr && absl::c_any_of(object->fields, [](const auto& field) {
                      return field.first.ends_with(".persistentVolumeClaim.claimName");
                    });
      if (object != nullptr && !object->owner.empty()) one.owner = object->owner;
    }
    if (!has_claims) one.when.insert("no-claims");
  }
  return all;
}

// Marks the fields in which objects of one kind have only exchanged values that are new.
void MarkExchanged(const Stage& reference, const Stage& stage, Differences& differences) {
  std::map<std::pair<std::string, std::string>, std::multiset<std::string>> expected, found;
  for (const Difference& one : differences) {
    const auto value_in = [&](const Snapshot* state) {
      return state->Find(one.object) == nullptr ? "" : ValueAt(*state->Find(one.object), one.field);
    };
    const std::string was = value_in(stage.before);
    // An earlier exchange lasts as long as the reference run keeps the value too.
    const bool is_new =
        one.kind == kField &&
        (was.empty() || (was == one.found && value_in(reference.before) == one.expected));
    expected[{KindInTitle(one.object), one.field}].insert(one.expected);
    if (is_new) found[{KindInTitle(one.object), one.field}].insert(one.found);
  }
  for (Difference& one : differences) {
    const std::pair place(KindInTitle(one.object), one.field);
    if (expected[place] == found[place]) one.when.insert("exchanged");
  }
}

// Marks the objects that a stale restart has created while it saw one that the user had deleted.
void MarkResurrected(const History& history, SnapshotStore& snapshots, Differences& differences) {
  Texts deleted, created;
  for (const Segment& segment : history) {
    const Fault& fault = segment.request.fault;
    const Snapshot& start = snapshots.Get(segment.request.snapshot);
    bool sees_deleted =
        fault.kind == Fault::Kind::kStaleState &&
        absl::c_any_of(deleted, [&](const std::string& title) {
          const Object* stale = snapshots.Get(fault.snapshot).Find(title);
          return stale != nullptr && !stale->is_deleting && start.Find(title) == nullptr;
        });
    for (size_t i = 0; i < segment.writes; ++i) {
      const WriteRecord& write = segment.record->writes[i];
      if (write.by() == WriteRecord::USER) {
        sees_deleted = false;
        if (write.verb() == "delete") deleted.insert(snapshots.TitleOf(write));
      } else if (sees_deleted && write.changed() &&
                 start.Find(snapshots.TitleOf(write)) == nullptr) {
        created.insert(snapshots.TitleOf(write));
      }
    }
  }
  for (Difference& one : differences) {
    // A provisioned volume is named after its claim.
    for (const std::string& title : created) {
      if (FamilyOf(one.object) == title || absl::StrContains(one.object, "<" + title + ">"))
        one.when.insert("resurrected");
    }
  }
}

int64_t CountOfKind(const Snapshot& state, const std::string& kind) {
  return absl::c_count_if(state.objects,
                          [&](const auto& entry) { return entry.second->kind == kind; });
}

// Returns whether the reference run and an anchor, from which `stage` has `others` as differences,
// agree on what `one` is about: on its value, or on the number of objects of its kind.
bool Agree(const Difference& one, const Stage& stage, const Stage& reference, const Stage& anchor,
           const Differences& others) {
  if (CheckOf(one.kind).oracle != std::string("state")) return false;
  // What a deletion leaves behind has whichever version the controller saw last.
  const Object *usual = reference.state->Find(one.object), *other = anchor.state->Find(one.object);
  const bool is_clean = usual != nullptr && other != nullptr && usual->fields == other->fields;
  if (const Difference* same = FindAlike(others, one);
      same != nullptr && (!stage.after_early_deletion || is_clean))
    return same->expected == one.expected;
  const std::string kind = KindInTitle(one.object);
  const int64_t a = CountOfKind(*reference.state, kind), b = CountOfKind(*anchor.state, kind);
  const int64_t count = CountOfKind(*stage.state, kind);
  return (one.kind == kExtra && count > std::max(a, b)) ||
         (one.kind == kMissing && count < std::min(a, b));
}

auto OrderOf(const Difference& one) {
  const bool is_number = !one.found.empty() && absl::c_all_of(one.found, absl::ascii_isdigit);
  return std::tuple(one.severity, one.step, one.kind, IsWithin(one.field, "status"),
                    one.kind == kField && is_number);
}

}  // namespace

Oracle::Oracle(const RunRecord& reference, Runner& runner, SnapshotStore& snapshots,
               OracleOptions options)
    : reference_(reference),
      snapshots_(snapshots),
      rules_(options.rules),
      alternatives_(runner, options.start),
      tracer_(snapshots, options.start, options.at_most_once) {
  LearnMask(reference, options.start, runner, snapshots);
  usual_ = tracer_.TraceOf({WholeRun({.snapshot = options.start}, reference)});
}

// Another actor's write has effects of its own, and may take a resync to repair.
Differences Oracle::Compare(const Stage& expected, const Stage& stage, const History& history,
                            const Trace& trace) {
  Differences all;
  if (stage.converged != nullptr) all = CompareStates(*expected.state, *stage.state);
  if (HasInterference(history)) return all;
  Append(CompareEffects(expected, stage, trace, history[0].request.old_version), all);
  if (stage.converged != nullptr) Append(CompareTiming(expected, stage, rules_, snapshots_), all);
  return all;
}

// Adds `permitted.when` to each difference from the reference run that one of its runs lacks.
void Oracle::Qualify(const Permitted& permitted, const Stage& stage, const History& history,
                     const Trace& trace, Differences& differences) {
  const auto outcome_of = [&](const History& run) -> std::optional<std::pair<Stage, Differences>> {
    std::optional<Stage> part = PartOf(tracer_.TraceOf(run), stage);
    if (!part) return std::nullopt;
    // A longer run omits the convergence point that would have established its work.
    for (auto& [effect, tally] : part->effects) {
      if (permitted.when == "longer-run") tally.established = tally.all;
    }
    return std::pair(*part, Compare(*part, stage, history, trace));
  };
  const auto anchor = permitted.anchor ? outcome_of(*permitted.anchor) : std::nullopt;
  const Stage reference = *PartOf(usual_, stage);
  std::vector<Texts> values(differences.size());
  for (const History& run : permitted.histories) {
    const auto outcome = outcome_of(run);
    for (size_t i = 0; outcome && i < differences.size(); ++i) {
      Difference& one = differences[i];
      if (anchor && Agree(one, stage, reference, anchor->first, anchor->second)) continue;
      const Difference* same = FindAlike(outcome->second, one);
      // A field with three values in runs without faults can take others too.
      if (same != nullptr && !same->expected.empty())
        values[i].insert({one.expected, same->expected});
      const bool is_free =
          permitted.when == "varies" && values[i].size() >= 3 && !one.found.empty();
      // A run without the object says nothing about its fields, unless the work was abandoned.
      const bool is_silent =
          one.kind != kMissing && CheckOf(one.kind).oracle == std::string("state") &&
          outcome->first.state->Find(one.object) == nullptr && !stage.after_early_deletion;
      if (is_free || (same == nullptr && !is_silent)) one.when.insert(permitted.when);
    }
  }
}

// Any text fits a random field. One of an unusual length is a constant, such as a default password,
// if the run also stores it when all inputs are different.
Differences Oracle::Constants(const Stage& expected, const Stage& stage, const Segment& last) {
  Differences differences;
  for (const auto& [title, object] : stage.state->objects) {
    for (const auto& [path, values] : object->symbols) {
      const auto& lines = snapshots_.mask().objects.at(object->family).lines;
      const Texts usual = expected.state->SymbolsAt(object->family, path);
      if (usual.empty() || !lines.contains(path) || !lines.at(path).Has(Source::kEntropy)) continue;
      for (const std::string& value : values) {
        const auto is_as_long = [&](const std::string& other) {
          return other.size() == value.size();
        };
        if (absl::c_any_of(usual, is_as_long) ||
            snapshots_.Get(last.request.snapshot).SymbolsAt(object->family, path).contains(value))
          continue;
        RunRequest request = last.request;
        request.seed ^= 0x80;
        request.skipped_seconds = kSkippedSeconds;
        request.skipped_versions = kSkippedVersions;
        History again;
        if (!alternatives_.Extend(request, again)) continue;
        for (const auto& point : again[0].record->converged) {
          if (!snapshots_.Get(point.snapshot()).SymbolsAt(object->family, path).contains(value))
            continue;
          differences.push_back({.object = title,
                                 .field = path,
                                 .expected = PrintJson(kRandom),
                                 .found = PrintJson(value)});
          break;
        }
      }
    }
  }
  return differences;
}

Differences Oracle::CheckStage(const Stage& stage, const History& history, const Trace& trace,
                               const Circumstances& around) {
  const std::optional<Stage> expected = PartOf(usual_, stage);
  if (!expected) return {};  // The reference run did not get this far, so there is no verdict.
  for (const auto& [effect, tally] : stage.effects) {
    if ((effect.type == Effect::Type::kCommand || effect.type == Effect::Type::kCall) &&
        tally.all > std::max<int64_t>(1, expected->Count(effect).all))
      repeated_[effect.subject] = std::max(repeated_[effect.subject], tally.all);
  }
  Differences differences = Completed(Compare(*expected, stage, history, trace), *expected, stage);
  MarkExchanged(*expected, stage, differences);
  MarkResurrected(history, snapshots_, differences);
  // Other runs are executed only while they can change the verdict.
  const auto is_open = [&](Severity severity) {
    return absl::c_any_of(differences, [&](Difference one) {
      std::set<size_t> unused;
      return rules_.Apply(one, around, unused) && one.severity <= severity;
    });
  };
  const auto qualify = [&](const Permitted& permitted) {
    Qualify(permitted, stage, history, trace, differences);
  };
  if (is_open(Severity::kWarning)) qualify(alternatives_.SkippedSteps(trace, stage.last));
  if (is_open(Severity::kWarning)) qualify(alternatives_.Upgrades(history));
  if (is_open(Severity::kError)) qualify(alternatives_.LongerRun(history, stage.last, reference_));
  if (is_open(Severity::kError)) qualify(alternatives_.Orders(reference_));
  if (stage.converged != nullptr)
    Append(Completed(Constants(*expected, stage, history.back()), *expected, stage), differences);
  return differences;
}

// Returns whether a state differs in a way that no rule accepts after every fault.
bool Oracle::HasDifference(const History& history) {
  for (const Stage& stage : tracer_.TraceOf(history)) {
    for (const Difference& one : CheckStage(stage, history, {}, {})) {
      if (!rules_.Accepts(one)) return true;
    }
  }
  return HasError(CheckRuns(history, reference_, snapshots_));
}

Verdict Oracle::Check(const History& history, std::vector<std::string> faults) {
  for (const Segment& segment : history) {
    const Fault::Kind kind = segment.request.fault.kind;
    if (kind != Fault::Kind::kNone) faults.push_back(DefinitionOf(kind).key);
    if (segment.crashed) faults.push_back(segment.request.old_version ? "upgrade" : "crash");
  }
  const Trace trace = tracer_.TraceOf(history);  // Also loads the generated names.
  std::vector<std::pair<Difference, Circumstances>> all;
  Differences events = CheckRuns(history, reference_, snapshots_);
  Append(CheckTicks(history, reference_, snapshots_.mask()), events);
  for (const Difference& one : events) all.push_back({one, {faults}});
  // A paused leader's requests are rejected or held for a long time, which distorts the state.
  for (const Stage& stage : HasFault(history, {Fault::Kind::kPausedLeader}) ? Trace() : trace) {
    const Circumstances around = {faults, stage.converged};
    for (const Difference& one : CheckStage(stage, history, trace, around))
      all.push_back({one, around});
  }
  bool is_never_repaired = false;
  if (!all.empty() && HasInterference({history[0]})) {
    RunRequest later = history[0].request;
    later.fault.at_convergence = true;
    History baseline;
    is_never_repaired = !alternatives_.Extend(later, baseline) || HasDifference(baseline);
  }
  Verdict verdict;
  Differences reported, accepted;  // The latter by the user.
  for (auto& [one, around] : all) {
    if (is_never_repaired) one.when.insert("never-repaired");
    std::set<size_t> used;
    if (rules_.Apply(one, around, used)) reported.push_back(one);
    if (!used.empty()) accepted.push_back(one);
    verdict.rules.merge(used);
  }
  absl::c_stable_sort(reported,
                      [](const auto& a, const auto& b) { return OrderOf(a) < OrderOf(b); });
  for (const Difference& one : reported) {
    const auto causes = [&](const Difference& cause) { return Follows(one, cause); };
    const auto hides = [&](const Difference& cause) {
      return cause.severity <= one.severity && causes(cause);
    };
    if (FindAlike(verdict.differences, one) == nullptr && absl::c_none_of(reported, hides) &&
        absl::c_none_of(accepted, causes))
      verdict.differences.push_back(one);
  }
  return verdict;
}

engine::Key128 Oracle::KeyOf(const History& history) {
  const Trace trace = tracer_.TraceOf(history);
  const Stage& stage = trace.back();
  base::Hasher hasher;
  // A controller may act on a counter or a log that the rules accept, so its first values are
  // distinct states. Later ones are merged, or the search would never end.
  constexpr size_t kDistinctRuns = 3;
  if (history.size() <= kDistinctRuns) hasher.Hash({stage.state->key.hi, stage.state->key.lo});
  for (const auto& [title, object] : stage.state->objects) {
    for (const auto& [path, value] : history.size() > kDistinctRuns ? object->fields : Fields()) {
      if (!rules_.Accepts({.kind = path.ends_with(kOrderField) ? Difference::Kind::kOrder : kField,
                           .object = title,
                           .field = path}))
        hasher.Text(title).Text(path).Text(value.text);
    }
  }
  const auto any = [&](const auto& predicate) { return absl::c_any_of(trace, predicate); };
  hasher.Int(base::Bits(stage.first))
      .Int(base::Bits(stage.last))
      .Bool(
          any([&](const Stage& one) { return one.converged != nullptr && one.last == stage.last; }))
      .Bool(any([](const Stage& one) { return one.is_coalesced(); }));
  for (const auto& [effect, tally] : stage.effects) {
    // Occurrences beyond `most` cannot change a verdict.
    int64_t most = 2;
    for (const Stage& one : usual_) most += one.Count(effect).all;
    if (effect.type == Effect::Type::kCommand || effect.type == Effect::Type::kCall) most = 1;
    const bool lasts = absl::c_any_of(usual_, [&, &subject = effect.subject](const Stage& one) {
      return one.state->Find(subject) != nullptr;
    });
    if (effect.type < Effect::Type::kJob && !lasts) continue;
    hasher.Int(static_cast<uint64_t>(effect.type)).Text(effect.subject).Text(effect.path);
    hasher.Int(base::Bits(std::min(tally.all, most)))
        .Int(base::Bits(std::min(tally.established, most)));
  }
  for (const auto& [slots, count] : CopiesIn(*stage.state)) {
    for (const Slot& slot : {slots.first, slots.second}) hasher.Text(slot.first).Text(slot.second);
    hasher.Int(count);
  }
  const base::Hash128 hash = hasher.Finish();
  return {hash.hi, hash.lo};
}

std::map<std::pair<std::string, std::string>, std::string> Oracle::Exemptions() const {
  const std::string periodic = "changes periodically";
  std::map<std::pair<std::string, std::string>, std::string> reasons;
  for (const Stage& stage : usual_) {
    for (const auto& [title, object] : stage.state->objects) {
      for (const auto& [path, values] : object->versions)
        reasons[{object->family, path}] = "follows a resourceVersion";
      for (const auto& [path, values] : object->symbols)
        reasons[{object->family, path}] = "generated; checked only for changes and equal copies";
    }
    if (stage.converged == nullptr) continue;
    for (const Difference& one : RecurringIn(stage, kKeepsChanging, snapshots_))
      reasons[{one.object, one.field}] = periodic;
  }
  for (const auto& [family, mask] : snapshots_.mask().objects) {
    for (const std::string& path : mask.periodic) reasons[{family, path}] = periodic;
  }
  return reasons;
}

}  // namespace try_
