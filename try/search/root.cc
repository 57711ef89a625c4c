#include "try/search/root.h"

#include <array>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/sha256.h"
#include "try/faults/lists.h"
#include "try/oracles/checks/future_times.h"
#include "try/oracles/checks/state.h"
#include "try/search/harm.h"
#include "try/state/entries.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

using enum CheckKind;

// Returns a text that changes whenever an object of the family is created or deleted, or the
// command runs.
std::string IncarnationsIn(const Snapshot& snapshot, const Subject& family) {
  std::string text;
  for (const auto& [subject, object] : snapshot.objects) {
    if (object->family == family) absl::StrAppend(&text, object->uid, object->is_deleting);
  }
  for (const Subject& command : snapshot.commands) {
    if (command == family) text += ".";
  }
  return text;
}

// Returns the part of a snapshot that a difference is about, to be compared with other results.
std::string Probe(const Snapshot& snapshot, const Difference& one) {
  const Object* object = snapshot.Find(one.object);
  if (IsAboutEntry(one)) return EntriesIn(snapshot).contains(one.field) ? "exists" : "";
  if (one.kind == kFutureTime)
    return absl::StrJoin(TimesIn(snapshot)[{one.object, one.field}], " ");
  const bool is_about_value = one.kind == kField || one.kind == CheckKind::kOrder;
  const bool is_about_existence =
      one.kind == kMissing || one.kind == kExtra || one.kind == kTerminating;
  const bool is_about_template = one.kind == kRolled || one.field == "spec.template";
  if (is_about_value || is_about_existence || is_about_template) {
    if (object == nullptr) return "";
    if (is_about_value) return ValueAt(*object, one.field);
    if (is_about_existence) return object->is_deleting ? "deleting" : "exists";
    return absl::StrCat(object->pod_template.lo);
  }
  if (one.field.empty()) return IncarnationsIn(snapshot, one.object);
  return absl::StrJoin(snapshot.SymbolsAt(one.object, one.field), " ");
}

// The snapshots of a run up to the end of a step.
struct Course {
  std::vector<const Snapshot*> states;
  const WriteRecord* faulted = nullptr;  // The last write with a fault or a crash.
  size_t begin = 0;                      // The index of the state before the step.
  std::vector<size_t> own = {};          // Those after the controller's writes.
  std::set<size_t> reactions = {};  // Those after the controller's first change since each fault.
};

Course CourseOf(const RunRecord& run, int64_t step, SnapshotStore& snapshots) {
  Course course = {.states = {&snapshots.Get(run.initial_snapshot())}};
  std::set<size_t> before_crashes;
  for (size_t at = 0; at < run.request.faults.size(); ++at) {
    if (IsCrash(run.request.faults[at])) before_crashes.insert_range(WritesHitBy(at, run));
  }
  bool awaits_reaction = false;
  for (size_t i = 0; i < run.writes.size(); ++i) {
    const WriteRecord& write = run.writes[i];
    const bool by_user = write.by() == WriteRecord::USER;
    const bool is_beyond_step = write.step() > step || (by_user && write.step() == step);
    if (is_beyond_step) break;
    if (by_user) course.begin = course.states.size() - 1;
    const protocol::Start& start = StartBefore(run, i);
    const bool follows_restart = &start != &run.starts[0] && start.position().writes() == i;
    if (write.faulted() || follows_restart) awaits_reaction = true;
    if (write.faulted() || before_crashes.contains(i)) course.faulted = &write;
    if (!IsSignificant(write)) continue;
    const size_t index = course.states.size();
    course.states.push_back(&snapshots.Get(write.snapshot()));
    if (write.by() != WriteRecord::CONTROLLER) continue;
    course.own.push_back(index);
    if (awaits_reaction && !write.faulted()) {
      course.reactions.insert(index);
      awaits_reaction = false;
    }
  }
  return course;
}

