// SHA-256 digests, and a canonical byte encoding of the values that are hashed.
//
// Protobuf serialization is not canonical, so content-derived identifiers such as fingerprints and
// operation IDs hash the output of Encoder instead.
//
// See: fingerprint-the-inputs, name-the-claim, docs/lifecycle/objects.md#common-values,
// docs/lifecycle/objects.md#lease.

#ifndef LIFECYCLE_API_DIGEST_H_
#define LIFECYCLE_API_DIGEST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace google::protobuf {
class Message;
}

namespace lifecycle::api {

struct Field;

// Returns the SHA-256 of `bytes` as "sha256:" followed by 64 lowercase hex digits.
std::string DigestOf(absl::string_view bytes);

// Returns whether `text` has the format that DigestOf produces.
bool IsDigest(absl::string_view text);
// Returns whether `text` is "v1-" followed by 32 lowercase hex digits. An epoch is a random token
// that identifies one Lease acquisition or one installation of an execution binding.
bool IsEpoch(absl::string_view text);
// Returns whether `text` is an image reference NAME@DIGEST of at most 512 bytes without whitespace.
bool IsPinnedImage(absl::string_view text);

// Returns the 32 raw bytes of `digest`. Aborts unless IsDigest(digest).
std::string DigestBytes(absl::string_view digest);
// Formats 16 bytes as an epoch. Aborts on any other length.
std::string EpochOf(absl::string_view sixteen_bytes);

// RFC 4648 base32 in lower case without padding.
std::string Base32Lower(absl::string_view bytes);

// Encodes a sequence of values unambiguously: integers have a fixed width, strings a length prefix
// and messages a terminator. Each method appends one value and returns *this.
class Encoder {
 public:
  Encoder& Int(int64_t value);
  Encoder& Bool(bool value) { return Int(value ? 1 : 0); }
  Encoder& Text(absl::string_view text);
  // Appends present fields by field number, lists in order and maps by key. Two messages of one
  // type encode equally exactly if their values and field presence match.
  Encoder& Message(const google::protobuf::Message& message);
  // Like Message, but encodes only the presence of timestamps and not their values.
  Encoder& MessageWithoutTimes(const google::protobuf::Message& message);

  const std::string& bytes() const { return bytes_; }
  // Returns the digest of what was written so far.
  std::string Digest() const { return DigestOf(bytes_); }

 private:
  enum class Times { kKept, kLeftOut };
  void Fields(const google::protobuf::Message& message, const std::vector<Field>& fields,
              Times times);

  std::string bytes_;
};

// Returns Encoder().Message(message).bytes().
std::string CanonicalBytes(const google::protobuf::Message& message);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_DIGEST_H_
