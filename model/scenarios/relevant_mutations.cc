#include "model/scenarios/relevant_mutations.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "lifecycle/api/patch.h"
#include "model/catalog/objects.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::FieldMutation;

constexpr int kStepsMax = 600;
constexpr int kSampledStepsMax = 20;  // Enough for an Apply.

// Returns whether the step belongs to a fault-free run, which includes helpful user actions.
bool IsFaultFree(const sim::WorldStep& step) {
  return step.cost == 0 && step.kind() != sim::StepKind::kRival &&
         step.kind() != sim::StepKind::kInformers && !step.Is(sim::RunStep::kPause);
}

// The enabled steps of a state and their successors.
struct Next {
  std::vector<std::string> labels;
  std::vector<sim::World> worlds;
};

class Finder {
 public:
  Finder(const std::set<api::Kind>& kinds, const sim::ApiServer& server, const PassRunner& runner,
         const sim::Actors& actors, const sim::DigestOptions& digest)
      : kinds_(kinds), server_(server), runner_(runner), actors_(actors), digest_(digest) {}

  // Tries every mutation in `world`, whose successors are `next`.
  void Try(const sim::World& world, const Next& next) {
    for (const sim::Entry& entry : world.objects) {
      const api::Key& key = entry.object->key;
      if (kinds_.count(key.kind) == 0) continue;
      Remember(key, entry.object->message);
      for (const FieldMutation& one : sim::FieldMutationsOf(key, *entry.object->message)) {
        TryOne(world, next, key, one);
      }
    }
    // TryOne does not modify earlier_.
    for (const auto& [name, one] : earlier_) {
      for (const sim::Entry& entry : world.objects) {
        if (entry.object->key.kind == one.kind) TryOne(world, next, entry.object->key, one);
      }
    }
  }

  // Adds one random mutation of each object in `world` that is new or has changed.
  void Sample(const sim::World& world, base::Random& random) {
    for (const sim::Entry& entry : world.objects) {
      const api::Key& key = entry.object->key;
      const api::MessagePtr& object = entry.object->message;
      if (!kinds_.contains(key.kind) || std::exchange(last_[key], object) == object) continue;
      const std::vector<FieldMutation> all = sim::FieldMutationsOf(key, *object);
      if (all.empty()) continue;
      FieldMutation one = random.OneOf(all);
      one.before = object;
      if (known_.insert(NameOf(one)).second) found_.push_back(std::move(one));
    }
  }

  // Remembers each mutation of an object in `world` that one of the `labels` of steps describes.
  void FindNamed(const sim::World& world, const std::vector<std::string>& labels) {
    for (const sim::Entry& entry : world.objects) {
      const api::Key& key = entry.object->key;
      if (labels.empty() || !kinds_.contains(key.kind)) continue;
      for (FieldMutation& one : sim::FieldMutationsOf(key, *entry.object->message)) {
        const std::string description = " " + sim::Describe(one);
        const auto has_it = [&](const auto& label) {
          return absl::StrContains(label, description);
        };
        if (absl::c_none_of(labels, has_it)) continue;
        one.before = entry.object->message;
        named_.push_back(std::move(one));
      }
    }
  }

  Next NextOf(const sim::World& world) const {
    Next next;
    for (size_t process = 0; process < world.processes.size(); ++process) {
      for (size_t work = 0; work < world.processes[process].work.size(); ++work) {
        next.labels.push_back(absl::StrCat("pass ", process, " ", work));
        next.worlds.push_back(runner_.Run(world, {process, work}));
      }
    }
    for (const sim::WorldStep& step : actors_.Offer(world)) {
      if (!IsFaultFree(step)) continue;
      next.labels.push_back(step.label);
      next.worlds.push_back(world);
      actors_.Take(next.worlds.back(), step);
      sim::EndStep(next.worlds.back(), digest_);
    }
    return next;
  }

  std::vector<FieldMutation> Take() {
    for (FieldMutation& one : named_) {
      if (known_.insert(NameOf(one)).second) found_.push_back(std::move(one));
    }
    return std::move(found_);
  }

