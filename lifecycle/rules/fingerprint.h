// Fingerprint computes the SHA-256 digest of a typed, versioned tuple of values.
//
// Claims, plans, policies and realms are compared by the fingerprint of their inputs. The encoding
// is unambiguous: it starts with the tuple's kind and version, and every value has a fixed width or
// a length prefix.
//
// Fingerprints do not depend on absolute time. Message() omits timestamp values, and Instant() adds
// a time relative to another.
//
// See: fingerprint-the-inputs, name-the-claim, docs/lifecycle/objects.md#ptahschemaplan,
// docs/lifecycle/objects.md#ptahmigrationplan, lifecycle/api/realm.proto.

#ifndef LIFECYCLE_RULES_FINGERPRINT_H_
#define LIFECYCLE_RULES_FINGERPRINT_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/digest.h"

namespace lifecycle::rules {

class Fingerprint {
 public:
  // `of` names the kind of tuple, such as "schema input". `version` identifies its layout.
  explicit Fingerprint(absl::string_view of, int64_t version = 1) { Text(of).Int(version); }

  Fingerprint& Int(int64_t value) {
    encoder_.Int(value);
    return *this;
  }
  Fingerprint& Bool(bool value) { return Int(value ? 1 : 0); }
  Fingerprint& Text(absl::string_view text) {
    encoder_.Text(text);
    return *this;
  }
  // Appends all set fields. For timestamps, only their presence is included.
  Fingerprint& Message(const google::protobuf::Message& message) {
    encoder_.MessageWithoutTimes(message);
    return *this;
  }
  // Appends a message that may be null. Null and empty messages give different digests.
  Fingerprint& Optional(const google::protobuf::Message* message) {
    Bool(message != nullptr);
    return message == nullptr ? *this : Message(*message);
  }
  // Appends the offset of `time_ms` from `since_ms`.
  Fingerprint& Instant(int64_t time_ms, int64_t since_ms) { return Int(time_ms - since_ms); }

  // Appends a list of strings.
  template <class Texts>
  Fingerprint& List(const Texts& texts) {
    Int(texts.size());
    for (const auto& text : texts) Text(text);
    return *this;
  }

  // Returns "sha256:" and 64 hex digits.
  std::string Digest() const { return encoder_.Digest(); }

 private:
  api::Encoder encoder_;
};

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_FINGERPRINT_H_
