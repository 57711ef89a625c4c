// Registers Backup as a kind in the simulated API server.

#ifndef EXAMPLES_BACKUP_KIND_H_
#define EXAMPLES_BACKUP_KIND_H_

#include "examples/backup/backup.pb.h"
#include "lifecycle/api/kind.h"

STOPGAP_OTHER_KIND(backup::Backup, 0);

namespace backup {

// Call once, before using any Backup object.
inline void AddBackupKind() {
  lifecycle::api::AddKind<Backup>("Backup", "backup", "example.com/v1", {.has_status = true});
}

}  // namespace backup

#endif  // EXAMPLES_BACKUP_KIND_H_
