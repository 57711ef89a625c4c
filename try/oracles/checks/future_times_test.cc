#include "try/oracles/checks/future_times.h"

#include <gtest/gtest.h>

#include "try/state/times.h"

namespace try_ {
namespace {

constexpr int64_t kStartMs = 1'799'067'660'000;  // 2027-01-04T13:01:00Z.
constexpr int64_t kMinutesInDay = 1440;

// A converged stage whose only write stores one time. Both are in minutes since the start.
struct StoredTime {
  StoredTime(int64_t written, int64_t value) {
    const int64_t written_ms = kStartMs + written * 60'000, value_ms = kStartMs + value * 60'000;
    object.family = ObjectNamed("Secret", "", "a");
    object.times["data.expiry"] = {value_ms};
    state.objects[object.family] = &object;
    state.time_ms = written_ms;
    if (value > written) stage.future_times[{object.family, "data.expiry"}][value_ms] = written_ms;
  }

  Object object;
  Snapshot state;
  protocol::Converged point;
  Stage stage = {.state = &state, .converged = &point};
};

std::string WrongTime(const StoredTime& expected, const StoredTime& found) {
  const Differences all = CompareFutureTimes(expected.stage, found.stage, 0, SnapshotStore(""));
  return all.empty() ? "" : all[0].found;
}

TEST(FutureTimesTest, ATimeMayMoveByUpToTheDelayOfItsWrite) {
  for (const int64_t shift : {0, 4, 10})
    EXPECT_EQ(WrongTime({0, kMinutesInDay}, {10, kMinutesInDay + shift}), "") << shift;
  EXPECT_EQ(WrongTime({10, kMinutesInDay + 10}, {0, kMinutesInDay}), "");
  EXPECT_EQ(WrongTime({0, kMinutesInDay}, {10, kMinutesInDay + 15}),
            "1d5m after its write, expected 1d after its write");
  EXPECT_NE(WrongTime({0, kMinutesInDay}, {10, kMinutesInDay - 5}), "");
}

TEST(FutureTimesTest, APastTimeDiffersOnlyFromAFutureOne) {
  EXPECT_EQ(WrongTime({0, 0}, {10, -kMinutesInDay}), "");
  EXPECT_EQ(WrongTime({0, 60}, {0, 0}), "a past time, expected 1h after its write");
  EXPECT_EQ(WrongTime({0, 0}, {0, 60}), "1h after its write, expected a past time");
}

TEST(FutureTimesTest, ATimeThatHasComeMayBeReplaced) {
  EXPECT_EQ(MovedTimes(StoredTime(0, 60).stage, StoredTime(2, 62).stage).size(), 1u);
  EXPECT_TRUE(MovedTimes(StoredTime(0, 60).stage, StoredTime(2, 60).stage).empty());
  EXPECT_TRUE(MovedTimes(StoredTime(0, 5).stage, StoredTime(5, 10).stage).empty());
}

TEST(FutureTimesTest, EachFormOfATimestampIsRead) {
  for (const char* text :
       {"2027-01-04T13:01:00Z", "2027-01-04T08:01:00-05:00", "2027-01-04 13:01:00", "20270104-1301",
        "20270104130100", "1799067660", "1799067660.25", "1799067660000", "1799067660000000000"})
    EXPECT_EQ(ParseTimestamp(text), kStartMs) << text;
  for (const char* text : {"13:01:00", "20:01:00.123456789", "m=+0.5", "29984461", ""})
    EXPECT_EQ(ParseTimestamp(text), std::nullopt) << text;
}

}  // namespace
}  // namespace try_
