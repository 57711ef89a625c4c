#include "try/oracles/snapshot.h"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <optional>
#include <sstream>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "try/oracles/severity.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

// Returns `object` and its existing owners, nearest first.
std::vector<const StoredObject*> OwnerChain(const StoredObject& object,
                                            const std::map<std::string, const StoredObject*>& all) {
  std::vector<const StoredObject*> chain = {&object};
  while (chain.size() <= all.size() && all.contains(chain.back()->owner_uid)) {
    chain.push_back(all.at(chain.back()->owner_uid));
  }
  return chain;
}

// A controller may act on a retry counter or a history, so their first few values are distinct
// states. Later ones are merged, or the search would never end.
base::Hash128 HashOfFields(const Fields& fields) {
  constexpr uint64_t kCounterMax = 3, kHistoryMax = 12;
  base::Hasher hasher;
  uint64_t history = 0;
  for (const auto& [path, value] : fields) {
    const Role role = RoleOf(path, value.text);
    uint64_t count = 0;
    if (role == Role::kHistory) {
      history += 1 + std::count(value.text.begin(), value.text.end(), '\n');
    } else if (role == Role::kCounter && absl::SimpleAtoi(value.text, &count)) {
      hasher.Text(path).Int(std::min(count, kCounterMax));
    } else if (role == Role::kTime || (role == Role::kMessage && LastName(path) != "reason")) {
      hasher.Text(path);
    } else if (role != Role::kOrder) {
      hasher.Text(path).Text(value.text);
    }
  }
  return hasher.Int(std::min(history, kHistoryMax)).Finish();
}

std::string WithoutSymbols(std::string command, const Snapshot& snapshot) {
  for (const auto& [title, object] : snapshot.objects) {
    for (const auto& [path, values] : object->symbols) {
      for (const std::string& value : values) command = WithWord(command, value, kRandom);
    }
  }
  return WithoutTimes(WithUids(command, [](const std::string&) { return kRandom; }));
}

engine::Key128 KeyOfContent(const Snapshot& snapshot, const protocol::Snapshot& stored) {
  base::Hasher hasher;
  for (const auto& [title, object] : snapshot.objects) hasher.Text(title).Hash(object->hash);
  std::set<std::string> events(snapshot.execs.begin(), snapshot.execs.end());
  events.insert(stored.cluster_faults().begin(), stored.cluster_faults().end());
  for (const std::string& event : events) hasher.Text(event);
  const base::Hash128 hash = hasher.Int(base::Bits(snapshot.steps_done)).Finish();
  return {hash.hi, hash.lo};
}

}  // namespace

std::string Object::Text(const std::string& path) const {
  const auto field = fields.find(path);
  return field == fields.end() ? "" : field->second.text;
}

const Object* Snapshot::Find(const std::string& title) const {
  const auto object = objects.find(title);
  return object == objects.end() ? nullptr : object->second;
}

const Object* Snapshot::FindUid(const std::string& uid) const {
  for (const auto& [title, object] : objects) {
    if (object->uid == uid) return object;
  }
  return nullptr;
}

std::set<std::string> Snapshot::SymbolsAt(const std::string& family,
                                          const std::string& path) const {
  std::set<std::string> all;
  for (const auto& [title, object] : objects) {
    if (object->family != family || !object->symbols.contains(path)) continue;
    all.insert(object->symbols.at(path).begin(), object->symbols.at(path).end());
  }
  return all;
}

