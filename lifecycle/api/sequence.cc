#include "lifecycle/api/sequence.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "lifecycle/api/digest.h"

namespace lifecycle::api {

std::string SequenceOf(const google::protobuf::RepeatedPtrField<PlannedMigration>& files) {
  std::string sequence;
  for (const PlannedMigration& file : files) {
    absl::StrAppend(&sequence, sequence.empty() ? "" : ",", file.version(), ":", file.checksum());
  }
  return sequence;
}

std::string FittedSequence(std::string sequence) {
  constexpr size_t kBytesMax = 100'000;
  if (sequence.size() <= kBytesMax) return sequence;
  std::string versions;
  for (const absl::string_view file : absl::StrSplit(sequence, ',')) {
    absl::StrAppend(&versions, versions.empty() ? "" : ",", file.substr(0, file.find(':')), ":");
  }
  return versions + DigestOf(sequence);
}

}  // namespace lifecycle::api
