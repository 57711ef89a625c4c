#include "model/passes/facts.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "model/catalog/objects.h"

namespace model {
namespace {

namespace api = lifecycle::api;

class Facts {
 public:
  Facts() = default;  // Of a single resource.
  explicit Facts(const sim::World& world) {
    for (const sim::Entry& entry : world.objects) {
      resources_ += ViewOf(entry.object).key != nullptr ? 1 : 0;
    }
  }

  void Add(std::string of, std::string is) {
    engine::Fact fact;
    fact.set_of(std::move(of));
    fact.set_is(std::move(is));
    facts_.push_back(std::move(fact));
  }

  // "claim", or "claim of schema/b" where there are several resources.
  std::string Of(absl::string_view what, const api::Key& resource) const {
    return resources_ < 2 ? std::string(what)
                          : absl::StrCat(what, " of ", api::ShortName(resource));
  }

  std::vector<engine::Fact> Take() { return std::move(facts_); }

 private:
  int resources_ = 0;
  std::vector<engine::Fact> facts_;
};

std::string Since(int64_t at_ms, int64_t began_ms) {
  return absl::StrCat("+", (at_ms - began_ms) / 1000, " s");
}

std::string ClaimText(const api::ActiveOperation& claim) {
  const char* dispatched = "nothing dispatched";
  if (!claim.job_uid().empty()) {
    dispatched = "its Job is recorded";
  } else if (claim.dispatch_started()) {
    dispatched = "a Job may exist";
  }
  return absl::StrCat(claim.type(), ", ", dispatched,
                      claim.attempt() > 1 ? absl::StrCat(", attempt ", claim.attempt()) : "",
                      claim.lease_continuity_lost() ? ", its Lease was lost" : "");
}

std::string ProofText(const api::PendingObservation& proof, int64_t began_ms) {
  const bool succeeded = proof.outcome() == api::proof_outcome::kApplySucceeded;
  return absl::StrCat(
      "pending for an Apply that ", succeeded ? "succeeded" : "is unknown", ", ",
      proof.observe_after_ms() == 0
          ? "may be read now"
          : absl::StrCat("no reading before ", Since(proof.observe_after_ms(), began_ms)));
}

void AddResource(const ResourceView& view, int64_t began_ms, Facts& facts) {
  const api::Key& key = *view.key;
  if (!view.phase->empty()) facts.Add(facts.Of("phase", key), *view.phase);
  if (view.meta->deletion_timestamp_ms() != 0) facts.Add(facts.Of("deletion", key), "requested");
  if (view.claim != nullptr) facts.Add(facts.Of("claim", key), ClaimText(*view.claim));
  if (view.proof != nullptr) facts.Add(facts.Of("proof", key), ProofText(*view.proof, began_ms));
  if (view.unresolved != nullptr) {
    facts.Add(facts.Of("unresolved run", key), view.unresolved->outcome());
  }
  if (view.release != nullptr) facts.Add(facts.Of("Lease release pending", key), "yes");
  if (view.schema != nullptr && api::HasRetirement(view.schema->status())) {
    facts.Add(facts.Of("retirement", key), "pending for an earlier release");
  }
}

std::string JobText(const api::Job& job) {
  if (job.metadata().deletion_timestamp_ms() != 0) return "being deleted";
  if (IsTrue(job.status().conditions(), "Complete")) return "complete";
  if (IsTrue(job.status().conditions(), "Failed")) return "failed";
  return job.status().active() > 0 ? "has a Pod" : "created";
}

// Describes a Lease's holder, whose stored identity is an opaque digest.
std::string HolderText(const api::Lease& lease, const sim::World& world) {
  const std::string& holder = lease.spec().holder_identity();
  if (holder.empty()) return "free";
  for (const auto& [id, operation] : world.truth.operations) {
    if (operation.holder != holder) continue;
    if (operation.type == sim::kRivalType) return "held by a rival";
    return absl::StrCat("held for the ", operation.type, " of ",
                        api::ShortName(operation.resource));
  }
  return "held by a rival";
}

template <class Approval>
std::string DecisionText(const Approval& approval) {
  if (IsTrue(approval.status().conditions(), api::condition::kConsumed)) return "spent";
  return IsTrue(approval.status().conditions(), api::condition::kStale) ? "outdated" : "given";
}

std::string DatabaseText(const sim::Database& database) {
  const std::string repeats = database.repeats == 0 ? "" : "; SQL was repeated";
  if (database.files.empty()) {
    return absl::StrCat(database.in_force, " of ", database.statements, " statements applied",
                        repeats);
  }
  std::vector<std::string> files;
  for (const sim::Database::File& file : database.files) {
    files.push_back(absl::StrCat("file ", file.version, ": ", file.committed, " of ",
                                 file.statements, " statements", file.recorded ? ", recorded" : "",
                                 file.dirty ? ", half done" : ""));
  }
  return absl::StrJoin(files, "; ") + repeats;
}

void AddDatabases(const sim::World& world, Facts& facts) {
  int number = 0;
  for (const auto& database : world.truth.databases) {
    ++number;
    facts.Add(world.truth.databases.size() < 2 ? "database" : absl::StrCat("database ", number),
              DatabaseText(*database));
  }
}

// Returns "phase: Applying; claim: Apply, nothing dispatched".
std::string ResourceText(const ResourceView& view, int64_t began_ms) {
  Facts facts;
  AddResource(view, began_ms, facts);
  std::vector<std::string> parts;
  for (const engine::Fact& fact : facts.Take())
    parts.push_back(absl::StrCat(fact.of(), ": ", fact.is()));
  return parts.empty() ? "has no status" : absl::StrJoin(parts, "; ");
}

std::string OperationText(const sim::World& world, const sim::OperationTruth& operation) {
  const char* jobs = "no Job was created";
  if (operation.created == sim::Count::kOne) jobs = "one Job was created";
  if (operation.created == sim::Count::kMore) jobs = "more than one Job was created";
  return absl::StrCat(jobs, sim::CanRun(world, operation) ? ", and it may still run SQL"
                                                          : ", and it cannot run SQL");
}

}  // namespace

std::vector<engine::Fact> StoredFacts(const sim::World& world, int64_t began_ms) {
  Facts facts(world);
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key != nullptr) AddResource(view, began_ms, facts);
  }
  for (const sim::Entry& entry : world.objects) {
    const api::Key& key = entry.object->key;
    switch (key.kind) {
      case api::Kind::kJob:
        facts.Add(api::ShortName(key), JobText(entry.object->As<api::Job>()));
        break;
      case api::Kind::kLease:
        facts.Add(facts.Of("Lease", key), HolderText(entry.object->As<api::Lease>(), world));
        break;
      case api::Kind::kPtahSchemaApproval:
        facts.Add(absl::StrCat("approval ", key.name),
                  DecisionText(entry.object->As<api::PtahSchemaApproval>()));
        break;
      case api::Kind::kPtahMigrationApproval:
        facts.Add(absl::StrCat("approval ", key.name),
                  DecisionText(entry.object->As<api::PtahMigrationApproval>()));
        break;
      case api::Kind::kPtahMigrationRunAcknowledgment:
        facts.Add(absl::StrCat("acknowledgment ", key.name),
                  DecisionText(entry.object->As<api::PtahMigrationRunAcknowledgment>()));
        break;
      default:
        break;
    }
  }
  return facts.Take();
}

