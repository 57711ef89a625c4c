#include "live/oracles/snapshot.h"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <optional>
#include <tuple>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "base/hash.h"
#include "live/oracles/canonicalize.h"

namespace live {
namespace {

std::string ReadAll(const std::string& file) {
  std::ifstream stream(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(stream), std::istreambuf_iterator<char>()};
}

std::string Title(const std::string& kind, const std::string& name_space, const std::string& name) {
  return name_space.empty() ? absl::StrCat(kind, " ", name)
                            : absl::StrCat(kind, " ", name_space, "/", name);
}

// Pairs of a generated value and its canonical symbol.
using Renames = std::vector<std::pair<std::string, std::string>>;

// Replaces whole-word occurrences of `name`.
std::string Renamed(const std::string& text, const std::string& name,
                    const std::string& replacement) {
  std::string out;
  size_t copied = 0;
  for (size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1)) {
    const size_t end = at + name.size();
    const bool within = (at > 0 && absl::ascii_isalnum(text[at - 1])) ||
                        (end < text.size() && absl::ascii_isalnum(text[end]));
    if (within || at < copied) continue;
    out.append(text, copied, at - copied).append(replacement);
    copied = end;
  }
  return out.append(text, copied, std::string::npos);
}

std::string Renamed(std::string text, const Renames& renames) {
  for (const auto& [name, replacement] : renames) {
    if (text.find(name) != std::string::npos) text = Renamed(text, name, replacement);
  }
  return text;
}

// Returns true if `name` is the prefix `generated` plus an ordinal. A StatefulSet's Pods have
// stable names although they set generateName.
bool IsNumbered(absl::string_view name, absl::string_view generated) {
  constexpr size_t kRandomLetters = 5;
  if (generated.empty() || !absl::ConsumePrefix(&name, generated)) return false;
  return name.size() < kRandomLetters && std::all_of(name.begin(), name.end(), absl::ascii_isdigit);
}

// A ControllerRevision or a Deployment's ReplicaSet, named after a template hash. Old revisions are
// not compared, because their number depends on the intermediate states.
struct Revision {
  std::string owner;  // The owner's name; empty if the object is not a revision.
  bool is_history = false;
};

Revision RevisionOf(const Json& object) {
  const Json* owners = FindField(object, "metadata", "ownerReferences");
  if (owners == nullptr || !owners->is_array() || owners->empty()) return {};
  const std::string kind = StringField(object, "kind");
  const std::string owner = StringField(owners->front(), "kind");
  const std::string name = StringField(owners->front(), "name");
  if (kind == "ControllerRevision" && (owner == "StatefulSet" || owner == "DaemonSet")) {
    return {name, true};
  }
  if (kind != "ReplicaSet" || owner != "Deployment") return {};
  const Json* replicas = FindField(object, "spec", "replicas");
  return {name, replicas != nullptr && ScalarText(*replicas) == "0"};
}

}  // namespace

struct SnapshotStore::Stored {
  std::string kind;
  std::string name_space;
  std::string name;
  std::string generated;    // The name's prefix; empty if the name was not generated.
  bool is_history = false;  // Revision history, which is not compared.
  std::string uid;
  std::string ip;        // Pod IP or cluster IP.
  std::string created;   // creationTimestamp, with a resolution of one second.
  std::string phase;     // status.phase, if any.
  int64_t revision = 0;  // resourceVersion.
  std::string text;      // Canonical JSON, but with the original UIDs and generated names.
};

std::string SnapshotStore::GeneratedFrom(const std::string& kind, const std::string& name_space,
                                         const std::string& name,
                                         const std::string& generated) const {
  if (kind == "Pod" && IsNumbered(name, generated)) return "";
  if (!generated.empty()) return generated;
  // The last one that fits is the longest: "a-b-" comes after "a-".
  const std::string title = Title(kind, name_space, name);
  std::string longest;
  for (const std::string& prefix : mask_.names) {
    if (absl::StartsWith(title, prefix)) longest = prefix;
  }
  if (longest.empty()) return "";
  return name.substr(0, longest.size() - (title.size() - name.size()));
}

