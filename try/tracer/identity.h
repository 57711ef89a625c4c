// The user and group IDs of a process in a container.
//
// An unprivileged user can map only one ID into a user namespace, yet many entry points start as
// root, change the owner of the data, and then switch to the application's user. So the tracer
// answers the calls that read or set the IDs. At the next exec, it moves the process into a nested
// user namespace in which the new ID is the one that is mapped. That user then owns all files.
//
// See: credentials(7), user_namespaces(7).

#ifndef TRY_TRACER_IDENTITY_H_
#define TRY_TRACER_IDENTITY_H_

#include <sys/syscall.h>

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "try/tracer/tracee.h"
#include "try/tracer/vdso.h"

namespace try_::tracer {

inline constexpr int kIdentityCalls[] = {
    SYS_getuid, SYS_geteuid, SYS_getresuid, SYS_setuid, SYS_setreuid, SYS_setresuid,
    SYS_getgid, SYS_getegid, SYS_getresgid, SYS_setgid, SYS_setregid, SYS_setresgid};
// These succeed without any effect.
inline constexpr int kOwnershipCalls[] = {SYS_chown, SYS_fchown, SYS_lchown, SYS_fchownat,
                                          SYS_setgroups};

class Identity {
 public:
  struct Account {
    uint32_t user = 0;
    uint32_t group = 0;
    friend bool operator==(const Account&, const Account&) = default;
  };

  // The identity of a process that is still in the tracer's user namespace.
  explicit Identity(Account account);

  // Returns the result of the call that `tracee` is entering, if it is one of kIdentityCalls.
  std::optional<int64_t> Emulate(Tracee& tracee);

  // Makes the kernel agree with the effective IDs. `patch` has just been applied to `process`.
  // Errors: PermissionDenied, with the feature that is unavailable.
  absl::Status Assume(pid_t process, const VdsoPatch& patch);

 private:
  struct Ids {
    uint32_t real, effective, saved;
  };

  int64_t Set(Ids& ids, Ids wanted) const;
  int64_t SetAll(Ids& ids, uint32_t id) const;
  int64_t SetPair(Ids& ids, uint32_t real, uint32_t effective) const;
  bool IsRoot() const { return users_.effective == 0; }

  Ids users_, groups_;
  std::optional<Account> mapped_;  // In its user namespace, unless that is the tracer's.
};

}  // namespace try_::tracer

#endif  // TRY_TRACER_IDENTITY_H_
