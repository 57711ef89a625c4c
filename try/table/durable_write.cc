#include "try/table/durable_write.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "try/state/targets.h"
#include "try/state/write_name.h"

namespace try_ {
namespace {

// The two wordings of a write with one deed.
struct Wording {
  std::string name, deed;
};

bool IsDurable(const WriteRecord& write) {
  const bool is_outside =
      write.by() == WriteRecord::EXTERNAL && IsOneOf(write.verb(), {"change", "send"});
  return IsSignificant(write) && (write.by() == WriteRecord::CONTROLLER || is_outside);
}

Wording WordingOfChange(const std::string& what) {
  if (what == "volume") return {"the persistent files change", "changes the persistent files"};
  if (what == "emptyDir") return {"the files of an emptyDir change", "changes an emptyDir"};
  if (what.empty()) return {"the external state changes", "changes the external state"};
  const std::string commit = what == "COMMIT" ? "a transaction" : Backquoted(what);
  return {"the database commits " + commit, "has the database commit " + commit};
}

// Returns "Job `a-*`", with "*" for each generated or numbered part.
std::string ObjectText(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[index];
  if (write.name().empty()) return "each matching " + write.kind();
  const auto [before, after] = ObjectWrittenBy(run, index, snapshots);
  const Object* object = after != nullptr ? after : before;
  const Subject subject = object != nullptr ? object->stem : FamilyOf(snapshots.SubjectOf(write));
  return absl::StrCat(write.kind(), " ", Backquoted(subject.name));
}

// Returns nothing for an update whose object the snapshots have.
std::optional<Wording> WordingOf(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[index];
  if (write.verb() == "change") return WordingOfChange(write.subresource());
  if (IsUpdate(write) && ObjectWrittenBy(run, index, snapshots).before != nullptr)
    return std::nullopt;
  const std::string object = ObjectText(run, index, snapshots);
  if (write.verb() == "exec")
    return Wording{"a command runs in " + object, "runs a command in " + object};
  if (write.group() == kCallGroup) {
    const std::string call = Backquoted(
        write.verb() == "send" ? write.subresource() : write.verb() + " " + write.subresource());
    return Wording{absl::StrCat(call, " is sent to ", object),
                   absl::StrCat("sends ", call, " to ", object)};
  }
  if (write.subresource() == "eviction") return Wording{object + " is evicted", "evicts " + object};
  if (write.verb().starts_with("delete"))
    return Wording{object + " is deleted", "deletes " + object};
  if (IsCreation(write)) return Wording{object + " is created", "creates " + object};
  return Wording{object + " is updated", "updates " + object};
}

// Returns nothing if the update has no name.
std::optional<DurableWrite> UpdateAt(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  const FieldChanges changes = ChangesBy(run, index, snapshots);
  if (changes.named.empty()) return std::nullopt;
  const std::string& kind = run.writes[index].kind();
  const auto text_of = [&](const FieldChange& change) {
    return absl::StrCat(VerbOf(change), " the ", kind, "'s ", FieldTextOf(change));
  };
  WriteName name;
  DurableWrite update;
  for (const FieldChange& change : changes.named) {
    *name.add_changes() = change;
    update.deeds.push_back({text_of(change)});
  }
  for (const FieldChange& change : changes.others)
    update.deeds.push_back({.text = text_of(change), .is_named = false});
  update.name = absl::StrCat(kind, " ", TextOf(name));
  return update;
}

}  // namespace

std::vector<DurableWrite> DurableWritesOf(const RunRecord& run, SnapshotStore& snapshots) {
  std::vector<DurableWrite> writes;
  for (size_t at = 0; at < run.writes.size(); ++at) {
    if (!IsDurable(run.writes[at])) continue;
    std::optional<DurableWrite> write;
    if (const std::optional<Wording> wording = WordingOf(run, at, snapshots)) {
      write.emplace().name = wording->name;
      write->deeds.push_back({.text = wording->deed,
                              .counts = true,
                              .is_external = run.writes[at].by() == WriteRecord::EXTERNAL});
    } else {
      write = UpdateAt(run, at, snapshots);
    }
    if (!write) continue;
    if (ChangesUncomparedObject(run, at, snapshots)) write->deeds.clear();
    write->index = at;
    write->step = run.writes[at].step();
    write->ms = run.writes[at].ms();
    writes.push_back(*std::move(write));
  }
  return writes;
}

}  // namespace try_
