#include "operator/kube/codec.h"

#include <gtest/gtest.h>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/testing/random_message.h"

namespace ptah::kube {
namespace {

TEST(CodecTest, MergePatchTurnsOneRandomObjectIntoAnother) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    const auto before = api::RandomObject(seed);
    const auto after = api::RandomVariation(seed, *before);
    const auto normalized = [&](const Json& json) {
      const auto object = api::NewMessage(*api::KindOfMessage(*before));
      EXPECT_TRUE(api::FromObjectJson(Dump(json), object.get()).ok());
      return api::ToJson(*object);
    };
    Json stored = ParseJson(api::ToJson(*before));
    stored.merge_patch(MergePatch(api::Diff(*before, *after), *after));
    ASSERT_EQ(normalized(stored), normalized(ParseJson(api::ToJson(*after)))) << seed;
  }
}

TEST(CodecTest, WritesCarryPreconditionsAndValidUtf8) {
  const auto next = std::make_shared<api::PtahSchema>();
  next->mutable_status()->set_phase("a\xC3");
  api::Request write;
  write.key = {api::Kind::kPtahSchema, "app", "a/b"};
  write.subresource = api::Subresource::kStatus;
  write.body = next;
  write.changed = api::Diff(api::PtahSchema(), *next);
  write.version = 7;
  write.uid = "u";
  EXPECT_EQ(EncodeWrite(write).path,
            "/apis/operator.ptah.run/v1alpha1/namespaces/app/ptahschemas/a%2Fb/status");
  EXPECT_EQ(TextMember(ParseJson(EncodeWrite(write).body)["status"], "phase"), "a\uFFFD");
  for (const api::Verb verb : {api::Verb::kPatch, api::Verb::kUpdate, api::Verb::kDelete}) {
    write.verb = verb;
    const char* section = verb == api::Verb::kDelete ? "preconditions" : "metadata";
    EXPECT_EQ(Dump(ParseJson(EncodeWrite(write).body)[section]),
              R"({"resourceVersion":"7","uid":"u"})");
  }
}

TEST(CodecTest, OnlyAStatusThatNamesTheObjectProvesAbsence) {
  const auto is_absent = [](const char* body) {
    return api::IsNotFound(api::DecodeError(404, body));
  };
  EXPECT_TRUE(is_absent(R"({"kind":"Status","reason":"NotFound","details":{"name":"a"}})"));
  EXPECT_FALSE(is_absent(R"({"kind":"Status","reason":"NotFound","details":{}})"));
  EXPECT_FALSE(is_absent("404 page not found"));
}

TEST(CodecTest, RejectsDeeplyNestedJson) {
  EXPECT_TRUE(ParseJson(std::string(1000, '[') + std::string(1000, ']')).is_null());
  EXPECT_TRUE(ParseJson("[[]]").is_array());
}

}  // namespace

}  // namespace ptah::kube
