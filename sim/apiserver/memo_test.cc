#include "sim/apiserver/memo.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/patch.h"
#include "sim/apiserver/interner.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// Deliberately impure: two results are equal only if the second one was remembered.
template <class Argument>
int SerialNumber(const Argument&) {
  static int calls = 0;
  return ++calls;
}

size_t Doubled(size_t number) { return 2 * number; }
size_t Tripled(size_t number) { return 3 * number; }

TEST(MemoTest, ComputesAResultOnce) {
  Memo memo(Memoization::kOn);
  EXPECT_EQ(memo.Call<SerialNumber<int>>(7), memo.Call<SerialNumber<int>>(7));
}

TEST(MemoTest, RemembersNothingWhenItIsOff) {
  Interner interner(nullptr, Memoization::kOff);
  const Handle pod = interner.Intern(api::Kind::kPod, std::make_shared<api::Pod>());
  EXPECT_NE(pod->memo->Call<SerialNumber<Handle>>(pod), pod->memo->Call<SerialNumber<Handle>>(pod));
  interner.Remember(pod->exact, pod);
  EXPECT_EQ(interner.Recall(pod->exact), nullptr);
}

TEST(MemoTest, KeepsFunctionsAndArgumentsApartInAFullTable) {
  Memo memo(Memoization::kOn);
  for (size_t number = 0; number < 2 * Memo::kResultsPerFunction; ++number) {
    ASSERT_EQ(memo.Call<Doubled>(number), 2 * number);
    ASSERT_EQ(memo.Call<Tripled>(number), 3 * number);
  }
}

TEST(MemoTest, KeepsObjectsApartThatDifferOnlyInATime) {
  Interner interner;
  const auto result_for = [&](int64_t start_ms) {
    auto pod = std::make_shared<api::Pod>();
    pod->mutable_status()->set_start_time_ms(start_ms);
    return interner.memo().Call<SerialNumber<Handle>>(interner.Intern(api::Kind::kPod, pod));
  };
  EXPECT_EQ(result_for(1000), result_for(1000));
  EXPECT_NE(result_for(1000), result_for(2000));
}

TEST(MemoTest, KeepsPatchesApartThatDifferInAPathOrAValue) {
  Memo memo(Memoization::kOn);
  const auto result_for = [&](const std::string& label, const std::string& value) {
    auto pod = std::make_shared<api::Pod>();
    (*pod->mutable_metadata()->mutable_labels())[label] = value;
    api::Request patch;
    patch.changed = api::Diff(api::Pod(), *pod);
    patch.body = pod;
    return memo.Call<SerialNumber<api::Request>>(patch);
  };
  EXPECT_EQ(result_for("app", "a"), result_for("app", "a"));
  EXPECT_NE(result_for("app", "a"), result_for("app", "b"));
  EXPECT_NE(result_for("app", "a"), result_for("role", "a"));
}

}  // namespace
}  // namespace sim
