// Builds and compares the identity that an executor reports for the database that it has opened.
//
// A restored copy has the same data as its original, including every identifier in it. Only the
// route, such as the host and the port, tells the two apart. An identity therefore has a part for
// each. It is still one digest, and an executor may report any other digest, which has no route.
//
// See: name-the-opened-database, docs/operator.md#the-databases-identity.

#ifndef LIFECYCLE_API_DATABASE_IDENTITY_H_
#define LIFECYCLE_API_DATABASE_IDENTITY_H_

#include <string>

#include "absl/strings/string_view.h"

namespace lifecycle::api {

// Two digests.
struct IdentityParts {
  absl::string_view data;
  absl::string_view route;
};

// Returns the identity of that data on that route. Aborts unless both are digests.
std::string RoutedIdentity(const IdentityParts& parts);

// The identity in a plan or a record, and the one that an executor has just found.
struct IdentityPair {
  absl::string_view stored;
  absl::string_view found;
};

// Returns true if the executor has found the stored database. A stored identity without a route
// matches its data on every route.
bool IsStoredDatabase(const IdentityPair& identities);

// Returns true if they are equal, or differ only in their routes. They are then one database, or
// one is a copy of the other.
bool HaveSameOrigin(absl::string_view one, absl::string_view other);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_DATABASE_IDENTITY_H_
