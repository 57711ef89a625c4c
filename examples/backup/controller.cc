#include "examples/backup/controller.h"

#include <utility>

#include "base/status_macros.h"
#include "examples/backup/kind.h"

namespace backup {

namespace api = lifecycle::api;

absl::Status Reconcile(api::Client& client, Storage& storage, const Design& design,
                       const std::string& name) {
  ASSIGN_OR_RETURN(const api::Stored<Backup> read, client.Get<Backup>("default", name));
  const Backup& backup = *read;
  if (backup.status().made() >= backup.spec().wanted()) return absl::OkStatus();
  const int64_t copy = backup.status().made() + 1;
  // After a crash between the copy and the patch, the copy exists but the status omits it.
  if (!design.hasty && (design.careless || !storage.Has(copy))) storage.Make(copy);
  Backup next = backup;
  next.mutable_status()->set_made(copy);
  const absl::Status patched =
      client.Patch(read, std::move(next), api::Subresource::kStatus).status();
  if (design.hasty && patched.ok()) storage.Make(copy);
  return patched;
}

}  // namespace backup
