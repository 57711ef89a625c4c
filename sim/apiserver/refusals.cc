#include "sim/apiserver/refusals.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "lifecycle/api/errors.h"
#include "sim/apiserver/api_errors.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

std::vector<RecordedRefusal> ParseRefusals() {
  std::vector<RecordedRefusal> rows;
  for (const absl::string_view line : absl::StrSplit(kRefusalsTable, '\n', absl::SkipEmpty())) {
    if (line[0] == '#') continue;
    const std::vector<std::string> cells = absl::StrSplit(line, '\t');
    int code = 0;
    STOPGAP_CHECK(cells.size() == 7 && absl::SimpleAtoi(cells[2], &code), line);
    rows.push_back({.name = cells[0],
                    .only_of_creates = cells[1] == "create",
                    .code = code,
                    .content_type = cells[3],
                    .has_retry_after = cells[4] == "yes",
                    .reason = cells[5] == "-" ? "" : cells[5],
                    .message = cells[6]});
  }
  return rows;
}

// A webhook chooses the code of its denial. These codes otherwise mean something else.
std::vector<RecordedRefusal> WithOtherDenials(std::vector<RecordedRefusal> rows) {
  const RecordedRefusal denial = *std::ranges::find(rows, "webhook-denies", &RecordedRefusal::name);
  for (const int code : {404, 409, 429, 500}) {
    RecordedRefusal& row = rows.emplace_back(denial);
    row.name = absl::StrCat(denial.name, "-", code);
    row.code = code;
  }
  return rows;
}

std::string WithNamesOf(const api::Request& request, absl::string_view message) {
  const std::string resource = ResourceName(request.key.kind);
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(resource, absl::MaxSplits('.', 1));
  const auto& [plural, group] = parts;
  const bool is_status = request.subresource == api::Subresource::kStatus;
  const bool creates = request.verb == api::Verb::kCreate;
  return absl::StrReplaceAll(
      message,
      {{"{resource}", resource},
       {"{plural}", absl::StrCat(plural, is_status ? "/status" : "")},
       {"{group}", group},
       {"{kind}", absl::StrCat(api::KindName(request.key.kind), group.empty() ? "" : ".", group)},
       {"{name}", request.key.name},
       {"{ \"name\"}", creates ? "" : absl::StrCat(" \"", request.key.name, "\"")},
       {"{namespace}", request.key.namespace_},
       {"{user}", request.sender},
       {"{verb}", VerbName(request.verb)}});
}

}  // namespace

const std::vector<RecordedRefusal>& RecordedRefusals() {
  static const auto& rows = *new std::vector<RecordedRefusal>(WithOtherDenials(ParseRefusals()));
  return rows;
}

uint8_t RefusalNamed(absl::string_view name) {
  const std::vector<RecordedRefusal>& rows = RecordedRefusals();
  const auto found = std::ranges::find(rows, name, &RecordedRefusal::name);
  STOPGAP_CHECK(found != rows.end(), name);
  return static_cast<uint8_t>(found - rows.begin());
}

absl::Status RefusalError(uint8_t index, const api::Request& request) {
  const RecordedRefusal& row = RecordedRefusals().at(index);
  const std::string message = WithNamesOf(request, row.message);
  if (row.code == 0) return api::ToStatus({0, row.reason, message});
  const api::ErrorHeaders headers = {.content_type = row.content_type,
                                     .has_retry_after = row.has_retry_after};
  if (row.content_type != "application/json")
    return api::DecodeError(row.code, message + "\n", headers);
  const nlohmann::json status = {{"kind", "Status"}, {"reason", row.reason}, {"message", message}};
  return api::DecodeError(row.code, status.dump(), headers);
}

}  // namespace sim
