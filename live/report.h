// What a trial found, for people and for machines.

#ifndef LIVE_REPORT_H_
#define LIVE_REPORT_H_

#include <string>
#include <vector>

#include "live/campaign.h"
#include "live/oracles/json.h"

namespace live {

// What is wrong, in a few words.
std::string TitleOf(const Cause& cause);

// What the trial comes to, in a line: "2 faults".
std::string VerdictOf(const Campaign& campaign);

// How a run came about, for people: "the process is killed right after ...".
std::string HowOf(const TraceStep& last);

// What the undisturbed run does and what was tried, then each cause with the command that shows it
// again: `replays` has one for each. It means a trial that is over.
std::string TerminalReport(Campaign& campaign, const std::vector<std::string>& replays);

Json JsonReport(Campaign& campaign, const std::vector<std::string>& replays);

// Each write in its order, and what a stop after it leads to, as a table in Markdown.
std::string WriteTable(Campaign& campaign);

}  // namespace live

#endif  // LIVE_REPORT_H_