const SnapshotStore::Stored& SnapshotStore::Read(const std::string& hash) {
  std::shared_ptr<const Stored>& known = stored_[hash];
  if (known) return *known;
  auto stored = std::make_shared<Stored>();
  std::optional<Json> object = ParseJson(ReadAll(absl::StrCat(directory_, "/objects/", hash)));
  if (!object) object.emplace(Json::object());
  stored->kind = StringField(*object, "kind");
  if (const Json* metadata = FindField(*object, "metadata")) {
    stored->name_space = StringField(*metadata, "namespace");
    stored->name = StringField(*metadata, "name");
    stored->uid = StringField(*metadata, "uid");
    stored->created = StringField(*metadata, "creationTimestamp");
    if (!absl::SimpleAtoi(StringField(*metadata, "resourceVersion"), &stored->revision)) {
      stored->revision = 0;
    }
    stored->generated = GeneratedFrom(stored->kind, stored->name_space, stored->name,
                                      StringField(*metadata, "generateName"));
  }
  if (const Revision revision = RevisionOf(*object); !revision.owner.empty()) {
    stored->is_history = revision.is_history;
    stored->generated = absl::StrCat(revision.owner, "-");
  }
  if (const Json* status = FindField(*object, "status"))
    stored->phase = StringField(*status, "phase");
  for (const char* address : {"podIP", "clusterIP"}) {
    for (const char* part : {"status", "spec"}) {
      const Json* holder = FindField(*object, part);
      const std::string ip = holder == nullptr ? "" : StringField(*holder, address);
      if (!ip.empty() && ip != "None") stored->ip = ip;
    }
  }
  Canonicalize(*object);
  stored->text = PrintJson(*object);
  known = std::move(stored);
  return *known;
}

// Replaces the generated names, UIDs and IP addresses of one snapshot by symbols.
class SnapshotStore::Renamer {
 public:
  explicit Renamer(const std::vector<const Stored*>& objects) : objects_(objects) {
    NameGenerated();
    for (const Stored* object : objects_) {
      const std::string title = TitleOf(*object);
      uids_[object->uid] = absl::StrCat("<", title, ">");
      if (!object->ip.empty()) {
        addresses_.emplace_back(object->ip, absl::StrCat("<address of ", title, ">"));
      }
    }
  }

  std::string TitleOf(const Stored& object) const {
    return Title(object.kind, object.name_space, Renamed(object.name, renames_));
  }

  std::string Apply(const std::string& text) const {
    return WithUids(Renamed(Renamed(text, renames_), addresses_), [this](const std::string& uid) {
      const auto known = uids_.find(uid);
      return known == uids_.end() ? std::string("<gone>") : known->second;
    });
  }

  const Renames& renames() const { return renames_; }

 private:
  void NameGenerated() {
    std::map<std::string, std::vector<const Stored*>> alike;
    for (const Stored* object : objects_) {
      if (object->generated.empty()) continue;
      alike[Title(object->kind, object->name_space, object->generated)].push_back(object);
    }
    for (auto& [title, objects] : alike) Number(objects);
    // Longest first, because a Pod's name starts with its owner's name.
    std::sort(renames_.begin(), renames_.end(), [](const auto& a, const auto& b) {
      return std::tuple(b.first.size(), a.first) < std::tuple(a.first.size(), b.first);
    });
    // A prefix may itself contain a generated name.
    for (size_t i = renames_.size(); i-- > 0;) {
      const Renames shorter(renames_.begin() + static_cast<ptrdiff_t>(i) + 1, renames_.end());
      renames_[i].second = Renamed(renames_[i].second, shorter);
    }
  }

  // Numbers objects that share a prefix. The most referenced one comes first, so that an
  // unreferenced duplicate is reported as the extra object. Ties are resolved by creation time,
  // then by phase (the order of two Pods' updates is not deterministic), then by resourceVersion.
  void Number(std::vector<const Stored*>& objects) {
    std::map<std::string, size_t> mentions;
    if (objects.size() > 1) {
      for (const Stored* object : objects) mentions[object->name] = Mentions(*object);
    }
    std::stable_sort(objects.begin(), objects.end(), [&](const Stored* a, const Stored* b) {
      return std::tuple(a->is_history, mentions[b->name], a->created, a->phase, a->revision) <
             std::tuple(b->is_history, mentions[a->name], b->created, b->phase, b->revision);
    });
    for (size_t i = 0; i < objects.size(); ++i) {
      renames_.emplace_back(objects[i]->name, absl::StrCat(objects[i]->generated, "*",
                                                           i == 0 ? "" : std::to_string(i + 1)));
    }
  }

