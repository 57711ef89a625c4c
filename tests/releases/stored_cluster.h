// Reads the clusters that a release has stored in tests/releases/, and runs the present controllers
// on them.
//
// Each line of such a file is one of these. A history repeats only the objects and logs that have
// changed.
//
//   history NAME         starts with an empty cluster
//   object KIND JSON
//   log POD TEXT         with C escapes
//   state MS PHASE NEXT  the cluster so far, at the time MS. If the claim's Job has just ended,
//                        NEXT is the phase that follows it, and otherwise "-".

#ifndef TESTS_RELEASES_STORED_CLUSTER_H_
#define TESTS_RELEASES_STORED_CLUSTER_H_

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/design.h"
#include "lifecycle/testing/memory_env.h"

namespace lifecycle::testing {

struct StoredCluster {
  std::string title;  // "FILE:LINE".
  std::string history;
  std::vector<std::pair<api::Kind, std::string>> objects;  // Their JSON, oldest first.
  std::map<std::string, std::string> logs;                 // By Pod name.
  // The first frame of each operation in the whole history, from its Apply on.
  std::shared_ptr<std::map<std::string, api::FramePayload>> frames;
  int64_t wall_ms = 0;
  std::string phase, next_phase;
};

// Returns the states of a file. Aborts if it is malformed.
std::vector<StoredCluster> ReadClusters(const std::filesystem::path& path);

// Returns the frame of an executor's log. Aborts if there is none.
api::FramePayload FrameIn(const std::string& log);

// A manager that has just started on a stored cluster with one resource.
class UpgradedManager {
 public:
  explicit UpgradedManager(const StoredCluster& cluster);

  // Reconciles the resource once, and waits as long as that asks.
  absl::Status Pass();
  // If the claim has recorded a Job that has not ended, ends that with `frame`.
  void EndJob(api::FramePayload frame);

  // Calls `read` with the status, whose type depends on the resource.
  auto ReadStatus(const auto& read) const {
    return IsOfSchema() ? read(Resource<api::PtahSchema>().status())
                        : read(Resource<api::PtahMigration>().status());
  }
  template <class T>
  const T& Resource() const {
    return env_.At<T>(resource_.namespace_, resource_.name);
  }
  bool IsOfSchema() const { return resource_.kind == api::Kind::kPtahSchema; }
  api::ActiveOperation Claim() const;
  // Returns the runner's operation of each Job, by the Job's name.
  std::map<std::string, std::string> Jobs() const;
  // Returns the frame that the claim's Job has logged. Aborts if there is none.
  api::FramePayload FrameOfClaim() const;

  dispatch::Design design;

 private:
  MemoryEnv env_;
  api::Memory memory_;
  api::Key resource_;
};

}  // namespace lifecycle::testing

#endif  // TESTS_RELEASES_STORED_CLUSTER_H_
