// The interface between an API server and an admission webhook.
//
// The operator's webhook (lifecycle/admission/) implements it and the simulated API server calls
// it, so neither depends on the other.
//
// See: docs/lifecycle/objects.md#controller-write-webhook,
// docs/internals/design.md#the-simulated-api-server.

#ifndef LIFECYCLE_API_ADMISSION_H_
#define LIFECYCLE_API_ADMISSION_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lifecycle/api/env.h"

namespace lifecycle::api {

// The annotation in which the webhook records the last author of each PtahMigration spec field.
inline constexpr char kSpecAuthor[] = "operator.ptah.run/spec-authors";

// Gives a webhook uncached access to the objects stored at the time of the review.
class DirectReader {
 public:
  virtual ~DirectReader() = default;
  // Returns the object, or an AnyStored with a null `object` if it does not exist.
  virtual AnyStored Read(const Key& key) const = 0;
  // Returns the objects of `kind` in `namespace_` (empty: all), sorted by namespace and name.
  virtual std::vector<AnyStored> List(Kind kind, const std::string& namespace_) const = 0;
  // Returns the webhook's wall-clock time in Unix milliseconds.
  virtual int64_t WallMs() const = 0;
  // Returns the error of the first failed Read or List. A failed call returns no objects, so a
  // decision is valid only if this is OK afterwards. Readers of in-memory state never fail.
  virtual absl::Status status() const { return absl::OkStatus(); }
};

// A write under review. `before` is the stored object (null for a create); `after` is the object
// that would be stored (null for a delete).
struct AdmissionRequest {
  Verb verb = Verb::kCreate;
  Key key;
  Subresource subresource = Subresource::kMain;
  MessagePtr before;
  MessagePtr after;
  std::string sender;   // The authenticated user.
  std::string request;  // The request's UID, recorded in approvals and acknowledgments.
};

struct AdmissionResponse {
  // OK admits the write. Any error rejects it, and nothing is stored.
  absl::Status status;
  // The object to store instead of `after`, or null if the webhook changed nothing.
  MessagePtr mutated;
};

class Admission {
 public:
  virtual ~Admission() = default;
  // Validates, and optionally mutates, one write before it is stored.
  virtual AdmissionResponse Review(const AdmissionRequest& request,
                                   const DirectReader& reader) const = 0;
};

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_ADMISSION_H_
