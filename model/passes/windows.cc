#include "model/passes/windows.h"

#include "model/catalog/objects.h"

namespace model {

absl::string_view ClaimKindName(ClaimKind kind) {
  switch (kind) {
    case ClaimKind::kNone:
      return "no operation";
    case ClaimKind::kReading:
      return "reading";
    case ClaimKind::kChange:
      return "change";
  }
  return "";
}

ClaimKind ClaimKindAt(const sim::World& before, const sim::World& after,
                      const lifecycle::api::Key& resource) {
  for (const sim::World* world : {&before, &after}) {
    const sim::Entry* entry = world->Find(resource);
    const ResourceView view = ViewOf(entry == nullptr ? nullptr : entry->object);
    if (view.claim != nullptr) {
      return IsApply(*view.claim) ? ClaimKind::kChange : ClaimKind::kReading;
    }
  }
  return ClaimKind::kNone;
}

}  // namespace model
