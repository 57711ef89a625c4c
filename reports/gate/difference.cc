#include "reports/gate/difference.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace reports {
namespace {

using engine::Event;
using Events = google::protobuf::RepeatedPtrField<Event>;

bool Same(const Event& a, const Event& b) {
  return a.kind() == b.kind() && a.text() == b.text() && a.response() == b.response() &&
         std::equal(a.writes().begin(), a.writes().end(), b.writes().begin(), b.writes().end()) &&
         std::equal(a.changes().begin(), a.changes().end(), b.changes().begin(), b.changes().end());
}

// Describes event `at`, which may be past the end.
std::string TextOf(const Events& events, int at) {
  if (at >= events.size()) return "does nothing more";
  const Event& event = events[at];
  if (event.kind() == Event::RULE) return absl::StrCat("follows ", event.text());
  if (event.kind() != Event::REQUEST) return event.text();
  return event.does().empty() ? absl::StrCat("requests \"", event.text(), "\"") : event.does();
}

// Describes the field changes that `event` has and `other` lacks.
std::string OwnChanges(const Event& event, const Event& other) {
  std::vector<std::string> own;
  for (const std::string& change : event.changes()) {
    const auto& theirs = other.changes();
    if (std::find(theirs.begin(), theirs.end(), change) == theirs.end()) own.push_back(change);
  }
  return own.empty() ? "without that" : absl::StrCat("with ", absl::StrJoin(own, ", "));
}

// Whether both are one write that changes different fields.
bool IsSameWrite(const Events& other, const Events& mine, int at) {
  return at < other.size() && at < mine.size() && mine[at].kind() == Event::REQUEST &&
         other[at].text() == mine[at].text() && other[at].does() == mine[at].does() &&
         !mine[at].does().empty();
}

PlaceReport PlaceAt(const Event& event) {
  PlaceReport place;
  place.set_what(event.kind() == Event::RULE ? event.text() : event.does());
  place.set_source(event.source());
  place.set_function(event.function());
  return place;
}

// Returns the last rule or write before event `at` that has a source line.
PlaceReport PlaceBefore(const Events& events, int at) {
  for (--at; at >= 0; --at) {
    if (!events[at].source().empty()) return PlaceAt(events[at]);
  }
  return {};
}

std::optional<DifferenceReport> Compare(const Events& other, const Events& mine, int step) {
  const int both = std::min(other.size(), mine.size());
  int at = 0;
  while (at < both && Same(other[at], mine[at])) ++at;
  if (at == both && other.size() == mine.size()) return std::nullopt;
  DifferenceReport difference;
  difference.set_step(static_cast<uint32_t>(step));
  difference.set_same_write(IsSameWrite(other, mine, at));
  if (difference.same_write()) {
    *difference.mutable_both() = PlaceAt(mine[at]);
    difference.set_other(OwnChanges(other[at], mine[at]));
    difference.set_here(OwnChanges(mine[at], other[at]));
  } else {
    *difference.mutable_both() = PlaceBefore(mine, at);
    difference.set_other(TextOf(other, at));
    difference.set_here(TextOf(mine, at));
  }
  difference.set_text(DifferenceText(difference));
  return difference;
}

}  // namespace

std::optional<DifferenceReport> FirstDifference(const engine::Timeline& other,
                                                const engine::Timeline& mine) {
  const int steps = std::min(other.steps_size(), mine.steps_size());
  for (int at = 0; at < steps; ++at) {
    // Different steps cannot be compared.
    if (other.steps(at).step() != mine.steps(at).step()) return std::nullopt;
    auto difference = Compare(other.steps(at).events(), mine.steps(at).events(), at);
    if (difference) return difference;
  }
  // Finally, compare the passes that a restarted process would run.
  if (steps == 0) return std::nullopt;
  const auto& theirs = other.steps(steps - 1).next();
  const auto& ours = mine.steps(steps - 1).next();
  for (int at = 0; at < std::min(theirs.size(), ours.size()); ++at) {
    auto difference = Compare(theirs[at].events(), ours[at].events(), steps);
    if (difference) return difference;
  }
  return std::nullopt;
}

std::string DifferenceText(const DifferenceReport& difference) {
  const PlaceReport& both = difference.both();
  const std::string step = absl::StrCat("step ", difference.step(), ": ");
  const std::string source = both.source().empty() ? "" : absl::StrCat(" (", both.source(), ")");
  if (difference.same_write()) {
    return absl::StrCat(step, both.what(), source, " ", difference.other(), "; this build ",
                        difference.here());
  }
  return absl::StrCat(
      step,
      source.empty() ? "" : absl::StrCat("does the same up to ", both.what(), source, ", then "),
      difference.other(), "; this build ", difference.here());
}

}  // namespace reports
