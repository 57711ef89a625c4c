// Classifies the API server's response to a create request.
//
// A mutating claim may create at most one Job, so it can retry a failed create only if nothing was
// stored. An error is ambiguous unless the request is known to have ended before the storage write.
//
// See: docs/lifecycle/overview.md#retry-a-rejected-create.

#ifndef LIFECYCLE_RULES_CREATE_CLASS_H_
#define LIFECYCLE_RULES_CREATE_CLASS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace lifecycle::rules {

enum class CreateClass {
  kStored,
  kRefusedBeforeStoring,  // This request did not store an object.
  kAlreadyExists,         // An object with this name exists.
  kAmbiguous,             // The write may have happened.
};

// The response to one create request. Env sends each request once. A client that retries internally
// must report code 0 if any attempt got no response, because that attempt may have been stored.
struct CreateResponse {
  // HTTP status, or 0 if there was no response (client timeout, lost connection, cancellation).
  int code = 0;
  absl::string_view reason = "";
  absl::string_view message = "";
};

// Returns whether the request stored the object, did not, or may have.
CreateClass ClassifyCreate(const CreateResponse& response);

// Classifies the status returned by Client::Create. An error that did not come from the API server
// is kAmbiguous.
CreateClass ClassifyCreate(const absl::Status& status);

// Returns true if a write of any kind was refused before storage. A 404 counts only if it is a
// webhook's denial.
bool WasRefused(const absl::Status& response);

// Returns true if such a refusal is a decision, as by RBAC, which a retry will meet again. The
// others usually pass: throttling, a quota's conflict, and an unreachable server or webhook.
bool MayBePersistent(const absl::Status& response);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_CREATE_CLASS_H_
