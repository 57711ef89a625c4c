#include "try/search/cause.h"

#include <cstdint>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/sha256.h"
#include "try/oracles/state.h"
#include "try/search/targets.h"

namespace try_ {
namespace {

using enum Difference::Kind;

// Returns the part of a snapshot that a difference is about.
std::string Probe(const Snapshot& snapshot, const Difference& one) {
  const Object* object = snapshot.Find(one.object);
  if (one.kind == kField || one.kind == Difference::Kind::kOrder)
    return object == nullptr ? "" : ValueAt(*object, one.field);
  if (one.kind == kMissing || one.kind == kExtra || one.kind == kTerminating)
    return object == nullptr ? "" : object->is_deleting ? "deleting" : "exists";
  if (one.kind == kRolled || one.field == "spec.template")
    return object == nullptr ? "" : absl::StrCat(object->pod_template.lo);
  if (!one.field.empty()) return absl::StrJoin(snapshot.SymbolsAt(one.object, one.field), " ");
  std::string text;
  for (const auto& [title, member] : snapshot.objects) {
    if (member->family == one.object) absl::StrAppend(&text, member->uid, member->is_deleting);
  }
  for (const Command& command : snapshot.commands) text += command.title == one.object ? "." : "";
  return text;
}

// The snapshots of a history up to the end of a step.
struct Course {
  Course(const History& history, int64_t step, SnapshotStore& snapshots)
      : states({&snapshots.Get(history[0].request.snapshot)}) {
    for (const Segment& segment : history) {
      bool has_reacted = &segment == &history[0];
      for (size_t i = 0; i < segment.writes && segment.record->writes[i].step() <= step; ++i) {
        const WriteRecord& write = segment.record->writes[i];
        const bool is_step = write.by() == WriteRecord::USER;
        if (is_step && write.step() == step) break;
        if (is_step) begin = states.size() - 1;
        if (write.faulted()) has_reacted = false;
        if (write.faulted() ||
            (segment.crashed && i + 1 == segment.writes && !EndsConverged(segment)))
          faulted = &write;
        if (!IsSignificant(write)) continue;
        if (write.by() == WriteRecord::CONTROLLER) own.push_back(states.size());
        states.push_back(&snapshots.Get(write.snapshot()));
        if (write.by() == WriteRecord::CONTROLLER && !write.faulted() &&
            !std::exchange(has_reacted, true))
          reactions.insert(states.size() - 1);
      }
    }
  }

  std::vector<const Snapshot*> states;
  const WriteRecord* faulted = nullptr;  // The last write with a fault or a crash.
  size_t begin = 0;                      // The index of the state before the step.
  std::vector<size_t> own;               // Those after the controller's writes.
  std::set<size_t> reactions;  // Those after the controller's first change since each fault.
};

// Where a difference arises. The smallest is the most likely cause of the others.
struct Departure {
  enum Rank : uint8_t {
    kEvent,        // A violation, or an effect that occurs too often.
    kProcess,      // A failure of the controller itself.
    kWrong,        // A write that the reference run lacks.
    kMissed,       // A write of the reference run that the history lacks.
    kWrongStatus,  // A status usually reflects other differences.
    kMissedStatus,
    kTiming,
  };
  Rank rank;
  size_t index = 0;  // Of that write's state.

