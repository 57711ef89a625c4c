#include "try/state/snapshot.h"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <sstream>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"

namespace try_ {
namespace {

using ByUid = std::map<std::string, const StoredObject*>;

// Returns `object` and its existing owners, nearest first.
std::vector<const protocol::Facts*> OwnerChain(const StoredObject& object, const ByUid& all) {
  std::vector<const protocol::Facts*> chain = {&object.facts};
  while (chain.size() <= all.size() && all.contains(chain.back()->owner_uid()))
    chain.push_back(&all.at(chain.back()->owner_uid())->facts);
  return chain;
}

bool IsCreatedPeriodically(const Subject& object, const Mask& mask) {
  const auto covers = [&](const Subject& glob) { return Covers(glob, object); };
  return absl::c_any_of(mask.periodic_objects, covers) && !mask.lasting_objects.contains(object);
}

bool IsCompared(const std::vector<const protocol::Facts*>& chain, const Mask& mask) {
  if (chain[0]->is_history() || chain[0]->name() == "kube-root-ca.crt") return false;
  if (absl::c_any_of(chain, [](const protocol::Facts* one) { return one->is_scheduled(); }))
    return false;
  return mask.periodic_objects.empty() || absl::c_none_of(chain, [&](const protocol::Facts* one) {
           return IsCreatedPeriodically(StoredNameOf(*one), mask);
         });
}

// Returns the UID of the owner that Object::owner names.
const std::string& OwnerUid(const std::vector<const protocol::Facts*>& chain) {
  const bool is_in_deployment = chain.size() > 2 && chain[2]->kind() == "Deployment";
  return is_in_deployment ? chain[2]->uid() : chain[0]->owner_uid();
}

bool IsScaledDown(const Object& before, const Object& after) {
  int64_t from = 0, to = 0;
  return absl::SimpleAtoi(before.Text("spec.replicas"), &from) &&
         absl::SimpleAtoi(after.Text("spec.replicas"), &to) && to < from;
}

Texts UidsIn(const std::string& text) {
  Texts uids;
  WithUids(text, [&](const std::string& uid) { return *uids.insert(uid).first; });
  return uids;
}

// Protobuf maps have no defined order.
std::map<std::string, std::string> DigestsIn(const protocol::Snapshot& stored) {
  return {stored.objects().begin(), stored.objects().end()};
}

engine::Key128 KeyOfContent(const Snapshot& snapshot, const std::string& id) {
  base::Hasher hasher;
  if (snapshot.has_hidden_state) hasher.Text(id);
  for (const auto& [subject, object] : snapshot.objects)
    hasher.Text(TitleOf(subject)).Hash(object->hash);
  Texts events;
  for (const Subject& command : snapshot.commands) events.insert(TitleOf(command));
  for (const std::string& event : events) hasher.Text(event);
  const base::Hash128 hash = hasher.Int(base::Bits(snapshot.steps_done)).Finish();
  return {hash.hi, hash.lo};
}

}  // namespace

std::string Object::Text(const std::string& path) const {
  const auto field = fields.find(path);
  return field == fields.end() ? "" : field->second.text;
}

const Object* Snapshot::Find(const Subject& subject) const {
  const auto object = objects.find(subject);
  return object == objects.end() ? nullptr : object->second;
}

const Object* Snapshot::FindUid(const std::string& uid) const {
  for (const auto& [subject, object] : objects) {
    if (object->uid == uid) return object;
  }
  return nullptr;
}

std::vector<const Object*> Snapshot::OwnersOf(const Object& object) const {
  std::vector<const Object*> owners;
  for (const Object* at = &object; at->owner;) {
    at = Find(*at->owner);
    if (at == nullptr || absl::c_linear_search(owners, at)) break;
    owners.push_back(at);
  }
  return owners;
}

std::vector<const Object*> Snapshot::WithDependents(const Object& object) const {
  std::vector<const Object*> all = {&object};
  for (const auto& [subject, other] : objects) {
    if (absl::c_linear_search(OwnersOf(*other), &object)) all.push_back(other);
  }
  return all;
}

Texts Snapshot::SymbolsAt(const Subject& family, const std::string& path) const {
  Texts all;
  for (const auto& [subject, object] : objects) {
    if (object->family != family || !object->symbols.contains(path)) continue;
    all.insert(object->symbols.at(path).begin(), object->symbols.at(path).end());
  }
  return all;
}

std::string SnapshotStore::ReadFile(const std::string& path) const {
  std::ifstream file(absl::StrCat(directory_, "/", path), std::ios::binary);
  STOPGAP_CHECK(file.is_open(), "cannot read " + path);
  return (std::ostringstream() << file.rdbuf()).str();
}

protocol::Snapshot SnapshotStore::ReadSnapshot(const std::string& id) const {
  protocol::Snapshot stored;
  STOPGAP_CHECK(stored.ParseFromString(ReadFile("snapshots/" + id)), "invalid snapshot " + id);
  return stored;
}

const StoredObject& SnapshotStore::Read(const std::string& digest) {
  const auto [entry, is_new] = stored_.try_emplace(digest);
  StoredObject& stored = entry->second;
  if (!is_new) return stored;
  protocol::Facts& facts = stored.facts;
  STOPGAP_CHECK(facts.ParseFromString(ReadFile("facts/" + digest)), "invalid facts " + digest);
  if (facts.generated().empty()) facts.set_generated(GeneratedName(facts.kind(), facts.name()));
  for (const auto& field : facts.fields())
    absl::StrAppend(&stored.text, field.path(), " ", field.text(), "\n");
  stored.uids = UidsIn(stored.text);
  stored.digest = digest;
  kinds_.insert(facts.kind());
  return stored;
}

// `context` has the inputs of the members that the caller sets.
Object& SnapshotStore::Convert(const StoredObject& stored, const Subject& family,
                               const Renames& renames, const std::string& context) {
  const auto [entry, is_new] =
      objects_.try_emplace(absl::StrCat(stored.digest, TitleOf(family), context,
                                        absl::StrJoin(renames, "\n", absl::PairFormatter(" "))));
  Object& object = entry->second;
  if (!is_new) return object;
  const protocol::Facts& facts = stored.facts;
  static_cast<Content&>(object) = Masked(
      facts, [&](const std::string& text) { return Renamed(text, renames); },
      mask_.objects[family]);
  object.kind = facts.kind();
  object.name = facts.name();
  object.uid = facts.uid();
  object.address = facts.address();
  object.family = family;
  object.stem = family;
  const bool has_literal_name = !facts.name().empty() && family.name == facts.name();
  if (has_literal_name) object.stem.name = facts.stem();
  object.is_deleting = object.fields.contains("metadata.deletionTimestamp");
  object.is_one_off = facts.is_one_off();
  object.is_interchangeable = facts.is_interchangeable();
  object.has_no_pods = facts.has_no_pods();
  base::Hasher content, pod_template;
  for (const auto& [path, value] : object.fields) content.Text(path).Text(value.text);
  for (const auto& field : facts.fields()) {
    if (IsWithin(field.path(), "spec.template")) pod_template.Text(field.path()).Text(field.text());
  }
  object.hash = content.Finish();
  object.pod_template = pod_template.Finish();
  object.field_owners = base::Hasher().Text(facts.field_owners()).Finish();
  return object;
}

// The objects that it names may be gone too, so no symbol tells their UIDs and names apart.
const Object& SnapshotStore::ConvertDeleted(const StoredObject& stored) {
  const protocol::Facts& facts = stored.facts;
  Renames renames;
  if (!facts.generated().empty()) renames.emplace_back(facts.name(), facts.generated());
  if (const std::string owner = StableName("", facts.owner_name()); owner != facts.owner_name())
    renames.emplace_back(facts.owner_name(), owner);
  for (const std::string& uid : stored.uids) renames.emplace_back(uid, "*");
  return Convert(stored, FamilyOf(Renamed(StoredNameOf(facts), renames)), renames, "deleted");
}

Subject SnapshotStore::CommandOf(const protocol::ExecRecord& exec, const Renamer& renamer) const {
  const auto fresh = [](const auto&...) -> std::string { return kRandom; };
  // A command keeps its text when the objects that it names are gone.
  std::string text = WithUids(exec.command(), fresh);
  text = WithTokens(Renamed(text, renamer.For(text, {})), " /.:=,\"'",
                    [&](const std::string& word) { return StableName("", word); });
  text = absl::StrJoin(absl::StrSplit(text, absl::ByAnyChar(" \t\n"), absl::SkipEmpty()), " ");
  text = mask_.commands.Apply(WithoutTimes(WithoutNumbers(text), exec.times()), fresh);
  const std::pair<std::string, std::string> pod = absl::StrSplit(exec.pod(), '/');
  const bool is_call = !exec.called_kind().empty();
  const Subject receiver = SubjectOf(is_call ? exec.called_kind() : "Pod", pod.first, pod.second);
  return {.type = is_call ? Subject::Type::kCall : Subject::Type::kCommand,
          .name = text,
          .receiver = TitleOf(receiver)};
}

Snapshot SnapshotStore::Load(const std::string& id) {
  const protocol::Snapshot stored = ReadSnapshot(id);
  std::vector<const StoredObject*> objects;
  ByUid by_uid;
  for (const auto& [key, digest] : DigestsIn(stored)) {
    if (absl::c_linear_search(stored.locks(), key)) continue;
    objects.push_back(&Read(digest));
    by_uid[objects.back()->facts.uid()] = objects.back();
  }
  const auto fields_of = [&](const StoredObject& one, const Renames& renames) -> const Fields& {
    return Convert(one, Renamed(StoredNameOf(one.facts), renames), renames, "").fields;
  };
  const Renamer renamer(objects, fields_of, generated_objects_);
  for (const auto& [object, symbol] : renamer.generated()) {
    generated_objects_.emplace(object, symbol);
    generated_names_.emplace(object.second, symbol);
  }
  Snapshot snapshot;
  for (const StoredObject* one : objects) {
    const std::vector<const protocol::Facts*> chain = OwnerChain(*one, by_uid);
    if (!IsCompared(chain, mask_)) continue;
    const bool is_garbage = !chain.back()->owner_uid().empty();
    const std::optional<Subject> owner = renamer.SubjectOf(OwnerUid(chain));
    Subject subject = renamer.SubjectOf(one->facts.uid()).value();
    Object& object = Convert(*one, FamilyOf(subject), renamer.For(one->text, one->uids),
                             absl::StrCat(is_garbage, owner ? TitleOf(*owner) : ""));
    object.owner = owner;
    object.is_garbage = is_garbage;
    // Two kinds of different groups may have one name.
    while (!snapshot.objects.emplace(subject, &object).second) subject.name += "'";
  }
  for (const protocol::CreatedObject& created : stored.created()) {
    if (created.digest().empty()) continue;
    const StoredObject& last = Read(created.digest());
    if (IsCompared({&last.facts}, mask_)) snapshot.deleted.push_back(&ConvertDeleted(last));
  }
  for (const auto& [key, version] : stored.versions()) snapshot.versions.push_back(version);
  if (!stored.external().empty()) {
    const StoredObject& dump = Read(stored.external());
    Object& object = Convert(dump, ExternalState(), renamer.For(dump.text, dump.uids), "");
    object.uid = KindNameOf(ExternalState());
    snapshot.objects[ExternalState()] = &object;
  }
  for (const protocol::ExecRecord& exec : stored.execs())
    snapshot.commands.emplace_back(*commands_.insert(CommandOf(exec, renamer)).first);
  snapshot.external_digest = stored.external();
  snapshot.steps_done = stored.steps_done();
  snapshot.time_ms = stored.time_ms();
  snapshot.has_hidden_state = !stored.hidden_state().empty();
  snapshot.key = KeyOfContent(snapshot, id);
  base::Hasher field_owners;
  for (const auto& [subject, object] : snapshot.objects) field_owners.Hash(object->field_owners);
  snapshot.field_owners = field_owners.Finish();
  return snapshot;
}

const Snapshot& SnapshotStore::Get(const std::string& id) {
  const auto known = snapshots_.find(id);
  return known != snapshots_.end() ? known->second : snapshots_.emplace(id, Load(id)).first->second;
}

bool SnapshotStore::Removes(const std::string& before_id, const std::string& after_id) {
  const Snapshot &before = Get(before_id), &after = Get(after_id);
  for (const auto& [subject, object] : before.objects) {
    if (after.Find(subject) == object) continue;
    const Object* next = after.FindUid(object->uid);
    if (next == nullptr || next->is_deleting != object->is_deleting) return true;
    if (IsScaledDown(*object, *next)) return true;
  }
  return false;
}

const Object* SnapshotStore::WrittenObject(const WriteRecord& write) {
  for (const auto& [key, digest] : DigestsIn(ReadSnapshot(write.snapshot()))) {
    const StoredObject& one = Read(digest);
    if (one.facts.name() == write.name() && one.facts.namespace_() == write.namespace_() &&
        one.facts.kind() == KindOf(try_::KindOf(write)))
      return &ConvertDeleted(one);
  }
  return nullptr;
}

std::vector<std::string> SnapshotStore::StoredObjects(const std::string& id) const {
  std::vector<std::string> objects;
  for (const auto& [key, digest] : DigestsIn(ReadSnapshot(id)))
    objects.push_back(ReadFile("objects/" + digest));
  return objects;
}

Texts SnapshotStore::SecretValues(const std::string& id) {
  Texts values;
  std::string names;
  for (const auto& [key, digest] : DigestsIn(ReadSnapshot(id))) {
    const protocol::Facts& facts = Read(digest).facts;
    absl::StrAppend(&names, facts.namespace_(), " ", facts.name(), " ");
    for (const auto& field : facts.fields()) {
      if (facts.kind() != "Secret" || !IsWithin(field.path(), "data")) continue;
      absl::StrAppend(&names, field.path(), " ");
      // A number that looks like a Unix time may be a credential.
      const bool is_date_with_time = absl::StrContains(field.text(), ':') &&
                                     absl::c_linear_search(facts.times(), field.text());
      if (!is_date_with_time) values.insert(field.text());
    }
  }
  std::erase_if(values, [&](const std::string& value) { return absl::StrContains(names, value); });
  return values;
}

std::vector<std::string> SnapshotStore::ReadLog(const std::string& name) const {
  std::vector<std::string> lines;
  std::ifstream file(absl::StrCat(directory_, "/logs/", name), std::ios::binary);
  for (std::string line; std::getline(file, line);) lines.push_back(line);
  return lines;
}

std::vector<std::string> SnapshotStore::LogOf(const RunRecord& run) const {
  return run.log.empty() ? std::vector<std::string>() : ReadLog(run.log);
}

std::vector<std::string> SnapshotStore::TraceOf(const RunRecord& run) const {
  return ReadLog(run.log + ".trace");
}

std::vector<std::string> SnapshotStore::EventsOf(const RunRecord& run) const {
  return ReadLog(run.log + ".events");
}

void SnapshotStore::DiscardLog(const RunRecord& run) const {
  if (run.log.empty()) return;
  for (const char* suffix : {"", ".trace"})
    std::remove(absl::StrCat(directory_, "/logs/", run.log, suffix).c_str());
}

void SnapshotStore::SetMask(Mask mask) {
  mask_ = std::move(mask);
  stored_.clear();
  generated_objects_.clear();
  generated_names_.clear();
  snapshots_.clear();
  objects_.clear();
}

// Returns "" unless the mask knows a part of the name to be random.
std::string SnapshotStore::GeneratedName(const std::string& kind, const std::string& name) const {
  const auto patterns = mask_.names.find(kind);
  if (patterns == mask_.names.end()) return "";
  const std::string generated = patterns->second.Apply(name, [](const auto&...) { return "*"; });
  return generated == name ? "" : generated;
}

std::string SnapshotStore::StableName(const std::string& kind, const std::string& name) const {
  // The name may be derived from another object's generated name.
  for (size_t end = name.size(); end > 0 && end != std::string::npos;
       end = name.rfind('-', end - 1)) {
    const auto known = generated_names_.find(name.substr(0, end));
    if (known != generated_names_.end()) return known->second + name.substr(end);
  }
  const std::string generated = GeneratedName(kind, name);
  return generated.empty() ? WithUids(name, [](const std::string&) { return "*"; }) : generated;
}

std::string SnapshotStore::KindOf(const std::string& group_kind) const {
  const std::pair<std::string, std::string> parts = absl::StrSplit(group_kind, '/');
  const std::string qualified = parts.second + "." + parts.first;
  return kinds_.contains(qualified) ? qualified : parts.second;
}

Subject SnapshotStore::SubjectOf(const WriteRecord& write) {
  // Loading the snapshot records its generated names.
  if (!write.snapshot().empty()) Get(write.snapshot());
  const bool is_unnamed = write.name().empty() && !write.generate_name().empty();
  return SubjectOf(KindOf(try_::KindOf(write)), write.namespace_(),
                   is_unnamed ? write.generate_name() + "*" : write.name());
}

Subject SnapshotStore::SubjectOf(const std::string& kind, const std::string& name_space,
                                 const std::string& name) const {
  return ObjectNamed(kind, StableName("Namespace", name_space), StableName(kind, name));
}

}  // namespace try_
