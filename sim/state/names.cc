#include "sim/state/names.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/apiserver/message_walk.h"
#include "sim/state/world_hooks.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// Searches the parts of a World for an identifier.
class Search {
 public:
  explicit Search(absl::string_view word) : word_(word), hash_(StoredObject::WordHash(word)) {}

  bool InStore(const World& world, const std::vector<Handle>& but) const {
    return std::any_of(world.objects.begin(), world.objects.end(), [&](const Entry& entry) {
      return entry.object->MentionsHash(hash_) &&
             std::find(but.begin(), but.end(), entry.object) == but.end();
    });
  }

  bool InFlight(const World& world) const {
    return std::any_of(world.in_flight.begin(), world.in_flight.end(),
                       [&](const sim::InFlight& one) {
                         return one.request.uid == word_ || InMessage(one.request.body);
                       }) ||
           std::any_of(world.exchanges.begin(), world.exchanges.end(),
                       [&](const Exchange& one) { return InRequest(one.request.get()); });
  }

  bool InProcesses(const World& world) const {
    return std::any_of(world.processes.begin(), world.processes.end(), [&](const Process& process) {
      return std::any_of(process.memories.begin(), process.memories.end(),
                         [&](const auto& memory) { return InMemory(*memory); }) ||
             (process.cache != nullptr && InEntries(*process.cache)) ||
             std::any_of(process.work.begin(), process.work.end(), [&](const Work& work) {
               return work.paused != nullptr &&
                      (InPaused(*work.paused) || InRequest(work.request.get()));
             });
    });
  }

  bool InTruth(const World& world) const {
    const Truth& truth = world.truth;
    return std::any_of(truth.operations.begin(), truth.operations.end(),
                       [&](const auto& one) { return InOperation(one.second); }) ||
           truth.approvals.contains(word_) || world.logs.contains(word_) ||
           std::any_of(
               world.runs.begin(), world.runs.end(),
               [&](const PodRun& run) { return run.pod_uid == word_ || run.job_uid == word_; }) ||
           std::any_of(world.rivals.begin(), world.rivals.end(),
                       [&](const Rival& rival) { return rival.holder == word_; });
  }

 private:
  bool InEntries(const std::vector<Entry>& entries) const {
    return std::any_of(entries.begin(), entries.end(),
                       [&](const Entry& entry) { return entry.object->MentionsHash(hash_); });
  }

  bool InMessage(const api::MessagePtr& message) const {
    if (message == nullptr) return false;
    const std::vector<uint64_t> mentions = MentionsOf(*message);
    return std::binary_search(mentions.begin(), mentions.end(), hash_);
  }

  bool InRequest(const SentRequest* request) const {
    return request != nullptr && absl::StrContains(request->json, word_);
  }

  bool InMemory(const api::Memory& memory) const {
    for (const auto& [name, lease] : memory.leases) {
      if (lease.uid == word_ || lease.holder == word_) return true;
    }
    for (const auto& [resource_uid, absent] : memory.absent_jobs) {
      if (resource_uid == word_ || absent.operation_id == word_) return true;
    }
    return memory.log_failures.find(std::string(word_)) != memory.log_failures.end();
  }

  bool InPaused(const PausedPass& paused) const {
    const auto in_stored = [&](const api::AnyStored& stored) {
      if (stored.object == nullptr) return false;
      const std::vector<uint64_t>& mentions = paused.walks->Of(stored.object).mentions;
      return std::binary_search(mentions.begin(), mentions.end(), hash_);
    };
    return std::any_of(
        paused.responses.begin(), paused.responses.end(), [&](const api::Response& response) {
          return in_stored(response.stored) || absl::StrContains(response.bytes, word_) ||
                 std::any_of(response.list.begin(), response.list.end(), in_stored);
        });
  }

  bool InList(const std::vector<std::string>& list) const {
    return std::find(list.begin(), list.end(), word_) != list.end();
  }

  bool InOperation(const OperationTruth& operation) const {
    return operation.id == word_ || operation.resource_uid == word_ || operation.holder == word_ ||
           operation.plan_uid == word_ || operation.approval_uid == word_ ||
           InList(operation.job_uids) || InList(operation.read_back) || InList(operation.job_names);
  }

  absl::string_view word_;
  uint64_t hash_;
};

