#include "try/search/known.h"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/sha256.h"
#include "try/oracles/text.h"
#include "try/oracles/trace.h"
#include "try/search/targets.h"

namespace try_ {
namespace {

constexpr char kThen[] = "; then ";
constexpr char kPhase[] = " [phase ";

// Users' files contain these texts and their hashes, so they do not follow the reports' wording.
const char* SymptomWord(Difference::Kind kind) {
  constexpr const char* kWords[] = {
      "denied",         "crash loop",     "never idle", "deposed write", "violated",  "deleted",
      "rolled",         "stuck deleting", "missing",    "extra",         "run twice", "lost value",
      "wrong",          "unequal copies", "kept value", "kept",          "not run",   "blocked",
      "keeps changing", "stops changing", "heals late"};
  static_assert(std::size(kWords) == Difference::kKinds);
  return kWords[static_cast<size_t>(kind)];
}

std::string SymptomText(const Difference& root) {
  return absl::StrCat(SymptomWord(root.kind), " ", root.object, root.field.empty() ? "" : " ",
                      root.field);
}

// Returns " = VALUE" for a phase, a boolean or the like, whose values mean different things.
// For a list of unnamed items, it says in which way the list is wrong.
std::string ValueSuffix(const Difference& difference, const Difference& root) {
  constexpr size_t kBytesMax = 40;
  const std::string& value = difference.found;
  if (difference.kind == Difference::Kind::kField && absl::StrContains(difference.field, "[#")) {
    if (difference.expected.empty()) return " has more";
    return value.empty() ? " has less" : " has other items";
  }
  if (difference.kind != Difference::Kind::kField || HasDigit(value) || value.size() > kBytesMax ||
      KindInTitle(root.object) == "Secret" ||
      (difference.field != root.field && difference.field != root.field + ".status")) {
    return "";
  }
  return value.empty() ? " unset" : " = " + value;
}

std::string WithoutOccurrence(WriteTarget write) {
  write.occurrence = 1;
  return LabelOf(write);
}

// Returns " [phase NAME]" if write `at` is the controller's update of a status with a phase. Unlike
// the number of a write, which can depend on a race, this identifies a step of a state machine.
std::string PhaseSuffix(const Segment& segment, size_t at, SnapshotStore& snapshots) {
  const RunRecord& record = *segment.record;
  const WriteRecord& write = record.writes[at];
  if (write.by() != WriteRecord::CONTROLLER || write.subresource() != "status") return "";
  // A write that was not stored may have no snapshot.
  while (at > 0 && record.writes[at].snapshot().empty()) --at;
  const std::string& id = record.writes[at].snapshot();
  const Object* object =
      snapshots.Get(id.empty() ? segment.request.snapshot : id).Find(snapshots.TitleOf(write));
  if (object == nullptr) return "";
  for (const char* field : {"status.phase", "status.state", "status.stage", "status.step"}) {
    const std::string phase = object->Text(field);
    const auto is_in_word = [](char c) { return absl::ascii_isalpha(c) || c == '-' || c == '_'; };
    if (!phase.empty() && absl::c_all_of(phase, is_in_word))
      return absl::StrCat(kPhase, phase, "]");
  }
  return "";
}

std::string FaultSite(const Segment& segment, SnapshotStore& snapshots) {
  const Fault& fault = segment.request.fault;
  const std::string text = Describe(fault, {WithoutOccurrence(fault.write)});
  // These faults' writes and orders change with the controller.
  if (fault.kind == Fault::Kind::kStaleState) return text.substr(0, text.find(" from before "));
  if (fault.kind == Fault::Kind::kDisconnectedWatch) return text.substr(0, text.find(" before "));
  if (fault.kind == Fault::Kind::kRace) return DefinitionOf(fault.kind).description;
  if (fault.write.verb.empty()) return text;
  const std::vector<WriteRecord>& writes = segment.record->writes;
  for (size_t i = 0; i < writes.size(); ++i) {
    if (writes[i].faulted()) return text + PhaseSuffix(segment, i, snapshots);
  }
  return text;
}

// Returns the faults of TriggerOf, in order. A graceful shutdown counts as a crash.
std::vector<std::string> SitesOf(const History& history, SnapshotStore& snapshots) {
  std::vector<std::string> sites;
  std::string last_write, phase;
  for (const Segment& segment : history) {
    const Fault& fault = segment.request.fault;
    const bool is_terminated = fault.kind == Fault::Kind::kTermination;
    if (fault.kind != Fault::Kind::kNone && !is_terminated)
      sites.push_back(FaultSite(segment, snapshots));
    if (!segment.crashed && !is_terminated) continue;
    const std::vector<WriteTarget> targets = TargetsOf(*segment.record, snapshots);
    for (size_t i = 0; i < segment.writes; ++i) {
      const WriteRecord& write = segment.record->writes[i];
      if (!IsSignificant(write) || write.by() == WriteRecord::CLUSTER) continue;
      last_write = WithoutOccurrence(targets[i]);
      phase = PhaseSuffix(segment, i, snapshots);
    }
    sites = {EndsConverged(segment) && segment.crashed ? segment.crash_text
             : last_write.empty() ? "the controller crashes before its first write"
                                  : Describe(Fault{}, {last_write}) + phase};
    if (segment.request.old_version) sites[0] += " and is upgraded";
  }
  return sites;
}

std::string WithoutPhases(std::string text) {
  for (size_t at = text.find(kPhase); at != std::string::npos; at = text.find(kPhase, at))
    text.erase(at, text.find(']', at) + 1 - at);
  return text;
}

bool ListsFault(const KnownFinding& finding, const std::vector<std::string>& sites,
                const std::string& workload) {
  const auto is_listed = [&](const std::string& text) {
    return absl::c_any_of(std::array{text, WithoutPhases(text)}, [&](const std::string& form) {
      return finding.faults.contains(form) ||
             finding.faults.contains(absl::StrCat(workload, ": ", form));
    });
  };
  return !sites.empty() &&
         (finding.faults.contains(kAnyFault) || is_listed(absl::StrJoin(sites, kThen)) ||
          absl::c_any_of(sites, is_listed));
}

// Returns the symptoms that no finding accounts for, and adds the findings that do to `used`.
std::set<std::string> UnknownSymptoms(const KnownFindings& known, const RunResult& result,
                                      const std::string& workload, SnapshotStore& snapshots,
                                      std::set<size_t>& used) {
  const std::set<std::string> all = SymptomsOf(result.differences);
  const std::vector<std::string> sites = SitesOf(result.history, snapshots);
  std::set<std::string> unknown = all;
  for (size_t i = 0; i < known.size(); ++i) {
    if (!ListsFault(known[i], sites, workload)) continue;
    for (const std::string& symptom : known[i].symptoms) {
      if (all.contains(symptom)) used.insert(i);
      unknown.erase(symptom);
    }
  }
  return unknown;
}

// By title, the objects of the same kind that the controller writes in varying order, itself
// included.
using Peers = std::map<std::string, std::set<std::string>>;

// Returns the title of each object at its first write in a step, if no write fails.
std::vector<std::pair<int32_t, std::string>> WriteOrder(const Segment& run,
                                                        SnapshotStore& snapshots) {
  std::vector<std::pair<int32_t, std::string>> order;
  const Fault::Kind kind = run.request.fault.kind;
  if (kind != Fault::Kind::kNone && kind != Fault::Kind::kRace) return order;
  for (const WriteRecord& write : run.record->writes) {
    if (write.by() != WriteRecord::CONTROLLER || !IsSignificant(write)) continue;
    const std::pair entry(write.step(), snapshots.TitleOf(write));
    if (!absl::c_linear_search(order, entry)) order.push_back(entry);
  }
  return order;
}

Peers PeersIn(const std::vector<RunResult>& results, SnapshotStore& snapshots) {
  std::set<std::tuple<int32_t, std::string, std::string>> precedes;
  for (const RunResult& result : results) {
    if (result.history.size() > 1) continue;
    const auto order = WriteOrder(result.history[0], snapshots);
    for (auto later = order.begin(); later != order.end(); ++later) {
      for (auto earlier = order.begin(); earlier != later; ++earlier) {
        if (earlier->first == later->first &&
            KindInTitle(earlier->second) == KindInTitle(later->second))
          precedes.emplace(later->first, earlier->second, later->second);
      }
    }
  }
  Peers peers;
  for (const auto& [step, one, other] : precedes) {
    if (!precedes.contains({step, other, one})) continue;
    std::set<std::string> group = {one, other};
    for (const std::string& title : {one, other})
      group.insert(peers[title].begin(), peers[title].end());
    for (const std::string& title : group) peers[title] = group;
  }
  return peers;
}

// Returns `text` once for each peer of `title`, or nothing if it does not mention that object.
std::set<std::string> ForEachPeer(const std::string& text, const std::string& title,
                                  const Peers& peers) {
  std::set<std::string> texts;
  for (const char end : {' ', '"', ','}) {
    const size_t at = (text + " ").find(" " + title + end);
    if (at == std::string::npos) continue;
    for (const std::string& peer : peers.at(title))
      texts.insert(std::string(text).replace(at + 1, title.size(), peer));
  }
  return texts;
}

// A fault in a loop over a Go map or the like affects whichever objects come later. If a fault at
// one object gives a peer a symptom, the next campaign can show this for any two of them.
void AddOtherOrders(const std::string& trigger, const std::set<std::string>& symptoms,
                    const Peers& peers, KnownFinding& finding) {
  for (const auto& [faulted, group] : peers) {
    const std::set<std::string> faults = ForEachPeer(trigger, faulted, peers);
    if (faults.empty()) continue;
    for (const std::string& affected : group) {
      for (const std::string& symptom : symptoms) {
        std::set<std::string> others = ForEachPeer(symptom, affected, peers);
        if (affected == faulted || others.empty()) continue;
        finding.symptoms.merge(others);
        finding.faults.insert(faults.begin(), faults.end());
      }
    }
  }
}

}  // namespace

std::string IdOf(const Cause& cause) {
  constexpr size_t kDigits = 8;
  const Difference& root = cause.differences.front();
  const std::string kind = KindInTitle(root.object);
  std::string name = SymptomWord(root.kind);
  if (absl::c_all_of(kind, absl::ascii_isalnum)) name += " " + absl::AsciiStrToLower(kind);
  absl::c_replace(name, ' ', '-');
  return absl::StrCat(name, "-", base::Sha256Hex(SymptomText(root)).substr(0, kDigits));
}

std::set<std::string> SymptomsOf(const Differences& differences) {
  using enum Difference::Kind;
  // A root in the history does not imply a wrong state, nor does any root imply a wrong status.
  Differences errors, states, statuses;
  for (const Difference& one : differences) {
    if (one.severity != Severity::kError) continue;
    errors.push_back(one);
    const std::string kind = KindInTitle(one.object);
    const bool is_derived =
        ManagesPods(kind) || IsOneOf(kind, {"Pod", "PersistentVolumeClaim", "PersistentVolume"});
    if (IsWithin(one.field, "status")) {
      if (!is_derived) statuses.push_back(one);
    } else if (one.kind != kDeleted && one.kind != kRolled && one.kind != kRunTwice) {
      states.push_back(one);
    }
  }
  Differences roots = Roots(errors);
  Append(Roots(states), roots);
  Append(Roots(statuses), roots);
  std::set<std::string> symptoms;
  for (const Difference& root : roots) {
    std::set<std::string> values;
    for (const Difference& one : errors) {
      if (Roots({one})[0] == root) values.insert(ValueSuffix(one, root));
    }
    if (values.size() > 1) values.erase("");
    for (const std::string& value : values) symptoms.insert(SymptomText(root) + value);
  }
  return symptoms;
}

std::string TriggerOf(const RunResult& result, const std::string& workload,
                      SnapshotStore& snapshots) {
  const std::string text = absl::StrJoin(SitesOf(result.history, snapshots), kThen);
  const bool needs_step = absl::c_any_of(result.differences, [](const Difference& one) {
    return one.severity == Severity::kError && one.step > 0;
  });
  return needs_step && !text.empty() ? absl::StrCat(workload, ": ", text) : text;
}

std::set<size_t> MatchKnown(const KnownFindings& known, const RunResult& result,
                            const std::string& workload, SnapshotStore& snapshots) {
  std::set<size_t> used;
  if (known.empty() || !HasError(result.differences)) return used;
  if (!UnknownSymptoms(known, result, workload, snapshots, used).empty()) used.clear();
  return used;
}

KnownFindings NewFindings(KnownFindings known, const std::vector<Cause>& causes,
                          const std::vector<RunResult>& results, const std::string& workload,
                          SnapshotStore& snapshots) {
  const auto first_new = std::ssize(known);
  // The simplest histories come first, because their entries often cover the others.
  std::set<std::tuple<size_t, size_t, size_t, size_t>> order;
  for (const Cause& cause : causes) {
    if (!cause.IsBug()) continue;
    for (const size_t run : cause.results) {
      order.emplace(SitesOf(results[run].history, snapshots).size(),
                    SymptomsOf(results[run].differences).size(), known.size(), run);
    }
    known.push_back({.id = IdOf(cause)});
  }
  const Peers peers = order.empty() ? Peers() : PeersIn(results, snapshots);
  for (const auto& [faults, symptoms, at, run] : order) {
    std::set<size_t> used;
    std::set<std::string> unknown = UnknownSymptoms(known, results[run], workload, snapshots, used);
    if (unknown.empty() || faults == 0) continue;
    const std::string trigger = TriggerOf(results[run], workload, snapshots);
    if (!ListsFault(known[at], SitesOf(results[run].history, snapshots), workload))
      known[at].faults.insert(trigger);
    AddOtherOrders(trigger, unknown, peers, known[at]);
    known[at].symptoms.merge(unknown);
  }
  known.erase(known.begin(), known.begin() + first_new);
  std::erase_if(known, [](const KnownFinding& one) { return one.symptoms.empty(); });
  return known;
}

}  // namespace try_
