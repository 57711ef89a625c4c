#include "live/world.h"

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
#include "live/digest.h"
#include "live/tidy.h"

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

// Names that were generated, and what is said instead.
using Renames = std::vector<std::pair<std::string, std::string>>;

// Replaces a name wherever it stands for itself and not in the middle of a longer word.
std::string Renamed(const std::string& text, const std::string& name, const std::string& said) {
  std::string out;
  size_t copied = 0;
  for (size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1)) {
    const size_t end = at + name.size();
    const bool within = (at > 0 && absl::ascii_isalnum(text[at - 1])) ||
                        (end < text.size() && absl::ascii_isalnum(text[end]));
    if (within || at < copied) continue;
    out.append(text, copied, at - copied).append(said);
    copied = end;
  }
  return out.append(text, copied, std::string::npos);
}

std::string Renamed(std::string text, const Renames& renames) {
  for (const auto& [name, said] : renames) {
    if (text.find(name) != std::string::npos) text = Renamed(text, name, said);
  }
  return text;
}

// Whether a name is a number after what it was made from. A StatefulSet's Pods have the same names
// each time, though they say that theirs were generated.
bool IsNumbered(absl::string_view name, absl::string_view generated) {
  constexpr size_t kRandomLetters = 5;
  if (generated.empty() || !absl::ConsumePrefix(&name, generated)) return false;
  return name.size() < kRandomLetters && std::all_of(name.begin(), name.end(), absl::ascii_isdigit);
}

// What the cluster keeps of a workload for each of its templates, named by the template's digest.
// How many of the past there are only tells how often it changed on the way.
struct Revision {
  std::string owner;  // Its name; empty: the object is something else.
  bool is_past = false;
};

Revision RevisionOf(const Json& object) {
  const Json* owners = object.Find("metadata", "ownerReferences");
  if (owners == nullptr || owners->items.empty()) return {};
  const std::string kind = object.TextOf("kind");
  const std::string owner = owners->items[0].TextOf("kind");
  const std::string name = owners->items[0].TextOf("name");
  if (kind == "ControllerRevision" && (owner == "StatefulSet" || owner == "DaemonSet")) {
    return {name, true};
  }
  if (kind != "ReplicaSet" || owner != "Deployment") return {};
  const Json* replicas = object.Find("spec", "replicas");
  return {name, replicas != nullptr && replicas->text == "0"};
}

}  // namespace

struct Worlds::Stored {
  std::string kind;
  std::string name_space;
  std::string name;
  std::string generated;  // Empty: somebody chose the name.
  bool is_past = false;   // Kept by the cluster, and of no effect.
  std::string uid;
  std::string ip;        // Of a Pod or a Service.
  std::string created;   // To the second.
  std::string phase;     // Of its status, where that has one.
  int64_t revision = 0;  // Of its last change: it grows through all objects of a cluster.
  std::string text;      // Tidy, and with uids and generated names as they are.
};

std::string Worlds::GeneratedFrom(const std::string& kind, const std::string& name_space,
                                  const std::string& name, const std::string& generated) const {
  if (kind == "Pod" && IsNumbered(name, generated)) return "";
  if (!generated.empty()) return generated;
  // The last one that fits is the longest: "a-b-" comes after "a-".
  const std::string title = Title(kind, name_space, name);
  std::string longest;
  for (const std::string& begins : random_.names) {
    if (absl::StartsWith(title, begins)) longest = begins;
  }
  if (longest.empty()) return "";
  return name.substr(0, longest.size() - (title.size() - name.size()));
}

const Worlds::Stored& Worlds::Read(const std::string& hash) {
  std::shared_ptr<const Stored>& known = stored_[hash];
  if (known) return *known;
  auto stored = std::make_shared<Stored>();
  std::optional<Json> object = ParseJson(ReadAll(absl::StrCat(folder_, "/objects/", hash)));
  if (!object) object = Json::Object();
  stored->kind = object->TextOf("kind");
  if (const Json* metadata = object->Find("metadata")) {
    stored->name_space = metadata->TextOf("namespace");
    stored->name = metadata->TextOf("name");
    stored->uid = metadata->TextOf("uid");
    stored->created = metadata->TextOf("creationTimestamp");
    if (!absl::SimpleAtoi(metadata->TextOf("resourceVersion"), &stored->revision)) {
      stored->revision = 0;
    }
    stored->generated = GeneratedFrom(stored->kind, stored->name_space, stored->name,
                                      metadata->TextOf("generateName"));
  }
  if (const Revision revision = RevisionOf(*object); !revision.owner.empty()) {
    stored->is_past = revision.is_past;
    stored->generated = absl::StrCat(revision.owner, "-");
  }
  if (const Json* status = object->Find("status")) stored->phase = status->TextOf("phase");
  for (const char* address : {"podIP", "clusterIP"}) {
    for (const char* part : {"status", "spec"}) {
      const Json* holder = object->Find(part);
      const std::string ip = holder == nullptr ? "" : holder->TextOf(address);
      if (!ip.empty() && ip != "None") stored->ip = ip;
    }
  }
  Tidy(*object);
  stored->text = PrintJson(*object);
  known = std::move(stored);
  return *known;
}