// Where a difference arises. The smallest is the most likely cause of the others.
struct Departure {
  enum Rank : uint8_t {
    kEvent,        // A violation, or an effect that occurs too often.
    kProcess,      // A failure of the controller itself.
    kWrong,        // A write that the reference run lacks.
    kMissed,       // A write of the reference run that the run lacks.
    kUnhealthy,    // The lasting effect of a fault of the cluster. Its index is the check.
    kWrongStatus,  // A status usually reflects other differences.
    kMissedStatus,
    kTiming,
  };
  Rank rank;
  size_t index = 0;  // Of that write's state.

  bool is_omitted() const { return rank == kMissed || rank == kMissedStatus; }
  friend auto operator<=>(const Departure&, const Departure&) = default;
};

bool IsAboutTiming(const Difference& one) {
  return one.kind == kBlocked || one.kind == kKeepsChanging || one.kind == kStopsChanging ||
         one.kind == kLate;
}

// Returns whether an effect of the reference run is too rare.
bool IsDeficit(const Difference& one) { return one.kind == kKept || one.kind == kOmitted; }

// Returns whether the controller itself has changed the right value to the wrong one in this step.
bool IsUndone(const Difference& one, const Course& failing, const Course& reference) {
  if (IsDeficit(one) || IsInStatus(one)) return false;
  const std::string wrong = Probe(*failing.states.back(), one);
  const std::string right = Probe(*reference.states.back(), one);
  return absl::c_any_of(failing.own, [&](size_t i) {
    return i > failing.begin && Probe(*failing.states[i - 1], one) == right &&
           Probe(*failing.states[i], one) == wrong;
  });
}

// Returns the index of the reference run's state after the write that the run lacks, if any.
std::optional<size_t> MissedWrite(const Difference& one, const Course& failing,
                                  const Course& reference) {
  const bool can_be_outdated = OracleOf(one) == OracleKind::kState && one.kind != kCopy &&
                               one.kind != kShared && one.kind != kFutureTime;
  if (!IsDeficit(one) && !can_be_outdated) return std::nullopt;
  if (IsUndone(one, failing, reference)) return std::nullopt;
  const std::string wrong = Probe(*failing.states.back(), one);
  const std::string right = Probe(*reference.states.back(), one);
  // After an early step, the run may still lack a write that belongs to the step before.
  const bool never_changes = absl::c_all_of(
      failing.states, [&](const Snapshot* state) { return Probe(*state, one) == wrong; });
  const size_t begin = never_changes ? 0 : reference.begin;
  for (size_t i = reference.states.size(); i-- > begin;) {
    // Fresh values differ between runs, so the write that a deficit lacks is the last one.
    const std::string usual = Probe(*reference.states[i], one);
    const bool precedes_write = IsDeficit(one) ? usual != right : usual == wrong;
    if (precedes_write) return i + 1;
  }
  return std::nullopt;
}

Departure DepartureOf(const Difference& one, const Course& failing, const Course& reference) {
  if (IsAboutTiming(one)) return {Departure::kTiming};
  if (OracleOf(one) == OracleKind::kProgress || one.kind == kLeaderless)
    return {Departure::kProcess};
  // One cause fails several of these checks, so each of them gives a root.
  if (IsUnrecovered(one)) return {Departure::kUnhealthy, static_cast<size_t>(kUnmetCondition)};
  if (OracleOf(one) == OracleKind::kRecovery)
    return {Departure::kUnhealthy, static_cast<size_t>(one.kind)};
  if (OracleOf(one) == OracleKind::kInvariant || OracleOf(one) == OracleKind::kAvailability ||
      OracleOf(one) == OracleKind::kEdits || OracleOf(one) == OracleKind::kConventions)
    return {Departure::kEvent};
  if (const std::optional<size_t> index = MissedWrite(one, failing, reference))
    return {IsInStatus(one) ? Departure::kMissedStatus : Departure::kMissed, *index};
  const std::string value = Probe(*failing.states.back(), one);
  size_t index = failing.states.size() - 1;  // Of the state since which it has that value.
  while (index > 0 && Probe(*failing.states[index - 1], one) == value) --index;
  if (IsDeficit(one)) return {Departure::kMissed, index};
  if (OracleOf(one) == OracleKind::kEffects) return {Departure::kEvent};
  // A controller may decide on a state at once, and act on it. A number or a message only reports.
  const bool is_word =
      absl::c_all_of(value, [](char c) { return absl::ascii_isalpha(c) || c == '"'; });
  const bool is_decision = is_word && failing.reactions.contains(index);
  return {IsInStatus(one) && !is_decision ? Departure::kWrongStatus : Departure::kWrong, index};
}

