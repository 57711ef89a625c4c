// Comparisons: what one pass, or one webhook, does with a thing and with a variation of it. Only
// here the code under test is asked what it makes of a thing, and always twice.
//
//  - phases-decide-nothing: a fresh process concludes and cleans up the same when every condition
//    reason and every phase says something else.
//  - summary-says-no-more: a run is accounted the same from its frame and from the summary that
//    stands in for it, or less is said; a frame that is refused, or a summary beside a frame,
//    changes nothing.
//  - controller-and-webhook-agree: the webhook admits a Job exactly when the controller's own match
//    accepts it, for every Job that is reached and the one-field variations of one of each kind, at
//    the create and at the cleanup TTL.
//  - all-before-the-mark, in part: the Job is sent with the Pod template that the snapshot of its
//    mark digests.
//
// summary-says-no-more and phases-decide-nothing cost further passes, so they are asked of a
// sample: once for each view of the world, the first of them all and then a fixed share, chosen by
// digest and never by chance. A replay compares everything, so that what it shows does not depend
// on the sample.
//
// See: lapse-by-own-watch, summary-says-no-more, controller-and-webhook-agree,
// phases-decide-nothing, docs/gate/properties.md.

#ifndef MODEL_PROPERTIES_COMPARE_H_
#define MODEL_PROPERTIES_COMPARE_H_

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "lifecycle/api/admission.h"
#include "model/passes/pass.h"
#include "model/properties/findings.h"
#include "model/properties/verdict.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/world.h"

namespace model {

struct CompareOptions {
  sim::DigestOptions digest;
  // controller-and-webhook-agree is asked of variations of Jobs, not of Jobs alone.
  bool vary_jobs = true;
};

class Comparer {
 public:
  // All outlive the comparer. `webhook` is asked beside the controller's match; `runner` runs the
  // further passes.
  Comparer(sim::Interner& interner, const lifecycle::api::Admission& webhook,
           const PassRunner& runner, const CompareOptions& options);

  // From now on everything is compared, or the sample again.
  void CompareAll(bool all) { all_ = all; }

  // Compares what a fresh process does in this state, and the Jobs that stand in it.
  void OfState(const sim::World& world, Findings& findings);
  // Compares how the two ends judge a Job that is being created, and a takeover with the same of a
  // Lease that is not lapsed.
  void OfWrite(const SentWrite& write, Findings& findings);

  // The Jobs that controller-and-webhook-agree was asked about, by kind, such as "create Plan" and
  // "cleanup of a retired Plan".
  const std::set<std::string>& compared_jobs() const { return compared_; }

 private:
  bool IsSampled(const sim::World& world);
  void Scramble(const sim::World& world, Findings& findings);
  void Harvests(const sim::World& world, Findings& findings);
  void Takeover(const SentWrite& write, Findings& findings);
  void Create(const SentWrite& write, Findings& findings);
  // One stored Job that a record of the resource names, and who would ask for its cleanup.
  struct Cleanup {
    const sim::World& world;
    const sim::Entry& resource;
    const sim::Entry& job;
    const std::string& sender;
    bool vary;  // Its one-field variations too.
  };
  // Whether Jobs of this shape are still to be varied: one of each is enough.
  bool MayVary(const std::string& shape);
  void CleanupTtl(const Cleanup& cleanup, Findings& findings);
  void CleanupTtls(const sim::World& world, Findings& findings);

  sim::Interner& interner_;
  const lifecycle::api::Admission& webhook_;
  const PassRunner& runner_;
  const sim::DigestOptions digest_;
  const bool vary_jobs_;
  const sim::ApiServer bare_;  // Asks no webhook.
  bool all_ = false;
  std::set<std::pair<uint64_t, uint64_t>> views_;
  size_t takeovers_ = 0;
  std::set<std::string> created_;
  std::set<std::string> cleaned_;
  std::set<std::string> varied_;
  std::set<std::string> compared_;
};

// The passes of phases-decide-nothing, summary-says-no-more and lapse-by-own-watch
// (compare_passes.cc).

// Returns `world` with every condition reason and every phase saying something else. A phase Failed
// stays, since it paces a retry (decide-without-phases).
sim::World Scrambled(const sim::World& world, sim::Interner& interner);

// What a pass concludes, and whether it cleans up after a Job (job-cleanup-set), which is no
// verdict.
struct Conclusion {
  VerdictSet verdicts;
  bool cleans = false;
  friend bool operator==(const Conclusion&, const Conclusion&) = default;
};
Conclusion ConclusionOf(const PassRunner& runner, const sim::World& world, PassId id);

}  // namespace model

#endif  // MODEL_PROPERTIES_COMPARE_H_
