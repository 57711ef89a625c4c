#include "model/checks/sampled/preconditions.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/frame.pb.h"

namespace model::sampled {
namespace {

namespace api = lifecycle::api;
using google::protobuf::Descriptor;

bool HasPath(const Descriptor* type, std::string path) {
  for (size_t at; (at = path.find('[')) != path.npos;) path.erase(at, path.find(']') + 1 - at);
  for (const absl::string_view name : absl::StrSplit(absl::StripPrefix(path, "-"), '.')) {
    const auto* field = type == nullptr ? nullptr : type->FindFieldByName(std::string(name));
    if (field == nullptr) return false;
    type = field->message_type();
  }
  return true;
}

// A misspelt pattern would silently check nothing.
TEST(PreconditionsTest, EveryPatternNamesAField) {
  std::vector<const Descriptor*> types = {api::FramePayload::descriptor(),
                                          api::TerminationSummary::descriptor(),
                                          api::UnresolvedRun::descriptor()};
  for (const api::Kind kind : api::kAllKinds) types.push_back(api::DescriptorOf(kind));
  const auto check = [&](const auto& rows) {
    for (const auto& row : rows) {
      for (const std::string& pattern : PatternsOf(row.fields)) {
        const auto has = [&](const Descriptor* type) {
          return HasPath(type, pattern.substr(0, pattern.find(' ')));
        };
        EXPECT_TRUE(pattern == "gone" || std::any_of(types.begin(), types.end(), has)) << pattern;
      }
    }
  };
  check(CreatePreconditions());
  check(CleanupPreconditions());
  check(WritePreconditions());
}

TEST(PreconditionsTest, PatternsCoverSubfieldsAndTheLastMatchWins) {
  const auto patterns = PatternsOf("spec{plan|size cleared},-spec.plan.uid,status appears");
  for (const char* path : {"spec.plan.name set", "spec.size cleared", "status appears"}) {
    EXPECT_TRUE(Covers(patterns, path)) << path;
  }
  for (const char* path :
       {"spec.plan_ref set", "spec.size set", "spec.plan.uid set", "spec.plan appears"}) {
    EXPECT_FALSE(Covers(patterns, path)) << path;
  }
}

}  // namespace
}  // namespace model::sampled