using Departures = std::multimap<Departure, const Difference*>;

// Returns those of the differences that have the severity and the step of the first.
Departures DeparturesOf(const Differences& differences, const Course& failing,
                        const Course& reference) {
  const Difference& first = differences.at(0);
  Departures departures;
  for (const Difference& one : differences) {
    if (one.severity != first.severity || one.step != first.step) break;
    // A text that differs no longer shows its fresh values, so their loss says nothing more.
    const Difference in_text = {.kind = kField, .object = one.object, .field = one.field};
    if (one.kind == kReplaced && FindAlike(differences, in_text) != nullptr) continue;
    departures.emplace(DepartureOf(one, failing, reference), &one);
  }
  if (departures.empty()) departures.emplace(DepartureOf(first, failing, reference), &first);
  return departures;
}

// Returns whether a write changes the part of the state that a difference is about.
bool Affects(const RunRecord& run, size_t index, Difference one, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[index];
  const bool is_object = one.object.type == Subject::Type::kObject;
  if (is_object && FamilyOf(snapshots.SubjectOf(write)) != FamilyOf(one.object)) return false;
  if (IsAboutEntry(one) && OracleOf(one) == OracleKind::kEffects) {
    const bool exists = !Probe(snapshots.Get(write.snapshot()), one).empty();
    if (exists == (one.kind == kDeleted)) return false;
  } else if (one.kind == kDeleted && write.verb() != "delete") {
    return false;
  }
  if ((one.kind == kRepeated || one.kind == kOmitted) && write.verb() == "delete") return false;
  if (!one.condition_status.empty()) one.field += ".status";  // Later writes may reword it.
  return Probe(snapshots.Get(StateBefore(run, index)), one) !=
         Probe(snapshots.Get(write.snapshot()), one);
}

// Returns the value of Root::subject.
Subject GeneralSubjectOf(const Difference& one) {
  Subject subject = FamilyOf(one.stem.value_or(one.object));
  if (subject.type == Subject::Type::kCommand) return {.type = subject.type, .name = subject.name};
  if (IsInStatus(one)) return {.type = subject.type, .kind = subject.kind};
  if (!one.owner) return subject;
  const bool is_beside_owner = subject.name_space == one.owner->name_space;
  return ObjectNamed(subject.kind,
                     is_beside_owner ? "" : WithWord(subject.name_space, one.owner->name, "*"),
                     WithWord(subject.name, one.owner->name, "*"));
}

// Returns the value of Root::calls. The compiler numbers closures by their position, as in
// "Reconcile.func2", so a function's name counts without the number at its end.
std::string CallsOf(const std::optional<HarmfulWrite>& write) {
  if (!write) return "";
  return absl::StrJoin(write->record().stack(), " ", [](std::string* calls, const auto& frame) {
    const std::string& name = frame.function();
    const std::string stem = name.substr(0, name.find_last_not_of("0123456789.") + 1);
    *calls += stem.ends_with(".func") || stem.ends_with("wrap") ? stem : name;
  });
}

// Returns the words of a message that have no digit, unlike times, counts, addresses and lines.
std::string WordsOf(const std::string& message) {
  std::vector<std::string> words =
      absl::StrSplit(message, absl::ByAnyChar(" \t\","), absl::SkipEmpty());
  std::erase_if(words,
                [](const std::string& word) { return absl::c_any_of(word, absl::ascii_isdigit); });
  return absl::StrJoin(words, " ");
}

