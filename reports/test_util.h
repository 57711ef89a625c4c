// Builds gate reports for tests.

#ifndef REPORTS_TEST_UTIL_H_
#define REPORTS_TEST_UTIL_H_

#include <string>

#include "reports/report.pb.h"

namespace reports {

// Adds a violation of `property` by a write at the source line `source`.
inline ViolationReport& AddViolation(const std::string& property, const std::string& source,
                                     uint32_t faults, ScenarioReport& report) {
  ViolationReport* violation = report.add_violations();
  violation->set_property(property);
  violation->set_faults(faults);
  violation->set_steps(1);
  violation->set_schedule("a schedule");
  engine::TimelineStep* step = violation->mutable_timeline()->add_steps();
  step->set_about("schema/a");
  engine::Event* event = step->add_events();
  event->set_kind(engine::Event::REQUEST);
  event->set_does("creates the Job");
  event->add_writes("job-created");
  event->set_source(source);
  engine::PropertyViolation* broken = step->add_violations();
  broken->set_property(property);
  return *violation;
}

}  // namespace reports

#endif  // REPORTS_TEST_UTIL_H_
