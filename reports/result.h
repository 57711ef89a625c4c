// Builds a Result (result.proto), the one message that every output format is rendered from.

#ifndef REPORTS_RESULT_H_
#define REPORTS_RESULT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/result.pb.h"

namespace reports {

// The format version of Result. Increment it when a field is renamed, removed or changes meaning.
inline constexpr uint32_t kResultVersion = 10;

// The gate's verdicts: all checks passed; a check failed; the search is incomplete.
inline constexpr char kReadable[] = "readable";
inline constexpr char kUnreadable[] = "unreadable";
inline constexpr char kUndecided[] = "undecided";
// The design has known holes (docs/gate/designs.md), and nothing else has failed.
inline constexpr char kHoles[] = "holes";
// No property is violated, but a goal or a coverage target was not reached.
inline constexpr char kUnreached[] = "unreached";
// For the gate as a whole only: readable, but a checked-in file is out of date.
inline constexpr char kStale[] = "stale";
// Likewise: readable, but a convention has changed.
inline constexpr char kChanged[] = "changed";

// The verdicts of a replayed schedule.
inline constexpr char kHolds[] = "holds";
inline constexpr char kViolated[] = "violated";
inline constexpr char kDiverged[] = "diverged";  // The code no longer offers the recorded steps.

// The ScenarioReport.error of a scenario that --time-budget left out.
inline constexpr char kNotStartedInTime[] = "not started within the time limit";

// Values of Result.command.
inline constexpr char kGateCommand[] = "stopgap gate";
inline constexpr char kTryCommand[] = "stopgap try";

// The Check.group of a result of `try` for one workload.
inline constexpr char kControllerGroup[] = "controller";

// The name of the figure that counts the writes of the reference run of `try`.
inline constexpr char kWritesFigure[] = "writes";

// The name of the figure that counts its runs with a fault.
inline constexpr char kRunsFigure[] = "runs";

// The clause for CampaignReport.lacks_evidence.
inline constexpr char kNoEvidence[] = "nothing shows that the workload succeeded";

// Returns an empty result of the current version for a command such as "stopgap try".
Result NewResult(const std::string& command);

// Fills in the empty Shard.checksum in the JSON of a result. Other results are returned unchanged.
std::string WithChecksum(const std::string& json);

// Parses the output of --json. Errors: InvalidArgument if it is malformed or of another version.
absl::StatusOr<Result> ParseResult(const std::string& json);
// The same for a file. Errors: also those of base::ReadFile, and InvalidArgument for a shard with a
// wrong checksum. All name the file.
absl::StatusOr<Result> ReadResult(const std::string& file);

// Sets the verdict of a result of `try`, its name, and the line that explains it.
void SetVerdict(CampaignReport::Verdict verdict, const std::string& headline, Result& result);

// Returns the bugs and warnings of `result`.
std::vector<CauseReport*> FindingsOf(Result& result);

// Appends a named count to `result.figures`.
void AddFigure(const std::string& name, uint64_t value, Result& result);

// Returns a count with a regular English noun: "1 fault", "2 faults".
std::string Plural(uint64_t count, const std::string& noun);

// Returns the first of a cause's places that has a `source`, or an empty one.
PlaceReport FirstPlaceOf(const CauseReport& cause);

// Returns whether the response is AlreadyExists, which an idempotent create expects.
bool HasExpectedError(const engine::Event& event);

// Returns a one-line summary such as "58 of 61 writes and 190 of 206 rules, ...".
std::string CoverageSummary(const CoverageReport& coverage);

// Returns "SUBJECT was: ...; now: ...; if that is intended, edit ...".
std::string ChangeLine(const ChangeReport& change);

// Adds the counts and failures of `part` to `sum`.
void AddWalks(const WalksReport& part, WalksReport& sum);

// ScenarioReport.covers of a search that needed no fault bound.
inline constexpr char kAnyNumberOfFaults[] = "any number of faults";

// Returns the number of regressions with the given verdict, such as kHolds.
size_t CountRegressions(const GateReport& report, const char* verdict);

}  // namespace reports

#endif  // REPORTS_RESULT_H_
