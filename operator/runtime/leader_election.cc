#include "operator/runtime/leader_election.h"

#include <unistd.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "operator/runtime/system.h"

namespace ptah::runtime {
namespace {

constexpr int64_t kLeaseSeconds = 15;
constexpr int64_t kRenewDeadlineMs = 10'000;
constexpr int64_t kRetryPeriodMs = 2'000;
// Leaves time for a second attempt if one request hangs.
constexpr int64_t kLeaseRequestMs = kRenewDeadlineMs / 2;

std::string NewIdentity() {
  char host[256] = "";
  gethostname(host, sizeof(host) - 1);
  return absl::StrCat(host, "_", absl::BytesToHexString(Random16()));
}

}  // namespace

LeaderElection::LeaderElection(const kube::Credentials& credentials, api::Key lease)
    : client_(credentials, never_), key_(std::move(lease)), identity_(NewIdentity()) {}

bool LeaderElection::Acquire(const kube::Latch& stop) {
  LogInfo(absl::StrCat("waiting for ", kube::Describe(key_), " as ", identity_));
  for (int64_t delay_ms = 0; !stop.WaitFor(delay_ms); delay_ms = kRetryPeriodMs) {
    const absl::StatusOr<bool> acquired = TryAcquire();
    if (acquired.value_or(false)) return true;
    if (!acquired.ok()) LogWarning(absl::StrCat("leader election: ", acquired.status().message()));
  }
  return false;
}

absl::StatusOr<bool> LeaderElection::TryAcquire() {
  const int64_t now_ms = MonotonicMs();
  RETURN_IF_ERROR(Read(now_ms + kRenewDeadlineMs));
  const bool has_expired = now_ms - changed_ms_ >= lease_.spec().lease_duration_seconds() * 1000;
  if (!lease_.spec().holder_identity().empty() && !IsHolder() && !has_expired) return false;
  RETURN_IF_ERROR(Write(identity_, now_ms + kRenewDeadlineMs));
  return true;
}

absl::Status LeaderElection::Hold(const kube::Latch& stop) {
  absl::Status held;
  while (held.ok() && !stop.WaitFor(kRetryPeriodMs)) held = Renew(stop);
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  renewed_.notify_all();
  return held.ok() ? held
                   : absl::AbortedError(absl::StrCat("leader election lost: ", held.message()));
}

absl::Status LeaderElection::Renew(const kube::Latch& stop) {
  const int64_t deadline_ms = MonotonicMs() + kRenewDeadlineMs;
  while (true) {
    const absl::Status written = Write(identity_, deadline_ms);
    if (written.ok()) return written;
    // The write may have been stored, or another process may have taken over.
    if (Read(deadline_ms).ok() && (version_ == 0 || !IsHolder())) {
      return absl::AbortedError(kube::Describe(key_) + " was taken over or deleted");
    }
    if (MonotonicMs() + kRetryPeriodMs >= deadline_ms) return written;
    if (stop.WaitFor(kRetryPeriodMs)) return absl::OkStatus();
  }
}

void LeaderElection::Release() {
  const int64_t deadline_ms = MonotonicMs() + kLeaseRequestMs;
  absl::Status released = Read(deadline_ms);
  if (released.ok() && version_ != 0 && IsHolder()) released = Write("", deadline_ms);
  if (!released.ok()) LogWarning(absl::StrCat("releasing leadership: ", released.message()));
}

bool LeaderElection::Confirm() {
  std::unique_lock lock(mutex_);
  renewed_.wait(lock, [this] { return has_ended_ || MonotonicMs() < confirmed_until_ms_; });
  return !has_ended_;
}

absl::Status LeaderElection::Read(int64_t deadline_ms) {
  client_.set_timeout_ms(std::min(kLeaseRequestMs, deadline_ms - MonotonicMs()));
  const absl::StatusOr<api::AnyStored> stored = client_.Get(key_);
  if (!stored.ok() && !api::IsNotFound(stored.status())) return stored.status();
  const api::Version version = stored.ok() ? stored->version : 0;
  if (std::exchange(version_, version) != version) changed_ms_ = MonotonicMs();
  if (stored.ok()) {
    lease_ = static_cast<const api::Lease&>(*stored->object);
  } else {
    lease_.clear_metadata();  // The spec is kept, because its holder may still be working.
  }
  return absl::OkStatus();
}

absl::Status LeaderElection::Write(const std::string& holder, int64_t deadline_ms) {
  const int64_t started_ms = MonotonicMs();
  const auto next = std::make_shared<api::Lease>(lease_);
  next->mutable_metadata()->set_namespace_(key_.namespace_);
  next->mutable_metadata()->set_name(key_.name);
  api::LeaseSpec& spec = *next->mutable_spec();
  spec.set_holder_identity(holder);
  spec.set_lease_duration_seconds(kLeaseSeconds);
  spec.set_renew_time_ms(WallMs());
  if (!IsHolder()) {
    spec.set_acquire_time_ms(spec.renew_time_ms());
    spec.set_lease_transitions(version_ == 0 ? 0 : spec.lease_transitions() + 1);
  }
  api::Request request;
  request.verb = version_ == 0 ? api::Verb::kCreate : api::Verb::kUpdate;
  request.key = key_;
  request.body = next;
  request.version = version_;
  client_.set_timeout_ms(std::min(kLeaseRequestMs, deadline_ms - started_ms));
  ASSIGN_OR_RETURN(const api::AnyStored stored, client_.Write(request));
  lease_ = static_cast<const api::Lease&>(*stored.object);
  version_ = stored.version;

  const std::lock_guard lock(mutex_);
  confirmed_until_ms_ = started_ms + kRenewDeadlineMs;
  renewed_.notify_all();
  return absl::OkStatus();
}

}  // namespace ptah::runtime
