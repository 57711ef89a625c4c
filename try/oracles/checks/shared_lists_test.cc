#include "try/oracles/checks/shared_lists.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace try_ {
namespace {

class SharedListsTest : public testing::Test {
 protected:
  // Without `list`, the write creates the Node.
  WriteRecord& Write(const std::string& node, const std::string& list = "", uint32_t line = 1) {
    WriteRecord& write = run_.writes.emplace_back();
    write.set_verb(list.empty() ? "create" : "patch");
    write.set_kind("Node");
    write.set_name(node);
    write.set_changed(true);
    if (!list.empty()) write.add_unlocked_lists(list);
    write.add_stack()->set_function("main.taint");
    write.mutable_stack(0)->set_line(line);
    return write;
  }

  Differences Found() { return UnlockedListsIn(run_, snapshots_); }

  RunRecord run_;
  SnapshotStore snapshots_{""};
};

TEST_F(SharedListsTest, EachCallSiteIsReportedOnce) {
  Write("a", "spec.taints", 10);
  Write("b", "spec.taints", 10).add_stack()->set_function("main.otherCaller");
  Write("a", "spec.taints", 20);
  const Differences found = Found();
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].write, 0u);
  EXPECT_EQ(found[1].write, 2u);
  EXPECT_NE(found[0].symptom, found[1].symptom) << "they need different ids";
}

TEST_F(SharedListsTest, OnlyTheFinalizersOfAnOwnObjectAreShared) {
  Write("a");
  Write("a", "spec.taints");
  Write("b", "status.addresses");
  EXPECT_THAT(Found(), testing::IsEmpty());
  Write("a", "metadata.finalizers");
  EXPECT_EQ(Found().size(), 1u);
  Write("a").set_by(WriteRecord::USER);
  Write("a", "spec.taints");
  EXPECT_EQ(Found().size(), 2u);
}

}  // namespace
}  // namespace try_
