#include "lifecycle/api/database_identity.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/digest.h"

namespace lifecycle::api {
namespace {

std::string IdentityAt(absl::string_view data, absl::string_view route) {
  return RoutedIdentity({.data = DigestOf(data), .route = DigestOf(route)});
}

TEST(DatabaseIdentityTest, ARoutedIdentityIsADigest) {
  EXPECT_TRUE(IsDigest(IdentityAt("shop", "production")));
}

TEST(DatabaseIdentityTest, ARoutedIdentityNeedsItsDataAndItsRoute) {
  const std::string stored = IdentityAt("shop", "production");
  EXPECT_TRUE(IsStoredDatabase({.stored = stored, .found = IdentityAt("shop", "production")}));
  EXPECT_FALSE(IsStoredDatabase({.stored = stored, .found = IdentityAt("shop", "staging")}));
  EXPECT_FALSE(IsStoredDatabase({.stored = stored, .found = IdentityAt("bank", "production")}));
  EXPECT_FALSE(IsStoredDatabase({.stored = stored, .found = DigestOf("shop")}));
  EXPECT_FALSE(IsStoredDatabase({.stored = stored, .found = ""}));
}

TEST(DatabaseIdentityTest, AnIdentityWithoutARouteNeedsOnlyItsData) {
  const std::string stored = DigestOf("shop");
  EXPECT_TRUE(IsStoredDatabase({.stored = stored, .found = stored}));
  EXPECT_TRUE(IsStoredDatabase({.stored = stored, .found = IdentityAt("shop", "staging")}));
  EXPECT_FALSE(IsStoredDatabase({.stored = stored, .found = IdentityAt("bank", "staging")}));
  EXPECT_FALSE(IsStoredDatabase({.stored = "", .found = IdentityAt("shop", "staging")}));
}

TEST(DatabaseIdentityTest, DigestsWithoutARouteAreComparedWhole) {
  std::string similar = DigestOf("shop");
  similar.back() = similar.back() == '0' ? '1' : '0';
  EXPECT_FALSE(IsStoredDatabase({.stored = DigestOf("shop"), .found = similar}));
  EXPECT_FALSE(HaveSameOrigin(DigestOf("shop"), similar));
}

TEST(DatabaseIdentityTest, ACopyHasTheOriginOfItsOriginal) {
  const std::string original = IdentityAt("shop", "production");
  EXPECT_TRUE(HaveSameOrigin(original, IdentityAt("shop", "staging")));
  EXPECT_TRUE(HaveSameOrigin(original, DigestOf("shop")));
  EXPECT_TRUE(HaveSameOrigin(DigestOf("shop"), original));
  EXPECT_FALSE(HaveSameOrigin(original, IdentityAt("bank", "production")));
}

}  // namespace
}  // namespace lifecycle::api
