#include "operator/kube/admission_review.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace ptah::kube {
namespace {

TEST(AdmissionReviewTest, DeniesRequestsThatCannotBeDecoded) {
  const Reviewer admit = [](const api::AdmissionRequest&) { return api::AdmissionResponse{}; };
  const auto respond = [&](const std::string& members) {
    const std::string start = R"({"request":{"uid":"1","kind":{"kind":"Pod"},)";
    return RespondToReview(start + members + "}}", AdmissionPhase::kValidating, admit);
  };
  EXPECT_THAT(respond(R"("operation":"CREATE","object":{"metadata":{}})").value(),
              testing::HasSubstr(R"("allowed":true)"));
  for (const char* members :
       {R"("operation":"CREATE","object":{"metadata":{},"spec":1})",
        R"("operation":"CREATE","object":[])", R"("operation":"UPDATE","object":{"metadata":{}})",
        R"("operation":7)"}) {
    EXPECT_THAT(respond(members).value(), testing::HasSubstr(R"("allowed":false)")) << members;
    EXPECT_THAT(respond(members).value(), testing::HasSubstr(R"("reason":"Forbidden")"));
  }
  EXPECT_FALSE(respond("not JSON").ok());
}

}  // namespace

}  // namespace ptah::kube
