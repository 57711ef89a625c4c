#include "reports/render/details.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/result.h"

namespace reports {
namespace {

// Returns "3 scenarios: schema-always, ...".
std::string ScenarioList(const CauseReport& cause) {
  constexpr int kNamesMax = 4;
  const auto& names = cause.seen_in();
  const int shown = std::min(names.size(), kNamesMax);
  return absl::StrCat(Plural(names.size(), "scenario"), ": ",
                      absl::StrJoin(names.begin(), names.begin() + shown, ", "),
                      shown < names.size() ? ", ..." : "");
}

// Longer lists of masked fields and untested faults are summarized.
constexpr int kListedMax = 12;
constexpr char kWholeList[] = "; --json and --html list them all";

// In a long list, counts the fields that are masked for the same reason by their objects' kind.
void AddMasked(const Result& result, std::vector<std::string>& lines) {
  std::map<std::string, std::vector<const MaskedField*>> by_reason;
  for (const MaskedField& masked : result.masked_fields())
    by_reason[masked.reason()].push_back(&masked);
  constexpr size_t kFew = 3;
  for (const auto& [reason, fields] : by_reason) {
    std::map<std::string, int> kinds;
    for (const MaskedField* masked : fields) {
      if (result.masked_fields_size() > kListedMax && fields.size() > kFew) {
        ++kinds[masked->kind()];
        continue;
      }
      lines.push_back(absl::StrCat("masked: ", masked->object(), masked->field().empty() ? "" : " ",
                                   masked->field(), " (", masked->reason(), ")"));
    }
    if (kinds.empty()) continue;
    const auto count = [](std::string* text, const auto& kind) {
      absl::StrAppend(text, kind.second, " in ", kind.first);
    };
    lines.push_back(absl::StrCat("masked: ", fields.size(), " fields (", reason,
                                 "): ", absl::StrJoin(kinds, ", ", count), kWholeList));
  }
}

// The faults of an accepted bug may fill several lines, and its start suffices to find the rule.
std::string StartOfMatch(const std::string& match) {
  constexpr size_t kBytesMax = 100;
  if (match.size() <= kBytesMax) return match;
  return match.substr(0, match.rfind(' ', kBytesMax)) + " ...";
}

// Counts the planned runs that met an obstacle, by their kind of fault and that obstacle.
void AddImpossible(const Result& result, std::vector<std::string>& lines) {
  std::map<std::string, std::map<std::string, uint64_t>> counts;
  for (const Check& check : result.checks()) {
    const bool is_impossible = check.untested() && check.status() == Check::skipped;
    if (is_impossible) ++counts[check.fault()][check.message()];
  }
  for (const auto& [fault, obstacles] : counts) {
    for (const auto& [obstacle, count] : obstacles) {
      lines.push_back(
          absl::StrCat("not injected: ", fault, ", in ", Plural(count, "run"), ": ", obstacle));
    }
  }
}

void AddCoverage(const CampaignReport& campaign, std::vector<std::string>& lines) {
  const std::string summary = CoverageLine(campaign);
  if (summary.empty()) return;
  lines.push_back(summary);
  for (const auto* figures : {&campaign.call_sites(), &campaign.steps()}) {
    for (const Figure& one : *figures) {
      if (one.value() == 0) lines.push_back("not covered: " + one.name());
    }
  }
}

}  // namespace

std::vector<Detail> DetailsOf(const CauseReport& cause) {
  std::vector<Detail> details;
  const auto add = [&](const char* label, const std::string& text, bool is_command = false) {
    if (!text.empty()) details.push_back({label, text, is_command});
  };
  add("harm", cause.harm());
  add("expected", cause.expected());
  if (cause.actual() + "." != cause.title()) add("actual", cause.actual());
  constexpr int kDifferencesMax = 8;
  // The title and `actual` describe the first difference.
  for (int at = cause.actual().empty() ? 0 : 1;
       at < std::min(cause.differences_size(), kDifferencesMax); ++at) {
    add("actual", cause.differences(at).text());
  }
  if (cause.differences_size() > kDifferencesMax) {
    add("actual", absl::StrCat("and ", cause.differences_size() - kDifferencesMax, " more"));
  }
  add("first sign", cause.first_sign());
  for (const PlaceReport& place : cause.where()) {
    add("where", PlaceText(place));
    for (const std::string& caller : place.callers()) add("where", "called from " + caller);
  }
  add("faults",
      cause.injected_faults().empty() ? "none" : absl::StrJoin(cause.injected_faults(), "; then "));
  for (const std::string& trigger : cause.other_triggers()) add("also when", trigger);
  add("logged", cause.logged_error());
  for (const std::string& question : cause.questions()) add("question", question);
  add("workloads", absl::StrJoin(cause.workloads(), ", "));
  add("risk", cause.risk());
  if (!cause.scenario().empty()) add("seen in", ScenarioList(cause));
  add(cause.id().empty() ? "also fails" : "elsewhere",
      absl::StrJoin(cause.also_violates(), cause.id().empty() ? ", " : "; "));
  for (const CauseReport::OtherHarm& harm : cause.other_harms())
    add("also saved", harm.schedule_file(), /*is_command=*/true);
  add("id", cause.id());
  if (!cause.rules_file().empty()) {
    const bool is_bug = cause.severity() == CauseReport::error;  // --accept leaves warnings.
    add("to accept",
        absl::StrCat(is_bug ? "pass --accept REASON, or " : "", "copy the rule in ",
                     cause.rules_file()),
        /*is_command=*/true);
  }
  add("replay", cause.replay(), /*is_command=*/true);
  add("blame", cause.blame(), /*is_command=*/true);
  if (!cause.saved_file().empty()) add("objects", cause.saved_file(0), /*is_command=*/true);
  add("explain", cause.explain(), /*is_command=*/true);
  return details;
}

std::vector<Detail> MainDetailsOf(const CauseReport& cause) {
  constexpr int kPlacesMax = 3;
  std::vector<Detail> details;
  const auto add = [&](const char* label, const std::string& text, bool is_command = false) {
    if (!text.empty()) details.push_back({label, text, is_command});
  };
  add("harm", cause.harm());
  add("risk", cause.risk());
  if (cause.level() != "guarantee") {
    add("expected", cause.expected());
    if (cause.actual() + "." != cause.title()) add("actual", cause.actual());
  }
  const auto& faults = cause.injected_faults();
  if (faults.empty()) add("faults", "none are needed");
  for (int at = 0; at < faults.size(); ++at) add("faults", (at > 0 ? "then " : "") + faults[at]);
  add("first sign", cause.first_sign());
  for (int at = 0; at < std::min(cause.where_size(), kPlacesMax); ++at)
    add("where", PlaceText(cause.where(at)));
  add("seen in", ScenarioList(cause));
  add("replay", cause.replay(), /*is_command=*/true);
  add("blame", cause.blame(), /*is_command=*/true);
  add("explain", cause.explain(), /*is_command=*/true);
  return details;
}

std::string CoverageLine(const CampaignReport& campaign) {
  if (campaign.planned_runs() == 0 && campaign.untested().empty()) return "";
  const auto share = [](const auto& figures, const char* noun) {
    const auto covered = std::count_if(figures.begin(), figures.end(),
                                       [](const Figure& one) { return one.value() > 0; });
    return absl::StrCat(covered, " of ", Plural(figures.size(), noun));
  };
  const std::string call_sites =
      campaign.call_sites().empty() ? "" : share(campaign.call_sites(), "call site") + ", ";
  return absl::StrCat("covered: ", call_sites, share(campaign.steps(), "step"), ", ",
                      share(campaign.fault_kinds(), "applicable kind"), " of fault");
}

std::vector<std::string> NoticesOf(const Result& result, NoticeOptions options) {
  std::vector<std::string> lines;
  if (const CampaignReport& campaign = result.campaign(); !campaign.writes().empty()) {
    const std::string& account = campaign.service_account();
    lines.push_back(absl::StrCat(
        "sandbox: ", campaign.virtual_clock() ? "virtual" : "real", " time; ",
        account.empty() ? "no RBAC restrictions" : "RBAC of ServiceAccount " + account));
  }
  for (const std::string& line : result.campaign().conditions()) {
    lines.push_back("condition: " + line);
  }
  AddMasked(result, lines);
  for (const std::string& line : result.campaign().unplanned())
    lines.push_back("not planned: " + line);
  AddCoverage(result.campaign(), lines);
  AddImpossible(result, lines);
  const auto& untested = result.campaign().untested();
  for (int at = 0; at < std::min(untested.size(), kListedMax); ++at)
    lines.push_back("untested: " + untested[at]);
  if (untested.size() > kListedMax) {
    lines.push_back(absl::StrCat("untested: ", untested.size() - kListedMax, " more", kWholeList));
  }
  for (const CauseReport& cause : result.warnings()) {
    if (!options.warnings) break;
    lines.push_back("warning: " +
                    (cause.differences().empty() ? cause.title() : cause.differences(0).text()));
  }
  for (const Figure& rule : result.campaign().forgiven())
    lines.push_back(absl::StrCat("forgiven in ", Plural(rule.value(), "run"), ": ", rule.name()));
  for (const RuleUse& rule : result.rules()) {
    lines.push_back(
        rule.runs() == 0
            ? absl::StrCat("unused rule: ", rule.reason(), " ", StartOfMatch(rule.match()))
            : absl::StrCat("rule used in ", Plural(rule.runs(), "run"), ": ", rule.reason()));
  }
  for (const std::string& note : result.notes()) lines.push_back("note: " + note);
  for (const AssumptionReport& one : result.assumptions()) {
    if (!options.assumptions) break;
    lines.push_back(absl::StrCat("assumption ", one.name(), one.dropped() ? " (DROPPED): " : ": ",
                                 one.statement()));
    for (const ExcuseReport& excuse : result.gate().excused()) {
      if (excuse.assumption() == one.name()) lines.push_back("excused: " + ExcuseText(excuse));
    }
  }
  return lines;
}

std::string ExcuseText(const ExcuseReport& excuse) {
  return absl::StrCat(excuse.property(), " in ", Plural(excuse.cases(), "case"), ", by ",
                      excuse.assumption());
}

std::string FiguresText(const google::protobuf::RepeatedPtrField<Figure>& figures) {
  return absl::StrJoin(figures, ", ", [](std::string* text, const Figure& figure) {
    absl::StrAppend(text, figure.value(), " ", figure.name());
  });
}

std::string PlaceText(const PlaceReport& place) {
  if (place.source().empty()) return place.what();
  return absl::StrCat(place.what(), ": ", place.source(),
                      place.function().empty() ? "" : absl::StrCat(", ", place.function()));
}

}  // namespace reports
