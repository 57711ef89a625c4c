#include "try/state/snapshot.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/oracles/checks/state.h"
#include "try/state/text.h"
#include "try/testing/fake_facts.h"

namespace try_ {
namespace {

constexpr char kUid[] = "11111111-2222-3333-4444-555555555555";
constexpr char kOtherUid[] = "aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee";

// Provides a snapshot directory with constructed content.
class SnapshotStoreTest : public testing::Test {
 protected:
  void SetUp() override {
    const std::string name = testing::UnitTest::GetInstance()->current_test_info()->name();
    directory_ = absl::StrCat(testing::TempDir(), "/", name);
    std::filesystem::create_directories(directory_ + "/snapshots");
    std::filesystem::create_directories(directory_ + "/objects");
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  // Stores a snapshot and returns its ID.
  std::string Put(const std::vector<std::string>& objects) {
    protocol::Snapshot snapshot;
    for (const std::string& object : objects) {
      const std::string hash = std::to_string(++written_);
      protocol::SaveFakeObject(directory_, hash, object);
      (*snapshot.mutable_objects())["/registry/" + hash] = hash;
    }
    const std::string id = std::to_string(++written_);
    std::ofstream(absl::StrCat(directory_, "/snapshots/", id)) << snapshot.SerializeAsString();
    return id;
  }

  // Returns one line for each difference between two snapshots.
  static std::vector<std::string> DescribeAll(SnapshotStore& snapshots, const std::string& a,
                                              const std::string& b) {
    std::vector<std::string> lines;
    for (const Difference& difference : CompareStates(snapshots.Get(a), snapshots.Get(b))) {
      lines.push_back(absl::StrCat(TitleOf(difference.object), " ", Describe(difference)));
    }
    return lines;
  }

  std::string directory_;
  int written_ = 0;
};

std::string Task(const std::string& more) {
  return absl::StrCat(R"({"kind":"Task","metadata":{"name":"a","namespace":"default","uid":")",
                      kUid, "\"}", more.empty() ? "" : ",", more, "}");
}

std::string Job(const std::string& name, const std::string& owner = kUid) {
  return absl::StrCat(
      R"({"kind":"Job","metadata":{"generateName":"a-","namespace":"default","name":")", name,
      R"(","ownerReferences":[{"name":"a","uid":")", owner, R"("}]}})");
}

TEST_F(SnapshotStoreTest, AGeneratedNameOfOneRunDoesNotRenameAnOwnerInAnother) {
  const std::string other_run =
      Put({R"({"kind":"Pod","metadata":{"generateName":"a-","name":"a-bcdfg","uid":"1"}})"});
  const std::string run = Put({R"({"kind":"App","metadata":{"name":"a-bcdfg","uid":"2"}})",
                               R"({"kind":"Job","metadata":{"name":"b","ownerReferences":
                                   [{"name":"a-bcdfg","uid":"2"}]}})"});
  SnapshotStore alone(directory_), after_other(directory_);
  after_other.Get(other_run);
  EXPECT_NE(after_other.Get(run).Find(ObjectNamed("App", "", "a-bcdfg")), nullptr);
  EXPECT_EQ(after_other.KeyOf(run), alone.KeyOf(run));
}

TEST_F(SnapshotStoreTest, TheRandomNamesOfTheirPodsDoNotOrderTwoJobs) {
  const auto put = [&](const std::string& first, const std::string& second) {
    std::vector<std::string> objects;
    for (const auto& [job, pod, task] :
         {std::tuple("a-bcdfg", first, "read"), std::tuple("a-hjklm", second, "prove")}) {
      objects.push_back(absl::StrCat(R"({"kind":"Job","metadata":{"generateName":"a-","name":")",
                                     job, R"(","uid":")", job, R"("},"spec":{"task":")", task,
                                     R"("}})"));
      objects.push_back(absl::StrCat(R"({"kind":"Pod","metadata":{"generateName":")", job,
                                     R"(-","name":")", job, "-", pod, R"(","uid":")", pod,
                                     R"(","labels":{"job":")", job, R"("}}})"));
    }
    return Put(objects);
  };
  SnapshotStore snapshots(directory_);
  EXPECT_EQ(DescribeAll(snapshots, put("bbbbb", "ccccc"), put("ccccc", "bbbbb")),
            std::vector<std::string>());
}

TEST_F(SnapshotStoreTest, ATimestampIsNoSecretValue) {
  const std::string secret =
      absl::StrCat(R"({"kind": "Secret", "metadata": {"name": "a"}, "data": {"at": ")",
                   absl::Base64Escape("2026-01-01T13:05:00Z"), R"(", "pin": ")",
                   absl::Base64Escape("1700000000"), R"("}})");
  EXPECT_EQ(SnapshotStore(directory_).SecretValues(Put({secret})),
            std::set<std::string>{"1700000000"});
}

