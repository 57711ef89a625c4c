#include "sim/apiserver/recording/recording.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace sim {
namespace {

constexpr char kHeader[] =
    "sequence\tverb\tsubresource\tname\tlabel\tfinalizers\towners\tinterval\tsuspend\tphase\t"
    "version\tuid\tspecial\tcode\treason\tmessage\tmoved\tafter.generation\tafter.label\t"
    "after.finalizers\tafter.owners\tafter.interval\tafter.suspend\tafter.phase\tafter.deleting\n";
constexpr char kCreate[] =
    "7\tcreate\t\ta\t1\t2\t0\t10s\t1\t\tnone\tnone\t\t201\t\t\t1\t1\t1\t2\t0\t10s\t1\t\t0\n";
constexpr char kForeignStatus[] =
    "7\tpatch\tstatus\ta\t1\t2\t0\t10s\t1\tPending\tnone\tother\t\t200\t\t\t1\t1\t1\t2\t0\t10s\t1\t"
    "Pending\t0\n";

std::string RecordedByARealServer(const std::string& file) {
  std::ifstream in("sim/apiserver/recording/" + file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

RecordingVerdict CheckWrites(const std::string& text) {
  const absl::StatusOr<std::vector<RecordedWrite>> writes = ReadRecording(text);
  EXPECT_TRUE(writes.ok()) << writes.status();
  return writes.ok() ? CheckRecording(*writes) : RecordingVerdict();
}

std::string Refusal(const std::string& text) {
  return std::string(ReadRecording(text).status().message());
}

TEST(RecordingTest, BothServersAgreeOnAllThatWasRecorded) {
  const RecordingVerdict verdict = CheckWrites(RecordedByARealServer("recorded.tsv"));
  EXPECT_EQ(verdict.requests, 7200);
  EXPECT_EQ(verdict.sequences, 600);
  EXPECT_EQ(verdict.differing, 0) << verdict.first;
}

// See docs/internals/design.md#conformance-tests.
TEST(RecordingTest, Kubernetes134DiffersOnlyInTheVersionAfterANoOpStatusWrite) {
  auto writes = ReadRecording(RecordedByARealServer("recorded-1.34.tsv"));
  ASSERT_TRUE(writes.ok()) << writes.status();
  std::map<std::string, std::optional<RecordedObject>> stored;
  int version_only = 0;
  for (RecordedWrite& write : *writes) {
    auto& before = stored[absl::StrCat(write.sequence, "/", write.name)];
    if (write.subresource == "status" && write.real.moved && write.real.after == before) {
      ++version_only;
      write.real.moved = false;
    }
    before = write.real.after;
  }
  EXPECT_EQ(version_only, 110);
  const RecordingVerdict verdict = CheckRecording(*writes);
  EXPECT_EQ(verdict.requests, 3600);
  EXPECT_EQ(verdict.differing, 0) << verdict.first;
}

TEST(RecordingTest, ReportsTheFirstMismatchWithBothResponses) {
  const std::string text = absl::StrCat(kHeader, kCreate, kForeignStatus);
  EXPECT_EQ(CheckWrites(text).differing, 0);
  const RecordingVerdict verdict =
      CheckWrites(absl::StrReplaceAll(text, {{"\t200\t\t\t1\t", "\t422\tInvalid\tno\t0\t"}}));
  EXPECT_EQ(verdict.differing, 1);
  EXPECT_EQ(verdict.first,
            "line 3, request 2 of sequence 7: patch the status of \"a\" (version none, uid other)\n"
            "    sent: label 1, finalizers 2, owners 0, interval 10s, suspend 1, phase Pending\n"
            "    stored before: generation 1, label 1, finalizers 2, owners 0, interval 10s, "
            "suspend 1, phase none\n"
            "    a real server: 422 Invalid: no\n"
            "      stored (unchanged): generation 1, label 1, finalizers 2, owners 0, interval "
            "10s, suspend 1, phase Pending\n"
            "    this server:   200\n"
            "      stored (changed): generation 1, label 1, finalizers 2, owners 0, interval "
            "10s, suspend 1, phase Pending\n");
}

TEST(RecordingTest, ParseErrorsIncludeTheLine) {
  EXPECT_EQ(Refusal(""), "line 1: column 1 has to be \"sequence\", not \"\"");
  EXPECT_EQ(Refusal(kHeader), "line 1: no request follows");
  EXPECT_EQ(Refusal(absl::StrCat(kHeader, kCreate, "7\tcreate\n")),
            "line 3: it has 2 columns, not 25");
  const auto with = [](const char* from, const char* to) {
    return Refusal(absl::StrCat(kHeader, absl::StrReplaceAll(kCreate, {{from, to}})));
  };
  EXPECT_EQ(with("create", "make"),
            "line 2: column \"verb\" is \"make\", not one of \"create\", \"update\", \"patch\", "
            "\"delete\"");
  EXPECT_EQ(with("\t201\t", "\tyes\t"),
            "line 2: column \"code\" is \"yes\", not an HTTP status code");
  EXPECT_EQ(with("create\t\t", "create\tstatus\t"), "line 2: a status has no create");
}

}  // namespace
}  // namespace sim
