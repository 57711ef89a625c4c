#include "reports/result.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/files.h"
#include "base/status_macros.h"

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

Result NewResult(const std::string& command) {
  Result result;
  result.set_version(kResultVersion);
  result.set_command(command);
  return result;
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

absl::StatusOr<Result> ReadResult(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string json, base::ReadFile(file));
  absl::StatusOr<Result> result = ParseResult(json);
  if (result.ok()) return result;
  return absl::InvalidArgumentError(
      absl::StrCat(file, ": expected the output of --json: ", result.status().message()));
}

void SetVerdict(CampaignReport::Verdict verdict, const std::string& headline, Result& result) {
  result.mutable_campaign()->set_verdict(verdict);
  result.set_verdict(CampaignReport::Verdict_Name(verdict));
  result.set_headline(headline);
}

std::vector<CauseReport*> FindingsOf(Result& result) {
  std::vector<CauseReport*> findings;
  for (auto* list : {result.mutable_causes(), result.mutable_warnings()}) {
    for (CauseReport& finding : *list) findings.push_back(&finding);
  }
  return findings;
}

void AddFigure(const std::string& name, uint64_t value, Result& result) {
  Figure* figure = result.add_figures();
  figure->set_name(name);
  figure->set_value(value);
}

std::string Plural(uint64_t count, const std::string& noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

PlaceReport FirstPlaceOf(const CauseReport& cause) {
  for (const PlaceReport& place : cause.where()) {
    if (!place.source().empty()) return place;
  }
  return {};
}

std::string CoverageSummary(const CoverageReport& coverage) {
  int exempt = 0;
  for (const auto* items : {&coverage.writes(), &coverage.rules()}) {
    for (const CoverageItem& item : *items) {
      exempt += item.reached() == 0 && !item.exempt().empty() ? 1 : 0;
    }
  }
  return absl::StrCat(coverage.writes_reached(), " of ", coverage.writes_size(), " writes and ",
                      coverage.rules_reached(), " of ", coverage.rules_size(),
                      " rules, each counted for its family; ", exempt, " are exempt");
}

}  // namespace reports
