// The approved sequence of a migration's Apply, as the manager passes it to the runner.
//
// See: expect-the-approved-sequence.

#ifndef LIFECYCLE_API_SEQUENCE_H_
#define LIFECYCLE_API_SEQUENCE_H_

#include <string>

#include "lifecycle/api/migration.pb.h"

namespace lifecycle::api {

// Returns "version:checksum" for each file, joined by commas.
std::string SequenceOf(const google::protobuf::RepeatedPtrField<PlannedMigration>& files);

// Returns `sequence` in a form that fits into an environment variable, which Linux limits to
// 128 KiB. A sequence of over 100,000 bytes loses its checksums, and ends with the digest of its
// whole text instead: "1:,2:,3:sha256:...". Any other is returned unchanged.
std::string FittedSequence(std::string sequence);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_SEQUENCE_H_