std::string SnapshotStore::ReadBlob(const std::string& digest) const {
  std::ifstream file(absl::StrCat(directory_, "/objects/", digest), std::ios::binary);
  STOPGAP_CHECK(file.is_open(), "cannot read object " + digest);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

const StoredObject& SnapshotStore::Read(const std::string& digest) {
  const auto [stored, is_new] = stored_.try_emplace(digest);
  if (is_new) {
    stored->second = ToStoredObject(ParseJson(ReadBlob(digest)).value_or(Json::object()), mask_);
  }
  return stored->second;
}

bool SnapshotStore::IsCompared(const StoredObject& object, const ByUid& all) const {
  if (object.is_history || object.name == "kube-root-ca.crt") return false;
  if (mask_.periodic_objects.empty()) return true;
  for (const StoredObject* one : OwnerChain(object, all)) {
    const std::string title = Title(one->kind, one->name_space, one->name);
    if (mask_.lasting_objects.contains(title)) continue;
    for (const std::string& glob : mask_.periodic_objects) {
      if (MatchesGlob(glob, title)) return false;
    }
  }
  return true;
}

void SnapshotStore::Fill(const Json& value, Object& object) const {
  const ObjectMask none;
  const auto mask = mask_.objects.find(object.family);
  static_cast<Content&>(object) = Flatten(value, mask == mask_.objects.end() ? none : mask->second);
  object.is_deleting = object.fields.contains("metadata.deletionTimestamp");
  object.hash = HashOfFields(object.fields);
}

const Object& SnapshotStore::Convert(const std::string& digest, const ByUid& all,
                                     const Renamer& renamer) {
  const StoredObject& stored = Read(digest);
  const std::vector<const StoredObject*> chain = OwnerChain(stored, all);
  const bool is_garbage = !chain.back()->owner_uid.empty();
  const auto [entry, is_new] = objects_.try_emplace(
      absl::StrCat(digest, is_garbage ? " garbage\n" : "\n", renamer.ContextOf(stored)));
  Object& object = entry->second;
  if (!is_new) return object;
  object.kind = stored.kind;
  object.name = stored.name;
  object.uid = stored.uid;
  object.family = FamilyOf(renamer.TitleOf(stored.uid));
  const bool in_deployment = chain.size() > 2 && chain[2]->kind == "Deployment";
  object.owner_uid = in_deployment ? chain[2]->uid : stored.owner_uid;
  object.owner = renamer.TitleOf(object.owner_uid);
  object.is_garbage = is_garbage;
  object.pod_template = stored.pod_template;
  Fill(ParseJson(renamer.Apply(stored.text)).value_or(Json()), object);
  return object;
}

const Object& SnapshotStore::ConvertExternal(const std::string& dump) {
  const auto [entry, is_new] = objects_.try_emplace(kExternalState + dump);
  Object& object = entry->second;
  if (!is_new) return object;
  object.kind = "external";
  object.family = object.uid = kExternalState;
  Json value = ParseJson(dump).value_or(Json());
  if (!value.is_structured()) {
    const std::vector<std::string> lines = absl::StrSplit(dump, '\n', absl::SkipEmpty());
    value = Json::object({{"lines", lines}});
  }
  Fill(value, object);
  return object;
}

protocol::Snapshot SnapshotStore::ReadSnapshot(const std::string& id) const {
  protocol::Snapshot stored;
  std::ifstream file(absl::StrCat(directory_, "/snapshots/", id), std::ios::binary);
  STOPGAP_CHECK(file && stored.ParseFromIstream(&file), "cannot read snapshot " + id);
  return stored;
}

std::vector<Json> SnapshotStore::StoredObjects(const std::string& id) const {
  const protocol::Snapshot stored = ReadSnapshot(id);
  std::vector<Json> objects;
  for (const auto& [key, digest] :
       std::map<std::string, std::string>(stored.objects().begin(), stored.objects().end())) {
    objects.push_back(ParseJson(ReadBlob(digest)).value_or(Json::object()));
  }
  return objects;
}

std::set<std::string> SnapshotStore::SecretValues(const std::string& id) {
  const protocol::Snapshot stored = ReadSnapshot(id);
  std::set<std::string> values;
  std::string names;
  for (const auto& [key, digest] : stored.objects()) {
    const StoredObject& object = Read(digest);
    absl::StrAppend(&names, object.name_space, " ", object.name, " ");
    if (object.kind != "Secret") continue;
    const Json secret = ParseJson(ReadBlob(digest)).value_or(Json::object());
    const Json* data = FindField(secret, "data");
    if (data == nullptr || !data->is_object()) continue;
    for (const auto& [name, encoded] : data->get_ref<const Json::object_t&>()) {
      absl::StrAppend(&names, name, " ");
      std::string value;
      if (absl::Base64Unescape(ScalarText(encoded), &value)) values.insert(value);
    }
  }
  std::erase_if(values, [&](const std::string& value) {
    // A number that looks like a Unix time may be a credential.
    return absl::StrContains(names, value) ||
           (absl::StrContains(value, ':') && WithoutTimes(value) == kTime);
  });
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

void SnapshotStore::DiscardLog(const RunRecord& run) const {
  if (run.log.empty()) return;
  for (const char* suffix : {"", ".trace"})
    std::remove(absl::StrCat(directory_, "/logs/", run.log, suffix).c_str());
}

Snapshot SnapshotStore::Load(const std::string& id) {
  const protocol::Snapshot stored = ReadSnapshot(id);
  // Protobuf maps have no defined order.
  std::map<std::string, std::string> digests(stored.objects().begin(), stored.objects().end());
  for (const std::string& lock : stored.locks()) digests.erase(lock);
  std::vector<const StoredObject*> objects;
  ByUid by_uid;
  for (const auto& [key, digest] : digests) {
    objects.push_back(&Read(digest));
    by_uid[objects.back()->uid] = objects.back();
  }
  const Renamer renamer(objects, generated_names_);
  Snapshot snapshot;
  for (const auto& [key, digest] : digests) {
    if (!IsCompared(Read(digest), by_uid)) continue;
    const Object& object = Convert(digest, by_uid, renamer);
    // Two kinds of different groups may have one name.
    std::string title = renamer.TitleOf(object.uid);
    while (!snapshot.objects.emplace(title, &object).second) title += "'";
  }
  for (const auto& [key, version] : stored.versions())
    snapshot.versions.insert(absl::StrCat(version));
  if (!stored.external().empty()) {
    snapshot.objects[kExternalState] = &ConvertExternal(renamer.Apply(ReadBlob(stored.external())));
  }
  for (const protocol::ExecRecord& exec : stored.execs()) {
    const std::pair<std::string, std::string> pod = absl::StrSplit(exec.pod(), '/');
    std::string text = WithoutSymbols(FamilyOf(renamer.Apply(exec.command())), snapshot);
    if (exec.called_kind().empty()) {
      text = absl::StrCat("\"", text, "\" in ", TitleOf("Pod", pod.first, pod.second));
    } else {
      text.insert(std::min(text.find(' '), text.size()),
                  " " + TitleOf(exec.called_kind(), pod.first, pod.second));
    }
    snapshot.execs.push_back(text);
  }
  snapshot.steps_done = stored.steps_done();
  snapshot.key = KeyOfContent(snapshot, stored);
  return snapshot;
}

const Snapshot& SnapshotStore::Get(const std::string& id) {
  const auto known = snapshots_.find(id);
  return known != snapshots_.end() ? known->second : snapshots_.emplace(id, Load(id)).first->second;
}

bool SnapshotStore::Removes(const std::string& before_id, const std::string& after_id) {
  const Snapshot &before = Get(before_id), &after = Get(after_id);
  for (const auto& [title, object] : before.objects) {
    if (after.Find(title) == object) continue;
    const Object* next = after.FindUid(object->uid);
    if (next == nullptr || next->is_deleting != object->is_deleting) return true;
    int64_t from = 0, to = 0;
    if (absl::SimpleAtoi(object->Text("spec.replicas"), &from) &&
        absl::SimpleAtoi(next->Text("spec.replicas"), &to) && to < from) {
      return true;
    }
  }
  return false;
}

void SnapshotStore::SetMask(Mask mask) {
  if (mask.names != mask_.names) {
    stored_.clear();
    generated_names_.clear();
  }
  mask_ = std::move(mask);
  snapshots_.clear();
  objects_.clear();
}

std::string SnapshotStore::StableName(const std::string& kind, const std::string& name) const {
  // The name may be derived from another object's generated name.
  for (size_t end = name.size(); end > 0 && end != std::string::npos;
       end = name.rfind('-', end - 1)) {
    const auto known = generated_names_.find(name.substr(0, end));
    if (known != generated_names_.end()) return known->second + name.substr(end);
  }
  const std::string generated = GeneratedName(kind, name, mask_);
  return generated.empty() ? WithUids(name, [](const std::string&) { return "*"; }) : generated;
}

std::string SnapshotStore::NameOf(const WriteRecord& write) {
  // Loading the snapshot records its generated names.
  if (!write.snapshot().empty()) Get(write.snapshot());
  const bool is_unnamed = write.name().empty() && !write.generate_name().empty();
  return StableName(write.kind(), is_unnamed ? write.generate_name() + "*" : write.name());
}

std::string SnapshotStore::TitleOf(const WriteRecord& write) {
  const std::string name = NameOf(write);
  return Title(write.kind(), StableName("Namespace", write.namespace_()), name);
}

std::string SnapshotStore::TitleOf(const std::string& kind, const std::string& name_space,
                                   const std::string& name) const {
  return Title(kind, StableName("Namespace", name_space), StableName(kind, name));
}

}  // namespace try_
