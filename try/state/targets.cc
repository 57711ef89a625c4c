#include "try/state/targets.h"

#include <fnmatch.h>

#include <algorithm>
#include <functional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "try/state/call_sites.h"
#include "try/state/positions.h"
#include "try/state/write_name.h"

namespace try_ {
namespace {

bool MatchesTarget(const WriteTarget& target, const WriteRecord& write) {
  if (!write.changed() || write.by() != target.by() || write.step() != target.step()) return false;
  return write.verb() == target.verb() && write.group() == target.group() &&
         write.kind() == target.kind() && write.subresource() == target.subresource() &&
         fnmatch(target.namespace_().c_str(), write.namespace_().c_str(), 0) == 0 &&
         fnmatch(target.name().c_str(), write.name().c_str(), 0) == 0;
}

uint32_t CountMatches(const WriteTarget& target, absl::Span<const WriteRecord> writes) {
  return static_cast<uint32_t>(std::count_if(writes.begin(), writes.end(), [&](const auto& write) {
    return MatchesTarget(target, write);
  }));
}

std::string OperationText(const WriteTarget& write) {
  if (write.verb() == "run") return "run a client";
  if (write.verb() == "upgrade") return "upgrade the controller";
  if (write.verb() == "change" && write.subresource() == "volume")
    return "a change to its persistent files";
  if (write.verb() == "change" && write.subresource() == "emptyDir")
    return "a change to its emptyDir";
  if (write.verb() == "change" && !write.subresource().empty())
    return write.subresource() + " in the database";
  if (write.verb() == "change") return "a change to external state";
  if (write.verb() == "delete" && write.name().empty()) {
    return absl::StrCat("delete each matching ", write.kind(),
                        write.namespace_().empty() ? "" : " in ", write.namespace_());
  }
  const std::string object = absl::StrCat(write.kind(), " ", write.namespace_(),
                                          write.namespace_().empty() ? "" : "/", write.name());
  if (write.subresource() == "eviction") return absl::StrCat("evict ", object);
  if (write.verb() == "exec") return absl::StrCat("run a command in ", object);
  if (write.verb() == "send") return absl::StrCat("send ", write.subresource(), " to ", object);
  if (write.verb() == "kill")
    return absl::StrCat("kill container ", write.subresource(), " of ", object);
  if (write.group() == kCallGroup)
    return absl::StrCat(write.verb(), " ", object, " ", write.subresource());
  return absl::StrCat(
      write.verb(), " ", object,
      write.subresource().empty() ? "" : absl::StrCat(" (", write.subresource(), ")"));
}

}  // namespace

bool IsSignificant(const WriteRecord& write) {
  return write.changed() && !write.periodic() && !write.election() && !write.snapshot().empty();
}

bool IsPoll(const WriteRecord& write) {
  return write.verb() == "send" && write.periodic() && !write.snapshot().empty();
}

bool IsFaultTarget(const WriteRecord& write) {
  return IsSignificant(write) && !write.out_of_focus();
}

bool IsCreation(const WriteRecord& write) {
  constexpr int kCreated = 201;
  const bool creates =
      write.verb() == "create" || (write.verb() == "apply" && write.code() == kCreated);
  return creates && write.changed() && write.subresource().empty();
}

std::string GroupOf(const WriteRecord& write) {
  return absl::StrCat(write.by(), " ", write.verb(), " ", KindOf(write), "/", write.subresource(),
                      " ", write.namespace_(), "/", write.shape());
}

std::string CallSiteOf(const WriteRecord& write) {
  std::string lines;
  for (const protocol::Frame& frame : write.stack())
    absl::StrAppend(&lines, " ", frame.function(), " ", frame.file(), ":", frame.line());
  return lines;
}

bool WorksAsLeader(const RunRecord& record) {
  const auto elected =
      std::find_if(record.writes.begin(), record.writes.end(), std::mem_fn(&WriteRecord::election));
  return std::any_of(elected, record.writes.end(), [](const WriteRecord& write) {
    return write.by() == WriteRecord::CONTROLLER && IsSignificant(write);
  });
}

const std::string& StateBefore(const RunRecord& run, size_t index) {
  while (index-- > 0) {
    const std::string& snapshot = run.writes[index].snapshot();
    if (!snapshot.empty()) return snapshot;
  }
  return run.initial_snapshot();
}

bool ChangesUncomparedObject(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[index];
  const bool changes_object =
      IsOneOf(write.verb(), {"create", "update", "patch", "apply", "delete"});
  if (!changes_object || !write.changed() || write.election() || write.name().empty()) return false;
  const auto has_object = [&](const std::string& snapshot) {
    return absl::c_any_of(snapshots.Get(snapshot).objects, [&](const auto& entry) {
      return entry.second->name == write.name() &&
             entry.second->kind == snapshots.KindOf(KindOf(write));
    });
  };
  return !has_object(write.snapshot()) && !has_object(StateBefore(run, index));
}

WriteTarget TargetOf(const WriteRecord& write, SnapshotStore& snapshots) {
  WriteTarget target;
  target.set_by(write.by());
  target.set_verb(write.verb());
  target.set_step(write.step());
  target.set_subresource(write.subresource());
  if (write.kind().empty()) return target;
  const Subject object = snapshots.SubjectOf(write);
  target.set_group(write.group());
  target.set_kind(write.kind());
  if (!write.namespace_().empty()) target.set_namespace_(object.name_space);
  target.set_name(object.name);
  return target;
}

WriteTarget TargetAt(const RunRecord& record, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = record.writes.at(index);
  WriteTarget target = TargetOf(write, snapshots);
  if (!write.changed()) return target;
  const size_t first = StartBefore(record, index).position().writes();
  target.set_occurrence(1 + CountMatches(target, {record.writes.data() + first, index - first}));
  return target;
}

std::vector<WriteTarget> TargetsOf(const RunRecord& record, SnapshotStore& snapshots) {
  const CallSites call_sites({&record});
  std::vector<WriteTarget> targets;
  std::map<std::string, uint32_t> repetitions;  // By label.
  for (size_t i = 0; i < record.writes.size(); ++i) {
    if (StartBefore(record, i).position().writes() == i) repetitions.clear();
    WriteTarget& target = targets.emplace_back(TargetAt(record, i, snapshots));
    if (target.by() != WriteRecord::CONTROLLER || !IsSignificant(record.writes[i])) continue;
    WriteName& name = *target.mutable_title() = NameOf(record, i, snapshots);
    if (name.changes().empty()) continue;
    name.set_repetition(++repetitions[LabelOf(target)]);
    name.set_function(call_sites.FunctionOf(record.writes[i]));
  }
  return targets;
}

std::string FieldTitle(const std::string& path) {
  absl::string_view type = path;
  const bool is_condition =
      absl::ConsumePrefix(&type, "status.conditions[") &&
      (absl::ConsumeSuffix(&type, "].status") || absl::ConsumeSuffix(&type, "]"));
  // The conditions are numbered if a type occurs twice.
  return is_condition && !type.empty() && type[0] != '#' ? std::string(type) : path;
}

std::string Ordinal(uint32_t number) {
  constexpr const char* kSuffixes[] = {"th", "st", "nd", "rd"};
  const bool regular = number % 10 > 3 || number % 100 / 10 == 1;
  return absl::StrCat(number, kSuffixes[regular ? 0 : number % 10]);
}

std::string LabelWithoutWriter(const WriteTarget& write) {
  if (write.verb().empty()) return "";
  const WriteName& name = write.title();
  const bool is_named = !name.changes().empty();
  std::string label =
      is_named ? absl::StrCat(write.kind(), " ", TextOf(name)) : OperationText(write);
  std::vector<std::string> details;
  if (is_named)
    details.push_back(write.namespace_() + (write.namespace_().empty() ? "" : "/") + write.name());
  if (!name.function().empty()) details.push_back("in " + name.function());
  if (!details.empty()) absl::StrAppend(&label, " (", absl::StrJoin(details, ", "), ")");
  if (const uint32_t count = is_named ? name.repetition() : write.occurrence(); count > 1)
    absl::StrAppend(&label, ", ", Ordinal(count), " time");
  if (write.step() > 0) absl::StrAppend(&label, ", after step ", write.step());
  return label;
}

std::string LabelOf(const WriteTarget& write) {
  const std::string label = LabelWithoutWriter(write);
  if (write.by() == WriteRecord::CLUSTER) return "the cluster: " + label;
  if (write.by() == WriteRecord::USER) return "the user: " + label;
  if (write.by() == WriteRecord::EXTERNAL && write.group() != kCallGroup &&
      write.verb() != "change")
    return "a Pod: " + label;
  return label;
}

std::map<std::string, const WriteRecord*> RejectedWrites(const RunRecord& record,
                                                         SnapshotStore& snapshots) {
  static constexpr int32_t kFirstError = 400, kConflict = 409;
  std::map<std::string, const WriteRecord*> last;
  for (const WriteRecord& write : record.writes) {
    if (write.by() != WriteRecord::CONTROLLER) continue;
    WriteTarget target = TargetOf(write, snapshots);
    target.clear_step();
    last[LabelOf(target)] = &write;
  }
  std::erase_if(last, [](const decltype(last)::value_type& write) {
    return write.second->code() < kFirstError || write.second->code() == kConflict;
  });
  return last;
}

Texts ValuesOfStep(int64_t step, const RunRecord& run, const Snapshot& before,
                   SnapshotStore& snapshots) {
  Texts values;
  for (const WriteRecord& write : run.writes) {
    if (write.by() != WriteRecord::USER || write.step() + 1 != step || !write.changed()) continue;
    const Subject subject = snapshots.SubjectOf(write);
    const Object *old = before.Find(subject), *now = snapshots.Get(write.snapshot()).Find(subject);
    if (old == nullptr || now == nullptr || now->is_deleting) continue;
    for (const std::string& path : ChangedPaths(old->fields, now->fields)) {
      if (!IsWithin(path, "status") && !now->Text(path).empty()) values.insert(now->Text(path));
    }
  }
  return values;
}

}  // namespace try_
