#include "try/oracles/reference/errors.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"

namespace try_ {
namespace {

using protocol::ErrorLine;
using protocol::Observations;
using protocol::Streak;
using Streaks = google::protobuf::RepeatedPtrField<Streak>;

// The occurrences that make an error repeated.
constexpr uint32_t kRepeats = 3;
// A working controller may meet a routine error in every reconcile. Only a retry loop meets it at
// this many different times without any change in the cluster.
constexpr int kRoutineRepeats = 5;
// A probe for an optional API recurs with every resync. In a retry loop with exponential back-off,
// kRoutineRepeats of them fall within this time.
constexpr absl::Duration kRetryWindow = absl::Seconds(3);
// Just below a common retry period.
constexpr absl::Duration kLastingRefusal = absl::Seconds(59);

Problem ErrorProblem(const std::string& text) {
  return {.kind = Problem::Kind::kError, .text = OneLine(text)};
}

Problem UnservedApiProblem(const std::string& evidence) {
  return ErrorProblem("the controller needs an API that is not served (add its CRD to `crds`): " +
                      evidence);
}

// A change in the cluster may resolve an error. Deleting the object only ends it.
bool IsUnresolved(const Streak& streak) { return streak.end() != Streak::CHANGE; }

bool IsRetryLoop(const Streak& streak) { return streak.times_ns_size() >= kRoutineRepeats; }

bool HasQuickRetries(const Streak& streak) {
  for (int first = 0; first + kRoutineRepeats <= streak.times_ns_size(); ++first) {
    const int64_t span_ns = streak.times_ns(first + kRoutineRepeats - 1) - streak.times_ns(first);
    if (absl::Nanoseconds(span_ns) < kRetryWindow) return true;
  }
  return false;
}

// For an error that a working controller does not meet.
bool KeepsRecurring(const Streaks& streaks) {
  uint32_t total = 0;
  for (const Streak& streak : streaks) {
    total += streak.count();
    if (IsUnresolved(streak) && total >= kRepeats) return true;
  }
  return false;
}

// For a conflict, NotFound or AlreadyExists.
bool IsStuckInRetryLoop(const Streaks& streaks) {
  for (const Streak& streak : streaks) {
    if (IsUnresolved(streak) && IsRetryLoop(streak)) return true;
  }
  return false;
}

// For an API that is not served. A controller that has done some work may be probing for an
// optional API, unless it has retried quickly.
bool IsMoreThanAProbe(const Streaks& streaks) {
  bool has_retried_quickly = false;
  for (const Streak& streak : streaks) {
    has_retried_quickly = has_retried_quickly || HasQuickRetries(streak);
    const bool is_stuck =
        streak.controller_has_worked() ? has_retried_quickly : IsRetryLoop(streak);
    if (IsUnresolved(streak) && is_stuck) return true;
  }
  return false;
}

bool IsLasting(const protocol::LoggedError& error) {
  const ErrorLine::Topic topic = error.first().topic();
  if (topic == ErrorLine::UNSERVED_API) return IsMoreThanAProbe(error.streaks());
  const bool is_routine = topic == ErrorLine::CONFLICT || topic == ErrorLine::EXISTENCE;
  return is_routine ? IsStuckInRetryLoop(error.streaks()) : KeepsRecurring(error.streaks());
}

// Returns whether the silence after the last occurrence is too long for a further retry. A back-off
// doubles its pause, and may add jitter.
bool HasStopped(const Streak& streak) {
  constexpr int64_t kGrowthMax = 4;
  int64_t longest_pause_ns = 0;
  for (int at = 1; at < streak.times_ns_size(); ++at)
    longest_pause_ns = std::max(longest_pause_ns, streak.times_ns(at) - streak.times_ns(at - 1));
  return !IsUnresolved(streak) || streak.quiet_ns() > kGrowthMax * longest_pause_ns;
}

// The rest of a structured line would crowd out its cause. The saved log has all of it.
std::string ShortErrorOf(const ErrorLine& line) {
  constexpr size_t kBytesMax = 300;
  return OneLine(line.cause().empty() ? line.text() : line.cause(), kBytesMax);
}

Problems Panics(const Observations& observed) {
  Problems problems;
  for (const std::string& line : observed.panics()) problems.push_back(PanicProblem(line));
  return problems;
}

Problems LastingLoggedErrors(const Observations& observed) {
  Problems problems;
  for (const protocol::LoggedError& error : observed.logged_errors()) {
    if (!IsLasting(error)) continue;
    const bool has_stopped = absl::c_all_of(error.streaks(), HasStopped);
    problems.push_back(ErrorProblem(
        absl::StrCat("the controller ", has_stopped ? "has repeatedly logged" : "keeps logging",
                     " an error: ", ShortErrorOf(error.first()))));
    problems.back().has_stopped = has_stopped;
    problems.back().line = error.first().text();
  }
  return problems;
}

Problems UnservedApisInRequests(const Observations& observed) {
  Problems problems;
  for (const protocol::UnservedApi& api : observed.unserved_apis()) {
    const bool is_watched_or_written = api.plain_lists().empty();
    if (is_watched_or_written || IsMoreThanAProbe(api.plain_lists()))
      problems.push_back(UnservedApiProblem(api.resource() + " of " + api.group_version()));
  }
  return problems;
}

// A client that finds no kind in discovery makes no request, so only its log shows the API.
Problems UnservedApiInLog(const RunRecord& run) {
  const Observations& observed = run.observations;
  const bool has_failed_with_it = run.end != RunRecord::End::kConverged &&
                                  observed.last_error().topic() == ErrorLine::UNSERVED_API;
  if (has_failed_with_it) return {UnservedApiProblem(observed.last_error().text())};
  if (!observed.failed_watch().empty()) return {UnservedApiProblem(observed.failed_watch())};
  return {};
}

bool CreatesObject(const WriteRecord& write) {
  return write.verb() == "create" && write.subresource().empty();
}

bool HasSucceeded(const WriteRecord& write) {
  constexpr int32_t kFirstError = 400;
  return write.code() != 0 && write.code() < kFirstError;
}

// Returns whether a write has failed in a way that a working controller's writes do not.
bool IsRejected(const WriteRecord& write) {
  constexpr int32_t kLost = 0, kNotFound = 404, kConflict = 409, kTooManyRequests = 429;
  const int32_t code = write.code();
  const bool is_transient = code == kLost || code == kConflict || code == kTooManyRequests;
  const bool object_is_gone = code == kNotFound && !CreatesObject(write);
  return !HasSucceeded(write) && !is_transient && !object_is_gone;
}

// Returns a text that is the same for each retry, such as "Job shop/backup-*".
std::string WrittenObject(const WriteRecord& write) {
  const bool has_generated_name = write.verb() == "create" && !write.generate_name().empty();
  const std::string name = has_generated_name ? write.generate_name() + "*" : write.name();
  return absl::StrCat(write.kind(), " ", JoinPath({write.namespace_(), name, write.subresource()}));
}

// Returns a problem for each object whose writes are repeatedly rejected, and for each Pod that is
// rejected even once, unless a later write succeeds.
Problems RejectedControllerWrites(const RunRecord& run) {
  struct Rejections {
    uint32_t count = 0;
    std::optional<Problem> problem;
  };
  std::map<std::string, Rejections> since_success;
  for (const WriteRecord& write : run.writes) {
    if (write.by() != WriteRecord::CONTROLLER) continue;
    const std::string object = WrittenObject(write);
    if (HasSucceeded(write)) since_success.erase(object);
    if (!IsRejected(write)) continue;
    Rejections& rejections = since_success[object];
    ++rejections.count;
    const bool creates_pod = CreatesObject(write) && write.kind() == "Pod";
    if (rejections.count < kRepeats && !creates_pod) continue;
    rejections.problem = ErrorProblem(
        absl::StrCat("the controller cannot ", write.verb(), " ", object, ": ", write.message()));
  }
  Problems problems;
  for (const auto& [object, rejections] : since_success) {
    if (rejections.problem) problems.push_back(*rejections.problem);
  }
  return problems;
}

std::string BlockedWriteText(const protocol::BlockedWrite& write) {
  const std::string action = absl::StrCat(write.verb(), " ", write.kind(), " ");
  if (write.is_discarded()) {
    return absl::StrCat("the ", write.actor(), "'s request to ", action,
                        JoinPath({write.namespace_(), write.name(), write.subresource()}),
                        " has no effect, so that object cannot proceed; the API server or a "
                        "webhook discards the change");
  }
  return absl::StrCat("the ", write.actor(), " cannot ", action,
                      JoinPath({write.namespace_(), write.name()}), ": ", write.message());
}

// Admission may keep an object on purpose, and the workload's Pods run all the same.
bool IsRefusedCleanup(const protocol::BlockedWrite& write) {
  return !write.is_discarded() &&
         (write.verb() == "delete" || write.actor().ends_with("garbage collector"));
}

// A deletion may end the attempts without resolving their cause.
Problems BlockedClusterWrites(const Observations& observed) {
  Problems problems;
  for (const auto* writes : {&observed.blocked_writes(), &observed.blocked_writes_at_deletion()}) {
    for (const protocol::BlockedWrite& write : *writes) {
      if (!IsRefusedCleanup(write)) problems.push_back(ErrorProblem(BlockedWriteText(write)));
    }
  }
  return problems;
}

}  // namespace

Problem PanicProblem(const std::string& line) {
  return ErrorProblem("the controller panicked: " + line);
}

Problems ErrorsIn(const RunRecord& run) {
  // These come first, because they cause other errors.
  Problems unserved = UnservedApisInRequests(run.observations);
  Append(UnservedApiInLog(run), unserved);
  Problems others = Panics(run.observations);
  Append(LastingLoggedErrors(run.observations), others);
  Append(RejectedControllerWrites(run), others);
  Append(BlockedClusterWrites(run.observations), others);
  Append(LastingRefusals(run.observations), others);
  Problems problems = Sorted(std::move(unserved));
  Append(Sorted(std::move(others)), problems);
  return problems;
}

std::vector<std::string> RefusedCleanups(const Observations& observed) {
  std::vector<std::string> lines;
  for (const protocol::BlockedWrite& write : observed.blocked_writes()) {
    if (IsRefusedCleanup(write)) lines.push_back(OneLine(BlockedWriteText(write)));
  }
  return lines;
}

std::string HotLoopText(const protocol::HotLoop& loop) {
  const WriteRecord& write = loop.write();
  const std::string text = absl::StrCat(
      "it repeats \"", write.verb(), " ", write.kind(), " ",
      JoinPath({write.namespace_(), write.name(), write.subresource()}), "\" without a pause");
  if (!loop.paths().empty()) {
    return OneLine(absl::StrCat(text, ", and ", absl::StrJoin(loop.paths(), ", "),
                                loop.paths_size() == 1 ? " keeps" : " keep", " changing"));
  }
  if (!write.message().empty()) return OneLine(absl::StrCat(text, ", and gets: ", write.message()));
  return write.changed() ? text : text + ", although that changes nothing";
}

Problems LastingRefusals(const Observations& observed) {
  Problems problems;
  for (const protocol::RefusedRequest& refused : observed.refused_requests()) {
    if (absl::Nanoseconds(refused.last_ns() - refused.first_ns()) < kLastingRefusal) continue;
    problems.push_back({.kind = Problem::Kind::kRefusal,
                        .request = refused.request(),
                        .text = OneLine(refused.message())});
  }
  return Sorted(std::move(problems));
}

}  // namespace try_