TEST_F(SnapshotStoreTest, AnAddressStandsForItsPodAlsoAsAKey) {
  const auto put = [&](const std::string& pod, const std::string& key) {
    return Put({absl::StrCat(R"({"kind":"Pod","metadata":{"name":"a"},"status":{"podIP":"10.0.0.)",
                             pod, R"("}})"),
                Task(absl::StrCat(R"("status":{"10\\.0\\.0\\.)", key, R"(":"leader"})"))});
  };
  SnapshotStore snapshots(directory_);
  EXPECT_EQ(DescribeAll(snapshots, put("1", "1"), put("2", "2")), std::vector<std::string>());
  EXPECT_FALSE(DescribeAll(snapshots, put("1", "1"), put("2", "1")).empty());
}

TEST(MaskTest, AGeneratedKeyHasAWellFormedPath) {
  protocol::Facts facts;
  facts.add_fields()->set_path(absl::StrCat("status.members[", kUid, "].ready"));
  facts.add_fields()->set_path(absl::StrCat("status.byId.", kOtherUid));
  const Content content = Masked(facts, [](const std::string& text) { return text; }, {});
  EXPECT_EQ(content.symbols, (std::map<std::string, Texts>{{"status.byId.*", {kOtherUid}},
                                                           {"status.members[*]", {kUid}}}));
}

TEST_F(SnapshotStoreTest, ShowsALongValueWhereItDiffers) {
  SnapshotStore snapshots(directory_);
  const auto describe = [&](const std::string& a, const std::string& b) {
    const auto put = [&](const std::string& text) {
      return Put({Task(absl::StrCat(R"("spec":{"text":")", text, "\"}"))});
    };
    return DescribeAll(snapshots, put(a), put(b)).at(0);
  };
  const std::string same(300, 'x');
  // In the middle, in a line's middle, and only in the order of lines.
  for (const auto& [expected, found] : std::map<std::string, std::string>{
           {same + "good" + same, same + "evil" + same},
           {"a\\n" + same + "good" + same, "a\\n" + same + "evil" + same},
           {same + "\\ngood\\n" + same + "\\nevil", same + "\\nevil\\n" + same + "\\ngood"}}) {
    const std::string line = describe(expected, found);
    EXPECT_LT(line.find("evil"), line.find("it should be")) << line;
    EXPECT_NE(line.find("good", line.find("it should be")), std::string::npos) << line;
    EXPECT_LT(line.size(), 300u);
  }
}

TEST_F(SnapshotStoreTest, CanonicalizesGeneratedNames) {
  SnapshotStore snapshots(directory_);
  const std::string one = Put({Task(R"("status":{"job":"a-x7k2p"})"), Job("a-x7k2p")});
  const std::string same = Put({Task(R"("status":{"job":"a-bbbbb"})"), Job("a-bbbbb")});
  EXPECT_EQ(snapshots.KeyOf(one), snapshots.KeyOf(same));

  // The unreferenced Job is the extra one, regardless of name order.
  for (const char* known : {"a-aaaaa", "a-zzzzz"}) {
    const std::string two = Put(
        {Job("a-aaaaa"), Job("a-zzzzz"), Task(absl::StrCat(R"("status":{"job":")", known, "\"}"))});
    EXPECT_EQ(DescribeAll(snapshots, one, two),
              std::vector<std::string>{"Job default/a-*2 is extra"});
  }
}

// A Pod that failed and the one after it may be created within a second, under names of any order.
TEST_F(SnapshotStoreTest, NumbersObjectsCreatedInTheSameSecondConsistently) {
  SnapshotStore snapshots(directory_);
  const auto pod = [](const char* name, const char* phase) {
    return absl::StrCat(
        R"({"kind":"Pod","metadata":{"generateName":"a-","namespace":"default","name":")", name,
        R"(","creationTimestamp":"2026-01-01T00:00:00Z"},"status":{"phase":")", phase, "\"}}");
  };
  const std::string one = Put({pod("a-aaaaa", "Failed"), pod("a-zzzzz", "Succeeded")});
  const std::string same = Put({pod("a-aaaaa", "Succeeded"), pod("a-zzzzz", "Failed")});
  EXPECT_EQ(snapshots.KeyOf(one), snapshots.KeyOf(same));
}

TEST_F(SnapshotStoreTest, ReplacesUidsByTitles) {
  SnapshotStore snapshots(directory_);
  const std::string owned = Put({Task(""), Job("a-1")});
  const std::string orphaned = Put({Task(""), Job("a-1", kOtherUid)});
  EXPECT_EQ(
      DescribeAll(snapshots, owned, orphaned),
      std::vector<std::string>{"Job default/a-* metadata.ownerReferences[a].uid is \"<gone>\"; it "
                               "should be \"<Task default/a>\""});
}

TEST_F(SnapshotStoreTest, DetectsStuckDeletion) {
  SnapshotStore snapshots(directory_);
  const std::string id = Put({R"({"kind":"Task","metadata":{"name":"a","finalizers":["f"],
      "deletionTimestamp":"2026-01-01T00:00:00Z"}})"});
  EXPECT_EQ(DescribeAll(snapshots, Put({}), id),
            std::vector<std::string>{"Task a is stuck in deletion: finalizers [f]"});
}

}  // namespace
}  // namespace try_
