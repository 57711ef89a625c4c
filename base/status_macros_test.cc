#include "base/status_macros.h"

#include <memory>

#include "gtest/gtest.h"

namespace base {
namespace {

TEST(StatusMacrosTest, ReturnIfErrorEvaluatesOnceAndStopsAtTheFirstError) {
  int calls = 0;
  const auto step = [&] { return ++calls == 2 ? absl::AbortedError("second") : absl::OkStatus(); };
  const auto run = [&]() -> absl::Status {
    for (int i = 0; i < 3; ++i) RETURN_IF_ERROR(step());
    return absl::OkStatus();
  };
  EXPECT_EQ(run(), absl::AbortedError("second"));
  EXPECT_EQ(calls, 2);
}

TEST(StatusMacrosTest, AssignOrReturnMovesTheValueOrReturnsTheError) {
  const auto unwrap = [](absl::StatusOr<std::unique_ptr<int>> input) -> absl::StatusOr<int> {
    ASSIGN_OR_RETURN(const std::unique_ptr<int> value, std::move(input));
    return *value;
  };
  EXPECT_EQ(unwrap(std::make_unique<int>(7)).value_or(0), 7);
  EXPECT_EQ(unwrap(absl::NotFoundError("none")).status(), absl::NotFoundError("none"));
}

}  // namespace
}  // namespace base
