// The example controller, which makes each copy that a Backup requests.
//
// Like a real controller, it uses an API client and has an irreversible external side effect.

#ifndef EXAMPLES_BACKUP_CONTROLLER_H_
#define EXAMPLES_BACKUP_CONTROLLER_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "lifecycle/api/client.h"

namespace backup {

// External storage for copies, which are numbered from 1.
class Storage {
 public:
  virtual ~Storage() = default;
  virtual bool Has(int64_t copy) const = 0;
  virtual void Make(int64_t copy) = 0;
};

struct Design {
  bool careless = false;  // Bug: makes a copy without checking whether it exists.
  bool hasty = false;     // Bug: updates the status before making the copy.
};

// Makes the next missing copy of the named Backup, if any, and updates its status. Returns the API
// server's error on failure; the caller should then retry.
absl::Status Reconcile(lifecycle::api::Client& client, Storage& storage, const Design& design,
                       const std::string& name);

}  // namespace backup

#endif  // EXAMPLES_BACKUP_CONTROLLER_H_
