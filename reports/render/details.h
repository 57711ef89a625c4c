// Text fragments that the renderers share, so that all formats report the same facts.

#ifndef REPORTS_RENDER_DETAILS_H_
#define REPORTS_RENDER_DETAILS_H_

#include <string>
#include <vector>

#include "reports/result.pb.h"

namespace reports {

// One labelled fact about a cause.
struct Detail {
  std::string label;  // For example "expected". Consecutive details may share a label.
  std::string text;
  bool is_command = false;  // A shell command, which must not be wrapped or escaped.
};

// Returns the non-empty facts about `cause` in display order, without its title and timeline.
std::vector<Detail> DetailsOf(const CauseReport& cause);

// Returns those that tell the story of a gate's violation: the harm, the faults, the line that
// first went wrong, and the commands for the rest.
std::vector<Detail> MainDetailsOf(const CauseReport& cause);

// The notices that a format can leave out, because it shows them in another way.
struct NoticeOptions {
  bool warnings = true;
  bool assumptions = true;
};

// Returns the lines that qualify a verdict, such as "untested: ..." or "note: ...".
std::vector<std::string> NoticesOf(const Result& result, NoticeOptions options = {});

// Returns "covered: 9 of 14 call sites, 3 of 3 steps, 21 of 21 applicable kinds of fault" for a
// campaign of `try` that has --max-runs or untested faults. Otherwise returns "".
std::string CoverageLine(const CampaignReport& campaign);

// Returns the figures as a list: "7 writes, 20 runs".
std::string FiguresText(const google::protobuf::RepeatedPtrField<Figure>& figures);

// Returns, for example, "creates the Job: lifecycle/dispatch/driver.cc:152, CreateJob".
std::string PlaceText(const PlaceReport& place);

// Returns, for example, "sql-runs-once in 12 cases, by job-runs-once".
std::string ExcuseText(const ExcuseReport& excuse);

}  // namespace reports

#endif  // REPORTS_RENDER_DETAILS_H_
