#include "cli/try/result.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/common/command.h"
#include "live/report.h"
#include "live/timeline.h"

namespace cli {
namespace {

constexpr char kMustHold[] =
    "Whatever happens to the controller, all ends where it ends when nothing does.";

reports::CauseReport CauseOf(live::Campaign& campaign, const live::Cause& cause, uint32_t number,
                             const std::string& schedule, const std::string& position) {
  const live::RunResult& simplest = campaign.results()[cause.results[0]];
  reports::CauseReport report;
  report.set_number(number);
  report.set_title(live::TitleOf(cause));
  report.set_property("same-end");
  report.set_must_hold(kMustHold);
  std::vector<std::string> differences;
  for (const live::Difference& difference : simplest.differences) {
    differences.push_back(absl::StrCat(difference.object, " ", live::Describe(difference)));
  }
  report.set_instead(absl::StrJoin(differences, "; "));
  reports::PlaceReport* where = report.add_where();
  where->set_what(simplest.trace->write.empty() ? "the controller" : simplest.trace->write);
  where->set_source(position);
  report.add_needs(live::HowOf(*simplest.trace));
  report.set_faults(simplest.faults);
  for (const size_t index : cause.results) {
    report.add_seen_in(live::HowOf(*campaign.results()[index].trace));
  }
  *report.mutable_timeline() = live::TimelineOf(simplest, campaign.snapshots());
  report.set_steps(static_cast<uint32_t>(report.timeline().steps_size()));
  report.set_schedule_file(schedule);
  report.set_replay(ReplayCommand(schedule));
  return report;
}

// One check for each way that was tried, and which faults it shows.
void AddChecks(const live::Campaign& campaign, const std::vector<uint32_t>& numbers,
               reports::Outcome& outcome) {
  std::map<size_t, std::vector<uint32_t>> faults;
  for (size_t cause = 0; cause < campaign.causes().size(); ++cause) {
    if (numbers[cause] == 0) continue;
    for (const size_t index : campaign.causes()[cause].results)
      faults[index].push_back(numbers[cause]);
  }
  std::map<std::string, int> positions;  // Several runs may come about in one way.
  for (size_t at = 0; at < campaign.results().size(); ++at) {
    const std::string how = live::HowOf(*campaign.results()[at].trace);
    const auto [known, fresh] = positions.emplace(how, outcome.checks_size());
    reports::Check* check = fresh ? outcome.add_checks() : outcome.mutable_checks(known->second);
    check->set_group("controller");
    check->set_name(how);
    if (check->outcome() != "failed")
      check->set_outcome(faults.count(at) > 0 ? "failed" : "passed");
    for (const uint32_t number : faults[at]) check->add_cause(number);
  }
}

}  // namespace

reports::Outcome OutcomeOfTry(live::Campaign& campaign, const std::vector<std::string>& schedules,
                              const std::string& position) {
  reports::Outcome outcome;
  outcome.set_command("stopgap try");
  outcome.set_program(Program());
  std::vector<uint32_t> numbers(campaign.causes().size());
  uint32_t faults = 0;
  for (size_t at = 0; at < campaign.causes().size(); ++at) {
    const live::Cause& cause = campaign.causes()[at];
    if (!cause.IsBug()) continue;
    numbers[at] = ++faults;
    *outcome.add_causes() =
        CauseOf(campaign, cause, faults, at < schedules.size() ? schedules[at] : "", position);
  }
  AddChecks(campaign, numbers, outcome);
  outcome.set_headline(live::VerdictOf(campaign));
  const bool complete = !campaign.was_interrupted() && IsComplete(campaign.exploration().ended) &&
                        campaign.system().errors().empty();
  outcome.set_verdict(faults > 0 ? "faulty" : (complete ? "in order" : "undecided"));
  for (const std::string& broken : campaign.system().errors()) outcome.add_missing(broken);
  if (campaign.was_interrupted()) outcome.add_missing("interrupted before everything was tried");
  for (const auto& [name, count] :
       std::map<std::string, size_t>{{"runs", campaign.results().size()},
                                     {"writes", campaign.system().reference().writes.size()}}) {
    reports::Figure* figure = outcome.add_figures();
    figure->set_name(name);
    figure->set_value(absl::StrCat(count));
  }
  return outcome;
}

}  // namespace cli
