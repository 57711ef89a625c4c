#include "model/search/replanning.h"

#include <cstdint>

#include "absl/algorithm/container.h"
#include "base/hash.h"
#include "lifecycle/api/names.h"
#include "model/catalog/objects.h"
#include "model/catalog/writes.h"
#include "model/passes/check_context.h"
#include "sim/apiserver/message_walk.h"
#include "sim/ptah/database.h"

namespace model {
namespace {

namespace api = lifecycle::api;

bool HasClaim(const sim::Entry& entry) { return ViewOf(entry.object).claim != nullptr; }

bool HasWorkLeft(const sim::Entry& entry) {
  const ResourceView view = ViewOf(entry.object);
  if (view.key == nullptr) return false;
  return *view.phase != api::phase::kInSync ||
         ObservedGenerationOf(view) != view.meta->generation();
}

void AbsorbResource(const ResourceView& view, base::Hasher& hasher) {
  hasher.Hash(view.schema != nullptr ? sim::HashOfPart(view.schema->spec())
                                     : sim::HashOfPart(view.migration->spec()));
  hasher.Text(*view.phase)
      .Text(PlanUidOf(view))
      .Text(view.claim == nullptr ? "" : view.claim->type());
  if (view.migration != nullptr) hasher.Text(view.migration->status().last_run().outcome());
}

void AbsorbObject(const sim::Entry& entry, base::Hasher& hasher) {
  const api::Kind kind = entry.object->key.kind;
  if (kind == api::Kind::kJob || kind == api::Kind::kPod || kind == api::Kind::kLease) return;
  const ResourceView view = ViewOf(entry.object);
  if (view.key != nullptr) return AbsorbResource(view, hasher);
  hasher.Hash(entry.object->content);
}

void AbsorbDatabase(const sim::Database& database, base::Hasher& hasher) {
  hasher.Text(database.identity_digest).Text(sim::DriftReportDigest(database));
  hasher.Bool(database.orphan.has_value());
  for (const sim::Database::File& file : database.files)
    hasher.Int(base::Bits(file.committed)).Bool(file.recorded).Bool(file.dirty);
}

}  // namespace

uint64_t ReplanningClassOf(const sim::World& ended) {
  if (ended.truth.apply_claims >= ended.truth.apply_claims_max) return 0;
  if (absl::c_none_of(ended.objects, HasWorkLeft)) return 0;
  base::Hasher hasher;
  for (const sim::Entry& entry : ended.objects) AbsorbObject(entry, hasher);
  for (const auto& database : ended.truth.databases) AbsorbDatabase(*database, hasher);
  hasher.Hash(ended.truth.registry->Digest());
  // The remaining budget tells which user actions have happened.
  for (const auto& [act, left] : ended.person)
    hasher.Int(static_cast<uint64_t>(act.act)).Int(base::Bits(left));
  return hasher.Finish().lo | 1;
}

sim::World WithReplanningFollowed(const sim::World& ended) {
  sim::World followed = ended;
  followed.truth.replanning =
      absl::c_any_of(ended.objects, HasClaim) ? sim::Replanning::kBegun : sim::Replanning::kAwaited;
  return followed;
}

void TrackReplanning(PassRecord& record) {
  sim::Replanning& replanning = record.end.truth.replanning;
  if (replanning == sim::Replanning::kNotFollowed || !record.trace.writes.Has(Write::kClaimWritten))
    return;
  const ResourceView view = ViewOf(record.end.Find(record.trace.resource)->object);
  const bool refreshes = view.claim != nullptr && view.claim->type() == api::operation::kResolve;
  const bool is_next = replanning == sim::Replanning::kBegun && refreshes;
  replanning = is_next ? sim::Replanning::kOver : sim::Replanning::kBegun;
}

}  // namespace model
