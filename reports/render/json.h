// Writes results as JSON and reads them back.

#ifndef REPORTS_RENDER_JSON_H_
#define REPORTS_RENDER_JSON_H_

#include <google/protobuf/message.h>

#include <string>

#include "absl/status/statusor.h"
#include "reports/result.pb.h"

namespace reports {

// Returns indented JSON that uses the proto field names and includes fields with default values.
// As in all proto3 JSON, 64-bit integers are strings.
std::string ToJson(const google::protobuf::Message& report);

// Parses the output of --json. Errors: InvalidArgument if it is malformed or of another version.
absl::StatusOr<Result> ParseResult(const std::string& json);

// Parses the output of `gate --json`; the inverse of ToJson(ResultOf(report)).
// Errors: as ParseResult, and InvalidArgument if the result has no scenarios and is not a shard.
absl::StatusOr<GateReport> ParseGateReport(const std::string& json);

}  // namespace reports

#endif  // REPORTS_RENDER_JSON_H_