// Returns the value of Root::fault for a controller that omits its very first reaction to a step.
// No line of it has then written anything, so only the fault shows where it has dropped the work:
// at a failed read, at a failed write, or by missing the event.
std::string WayOfDropping(const RunRecord& run) {
  const Faults& faults = run.request.faults;
  const bool has_holder = faults.size() > 1 && IsHolder(faults, faults.size() - 2);
  const FaultAction& action =
      ActionOf(has_holder ? faults[faults.size() - 2] : FaultOfLastProcess(run.request));
  if (action.fails_reads) return "read";
  return action.fails_write ? "write" : "";
}

// Returns the value of Root::fault for a run with a fault of the cluster. Many causes leave a
// resource unready, so only the fault tells them apart. All ways of losing a Pod count as one.
std::string KindOfFailure(const RunRecord& run) {
  const Fault* failure = ClusterFaultIn(run.request);
  return failure == nullptr || ActionOf(*failure).stops_pod ? "" : failure->action();
}

// A request that fails after a crash is no cause of its own if the crash alone does the same harm.
void LinkWithPlainRestart(const RunRecord& run, Root root, Roots& roots) {
  const bool has_other_fault =
      !FaultOfLastProcess(run.request).action().empty() && root.fault.empty();
  if (CountStops(run.request) != 1 || run.starts.size() < 2 || has_other_fault) return;
  const Position& crash = run.starts[1].position();
  root.fault = absl::StrCat("crash ", crash.writes(), " ", crash.converged());
  root.only_connects = true;
  roots.insert(root);
}

bool OmitsFirstReaction(const Departure& departure, const Course& reference) {
  const auto first = absl::c_upper_bound(reference.own, reference.begin);
  return departure.is_omitted() && first != reference.own.end() && *first == departure.index;
}

Root RootAt(const Departure& departure, const Difference& one, const std::string& calls) {
  // A rollout comes from a write to the template, and a deletion of the same object from another.
  const std::string path = one.kind == kRolled ? "spec.template" : GenericPath(one.field);
  Root root = {
      .subject = GeneralSubjectOf(one), .path = path.substr(0, path.find("[]")), .calls = calls};
  if (IsAboutEntry(one) || one.kind == kStaleAddress) root.path = FamilyOfEntry(one.field);
  // A record of history or a random choice takes any number of values for one cause.
  const bool is_record =
      absl::c_any_of(std::array{Qualifier::kCumulative, Qualifier::kRevision, Qualifier::kReordered,
                                Qualifier::kVaries},
                     [&](Qualifier qualifier) { return one.when.contains(qualifier); });
  // An outdated value may have been kept or written again.
  const bool is_content = one.kind == kField && (!IsInStatus(one) || is_record);
  if (departure.is_omitted() && !is_content) root.type = Root::Type::kOmitted;
  const bool omits_deletion = departure.is_omitted() && one.kind == kExtra;
  const bool is_about_behaviour =
      OracleOf(one) == OracleKind::kProgress || OracleOf(one) == OracleKind::kAvailability;
  if (omits_deletion || is_about_behaviour || OracleOf(one) == OracleKind::kEdits ||
      OracleOf(one) == OracleKind::kConventions)
    root.check = one.kind;
  root.value = WordsOf(one.symptom);
  const bool writes_wrong_status = one.kind == kField && IsInStatus(one) && !departure.is_omitted();
  if (writes_wrong_status && !is_record) root.value = one.found;
  // A condition's message often quotes the error, which depends on the fault.
  if (writes_wrong_status && !one.condition_status.empty()) root.value = one.condition_status;
  return root;
}

// Adds the roots that connect the histories with a fault at a write like `faulted`.
void AddLinks(const Difference& one, const std::string& calls, const WriteRecord& faulted,
              SnapshotStore& snapshots, Roots& roots) {
  // Different faults at one write may damage one object in different ways.
  roots.insert({.type = Root::Type::kDamagedAtWrite,
                .subject = GeneralSubjectOf(one),
                .path = IsInStatus(one) ? one.field : "",
                .write = GroupOf(faulted),
                .calls = calls});
  // One call in the source may write several objects of a kind, and never repeat a failed write.
  const bool is_missing_or_extra = one.kind == kMissing || one.kind == kExtra;
  if (is_missing_or_extra && snapshots.SubjectOf(faulted) == FamilyOf(one.object)) {
    roots.insert(
        {.type = Root::Type::kNeverRepeated,
         .check = one.kind,
         .write = absl::StrCat(faulted.verb(), " ", KindOf(faulted), CallSiteOf(faulted))});
  }
}