  bool is_omitted() const { return rank == kMissed || rank == kMissedStatus; }
  friend auto operator<=>(const Departure&, const Departure&) = default;
};

Departure DepartureOf(const Difference& one, const Course& failing, const Course& reference) {
  const bool in_status = IsWithin(one.field, "status");
  const std::string oracle = CheckOf(one.kind).oracle;
  if (oracle == "invariant" || oracle == "progress")
    return {one.kind >= kBlocked   ? Departure::kTiming
            : oracle == "progress" ? Departure::kProcess
                                   : Departure::kEvent};
  const std::string value = Probe(*failing.states.back(), one);
  const bool is_deficit = one.kind == kKept || one.kind == kOmitted;
  const std::string right = Probe(*reference.states.back(), one);
  const bool is_undone = !is_deficit && !in_status && absl::c_any_of(failing.own, [&](size_t i) {
    return i > failing.begin && Probe(*failing.states[i - 1], one) == right &&
           Probe(*failing.states[i], one) == value;
  });
  for (size_t i = reference.states.size(); !is_undone && i-- > reference.begin;) {
    // Fresh values differ between runs, so the write that a deficit lacks is the last one.
    const std::string usual = Probe(*reference.states[i], one);
    if (is_deficit ? usual != right : oracle == "state" && one.kind != kCopy && usual == value)
      return {in_status ? Departure::kMissedStatus : Departure::kMissed, i + 1};
  }
  size_t index = failing.states.size() - 1;
  while (index > 0 && Probe(*failing.states[index - 1], one) == value) --index;
  if (is_deficit) return {Departure::kMissed, index};
  if (oracle == "effects") return {Departure::kEvent};
  // A controller may decide on a state at once, and act on it. A number or a message only reports.
  const bool is_state =
      absl::c_all_of(value, [](char c) { return absl::ascii_isalpha(c) || c == '"'; });
  const bool is_decision = is_state && failing.reactions.contains(index);
  return {in_status && !is_decision ? Departure::kWrongStatus : Departure::kWrong, index};
}

// Returns the object of a difference, in a form that is equal for all resources of one kind and for
// their corresponding children. A command is the same in any Pod.
std::string SubjectOf(const Difference& one) {
  const std::string object = FamilyOf(one.stem.empty() ? one.object : one.stem);
  if (object.starts_with('"')) return object.substr(0, object.rfind('"') + 1);
  if (IsWithin(one.field, "status")) return KindInTitle(object);
  return one.owner.empty()
             ? object
             : WithWord(object, one.owner.substr(one.owner.find_last_of(" /") + 1), "*");
}

std::string RootOf(const Difference& one, const Departure& departure) {
  // An outdated value may have been kept or written again.
  const bool is_content = one.kind == kField && !IsWithin(one.field, "status");
  std::string root = departure.is_omitted() && !is_content ? "omits " : "";
  root += SubjectOf(one);
  const std::string path = GenericPath(one.field);
  if (!path.empty()) absl::StrAppend(&root, " ", path.substr(0, path.find("[]")));
  if (CheckOf(one.kind).oracle == std::string("progress") ||
      (departure.is_omitted() && one.kind == kExtra))
    absl::StrAppend(&root, " ", CheckOf(one.kind).name);
  if (one.kind == kField && IsWithin(one.field, "status") && !departure.is_omitted())
    absl::StrAppend(&root, " ", one.found);
  return root;
}

// Returns " [PATH=WORD]" for the first field of a status that write `at` sets to a word, or "".
std::string WordSetBy(const Segment& segment, size_t at, SnapshotStore& snapshots) {
  const WriteRecord& write = segment.record->writes[at];
  if (write.subresource() != "status" || write.snapshot().empty()) return "";
  const std::string title = snapshots.TitleOf(write);
  const Object* before = snapshots.Get(StateBefore(segment, at)).Find(title);
  const Object* after = snapshots.Get(write.snapshot()).Find(title);
  if (before == nullptr || after == nullptr) return "";
  for (const std::string& path : ChangedPaths(before->fields, after->fields)) {
    const std::string word = after->Text(path);
    if (!word.empty() && absl::c_all_of(word, absl::ascii_isalpha))
      return absl::StrCat(" [", path, "=", word, "]");
  }
  return "";
}

std::string FaultText(const Fault& fault, const Segment& reference,
                      const std::vector<std::string>& labels, SnapshotStore& snapshots) {
  std::string text = WithoutOccurrences(Describe(fault, {LabelOf(fault.write)}));
  if (fault.code != 0) text.replace(text.rfind(' ') + 1, text.npos, "*");
  // These faults' writes and orders change with the controller.
  if (fault.kind == Fault::Kind::kStaleState) return text.substr(0, text.find(" from before "));
  if (fault.kind == Fault::Kind::kDisconnectedWatch) return text.substr(0, text.find(" before "));
  if (fault.kind == Fault::Kind::kRace) return DefinitionOf(fault.kind).description;
  const auto write = absl::c_find(labels, LabelOf(fault.write));
  return write == labels.end() ? text
                               : text + WordSetBy(reference, write - labels.begin(), snapshots);
}

// Names a crash or a shutdown after the last write that is not by a built-in controller.
std::string CrashText(const Segment& segment, SnapshotStore& snapshots) {
  if (segment.crashed && EndsConverged(segment)) return segment.crash_text;
  for (size_t i = segment.writes; i-- > 0;) {
    const WriteRecord& write = segment.record->writes[i];
    if (!IsSignificant(write) || write.by() == WriteRecord::CLUSTER) continue;
    return Describe(Fault{}, {LabelOf(TargetOf(write, snapshots))}) +
           WordSetBy(segment, i, snapshots);
  }
  return "the controller crashes before its first write";
}

}  // namespace

std::string LineOf(const Difference& difference) {
  return absl::StrCat(
      difference.object, " ", Describe(difference),
      difference.step == 0 ? "" : absl::StrCat(" (after step ", difference.step, ")"));
}

std::string TitleOf(const Difference& difference) {
  const Difference::Kind kind = difference.kind;
  const std::string object = FamilyOf(difference.object);
  if (kind == kExtra || kind == kMissing) return (kind == kExtra ? "Extra " : "Missing ") + object;
  if (kind != kField && kind != Difference::Kind::kOrder) {
    return LineOf({.kind = kind,
                   .object = object,
                   .field = kind == kLate ? "" : difference.field,
                   .expected = kind == kCopy ? "its copy" : ""});
  }
  if (object == kExternalState) return "The external state differs";
  return absl::StrCat(object, ": ", difference.field.substr(0, difference.field.find("[#")),
                      " differs");
}

std::vector<uint32_t> ComplexityOf(const RunResult& result) {
  const History& history = result.history;
  const size_t faults = absl::c_count_if(history, [](const Segment& segment) {
    return segment.request.fault.kind != Fault::Kind::kNone;
  });
  const size_t effect =
      result.differences.empty() ? 0 : static_cast<size_t>(result.differences[0].kind);
  std::vector<uint32_t> key;
  for (const size_t part : {faults + history.size(), effect, faults,
                            history[0].crashed ? history[0].writes : 0, result.position.size()}) {
    key.push_back(static_cast<uint32_t>(part));
  }
  key.insert(key.end(), result.position.begin(), result.position.end());
  return key;
}

Texts RootsOf(const History& history, const Differences& differences, const History& reference,
              SnapshotStore& snapshots) {
  if (differences.empty()) return {};
  const Difference& first = differences[0];
  const Course failing(history, first.step, snapshots), usual(reference, first.step, snapshots);
  std::multimap<Departure, const Difference*> sorted;
  for (const Difference& one : differences) {
    if (one.severity != first.severity || one.step != first.step) break;
    // A text that differs no longer shows its fresh values, so their loss says nothing more.
    if (one.kind != kReplaced ||
        FindAlike(differences, {.kind = kField, .object = one.object, .field = one.field}) ==
            nullptr)
      sorted.emplace(DepartureOf(one, failing, usual), &one);
  }
  if (sorted.empty()) sorted.emplace(DepartureOf(first, failing, usual), &first);
  const auto& [earliest, lead] = *sorted.begin();
  const WriteRecord* faulted = failing.faulted;
  Texts roots;
  for (const auto& [departure, one] : sorted) {
    if (departure != earliest) {
      // A controller that abandons a series of like writes omits the rest, wherever the fault is.
      // The second omission connects such a run with the one whose fault comes a write later.
      if (departure.rank == Departure::kMissed && earliest.is_omitted() && one->kind == lead->kind)
        roots.insert(RootOf(*one, departure));
      break;
    }
    if (one->object != lead->object) continue;
    roots.insert(RootOf(*one, departure));
    if (faulted == nullptr || one->stem.empty()) continue;
    // Different faults at one write may damage one object in different ways.
    const bool in_status = IsWithin(one->field, "status");
    roots.insert(absl::StrCat("~", SubjectOf(*one), in_status ? " " + one->field : "", " after ",
                              GroupOf(*faulted)));
    // One call in the source may write several objects of a kind, and never repeat a failed write.
    if (!in_status && snapshots.TitleOf(*faulted) == FamilyOf(one->object) &&
        (one->kind == kMissing || one->kind == kExtra))
      roots.insert(absl::StrCat("~", CheckOf(one->kind).name, " after ", faulted->verb(), " ",
                                KindOf(*faulted)));
  }
  return roots;
}

std::vector<std::vector<size_t>> Components(const std::vector<Texts>& sets) {
  std::map<std::string, std::vector<size_t>> holders;
  for (size_t i = 0; i < sets.size(); ++i) {
    for (const std::string& element : sets[i]) holders[element].push_back(i);
  }
  std::vector<std::vector<size_t>> components;
  std::vector<bool> seen(sets.size());
  for (size_t first = 0; first < sets.size(); ++first) {
    if (seen[first] || sets[first].empty()) continue;
    std::vector<size_t> members = {first};
    seen[first] = true;
    for (size_t at = 0; at < members.size(); ++at) {
      for (const std::string& element : sets[members[at]]) {
        for (const size_t other : std::exchange(holders[element], {})) {
          if (!seen[other]) members.push_back(other);
          seen[other] = true;
        }
      }
    }
    absl::c_sort(members);
    components.push_back(std::move(members));
  }
  return components;
}

std::vector<Cause> GroupByCause(const std::vector<RunResult>& results) {
  std::vector<Cause> causes;
  for (const Severity severity : {Severity::kError, Severity::kWarning}) {
    std::multimap<std::vector<uint32_t>, size_t> sorted;
    for (size_t i = 0; i < results.size(); ++i) {
      const Differences& differences = results[i].differences;
      if (!differences.empty() && differences[0].severity == severity)
        sorted.emplace(ComplexityOf(results[i]), i);
    }
    std::vector<size_t> numbers;
    std::vector<Texts> sets;
    for (const auto& [complexity, i] : sorted) {
      numbers.push_back(i);
      sets.push_back(results[i].roots);
    }
    for (const std::vector<size_t>& component : Components(sets)) {
      Cause& cause = causes.emplace_back(Cause{{}, {}, severity});
      for (const size_t at : component) {
        cause.results.push_back(numbers[at]);
        cause.roots.merge(sets[at]);
      }
    }
  }
  return causes;
}

std::string IdOf(const Texts& roots) {
  constexpr size_t kDigits = 8;
  const std::string& root = *roots.begin();
  const std::string kind = KindInTitle(std::string(absl::StripPrefix(root, "omits ")));
  const bool is_kind = absl::c_all_of(kind, absl::ascii_isalnum) && kind != "the";
  return absl::StrCat(is_kind ? absl::AsciiStrToLower(kind) : "controller", "-",
                      base::Sha256Hex(root).substr(0, kDigits));
}

std::vector<std::string> FaultTexts(const History& history, const Segment& reference,
                                    const std::vector<std::string>& labels,
                                    SnapshotStore& snapshots) {
  std::vector<std::string> faults;
  for (const Segment& segment : history) {
    const Fault& fault = segment.request.fault;
    const bool is_shut_down = fault.kind == Fault::Kind::kTermination;
    if (fault.kind != Fault::Kind::kNone && !is_shut_down)
      faults.push_back(FaultText(fault, reference, labels, snapshots));
    if (segment.crashed || is_shut_down)
      faults.push_back(CrashText(segment, snapshots) +
                       (segment.request.old_version ? " and is upgraded" : ""));
  }
  std::vector<std::string> texts;
  for (auto first = faults.end(); first != faults.begin();) {
    for (auto last = --first; last != faults.end();)
      texts.push_back(absl::StrJoin(first, ++last, kThen));
  }
  return texts;
}

}  // namespace try_
