#include "reports/render/json.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "reports/result.h"

namespace reports {
namespace {

// Returns the "version" field of any JSON object, or 0. A report of another version may not parse
// as a Result.
uint32_t VersionIn(const std::string& json) {
  google::protobuf::Struct any;
  if (!google::protobuf::util::JsonStringToMessage(json, &any).ok()) return 0;
  const auto found = any.fields().find("version");
  return found == any.fields().end() ? 0 : static_cast<uint32_t>(found->second.number_value());
}

}  // namespace

std::string ToJson(const google::protobuf::Message& report) {
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = true;
  options.always_print_primitive_fields = true;
  options.preserve_proto_field_names = true;
  std::string json;
  (void)google::protobuf::util::MessageToJsonString(report, &json, options);
  return json;
}

absl::StatusOr<Result> ParseResult(const std::string& json) {
  Result result;
  const auto parsed = google::protobuf::util::JsonStringToMessage(json, &result);
  if (parsed.ok() && result.version() == kResultVersion) return result;
  if (const uint32_t version = VersionIn(json); version != kResultVersion && version != 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the report has version ", version, ", but this build reads version ", kResultVersion));
  }
  if (parsed.ok()) return absl::InvalidArgumentError("the report has no version");
  // Later lines of the parser's message quote the raw input.
  const absl::string_view message(parsed.message().data(), parsed.message().size());
  return absl::InvalidArgumentError(absl::CHexEscape(message.substr(0, message.find('\n'))));
}

absl::StatusOr<GateReport> ParseGateReport(const std::string& json) {
  ASSIGN_OR_RETURN(Result result, ParseResult(json));
  GateReport report = std::move(*result.mutable_gate());
  if (report.scenarios().empty() && !report.has_shard()) {
    return absl::InvalidArgumentError("the report has no scenarios");
  }
  report.mutable_causes()->Swap(result.mutable_causes());
  return report;
}

}  // namespace reports