 private:
  // Records the previous values of changed fields as candidate mutations.
  void Remember(const api::Key& key, const api::MessagePtr& object) {
    api::MessagePtr& last = last_[key];
    if (last != nullptr && last != object) {
      for (api::FieldPath& path : api::Diff(*last, *object)) {
        if (path.RootName() == "status" && api::HasStatusSubresource(key.kind)) continue;
        FieldMutation one{.kind = key.kind,
                          .path = std::move(path),
                          .to = FieldMutation::To::kEarlier,
                          .before = last};
        const std::string name = NameOf(one);
        earlier_.emplace(name, std::move(one));
      }
    }
    last = object;
  }

  static std::string NameOf(const FieldMutation& one) {
    return absl::StrCat(api::KindName(one.kind), " ", sim::Describe(one));
  }

  void TryOne(const sim::World& world, const Next& next, const api::Key& key,
              const FieldMutation& one) {
    const std::string name = NameOf(one);
    if (known_.count(name) > 0) return;
    sim::World altered = world;
    if (!sim::Alter(server_, altered, key, one)) return;
    sim::EndStep(altered, digest_);
    const bool matters = !Commutes(altered, next, key, one);
    if (!matters && !unread_.insert(key.kind).second) return;
    known_.insert(name);
    found_.push_back(one);
    if (one.before == nullptr) found_.back().before = world.Find(key)->object->message;
  }

  // Returns whether the mutation commutes with every enabled step.
  bool Commutes(const sim::World& altered, const Next& next, const api::Key& key,
                const FieldMutation& one) const {
    const Next then = NextOf(altered);
    if (then.labels != next.labels) return false;
    for (size_t at = 0; at < then.worlds.size(); ++at) {
      sim::World later = next.worlds[at];
      if (later.Find(key) != nullptr) sim::Alter(server_, later, key, one);
      sim::EndStep(later, digest_);
      if (sim::ContentDigest(later) != sim::ContentDigest(then.worlds[at])) return false;
      if (sim::TruthDigest(later, digest_) != sim::TruthDigest(then.worlds[at], digest_)) {
        return false;
      }
    }
    return true;
  }

  const std::set<api::Kind>& kinds_;
  const sim::ApiServer& server_;
  const PassRunner& runner_;
  const sim::Actors& actors_;
  const sim::DigestOptions& digest_;
  std::map<api::Key, api::MessagePtr> last_;
  std::map<std::string, FieldMutation> earlier_;
  std::set<std::string> known_;
  std::set<api::Kind> unread_;  // Kinds for which found_ has a mutation with no effect.
  std::vector<FieldMutation> found_;
  std::vector<FieldMutation> named_;  // By FindNamed(), possibly several times.
};

// Returns the index of the next step of a fault-free run: the first due pass, otherwise the first
// environment step.
std::optional<size_t> FirstOf(const sim::World& world, const Next& next) {
  size_t at = 0;
  for (const sim::Process& process : world.processes) {
    for (const sim::Work& work : process.work) {
      if (sim::IsDue(world, process, work)) return at;
      ++at;
    }
  }
  return at < next.worlds.size() ? std::optional(at) : std::nullopt;
}

}  // namespace

std::vector<FieldMutation> RelevantFieldMutations(const sim::World& initial,
                                                  const std::set<api::Kind>& kinds, int operations,
                                                  const sim::ApiServer& server,
                                                  const PassRunner& runner,
                                                  const sim::Actors& actors,
                                                  const sim::DigestOptions& digest, uint32_t seed,
                                                  const std::vector<std::string>& replayed_steps) {
  base::Random random(seed);
  Finder finder(kinds, server, runner, actors, digest);
  sim::World world = initial;
  for (int step = 0; step < (seed == 0 ? kStepsMax : kSampledStepsMax) &&
                     !HasEnded(world, operations, Readings::kOfRuns);
       ++step) {
    Next next = finder.NextOf(world);
    if (seed == 0) {
      finder.Try(world, next);
    } else {
      finder.Sample(world, random);
      finder.FindNamed(world, replayed_steps);
    }
    const std::optional<size_t> first = FirstOf(world, next);
    if (!first) break;
    world = std::move(next.worlds[*first]);
  }
  return finder.Take();
}

}  // namespace model