std::vector<engine::Fact> TrueFacts(const sim::World& world) {
  Facts facts(world);
  for (const auto& [id, operation] : world.truth.operations) {
    if (!operation.mutating || !operation.open || operation.type == sim::kRivalType) continue;
    facts.Add(facts.Of("Apply", operation.resource), OperationText(world, operation));
  }
  AddDatabases(world, facts);
  return facts.Take();
}

std::vector<engine::Fact> EndFacts(const sim::World& start, const sim::World& end) {
  Facts facts;
  AddDatabases(end, facts);
  std::vector<std::string> holders;
  for (const sim::Entry& entry : end.objects) {
    if (entry.object->key.kind == api::Kind::kLease)
      holders.push_back(HolderText(entry.object->As<api::Lease>(), end));
  }
  facts.Add(holders.size() > 1 ? "Leases" : "Lease",
            holders.empty() ? "none exists" : absl::StrJoin(holders, "; "));
  for (const sim::Entry& entry : end.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key != nullptr) facts.Add(api::ShortName(*view.key), ResourceText(view, start.now_ms));
  }
  for (const sim::Entry& entry : start.objects) {
    const api::Key* resource = ViewOf(entry.object).key;
    if (resource != nullptr && end.Find(*resource) == nullptr)
      facts.Add(api::ShortName(*resource), "gone");
  }
  return facts.Take();
}

std::vector<engine::Fact> ChangedFacts(const std::vector<engine::Fact>& before,
                                       const std::vector<engine::Fact>& now) {
  const auto find = [](const std::vector<engine::Fact>& facts, const engine::Fact& like) {
    return std::find_if(facts.begin(), facts.end(),
                        [&](const engine::Fact& fact) { return fact.of() == like.of(); });
  };
  std::vector<engine::Fact> changed;
  for (const engine::Fact& fact : now) {
    const auto was = find(before, fact);
    if (was == before.end() || was->is() != fact.is()) changed.push_back(fact);
  }
  for (const engine::Fact& fact : before) {
    if (find(now, fact) != now.end()) continue;
    engine::Fact gone;
    gone.set_of(fact.of());
    changed.push_back(std::move(gone));
  }
  return changed;
}

}  // namespace model
