// The shape of the specification in spec.cc.

#ifndef MODEL_GUARANTEES_SPEC_H_
#define MODEL_GUARANTEES_SPEC_H_

#include <span>
#include <vector>

#include "absl/strings/string_view.h"
#include "model/guarantees/facts.h"

namespace model::guarantees {

// The value of "if the premise, then the conclusion". Premises are counted, so that a guarantee
// that never applied is reported as untested.
struct Implication {
  bool premise = false;
  bool conclusion = false;

  bool Holds() const { return !premise || conclusion; }
};

// One part of a guarantee, which must hold for every operation at every step.
struct Clause {
  absl::string_view name;
  Implication (*predicate)(const Operation&);
  absl::string_view failure;  // The message. It may use {id}, {lease} and {job}.
};

struct Guarantee {
  absl::string_view name;
  absl::string_view headline;  // Its line in the verdict.
  absl::string_view sentence;
  std::vector<Clause> clauses = {};
};

// Returns the nine guarantees, in the order of the verdict.
std::span<const Guarantee> Guarantees();

// The part of nothing-is-left-in-silence that must hold whenever a resource goes idle.
Implication LeavesNoFinalizer(const IdleResource& resource);

// The parts of nothing-is-left-in-silence and of status-is-true that must hold after each pass.
Implication RejectedPlanFreesTheLease(const Stop& pass);
Implication ObstacleIsShown(const Stop& pass);

// The part of sql-is-authorized that must hold whenever a user approves.
bool NamesItsSender(const Approval& approval);

// The part of sql-is-authorized that must hold after each pass.
Implication IsAdmittedToItsRealm(const Admission& pass);

// The parts of status-is-true that must hold at each write to a resource.
Implication ReadyIsTrue(const Readiness& resource);
Implication OnlyARunIsCredited(const Attribution& schema);
Implication FindingStaysShown(const Block& migration);

// The predicate of recovery-ends, which must hold eventually, and its first alternative.
bool HasRecovered(const Recovery& resource);
bool IsInSync(const Recovery& resource);

// Whether the step may leave the operation's Lease to expire, provided that it warns of that.
bool MustLetLeaseExpire(const Operation& run);

// Whether executors with these targets must exclude each other.
bool Overlap(const Target& one, const Target& other);

}  // namespace model::guarantees

#endif  // MODEL_GUARANTEES_SPEC_H_