  size_t Mentions(const Stored& object) const {
    const auto mentions = [&](const Stored* other) {
      return other != &object && absl::StrContains(other->text, object.name);
    };
    return static_cast<size_t>(std::count_if(objects_.begin(), objects_.end(), mentions));
  }

  const std::vector<const Stored*>& objects_;
  Renames renames_;
  Renames addresses_;
  std::map<std::string, std::string> uids_;
};

Snapshot SnapshotStore::Load(const std::string& id) {
  protocol::Snapshot snapshot;
  std::ifstream file(absl::StrCat(directory_, "/snapshots/", id), std::ios::binary);
  STOPGAP_CHECK(file && snapshot.ParseFromIstream(&file), "cannot read snapshot " + id);
  // Protobuf maps have no defined order.
  const std::map<std::string, std::string> hashes(snapshot.objects().begin(),
                                                  snapshot.objects().end());
  std::vector<const Stored*> objects;
  for (const auto& [key, hash] : hashes) objects.push_back(&Read(hash));
  const Renamer renamer(objects);
  Snapshot made;
  for (const Stored* object : objects) {
    if (object->is_history) continue;
    std::string title = renamer.TitleOf(*object);
    // Two kinds of different groups may have one name.
    while (made.objects.count(title) > 0) title += "'";
    std::string& text = made.objects[title];
    text = renamer.Apply(object->text);
    const auto mask = mask_.fields.find(title);
    if (mask == mask_.fields.end()) continue;
    Json canonical = ParseJson(text).value_or(Json());
    MaskFields(mask->second, canonical);
    text = PrintJson(canonical);
  }
  for (const auto& [name, replacement] : renamer.renames()) canonical_names_[name] = replacement;
  for (const protocol::ExecRecord& exec : snapshot.execs()) {
    const std::string text = absl::StrCat("\"", exec.command(), "\" in Pod ", exec.pod());
    made.execs.push_back(renamer.Apply(WithoutTimes(text)));
  }
  if (const std::string& external = snapshot.external(); !external.empty()) {
    made.external =
        renamer.Apply(WithoutTimes(ReadAll(absl::StrCat(directory_, "/objects/", external))));
  }
  made.steps_done = snapshot.steps_done();
  made.cluster_faults.insert(snapshot.cluster_faults().begin(), snapshot.cluster_faults().end());
  made.key = KeyOf(made);
  return made;
}

model::Key128 SnapshotStore::KeyOf(const Snapshot& snapshot) const {
  base::Hasher hasher;
  for (const auto& [title, text] : snapshot.objects) hasher.Text(title).Text(text);
  // Ignore repetition counts, or a command that runs at every start would create unboundedly many
  // states.
  std::set<std::string> execs;
  for (const std::string& command : snapshot.execs) {
    const bool is_new = execs.insert(command).second;
    const auto fits = [&](const std::string& at_most_once) {
      return absl::StrContains(command, at_most_once);
    };
    if (!is_new && std::any_of(at_most_once_.begin(), at_most_once_.end(), fits))
      execs.insert(command + " again");
  }
  for (const std::string& command : execs) hasher.Text(command);
  for (const std::string& fault : snapshot.cluster_faults) hasher.Text(fault);
  const base::Hash128 hash =
      hasher.Text(snapshot.external).Int(static_cast<uint64_t>(snapshot.steps_done)).Finish();
  return {hash.hi, hash.lo};
}

const Snapshot& SnapshotStore::Get(const std::string& id) {
  const auto known = snapshots_.find(id);
  return known != snapshots_.end() ? known->second : snapshots_.emplace(id, Load(id)).first->second;
}

model::Key128 SnapshotStore::KeyOf(const std::string& id) {
  const auto known = keys_.find(id);
  return known != keys_.end() ? known->second : keys_.emplace(id, Load(id).key).first->second;
}

void SnapshotStore::SetMask(Mask mask) {
  mask_ = std::move(mask);
  stored_.clear();
  snapshots_.clear();
  keys_.clear();
}

std::string SnapshotStore::TitleOf(const WriteRecord& write) {
  // Loading the snapshot records the symbols of its generated names.
  if (!write.snapshot().empty()) KeyOf(write.snapshot());
  const auto replacement = canonical_names_.find(write.name());
  if (replacement == canonical_names_.end())
    return Title(write.kind(), write.namespace_(), write.name());
  const size_t numbered = replacement->second.find_last_not_of("0123456789");
  return Title(write.kind(), write.namespace_(), replacement->second.substr(0, numbered + 1));
}

}  // namespace live
