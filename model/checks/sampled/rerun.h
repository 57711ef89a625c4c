// Reruns a pass with one input changed, outside the search.
//
// The store accepts every write and has no webhook, so that the controller's own checks are tested
// and objects that no schedule produces do not reach the ground truth.

#ifndef MODEL_CHECKS_SAMPLED_RERUN_H_
#define MODEL_CHECKS_SAMPLED_RERUN_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "lifecycle/api/admission.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"
#include "model/checks/sampled/fields.h"
#include "model/passes/pass_record.h"
#include "sim/apiserver/cluster_reader.h"

namespace model::sampled {

// The objects of a world, some of them replaced.
class Overlay final : public api::DirectReader {
 public:
  // `world` must outlive the overlay.
  explicit Overlay(const sim::World& world) : world_(world) {}

  // A null `object` removes the key.
  void Put(const api::Key& key, api::MessagePtr object) { replaced_[key] = std::move(object); }

  api::AnyStored Read(const api::Key& key) const override;
  // Omits objects that the world does not have.
  std::vector<api::AnyStored> List(api::Kind kind, const std::string& namespace_) const override;
  int64_t WallMs() const override { return world_.WallMs(); }

  // The existing objects that Read and List have returned.
  const std::set<api::Key>& seen() const { return seen_; }

 private:
  const sim::ClusterReader world_;
  std::map<api::Key, api::MessagePtr> replaced_;
  mutable std::set<api::Key> seen_;
};

enum class Error {
  kTimeout,    // Immediate retries of a read time out too, and are not listed as requests.
  kForbidden,  // For a write.
  kTakeover,   // For a Lease write: a conflict, because another holder has just acquired it.
};

// The difference between a rerun and the original pass.
struct Change {
  std::optional<api::Key> key = {};  // This object is replaced by `object`, or removed.
  api::MessagePtr object = nullptr;
  std::optional<std::string> log = {};  // Replaces every Job's result.
  std::optional<size_t> failing = {};   // The index of the request that fails with `error`.
  Error error = Error::kTimeout;
  int64_t later_ms = 0;  // Added to the wall clock.
};

// A get, list or write.
struct Request {
  api::Kind kind;
  bool write = false;
  api::MessagePtr stored = nullptr;  // The result of a successful write.
  bool create = false;
  api::Site site = {};
};

struct Rerun {
  std::vector<Request> requests;
  std::vector<api::EventCall> events;
  std::set<api::Key> seen;
  api::PassResult result;
};

// A completed, uninterrupted pass without faults.
struct OriginalPass {
  const PassRecord& record;
  const api::Timing& timing;
  const lifecycle::dispatch::Design& design;

  Rerun With(const Change& change) const;
};

// The checks of errors-are-not-ignored and events-follow-writes.
Fields IgnoredErrors(const OriginalPass& pass);
Fields WrongEvents(const OriginalPass& pass);

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_RERUN_H_
