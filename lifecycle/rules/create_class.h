// What a failed create means.
//
// A Job is created exactly once per claim, so the answer of that one create decides whether the
// claim may go on. The default is Ambiguous: an answer counts as a refusal only when the request is
// known to have ended before the storage write.
//
// See: docs/lifecycle/tables.md#answer-to-a-create,
// docs/internals/decisions.md#a-create-that-was-refused-costs-nothing.

#ifndef LIFECYCLE_RULES_CREATE_CLASS_H_
#define LIFECYCLE_RULES_CREATE_CLASS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace lifecycle::rules {

enum class CreateClass {
  kStored,
  kRefusedBeforeStoring,  // Nothing can stand under the name because of this request.
  kAlreadyExists,         // Something holds the name.
  kAmbiguous,             // The write may have happened.
};

// The answer to one create. The door sends each once; one that repeats a request by itself has to
// say that no answer came where an earlier attempt had none, because that one may have been stored.
struct CreateResponse {
  // HTTP status; 0 when no answer came: client timeout, connection lost, context cancelled.
  int code = 0;
  absl::string_view reason = "";
  absl::string_view message = "";
};

CreateClass ClassifyCreate(const CreateResponse& response);

// The same for what a create of the door returned. A status that carries no answer of the API
// server is Ambiguous.
CreateClass ClassifyCreate(const absl::Status& status);

// Whether a write of any kind was refused before storage for a reason that may last, such as a
// missing right: not because the object is gone, there is too much to do just now, or a webhook
// could not be called, as while every manager is replaced at once.
bool MayLast(const absl::Status& response);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_CREATE_CLASS_H_
