#include "reports/tables/design_page.h"

#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/passes/writes.h"

namespace reports {
namespace {

WriteSection SectionOfFamily(const std::string& family, const GateReport& report) {
  std::set<std::string> stopped;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const WindowReport& window : scenario.windows()) {
      if (window.family() == family) stopped.insert(window.write());
    }
  }
  WriteSection section;
  section.set_heading(absl::StrCat("Writes of a ", family));
  for (const model::Write write : model::AllWrites()) {
    const model::WriteInfo& info = model::InfoOf(write);
    if (!stopped.contains(std::string(info.name))) continue;
    WriteRow& row = *section.add_row();
    row.add_write(std::string(info.name));
    row.set_family(family);
    row.set_name(std::string(info.title));
    row.set_records(absl::StrCat("The pass ", info.does, "."));
    // Published() stores the counts in these.
    row.add_before();
    row.add_after();
  }
  return section;
}

void AddViolatedProperties(const GateReport& report, WritesPage& page) {
  std::map<std::string, std::vector<std::string>> scenarios;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const ViolationReport& violation : scenario.violations()) {
      scenarios[violation.property()].push_back(scenario.scenario());
    }
  }
  for (const auto& [property, names] : scenarios) {
    page.add_limit(absl::StrCat("Not admitted: `", property, "` is violated in ",
                                absl::StrJoin(names, ", "), "."));
  }
}

}  // namespace

WritesPage PageOfDesign(const std::string& design, const WritesPage& current,
                        const GateReport& report) {
  WritesPage page;
  page.set_title(absl::StrCat(current.title(), ": the ", design, " design"));
  page.set_introduction(absl::StrCat(
      "This page lists the writes that the explored scenarios reach under `--design ", design,
      "`, and how the next pass continues after a stop at each. `docs/gate/designs.md` describes "
      "the design."));
  for (const AdmittedWindowReport& window : report.admitted()) {
    page.add_limit(absl::StrCat("Admitted window `", window.name(), "`: ", window.text()));
  }
  AddViolatedProperties(report, page);
  page.mutable_limit()->MergeFrom(current.limit());
  for (const char* family : {"schema", "migration"}) {
    WriteSection section = SectionOfFamily(family, report);
    if (!section.row().empty()) *page.add_section() = std::move(section);
  }
  return page;
}

}  // namespace reports
