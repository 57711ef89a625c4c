// Looks for evidence that the workload of a run without faults has succeeded. A pass needs it,
// because a controller that gives up silently also does so after every fault.
//
// A *sample* is a custom resource that the user gives. If there is none, the given built-in objects
// that the controller touches are the samples. Each generation of each sample needs evidence: a
// true and current condition that no failed Pod or Job belies (readiness.h), or an expectation or
// `verify` that fails without the controller. See: docs/try/requirements.md#evidence-of-success

#ifndef TRY_ORACLES_REFERENCE_SUCCESS_H_
#define TRY_ORACLES_REFERENCE_SUCCESS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "try/oracles/reference/problem.h"
#include "try/sandbox/run.h"

namespace try_ {

inline constexpr char kExpectEvidence[] = "`expect`";
inline constexpr char kVerifyEvidence[] = "`verify`";

// A sample without evidence.
struct Unproven {
  Subject object;
  std::string text;                     // One line: "App shop/a ended with  status.phase: Failed".
  bool follows_final_deletion = false;  // If so, only an `expect` step can speak for it.
};

struct Success {
  // A problem of the kind kUnready for each sample that the controller never touches.
  Problems untouched = {};
  std::vector<Unproven> unproven = {};  // By object and step.
  // The samples that need no evidence, because they have no status and serve another sample.
  std::set<Subject> auxiliary = {};
  // The kinds of evidence: conditions such as "Ready=True", kExpectEvidence and kVerifyEvidence.
  // There may be none even without a sample.
  std::set<std::string> evidence = {};
  // The expectations that hold, but not because of the controller.
  std::vector<std::string> vacuous = {};
  // The steps, from 1, that change a sample and after which the controller changes nothing.
  std::vector<int32_t> ignored_steps = {};
  // Whether the run without the controller can refute some of the evidence.
  bool may_hold_without_controller = false;

  bool IsProven() const { return !evidence.empty() && unproven.empty(); }
};

// `run` starts from the initial snapshot and has converged. `without_controller` is the same run
// without the controller. By default nothing is known of it, so `verify` is no evidence.
Success SuccessOf(const RunRecord& run, const RunRecord& without_controller = {});

// Returns lines for the user that say what lacks evidence; none if `success` is proven.
std::vector<std::string> MissingEvidence(const Success& success);

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_SUCCESS_H_
