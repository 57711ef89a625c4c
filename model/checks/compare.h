// Differential checks, which run the code under test twice and compare the results.
//
// phases-decide-nothing reruns a pass with different phases and condition reasons.
// summary-never-overstates reruns it with a missing or invalid result frame.
// takeover-waits-for-expiry reruns a takeover against a renewed Lease. controller-and-webhook-agree
// validates a Job, and single-field variations of it, with both the webhook and the controller.
//
// Reruns are expensive, so exploration checks a deterministic sample. A replay checks everything,
// so that its result does not depend on the sample.
//
// See: takeover-waits-for-expiry, summary-never-overstates, controller-and-webhook-agree,
// phases-decide-nothing.

#ifndef MODEL_CHECKS_COMPARE_H_
#define MODEL_CHECKS_COMPARE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "lifecycle/api/admission.h"
#include "model/checks/verdict.h"
#include "model/judge/findings.h"
#include "model/passes/pass.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/world.h"

namespace model {

// The number of Jobs in each comparison of variations that found no disagreement, by a hash of all
// its inputs.
using AgreedVariations = std::map<base::Hash128, uint64_t>;

struct CompareOptions {
  sim::DigestOptions digest;
  // Whether to also compare the controller and the webhook on single-field variations of Jobs.
  bool vary_jobs = true;
  // Whether to do so during a search as well as in replays.
  bool vary_in_search = true;
  // Results to reuse and extend. Optional; not owned.
  AgreedVariations* agreed = nullptr;
};

class Comparer {
 public:
  // `interner`, `webhook` and `runner` must outlive this object. `runner` executes the reruns.
  Comparer(sim::Interner& interner, const lifecycle::api::Admission& webhook,
           const PassRunner& runner, const CompareOptions& options);

  // Disables sampling if `all` is true.
  void CompareAll(bool all) { all_ = all; }

  // Runs the comparisons for a state: Job cleanup, phases and result frames.
  void OfState(const sim::World& world, Findings& findings);
  // Runs the comparisons for a write that creates a Job or takes over a Lease.
  void OfWrite(const SentWrite& write, Findings& findings);

  // Returns the kinds of Job request compared so far, such as "create Plan".
  const std::set<std::string>& compared_jobs() const { return compared_; }

 private:
  bool IsSampled(const sim::World& world);
  void Scramble(const sim::World& world, Findings& findings);
  void Harvests(const sim::World& world, Findings& findings);
  void Takeover(const SentWrite& write, Findings& findings);
  void Create(const SentWrite& write, Findings& findings);
  // A request by `sender` to set the cleanup TTL on a Job of `resource`.
  struct Cleanup {
    const sim::World& world;
    const sim::Entry& resource;
    const sim::Entry& job;
    const std::string& sender;
    bool vary;  // Whether to check variations too.
  };
  // Whether to check variations of this Job. When sampling, true only once per `shape`.
  bool MayVary(const std::string& shape);
  void CleanupTtl(const Cleanup& cleanup, Findings& findings);
  void CleanupTtls(const sim::World& world, Findings& findings);

  sim::Interner& interner_;
  const lifecycle::api::Admission& webhook_;
  const PassRunner& runner_;
  const sim::DigestOptions digest_;
  const bool vary_jobs_;
  const bool vary_in_search_;
  AgreedVariations* const agreed_;
  const sim::ApiServer bare_;  // An API server without webhooks.
  bool all_ = false;
  std::set<std::pair<uint64_t, uint64_t>> views_;
  size_t takeovers_ = 0;
  std::set<std::string> created_;
  std::set<std::string> cleaned_;
  std::set<std::string> varied_;
  std::set<std::string> compared_;
};

// Returns `world` with all condition reasons and phases replaced. Phase Failed is preserved because
// it controls retry delays (decide-without-phases).
sim::World Scrambled(const sim::World& world, sim::Interner& interner);

// The verdicts of a pass, and whether it set a Job's cleanup TTL.
struct Conclusion {
  VerdictSet verdicts;
  bool cleans = false;
  friend bool operator==(const Conclusion&, const Conclusion&) = default;
};
// Runs a pass without faults and returns its conclusion.
Conclusion ConclusionOf(const PassRunner& runner, const sim::World& world, PassId id);

// Checks that the passes which `memo` has run again since the last call made the same calls.
void CheckDeterminism(PassMemo& memo, Findings& findings);

}  // namespace model

#endif  // MODEL_CHECKS_COMPARE_H_
