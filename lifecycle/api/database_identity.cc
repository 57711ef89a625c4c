#include "lifecycle/api/database_identity.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/digest.h"

namespace lifecycle::api {
namespace {

// A routed identity is the start of its data's digest, this mark, and the end of its route's.
constexpr absl::string_view kRouteMark = "da7aba5e0001";
constexpr size_t kDataPartSize = absl::string_view("sha256:").size() + 32;

absl::string_view DataPartOf(absl::string_view identity) {
  return identity.substr(0, kDataPartSize);
}

bool HasRoute(absl::string_view identity) {
  return IsDigest(identity) && identity.substr(kDataPartSize, kRouteMark.size()) == kRouteMark;
}

}  // namespace

std::string RoutedIdentity(const IdentityParts& parts) {
  STOPGAP_CHECK(IsDigest(parts.data) && IsDigest(parts.route), "an identity has two digests");
  return absl::StrCat(DataPartOf(parts.data), kRouteMark,
                      parts.route.substr(kDataPartSize + kRouteMark.size()));
}

bool IsStoredDatabase(const IdentityPair& identities) {
  if (HasRoute(identities.stored)) return identities.stored == identities.found;
  return HaveSameOrigin(identities.stored, identities.found);
}

bool HaveSameOrigin(absl::string_view one, absl::string_view other) {
  if (one == other) return true;
  return DataPartOf(one) == DataPartOf(other) && (HasRoute(one) || HasRoute(other));
}

}  // namespace lifecycle::api
