// Elects one leader with a Lease. A candidate takes over once it has seen the Lease unchanged for
// its duration, on its own monotonic clock.
//
// The times are fixed, because give-the-create-time assumes that a deposed leader stops within 15
// seconds.
//
// See: k8s.io/client-go/tools/leaderelection.

#ifndef OPERATOR_RUNTIME_LEADER_ELECTION_H_
#define OPERATOR_RUNTIME_LEADER_ELECTION_H_

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>

#include "lifecycle/api/core.pb.h"
#include "operator/kube/api_client.h"

namespace ptah::runtime {

namespace api = lifecycle::api;

// Call Acquire, Hold and Release in this order, one at a time. Any thread may call Confirm.
class LeaderElection {
 public:
  // `credentials` must outlive the election.
  LeaderElection(const kube::Credentials& credentials, api::Key lease);

  // Blocks until this process is the leader (true) or `stop` is set (false).
  bool Acquire(const kube::Latch& stop);
  // Renews the Lease every 2 s until `stop` is set. Errors: Aborted if another process holds the
  // Lease or renewal fails for 10 s. The caller must then exit.
  absl::Status Hold(const kube::Latch& stop);
  // Clears the holder, so that a successor need not wait. A failure is only logged.
  void Release();

  // Returns whether this process may write. If the last renewal is over 10 s old, as after a pause
  // of the process, blocks until the next one succeeds or Hold returns.
  bool Confirm();

 private:
  // The deadlines are in MonotonicMs.
  absl::StatusOr<bool> TryAcquire();
  absl::Status Renew(const kube::Latch& stop);
  absl::Status Read(int64_t deadline_ms);
  absl::Status Write(const std::string& holder, int64_t deadline_ms);
  bool IsHolder() const { return lease_.spec().holder_identity() == identity_; }

  kube::Latch never_;  // Requests are short, and a cancelled one would leave the holder unknown.
  kube::ApiClient client_;
  const api::Key key_;
  const std::string identity_;
  api::Lease lease_;
  api::Version version_ = 0;  // 0 if the Lease does not exist.
  int64_t changed_ms_ = 0;    // When `version_` was first read.

  std::mutex mutex_;
  std::condition_variable renewed_;
  int64_t confirmed_until_ms_ = 0;
  bool has_ended_ = false;
};

}  // namespace ptah::runtime

#endif  // OPERATOR_RUNTIME_LEADER_ELECTION_H_
