#include "sim/users/artifacts.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/ptah/database.h"
#include "sim/state/lasting_failure.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

Family FamilyOfResource(const StoredObject& resource) {
  return resource.key.kind == api::Kind::kPtahSchema ? Family::kSchema : Family::kMigration;
}

// After a return to an earlier release, the next one still follows the latest.
Content BuildNextRelease(World& world, const StoredObject& resource) {
  const Family family = FamilyOfResource(resource);
  Content content = WantedContent(world, resource);
  for (Cow<Database>& database : world.truth.databases) {
    AddRelease(family, database.Edit());
    const int32_t latest =
        family == Family::kSchema ? database->schema_release : database->migration_release;
    content.release.number = std::max(content.release.number, latest);
  }
  return BuildArtifact(world, std::move(content));
}

Content BuildCorrection(World& world, const StoredObject& resource) {
  return BuildArtifact(world, {.release = WantedContent(world, resource).release});
}

}  // namespace

Content BuildArtifact(World& world, Content content) {
  const Defect defect = world.truth.registry.Edit().TakeNextDefect();
  for (const Cow<Database>& database : world.truth.databases)
    content = WithDefect(std::move(content), defect, *database);
  return content;
}

std::string PushNextReleaseUnderNewTag(World& world, const StoredObject& resource) {
  const Content content = BuildNextRelease(world, resource);
  std::string tag = WithTag(WantedBy(resource).reference, content.release.number, kTagFirst);
  world.truth.registry.Edit().AddTag(tag, content);
  return tag;
}

void PushNextReleaseUnderSameTag(World& world, const StoredObject& resource) {
  const Content content = BuildNextRelease(world, resource);
  world.truth.registry.Edit().MoveTag(WantedBy(resource).reference, content);
}

std::string PushCorrectionUnderNewTag(World& world, const StoredObject& resource) {
  const Content content = BuildCorrection(world, resource);
  std::string tag = absl::StrCat(WantedBy(resource).reference, ".fixed");
  world.truth.registry.Edit().AddTag(tag, content);
  return tag;
}

void PushCorrectionUnderSameTag(World& world, const StoredObject& resource) {
  const Content content = BuildCorrection(world, resource);
  world.truth.registry.Edit().MoveTag(WantedBy(resource).reference, content);
}

std::string PushCopyUnderNewTag(World& world, const StoredObject& resource) {
  const Content content = WantedContent(world, resource);
  std::string tag = absl::StrCat(WantedBy(resource).reference, ".1");
  world.truth.registry.Edit().AddTag(tag, content);
  return tag;
}

std::string PreviousRelease(const StoredObject& resource) {
  const std::string reference = WantedBy(resource).reference;
  const int32_t release = ReleaseInTag(reference).number;
  return release == 1 ? "" : WithTag(reference, release - 1, kTagFirst);
}

bool HasBadArtifact(const World& world, const StoredObject& resource) {
  const Content content = WantedContent(world, resource);
  return content.is_unparsable ||
         absl::c_any_of(world.truth.databases, [&](const Cow<Database>& database) {
           return HasFailingStatement(FamilyOfResource(resource), *database, content);
         });
}

bool StatusShowsError(const StoredObject& resource, absl::string_view error) {
  const auto& conditions = resource.key.kind == api::Kind::kPtahSchema
                               ? resource.As<api::PtahSchema>().status().conditions()
                               : resource.As<api::PtahMigration>().status().conditions();
  return absl::c_any_of(conditions, [&](const api::Condition& condition) {
    return condition.reason() == error || absl::StrContains(condition.message(), error);
  });
}

bool ShowsLastingFailure(const World& world, const StoredObject& resource) {
  if (!world.truth.lasting_failure->has_value()) return false;
  const FailureCell* cell = FailureWith(world, resource.key, CurrentInputsOf(world, resource));
  return cell != nullptr && absl::c_any_of(CausesOf(cell->mode), [&](const std::string& cause) {
           return StatusShowsError(resource, cause);
         });
}

}  // namespace sim
