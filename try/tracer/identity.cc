#include "try/tracer/identity.h"

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "base/status_macros.h"

namespace try_::tracer {
namespace {

constexpr uint32_t kUnchanged = UINT32_MAX;

absl::Status CheckCall(int64_t result, const std::string& problem) {
  if (result >= 0) return absl::OkStatus();
  return absl::PermissionDeniedError(problem + ": " + std::strerror(static_cast<int>(-result)));
}

// Makes `process` write a file. Only it and its parent namespace may write the maps.
absl::Status WriteAs(pid_t process, const VdsoPatch& patch, const std::string& path,
                     const std::string& text) {
  constexpr uint64_t kScratchBytes = 256;  // Below the stack pointer, which is not in use yet.
  Tracee tracee(process);
  const uint64_t path_at = tracee.registers().rsp - kScratchBytes;
  const uint64_t text_at = path_at - kScratchBytes;
  tracee.Write(path_at, path.c_str(), path.size() + 1);
  tracee.Write(text_at, text.data(), text.size());
  const int64_t file = patch.Call(process, SYS_open, {path_at, O_WRONLY});
  RETURN_IF_ERROR(CheckCall(file, "cannot open " + path));
  const auto descriptor = static_cast<uint64_t>(file);
  const int64_t written = patch.Call(process, SYS_write, {descriptor, text_at, text.size()});
  patch.Call(process, SYS_close, {descriptor});
  return CheckCall(written, "cannot write " + path + " of a user namespace");
}

std::string MapOf(uint32_t inside, uint32_t outside) {
  return std::to_string(inside) + " " + std::to_string(outside) + " 1";
}

}  // namespace

Identity::Identity(Account account)
    : users_{account.user, account.user, account.user},
      groups_{account.group, account.group, account.group} {}

std::optional<int64_t> Identity::Emulate(Tracee& tracee) {
  const auto id = [&](int index) { return static_cast<uint32_t>(tracee.argument(index)); };
  const auto read = [&](const Ids& ids) -> int64_t {
    const bool is_written = tracee.Write(tracee.argument(0), &ids.real, sizeof ids.real) &&
                            tracee.Write(tracee.argument(1), &ids.effective, sizeof ids.real) &&
                            tracee.Write(tracee.argument(2), &ids.saved, sizeof ids.real);
    return is_written ? 0 : -EFAULT;
  };
  switch (tracee.call()) {
    case SYS_getuid:
      return users_.real;
    case SYS_geteuid:
      return users_.effective;
    case SYS_getresuid:
      return read(users_);
    case SYS_setuid:
      return SetAll(users_, id(0));
    case SYS_setreuid:
      return SetPair(users_, id(0), id(1));
    case SYS_setresuid:
      return Set(users_, {id(0), id(1), id(2)});
    case SYS_getgid:
      return groups_.real;
    case SYS_getegid:
      return groups_.effective;
    case SYS_getresgid:
      return read(groups_);
    case SYS_setgid:
      return SetAll(groups_, id(0));
    case SYS_setregid:
      return SetPair(groups_, id(0), id(1));
    case SYS_setresgid:
      return Set(groups_, {id(0), id(1), id(2)});
    default:
      return std::nullopt;
  }
}

// See: setresuid(2).
int64_t Identity::Set(Ids& ids, Ids wanted) const {
  // setpriv(1) keeps its capabilities until it executes a program, and changes its group last.
  const bool began_as_root = mapped_ && mapped_->user == 0;
  const bool is_privileged = IsRoot() || (&ids == &groups_ && began_as_root);
  for (const uint32_t id : {wanted.real, wanted.effective, wanted.saved}) {
    const bool is_own = id == ids.real || id == ids.effective || id == ids.saved;
    if (id != kUnchanged && !is_own && !is_privileged) return -EPERM;
  }
  if (wanted.real != kUnchanged) ids.real = wanted.real;
  if (wanted.effective != kUnchanged) ids.effective = wanted.effective;
  if (wanted.saved != kUnchanged) ids.saved = wanted.saved;
  return 0;
}

// See: setuid(2).
int64_t Identity::SetAll(Ids& ids, uint32_t id) const {
  if (id == kUnchanged) return -EINVAL;
  return Set(ids, IsRoot() ? Ids{id, id, id} : Ids{kUnchanged, id, kUnchanged});
}

// See: setreuid(2).
int64_t Identity::SetPair(Ids& ids, uint32_t real, uint32_t effective) const {
  const bool saves = real != kUnchanged || (effective != kUnchanged && effective != ids.real);
  const uint32_t next = effective == kUnchanged ? ids.effective : effective;
  return Set(ids, {real, effective, saves ? next : kUnchanged});
}

absl::Status Identity::Assume(pid_t process, const VdsoPatch& patch) {
  users_.saved = users_.effective;
  groups_.saved = groups_.effective;
  const Account wanted = {.user = users_.effective, .group = groups_.effective};
  if (mapped_ == wanted) return absl::OkStatus();
  const Account outside = mapped_.value_or(Account{.user = geteuid(), .group = getegid()});
  RETURN_IF_ERROR(CheckCall(patch.Call(process, SYS_unshare, {CLONE_NEWUSER}),
                            "cannot create a user namespace"));
  RETURN_IF_ERROR(WriteAs(process, patch, "/proc/self/setgroups", "deny"));
  RETURN_IF_ERROR(WriteAs(process, patch, "/proc/self/uid_map", MapOf(wanted.user, outside.user)));
  RETURN_IF_ERROR(
      WriteAs(process, patch, "/proc/self/gid_map", MapOf(wanted.group, outside.group)));
  mapped_ = wanted;
  return absl::OkStatus();
}

}  // namespace try_::tracer
