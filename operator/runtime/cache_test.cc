#include "operator/runtime/cache.h"

#include <gtest/gtest.h>

#include "lifecycle/api/errors.h"

namespace ptah::runtime {
namespace {

constexpr api::Kind kCachedKind = api::Kind::kPtahSchema;
api::Key In(const char* namespace_) { return {kCachedKind, namespace_, "name"}; }
api::AnyStored AtVersion(api::Version version) { return {api::NewMessage(kCachedKind), version}; }

TEST(CacheTest, RelistReportsOnlyTheDifferences) {
  Cache cache;
  for (const char* namespace_ : {"same", "edited", "deleted"})
    cache.Put(In(namespace_), AtVersion(1));
  EXPECT_TRUE(cache.Replace(api::Kind::kJob, {}).empty());
  std::string seen;
  for (const Change& change : cache.Replace(
           kCachedKind,
           {{In("same"), AtVersion(1)}, {In("edited"), AtVersion(2)}, {In("new"), AtVersion(3)}})) {
    seen += change.key.namespace_ + (change.before ? "-" : "") + (change.after ? "+" : "");
  }
  EXPECT_EQ(seen, "deleted-edited-+new+");
  EXPECT_TRUE(api::IsNotFound(cache.Get(In("deleted")).status()));
}

TEST(CacheTest, UndecodableObjectFailsOnlyTheListsThatContainIt) {
  Cache cache;
  cache.Put(In("a"), AtVersion(1));
  cache.Put(In("b"), absl::InvalidArgumentError("invalid"));
  EXPECT_EQ(cache.List(kCachedKind, "a").value().size(), 1u);
  EXPECT_FALSE(cache.List(kCachedKind, "").ok());
  cache.Put(In("b"), api::AnyStored{});
  EXPECT_EQ(cache.List(kCachedKind, "").value().size(), 1u);
}

}  // namespace

}  // namespace ptah::runtime
