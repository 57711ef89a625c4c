// A model of the runner, the program in a Job's executor container that runs Ptah as a child
// process (docs/lifecycle/overview.md#executor).
//
// The runner sees its Pod spec and its database, and has no API access. It advances one SQL
// statement at a time. A schema Apply has one statement per planned change. A migration Apply has
// these for each file: one that commits a dirty row to the history, the file's own, and one that
// records the file as applied and, if it is transactional, commits it. Other steps can happen
// between any two statements.
//
// See: configure-executor-limits, start-nothing-late, end-the-run-in-time,
// expect-the-approved-sequence, name-the-opened-database, leave-time-for-the-frame.

#ifndef SIM_PTAH_RUNNER_H_
#define SIM_PTAH_RUNNER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "sim/kube/container_process.h"
#include "sim/state/world.h"

namespace sim {

// The runner's settings, parsed from its environment variables (lifecycle/api/runner_contract.h).
// The string views point into the Pod.
struct Instructions {
  absl::string_view operation;
  absl::string_view operation_id;
  int64_t protocol_version = 0;
  absl::string_view coordination_digest;
  absl::string_view engine;
  absl::string_view artifact_reference;
  absl::string_view artifact_digest;
  absl::string_view policy_digest;
  absl::string_view expect_sequence;
  absl::string_view expect_target;
  absl::string_view plan_content_digest;
  int64_t dispatch_not_after_ms = 0;
  int64_t execution_not_after_ms = 0;
  int64_t grace_seconds = 0;
  bool mutating = false;  // Its operation can change the database.
  bool reads = false;     // Its operation reads the database.
};
// Parses the executor container's environment. A missing variable or container leaves the defaults.
Instructions InstructionsOf(const lifecycle::api::Pod& pod);

// Returns the time in milliseconds at which the runner kills its child: executionNotAfter plus two
// thirds of the grace period.
int64_t KillTimeOf(const Instructions& instructions);

// What an executor reports if its URL leads to no database.
inline constexpr char kNoDatabaseMessage[] = "there is no database to open";
// What it reports if it cannot parse its artifact, and if the database rejects a statement.
inline constexpr char kUnparsableMessage[] = "the artifact cannot be parsed";
inline constexpr char kRejectedStatementMessage[] = "the database has rejected a statement";

// Returns the index in Truth::databases of the database that a client would connect to, or -1.
// Matches by Secret, then by coordination digest, then falls back to the only database.
int32_t DatabaseBehind(const World& world, absl::FunctionRef<bool(const std::string&)> uses_secret,
                       absl::string_view coordination_digest);
// The same for the executor of a Pod.
int32_t DatabaseOf(const World& world, const lifecycle::api::Pod& pod,
                   const Instructions& instructions);

// A run with its parsed settings. `pod` and `database` are as of container start. Valid until the
// run is modified.
struct RunView {
  const World& world;
  const PodRun& run;
  const lifecycle::api::Pod& pod;
  Instructions instructions;
  int32_t database;
};
// Returns the view of `run`. Aborts if `run.pod` is null.
RunView ViewOf(const World& world, const PodRun& run);

// Returns what the artifact that the run fetches holds.
Content ContentOfRun(const RunView& view);
// Returns the name of the Secret from which the executor takes its database's URL, or "".
std::string SecretOfRun(const RunView& view);

// Returns the number of statements that the child will still execute unless interrupted. 0 for
// read-only and refused runs.
int32_t StatementsLeft(const RunView& view);

// Returns true if a lasting failure keeps the run from doing any of its work.
bool FailsForGood(const RunView& view);

// Returns true if a mutating run's child is running, or would start now (sim/ptah/refusal.h).
bool WillRun(const RunView& view);

// Returns one empty FileEffect for each file that the Pod is configured to apply.
std::vector<FileEffect> IntendedEffect(const World& world, const lifecycle::api::Pod& pod,
                                       const Instructions& instructions);

// Starts the child if necessary and executes `statements` statements, at most StatementsLeft().
// Commits update the database and the operation's ground truth.
void RunStatements(World& world, const std::string& pod_uid, int32_t statements);

// Returns the statement that a running child would send next. Requires that one is left.
Statement NextStatement(const RunView& view);

// Returns true if the statement takes effect as soon as it has ended, without a later COMMIT.
bool Commits(const Database& database, const Statement& statement);

// Records that the operation writes to Truth::databases[`database`], also in the runs that it
// overtakes there.
void NoteWriter(World& world, int32_t database, const std::string& operation_id);

// Executes one statement of the operation in Truth::databases[`database`].
void Execute(World& world, int32_t database, const std::string& operation_id,
             const Statement& statement);

// Makes Truth::unseen visible in its database, and forgets it.
void RevealUnseenSql(World& world);

// The runner's output. The frame is the result record that it prints to its log.
struct RunReport {
  lifecycle::api::FramePayload frame;
  std::optional<lifecycle::api::TerminationSummary> summary;  // frame_digest is not set yet.
  int32_t exit_code = 0;
  bool did_all = false;  // The child completed all its work.
};
// Returns the report that the runner would write if it exited now for `cause`.
RunReport ReportOf(const RunView& view, ExitCause cause);
// Serialize the report as the container's log and as its termination message. SummaryText requires
// `report.summary` to be set.
std::string FrameText(const RunReport& report);
std::string SummaryText(const RunReport& report);

}  // namespace sim

#endif  // SIM_PTAH_RUNNER_H_
