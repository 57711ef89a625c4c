// Helpers shared by the webhook's validators: typed reads, ownership checks and rejections.

#ifndef LIFECYCLE_ADMISSION_READING_H_
#define LIFECYCLE_ADMISSION_READING_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/meta.pb.h"

namespace lifecycle::admission {

// Reads an object, uncached. Returns null if it does not exist.
template <class T>
std::shared_ptr<const T> Read(const api::DirectReader& reader, const std::string& namespace_,
                              const std::string& name) {
  return std::static_pointer_cast<const T>(
      reader.Read(api::Key{api::KindOf<T>(), namespace_, name}).object);
}

// Downcasts `message`, which must be a non-null T.
template <class T>
const T& As(const api::MessagePtr& message) {
  return static_cast<const T&>(*message);
}

// Returns the PermissionDenied status that rejects a request.
inline absl::Status Refused(absl::string_view why) { return absl::PermissionDeniedError(why); }

inline bool IsDeleting(const api::ObjectMeta& metadata) {
  return metadata.deletion_timestamp_ms() != 0;
}

// Returns the object's owner reference if it is the only one, is of `kind`, and sets controller and
// blockOwnerDeletion. Otherwise returns null.
const api::OwnerReference* SoleOwner(const api::ObjectMeta& metadata, api::Kind kind);

// Returns whether SoleOwner(metadata, kind) has the name and UID of `owner`.
bool IsOwnedBy(const api::ObjectMeta& metadata, api::Kind kind, const api::ObjectMeta& owner);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_READING_H_