bool NonceIsTaken(const World& world, absl::string_view resource_uid, uint32_t k) {
  return std::any_of(world.truth.operations.begin(), world.truth.operations.end(),
                     [&](const auto& one) {
                       return one.second.nonce == k && one.second.resource_uid == resource_uid;
                     });
}

void AppendBytes(uint64_t value, std::string* bytes) {
  for (int shift = 56; shift >= 0; shift -= 8) bytes->push_back(static_cast<char>(value >> shift));
}

// Hashes the resource with its attempt number and Job name normalized.
template <class Resource>
std::optional<base::Hash128> WithoutItsAttempt(const Resource& resource) {
  const api::ActiveOperation& claim = resource.status().active_operation();
  if (claim.attempt() <= 1) return std::nullopt;
  Resource any = resource;
  any.mutable_status()->mutable_active_operation()->clear_job_name();
  any.mutable_status()->mutable_active_operation()->set_attempt(2);
  const Walked walked = Walk(any);
  const uint64_t name = StoredObject::WordHash(claim.job_name());
  const bool elsewhere = std::binary_search(walked.mentions.begin(), walked.mentions.end(), name);
  return elsewhere ? std::nullopt : std::optional(walked.content);
}

}  // namespace

std::optional<base::Hash128> ContentOfAnyAttempt(api::Kind kind,
                                                 const google::protobuf::Message& message) {
  if (kind == api::Kind::kPtahSchema) {
    return WithoutItsAttempt(static_cast<const api::PtahSchema&>(message));
  }
  if (kind == api::Kind::kPtahMigration) {
    return WithoutItsAttempt(static_cast<const api::PtahMigration&>(message));
  }
  return std::nullopt;
}

bool IsMentioned(const World& world, absl::string_view word) {
  return Search(word).InStore(world, {}) || IsMentionedOutsideStore(world, word);
}

bool IsMentionedOutsideStore(const World& world, absl::string_view word) {
  const Search search(word);
  return search.InTruth(world) || search.InFlight(world) || search.InProcesses(world);
}

bool IsNamedOutsideTruth(const World& world, absl::string_view word) {
  return IsNamedExcept(world, word, {});
}

bool IsNamedExcept(const World& world, absl::string_view word, const std::vector<Handle>& but) {
  const Search search(word);
  return search.InStore(world, but) || search.InFlight(world) || search.InProcesses(world);
}

const std::string* NameOfNextAttempt(const World& world, const Entry& resource) {
  if (!resource.object->content_of_any_attempt.has_value()) return nullptr;
  const api::ActiveOperation& claim =
      resource.object->key.kind == api::Kind::kPtahSchema
          ? resource.object->As<api::PtahSchema>().status().active_operation()
          : resource.object->As<api::PtahMigration>().status().active_operation();
  const bool known = IsNamedExcept(world, claim.job_name(), {resource.object});
  return known ? nullptr : &claim.job_name();
}

std::string MakeToken(absl::string_view process, absl::string_view resource_uid,
                      absl::string_view purpose, uint32_t k) {
  const base::Hash128 hash =
      base::Hasher().Text("token").Text(process).Text(resource_uid).Text(purpose).Int(k).Finish();
  std::string bytes;
  AppendBytes(hash.hi, &bytes);
  AppendBytes(hash.lo, &bytes);
  return bytes;
}

std::string NextUid(const World& world, const api::Key& key) {
  return NextUid(world, key, WorldHooks());
}

std::string NextToken(const World& world, absl::string_view process, absl::string_view resource_uid,
                      absl::string_view purpose, const std::vector<std::string>& drawn_this_pass) {
  const bool is_nonce = purpose == api::kOperationPurpose;
  for (uint32_t k = 0;; ++k) {
    std::string token = MakeToken(process, resource_uid, purpose, k);
    if (std::find(drawn_this_pass.begin(), drawn_this_pass.end(), token) != drawn_this_pass.end()) {
      continue;
    }
    // A nonce appears only inside digests, so it is tracked by index. An epoch can be searched for.
    const bool taken =
        is_nonce ? NonceIsTaken(world, resource_uid, k) : IsMentioned(world, api::EpochOf(token));
    if (!taken) return token;
  }
}

}  // namespace sim
