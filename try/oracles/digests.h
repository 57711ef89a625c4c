// Recognizes a stored digest of a random value, such as a password hash or a checksum annotation.

#ifndef TRY_ORACLES_DIGESTS_H_
#define TRY_ORACLES_DIGESTS_H_

#include <string>
#include <vector>

namespace try_ {

// Returns the first 8 characters of each unsalted MD5, SHA-1, SHA-256 and SHA-512 digest of `value`
// and of its base64 form, in hexadecimal and in base64. A prefix also matches a shortened digest.
std::vector<std::string> DigestPrefixesOf(const std::string& value);

}  // namespace try_

#endif  // TRY_ORACLES_DIGESTS_H_
