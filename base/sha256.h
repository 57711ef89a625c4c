// SHA-256 (FIPS 180-4), computed by OpenSSL.

#ifndef BASE_SHA256_H_
#define BASE_SHA256_H_

#include <string>

#include "absl/strings/string_view.h"

namespace base {

// Returns the digest as 32 raw bytes.
std::string Sha256(absl::string_view bytes);

// Returns the digest as 64 lowercase hexadecimal digits.
std::string Sha256Hex(absl::string_view bytes);

}  // namespace base

#endif  // BASE_SHA256_H_
