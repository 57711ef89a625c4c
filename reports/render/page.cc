#include "reports/render/page.h"

#include <google/protobuf/util/json_util.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "reports/matrix.h"
#include "reports/render/page_html.h"
#include "reports/render/write_table.h"

namespace reports {
namespace {

using engine::Event;
using Passes = google::protobuf::RepeatedPtrField<engine::NextPass>;

// Drops all events but the writes from hypothetical passes.
void KeepWrites(Passes& passes) {
  for (engine::NextPass& pass : passes) {
    google::protobuf::RepeatedPtrField<Event> writes;
    for (Event& event : *pass.mutable_events()) {
      if (event.kind() != Event::REQUEST) continue;
      event.clear_changes();
      *writes.Add() = std::move(event);
    }
    *pass.mutable_events() = std::move(writes);
  }
}

// Removes data that the page does not display, to keep the file small.
Result Slim(const Result& result) {
  Result slim = result;
  *slim.mutable_matrix() = MatrixOf(result);
  slim.clear_table();
  if (!slim.has_campaign()) slim.clear_details();
  if (result.has_gate()) {
    *slim.mutable_gate()->mutable_guarantees() = result.gate().guarantees();
    *slim.mutable_gate()->mutable_excused() = result.gate().excused();
    *slim.mutable_gate()->mutable_changes() = result.gate().changes();
    std::set<std::string> designs;
    for (const ScenarioReport& scenario : result.gate().scenarios()) {
      if (designs.insert(scenario.design()).second)
        slim.mutable_gate()->add_scenarios()->set_design(scenario.design());
    }
  }
  for (auto* findings : {slim.mutable_causes(), slim.mutable_warnings()}) {
    for (CauseReport& finding : *findings) {
      if (finding.has_comparison()) finding.clear_timeline();
    }
  }
  for (CauseReport& cause : *slim.mutable_causes()) {
    cause.clear_schedule();
    KeepWrites(*cause.mutable_timeline()->mutable_next());
    for (engine::TimelineStep& step : *cause.mutable_timeline()->mutable_steps()) {
      KeepWrites(*step.mutable_next());
      for (Event& event : *step.mutable_events()) event.clear_changes();
      for (engine::OtherStop& stop : *step.mutable_stops()) KeepWrites(*stop.mutable_next());
    }
  }
  return slim;
}

}  // namespace

std::string RenderHtml(const Result& result) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  (void)google::protobuf::util::MessageToJsonString(Slim(result), &json, options);
  // Prevent the data from closing its <script> element.
  json = absl::StrReplaceAll(json, {{"<", "\\u003c"}});
  const std::string table = result.has_table() ? HtmlWriteTable(result.table()) : "";
  return absl::StrReplaceAll(kPageHtml, {{">DATA<", absl::StrCat(">", json, "<")},
                                         {">TABLE<", absl::StrCat(">", table, "<")}});
}

}  // namespace reports
