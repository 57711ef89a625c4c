// Finds the result of a Job. Only this file knows where a result is kept, so a check or a guarantee
// cannot fall silent when the lifecycle keeps it elsewhere.
//
// A result is identified by the UID of its Job, because it may outlive the Job and its Pod.

#ifndef MODEL_PASSES_RESULT_H_
#define MODEL_PASSES_RESULT_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"
#include "sim/apiserver/interner.h"
#include "sim/state/world.h"

namespace model {

struct Result {
  enum class State {
    kAbsent,   // The Job has no sole executor that has started.
    kPending,  // The executor has delivered nothing so far.
    kReadable,
    kUnreadable,  // A read fails, whether or not there is a `text`.
    kLost,
  };
  State state = State::kAbsent;
  std::optional<absl::string_view> text = {};  // Points into the world.
  bool is_damaged = false;                     // A fault has changed or blocked it for good.
  // It is stored with the proof that its only executor has ended, so it counts without the Job.
  bool is_sealed = false;
};

// Returns the result of the Job with this UID. Aborts if an executor of the Job's operation has
// delivered a result that it cannot find, unless the simulator has recorded the loss
// (OperationTruth::results).
Result ResultOf(const sim::World& world, const std::string& job_uid);

// Returns the result of the executor in the Pod with this UID, which may be gone.
Result ResultOfExecutor(const sim::World& world, const std::string& pod_uid);

// Returns `world` with another text in the Job's result. Requires that the result has a text.
sim::World WithResult(sim::World world, const std::string& job_uid, std::string text,
                      sim::Interner& interner);

// Whether `call` asks for a result.
bool ReadsResult(const lifecycle::api::ReadCall& call);
bool ReadsResult(const lifecycle::api::LogCall& call);
bool ReadsResult(const lifecycle::api::CallBody& call);

// Replaces the text in the successful response to a call that ReadsResult().
void ReplaceResult(const std::string& text, lifecycle::api::Response& response);

// Answers a request for a log, for an Env that has no API server.
lifecycle::api::Response ReadLog(const sim::World& world, const lifecycle::api::LogCall& call);

}  // namespace model

#endif  // MODEL_PASSES_RESULT_H_
