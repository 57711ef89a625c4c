#include "reports/result.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/files.h"
#include "base/sha256.h"
#include "base/status_macros.h"

namespace reports {
namespace {

// Returns the "version" field of any JSON object, or 0. A report of another version may not parse
// as a Result.
uint32_t VersionIn(const google::protobuf::Struct& any) {
  const auto found = any.fields().find("version");
  return found == any.fields().end() ? 0 : static_cast<uint32_t>(found->second.number_value());
}

// Returns Shard.checksum as ToJson prints it. No string contains this, because of its quotes.
std::string ChecksumMember(const std::string& checksum) {
  return absl::StrCat("\"checksum\": \"", checksum, "\"");
}

// Returns whether `json`, from which `shard` was parsed, is unchanged since WithChecksum.
bool IsIntact(const Shard& shard, const std::string& json) {
  const std::string original =
      absl::StrReplaceAll(json, {{ChecksumMember(shard.checksum()), ChecksumMember("")}});
  return base::Sha256Hex(original) == shard.checksum();
}

}  // namespace

Result NewResult(const std::string& command) {
  Result result;
  result.set_version(kResultVersion);
  result.set_command(command);
  return result;
}

std::string WithChecksum(const std::string& json) {
  return absl::StrReplaceAll(json, {{ChecksumMember(""), ChecksumMember(base::Sha256Hex(json))}});
}

absl::StatusOr<Result> ParseResult(const std::string& json) {
  Result result;
  const auto parsed = google::protobuf::util::JsonStringToMessage(json, &result);
  if (parsed.ok() && result.version() == kResultVersion) return result;
  google::protobuf::Struct any;
  if (!google::protobuf::util::JsonStringToMessage(json, &any).ok())
    return absl::InvalidArgumentError("this is not a complete JSON object; it may be truncated");
  const uint32_t version = VersionIn(any);
  if (version == 0) return absl::InvalidArgumentError("this JSON object has no version");
  if (version != kResultVersion) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the report has version ", version, ", but this build reads version ", kResultVersion));
  }
  // Later lines of the parser's message quote the raw input.
  const absl::string_view message(parsed.message().data(), parsed.message().size());
  return absl::InvalidArgumentError(
      absl::StrCat("the report has an invalid field: ",
                   absl::CHexEscape(message.substr(0, message.find('\n')))));
}

absl::StatusOr<Result> ReadResult(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string saved, base::ReadFile(file));
  const std::string json = absl::StrReplaceAll(saved, {{"\r\n", "\n"}});
  absl::StatusOr<Result> result = ParseResult(json);
  if (!result.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(file, ": expected the output of --json: ", result.status().message()));
  }
  if (result->has_shard() && !IsIntact(result->shard(), json)) {
    return absl::InvalidArgumentError(absl::StrCat(
        file, ": has been changed since it was written (wrong checksum); run this shard again"));
  }
  return result;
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

bool HasExpectedError(const engine::Event& event) {
  return absl::StrContains(event.response(), "already exists");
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

std::string ChangeLine(const ChangeReport& change) {
  if (!change.rule().empty()) {
    return absl::StrCat(change.subject(), " expects: ", change.was(), "; actual: ", change.now(),
                        "; if that is intended, edit ", change.edit(), ". Its rule is ",
                        change.rule());
  }
  return absl::StrCat(change.subject(), " was: ", change.was(), "; now: ", change.now(),
                      "; if that is intended, edit ", change.edit());
}

void AddWalks(const WalksReport& part, WalksReport& sum) {
  sum.set_planned(sum.planned() + part.planned());
  sum.set_walks(sum.walks() + part.walks());
  sum.set_waiting(sum.waiting() + part.waiting());
  sum.mutable_failures()->MergeFrom(part.failures());
  sum.set_steps(sum.steps() + part.steps());
  sum.set_passes(sum.passes() + part.passes());
  sum.set_faults(sum.faults() + part.faults());
  sum.set_stops(sum.stops() + part.stops());
  const auto add_each = [](const auto& counts, auto& sums) {
    sums.Resize(std::max(sums.size(), counts.size()), 0);
    for (int at = 0; at < counts.size(); ++at) sums[at] += counts[at];
  };
  std::set<std::string> holes(sum.holes().begin(), sum.holes().end());
  holes.insert(part.holes().begin(), part.holes().end());
  sum.mutable_holes()->Assign(holes.begin(), holes.end());
  add_each(part.premises(), *sum.mutable_premises());
  add_each(part.excused(), *sum.mutable_excused());
}

size_t CountRegressions(const GateReport& report, const char* verdict) {
  return absl::c_count_if(report.regressions(),
                          [&](const RegressionReport& one) { return one.verdict() == verdict; });
}

}  // namespace reports