// Returns the roots at the first write that is wrong or missing.
Roots RootsOfDeparture(const RunRecord& run, const Differences& differences,
                       const RunRecord& reference, SnapshotStore& snapshots) {
  if (differences.empty()) return {};
  const int64_t step = differences[0].step;
  const Course failing = CourseOf(run, step, snapshots);
  const Course usual = CourseOf(reference, step, snapshots);
  const Departures departures = DeparturesOf(differences, failing, usual);
  const auto& [earliest, lead] = *departures.begin();
  const auto later = departures.upper_bound(earliest);
  const auto calls_of = [&](const Difference& one) {
    return CallsOf(HarmfulWriteOf(one, run, reference, snapshots));
  };
  Roots roots;
  for (auto at = departures.begin(); at != later; ++at) {
    const Difference& one = *at->second;
    if (one.object != lead->object) continue;
    const std::string calls = calls_of(one);
    Root root = RootAt(earliest, one, calls);
    if (OmitsFirstReaction(earliest, usual)) {
      root.fault = WayOfDropping(run);
      LinkWithPlainRestart(run, root, roots);
    }
    if (OracleOf(one) == OracleKind::kRecovery) {
      root.fault = KindOfFailure(run);
      root.check = one.kind;
      root.path = FamilyOfEntry(root.path);
    }
    roots.insert(root);
    // A controller that fails to update a child does so for many of its fields.
    if (OracleOf(one) == OracleKind::kEdits)
      roots.insert({.type = Root::Type::kNeverRepeated, .subject = root.subject});
    const bool is_in_state = one.stem.has_value();
    if (failing.faulted != nullptr && is_in_state)
      AddLinks(one, calls, *failing.faulted, snapshots, roots);
  }
  // A controller that abandons a series of like writes omits the rest, wherever the fault is. The
  // second omission connects such a run with the one whose fault comes a write later.
  if (later != departures.end()) {
    const auto& [second, one] = *later;
    const bool continues_omission =
        earliest.is_omitted() && second.rank == Departure::kMissed && one->kind == lead->kind;
    if (continues_omission) roots.insert(RootAt(second, *one, calls_of(*one)));
  }
  STOPGAP_CHECK(!roots.empty(), "a difference has no root");
  return roots;
}

// Returns the write after which an invariant first fails, if the controller has made it.
std::optional<HarmfulWrite> ViolatingWriteOf(const std::string& invariant, const RunRecord& run) {
  const auto is_same = [&](const auto& violation) { return violation.invariant() == invariant; };
  for (size_t i = 0; i < run.writes.size(); ++i) {
    const WriteRecord& write = run.writes[i];
    if (absl::c_none_of(write.violations(), is_same)) continue;
    if (write.by() != WriteRecord::CONTROLLER) return std::nullopt;
    return HarmfulWrite{&run, i, /*is_omitted=*/false};
  }
  return std::nullopt;
}

// Returns whether a field has a value in `state` that it never has in the reference run.
bool HasUnusualValue(const Snapshot& state, const Difference& one, const Course& reference) {
  if (one.kind != kField || !one.condition_status.empty()) return false;
  const std::string value = Probe(state, one);
  return absl::c_none_of(reference.states,
                         [&](const Snapshot* usual) { return Probe(*usual, one) == value; });
}

}  // namespace