// Says what was made up in one world by what it stands for there.
class Worlds::Speaker {
 public:
  explicit Speaker(const std::vector<const Stored*>& objects) : objects_(objects) {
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

  std::string Say(const std::string& text) const {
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
    // Longer ones first: a Pod's name begins with that of what made it.
    std::sort(renames_.begin(), renames_.end(), [](const auto& a, const auto& b) {
      return std::tuple(b.first.size(), a.first) < std::tuple(a.first.size(), b.first);
    });
    // What a name was made from may hold a generated name itself.
    for (size_t i = renames_.size(); i-- > 0;) {
      const Renames shorter(renames_.begin() + static_cast<ptrdiff_t>(i) + 1, renames_.end());
      renames_[i].second = Renamed(renames_[i].second, shorter);
    }
  }

  // Of several names that were made from one, the first is the one that others speak of most, so
  // that a second one which nobody knows is the one that is left over. Else it is the older one; of
  // one second, the one whose phase comes first by its name, since chance decides which of two Pods
  // is told of last; and then the one that came to rest first.
  void Number(std::vector<const Stored*>& objects) {
    std::map<std::string, size_t> mentions;
    if (objects.size() > 1) {
      for (const Stored* object : objects) mentions[object->name] = Mentions(*object);
    }
    std::stable_sort(objects.begin(), objects.end(), [&](const Stored* a, const Stored* b) {
      return std::tuple(a->is_past, mentions[b->name], a->created, a->phase, a->revision) <
             std::tuple(b->is_past, mentions[a->name], b->created, b->phase, b->revision);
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

World Worlds::Make(const std::string& id) {
  const std::optional<Json> world = ParseJson(ReadAll(absl::StrCat(folder_, "/worlds/", id)));
  STOPGAP_CHECK(world.has_value(), "a world that a sandbox named is not there");
  std::vector<const Stored*> objects;
  if (const Json* hashes = world->Find("objects")) {
    for (const auto& [key, hash] : hashes->fields) objects.push_back(&Read(hash.text));
  }
  const Speaker speaker(objects);
  World made;
  for (const Stored* object : objects) {
    if (object->is_past) continue;
    std::string title = speaker.TitleOf(*object);
    // Two kinds of different groups may have one name.
    while (made.objects.count(title) > 0) title += "'";
    std::string& text = made.objects[title];
    text = speaker.Say(object->text);
    const auto random = random_.fields.find(title);
    if (random == random_.fields.end()) continue;
    Json tidy = ParseJson(text).value_or(Json());
    LeaveOut(random->second, tidy);
    text = PrintJson(tidy);
  }
  for (const auto& [name, said] : speaker.renames()) said_[name] = said;
  if (const Json* ran = world->Find("ran")) {
    for (const Json& one : ran->items) {
      const std::string text =
          absl::StrCat("\"", one.TextOf("command"), "\" in Pod ", one.TextOf("pod"));
      made.ran.push_back(speaker.Say(WithoutTimes(text)));
    }
  }
  if (const std::string outside = world->TextOf("outside"); !outside.empty()) {
    made.outside = speaker.Say(WithoutTimes(ReadAll(absl::StrCat(folder_, "/objects/", outside))));
  }
  made.wishes = world->NumberOf("wishes");
  if (const Json* happened = world->Find("happened")) {
    for (const Json& one : happened->items) made.happened.insert(one.text);
  }
  made.key = KeyOf(made);
  return made;
}

model::Key128 Worlds::KeyOf(const World& world) const {
  Digest digest;
  for (const auto& [title, text] : world.objects) digest.Add(title).Add(text);
  // How often a command was run makes no other world, or one that is run again and again would have
  // no end of them.
  std::set<std::string> ran;
  for (const std::string& command : world.ran) {
    const bool is_new = ran.insert(command).second;
    const auto fits = [&](const std::string& once) { return absl::StrContains(command, once); };
    if (!is_new && std::any_of(once_.begin(), once_.end(), fits)) ran.insert(command + " again");
  }
  for (const std::string& command : ran) digest.Add(command);
  for (const std::string& misfortune : world.happened) digest.Add(misfortune);
  return digest.Add(world.outside).Add(std::to_string(world.wishes)).Key();
}

const World& Worlds::Get(const std::string& id) {
  const auto known = worlds_.find(id);
  return known != worlds_.end() ? known->second : worlds_.emplace(id, Make(id)).first->second;
}

model::Key128 Worlds::KeyOf(const std::string& id) {
  const auto known = keys_.find(id);
  return known != keys_.end() ? known->second : keys_.emplace(id, Make(id).key).first->second;
}

void Worlds::Ignore(Randomness random) {
  random_ = std::move(random);
  stored_.clear();
  worlds_.clear();
  keys_.clear();
}

std::string Worlds::TitleOf(const Did& did) {
  // The world is where its object has a name, if a write did not take it away.
  if (!did.world.empty()) KeyOf(did.world);
  const auto said = said_.find(did.name);
  if (said == said_.end()) return Title(did.kind, did.name_space, did.name);
  const size_t numbered = said->second.find_last_not_of("0123456789");
  return Title(did.kind, did.name_space, said->second.substr(0, numbered + 1));
}

}  // namespace live
