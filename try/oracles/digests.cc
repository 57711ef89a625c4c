#include "try/oracles/digests.h"

#include <openssl/evp.h>

#include "absl/strings/escaping.h"

namespace try_ {

std::vector<std::string> DigestPrefixesOf(const std::string& value) {
  constexpr size_t kLength = 8;
  std::vector<std::string> prefixes;
  for (const std::string& input : {value, absl::Base64Escape(value)}) {
    for (const EVP_MD* algorithm : {EVP_md5(), EVP_sha1(), EVP_sha256(), EVP_sha512()}) {
      unsigned char bytes[EVP_MAX_MD_SIZE];
      // The system's cryptographic policy may disable an algorithm.
      if (EVP_Digest(input.data(), input.size(), bytes, nullptr, algorithm, nullptr) != 1) continue;
      const std::string digest(bytes, bytes + kLength);
      prefixes.push_back(absl::BytesToHexString(digest).substr(0, kLength));
      prefixes.push_back(absl::Base64Escape(digest).substr(0, kLength));
    }
  }
  return prefixes;
}

}  // namespace try_