Roots RootsOf(const RunRecord& run, const Differences& differences, const RunRecord& reference,
              SnapshotStore& snapshots) {
  const auto is_failed_verification = [](const Difference& one) {
    return one.kind == kVerify && one.severity == Severity::kError;
  };
  const auto verification = absl::c_find_if(differences, is_failed_verification);
  const bool fails_verification = verification != differences.end();
  Differences others = differences;
  Roots roots;
  if (fails_verification) {
    // Many kinds of damage fail the command with one message, so the fault tells them apart too.
    roots.insert({.subject = {Subject::Type::kCluster},
                  .check = kVerify,
                  .value = WordsOf(verification->found),
                  .fault = FaultOfLastProcess(run.request).action()});
    // The damage itself connects the faults, if the external state shows it.
    std::erase_if(others, [](const Difference& one) { return one.object != ExternalState(); });
  }
  const bool loses_success = !fails_verification && HasError(others) && LosesSuccess(run, others);
  for (Root root : RootsOfDeparture(run, others, reference, snapshots)) {
    if (!fails_verification && !root.is_link()) {
      Root with_harm = root;
      with_harm.harm = HarmKeyOf(differences[LeadOf(run, differences).index]);
      with_harm.loses_success = loses_success;
      roots.insert(with_harm);
    }
    root.only_connects = true;
    roots.insert(root);
  }
  return roots;
}

Roots WithGraverEffects(const Root& root, const Difference& lead) {
  Roots roots = {root};
  for (const CheckKind kind : {lead.kind, kRepeated, kDeleted, kReplaced}) {
    if (kind != lead.kind && OracleOf(lead) != OracleKind::kState) break;
    Difference graver = lead;
    graver.kind = kind;
    Root other = root;
    other.harm = HarmKeyOf(graver);
    roots.insert(other);
    other.loses_success = true;
    roots.insert(other);
  }
  return roots;
}

std::optional<HarmfulWrite> HarmfulWriteOf(const Difference& difference, const RunRecord& run,
                                           const RunRecord& reference, SnapshotStore& snapshots) {
  if (difference.kind == kInvariant) return ViolatingWriteOf(difference.field, run);
  if (difference.write) return HarmfulWrite{&reference, *difference.write, /*is_omitted=*/false};
  const OracleKind oracle = OracleOf(difference);
  if (oracle != OracleKind::kState && oracle != OracleKind::kEffects) return std::nullopt;
  const Course usual = CourseOf(reference, difference.step, snapshots);
  const bool is_omitted =
      DepartureOf(difference, CourseOf(run, difference.step, snapshots), usual).is_omitted();
  std::optional<HarmfulWrite> last;
  const RunRecord& holder = is_omitted ? reference : run;
  for (size_t i = 0; i < holder.writes.size(); ++i) {
    const WriteRecord& write = holder.writes[i];
    if (write.step() > difference.step || !write.changed() || write.snapshot().empty()) continue;
    if (write.by() != WriteRecord::CONTROLLER || !Affects(holder, i, difference, snapshots))
      continue;
    // A write that builds on a wrong value, as by appending to a list, is not to blame for it.
    const bool inherits_harm =
        last && !is_omitted &&
        HasUnusualValue(snapshots.Get(StateBefore(holder, i)), difference, usual) &&
        HasUnusualValue(snapshots.Get(write.snapshot()), difference, usual);
    if (!inherits_harm) last = {&holder, i, is_omitted};
  }
  return last;
}

std::string IdOf(const Root& root) {
  constexpr size_t kDigits = 8;
  const auto& [type, subject, path, check, value, write, calls, fault, harm, loses_success,
               only_connects] = root;
  const std::string kind = KindNameOf(subject);
  std::string encoded = absl::StrCat(static_cast<int>(type), " ", loses_success);
  for (const std::string& member :
       {kind, subject.name_space, subject.name, subject.receiver, path,
        std::string(check ? CheckOf(*check).name : ""), value, write, fault, harm})
    absl::StrAppend(&encoded, " ", member.size(), ":", member);
  return absl::StrCat(absl::AsciiStrToLower(kind.substr(0, kind.find('.'))), "-",
                      base::Sha256Hex(encoded + calls).substr(0, kDigits));
}

std::string IdOf(Root root, absl::FunctionRef<std::string(const std::string&)> redact) {
  Subject& subject = root.subject;
  for (std::string* text : {&subject.name_space, &subject.name, &subject.receiver, &root.path,
                            &root.value, &root.write, &root.harm})
    *text = redact(*text);
  return IdOf(root);
}

}  // namespace try_
