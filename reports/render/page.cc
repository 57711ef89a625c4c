#include "reports/render/page.h"

#include <google/protobuf/util/json_util.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "reports/page_html.h"

namespace reports {
namespace {

using model::Event;
using Passes = google::protobuf::RepeatedPtrField<model::NextPass>;

// Of passes that did not happen only the writes are shown.
void KeepWrites(Passes& passes) {
  for (model::NextPass& pass : passes) {
    google::protobuf::RepeatedPtrField<Event> kept;
    for (Event& event : *pass.mutable_events()) {
      if (event.kind() != Event::REQUEST) continue;
      event.clear_changes();
      *kept.Add() = std::move(event);
    }
    *pass.mutable_events() = std::move(kept);
  }
}

// Less what the page does not show, so that it opens at once.
Outcome Slim(const Outcome& outcome) {
  Outcome slim = outcome;
  for (CauseReport& cause : *slim.mutable_causes()) {
    cause.clear_schedule();
    KeepWrites(*cause.mutable_timeline()->mutable_next());
    for (model::TimelineStep& step : *cause.mutable_timeline()->mutable_steps()) {
      KeepWrites(*step.mutable_next());
      for (Event& event : *step.mutable_events()) event.clear_changes();
      for (model::OtherStop& stop : *step.mutable_stops()) KeepWrites(*stop.mutable_next());
    }
  }
  return slim;
}

}  // namespace

std::string PageOf(const Outcome& outcome) {
  constexpr absl::string_view kPage = kPageHtml;
  constexpr absl::string_view kMark = ">DATA<";
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  (void)google::protobuf::util::MessageToJsonString(Slim(outcome), &json, options);
  // Nothing in it may end the element that it stands in.
  json = absl::StrReplaceAll(json, {{"<", "\\u003c"}});
  const size_t at = kPage.find(kMark);
  return absl::StrCat(kPage.substr(0, at + 1), json, kPage.substr(at + kMark.size() - 1));
}

}  // namespace reports
