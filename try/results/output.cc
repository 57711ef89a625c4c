#include "try/results/output.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ranges>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"
#include "reports/render/colour.h"
#include "reports/render/timeline.h"
#include "reports/result.h"
#include "try/faults/lists.h"
#include "try/oracles/checks/pod_history.h"
#include "try/oracles/reference/unreachable.h"
#include "try/results/result.h"
#include "try/results/schedule_file.h"
#include "try/results/shard.h"
#include "try/search/redactor.h"
#include "try/search/timeline.h"
#include "try/state/text.h"

namespace try_ {

Environment Output::Redactor() const { return RedactorOfReports(session_); }

void Output::Warn(const std::string& line) const { base::Warn(Redactor().Redact(line)); }

void Output::WarnOnce(const std::string& line, std::set<std::string>& printed) const {
  const std::string shown = Redactor().Redact(line);
  if (printed.insert(shown).second) base::Warn(shown);
}

void Output::WarnAtLength(const std::string& message) const {
  std::fprintf(stderr, "stopgap: %s\n", reports::Printable(Redactor().Redact(message)).c_str());
}

// A line is redacted first, because shortening it may cut a secret.
void Output::WarnOfEach(const std::string& label, const std::vector<std::string>& lines) const {
  constexpr size_t kListedMax = 3;
  const Environment redactor = Redactor();
  for (size_t at = 0; at < std::min(lines.size(), kListedMax); ++at)
    base::Warn(absl::StrCat(label, ": ", OneLine(redactor.Redact(lines[at]))));
  if (lines.size() > kListedMax)
    base::Warn("and " + reports::Plural(lines.size() - kListedMax, "more " + label));
}

// The command has Stopgap's own path, which must stay as it is.
void Output::WarnOfBug(const std::string& prefix, const RunResult& bug,
                       const std::string& replay) const {
  const RunRequest& request = bug.run->request;
  const std::string line = Redactor().Redact(
      absl::StrCat("found: ", TitleOf(bug.Leading()),
                   FaultsIn(request).empty() ? ", with " : ", when ", Describe(request)));
  base::Warn(
      absl::StrCat(prefix, line, replay.empty() ? "" : "; saved until the report: ", replay));
}

std::string Output::TextOfUnreachable(const protocol::Unreachable& call) const {
  return Redactor().Redact(UnreachableText(call));
}

// Only the host is redacted, because a sample's password is often the word "postgres".
std::string Output::SettingsFor(protocol::Unreachable call) const {
  call.set_host(Redactor().Redact(call.host()));
  return SettingsToReach(call);
}

// Only advice depends on the controller's words, which are those of strerror(3).
void Output::WarnOfTakenPorts(const RunRecord& run) const {
  if (run.end != RunRecord::End::kExited) return;
  const auto is_about_a_taken_port = [](const std::string& line) {
    return absl::StrContains(absl::AsciiStrToLower(line), "address already in use");
  };
  if (absl::c_none_of(run.output, is_about_a_taken_port)) return;
  const auto warn = [](const char* key, uint32_t port) {
    base::Warn(absl::StrCat("the controller cannot listen at port ", port, ", which `", key,
                            "` has; give its metrics and probes other ports"));
  };
  const config::Campaign& campaign = session_.campaign();
  if (campaign.rest_api().has_port()) warn("rest-api", campaign.rest_api().port());
  if (campaign.has_postgres()) warn("postgres", campaign.postgres().port());
}

void Output::WarnOfFailedCalls(const Reference& reference) const {
  constexpr size_t kListedMax = 3;
  if (reference.run == nullptr) return;
  const bool has_worked = reference.status.ok() && reference.success.IsProven();
  std::vector<std::string> stuck;
  for (const protocol::StuckPod& pod : reference.health.stuck_pods) {
    stuck.push_back(absl::StrCat(
        StuckPodText(pod), pod.last_line().empty() ? "" : "; its last line: ", pod.last_line()));
  }
  if (!has_worked || reference.is_inconclusive()) WarnOfEach("stuck Pod", stuck);
  WarnOfTakenPorts(*reference.run);
  const protocol::Observations& observed = reference.run->observations;
  const std::vector<protocol::Unreachable>& calls = reference.health.unreachable;
  for (size_t at = 0; at < std::min(calls.size(), kListedMax); ++at) {
    Warn(UnreachableText(calls[at]));
    if (MayAwaitStuckPod(calls[at], reference.health)) continue;
    base::Warn("to serve that call, the project file needs " + SettingsFor(calls[at]));
  }
  if (calls.size() > kListedMax)
    base::Warn("and " + reports::Plural(calls.size() - kListedMax, "more unreachable server"));
  for (const std::string& call : observed.unanswered_calls())
    Warn("`rest-api` could not answer " + call);
  if (has_worked) return;  // A working controller may expect errors, such as "already exists".
  WarnOfEach("failed call", {observed.failed_calls().begin(), observed.failed_calls().end()});
}

void Output::Print(const std::string& text) const { reports::Print(Redactor().Redact(text)); }

void Output::PrintHistory(const RunResult& run, const std::vector<std::string>& output) const {
  engine::Timeline timeline = TimelineOf(run, session_.snapshots());
  const Environment redactor = Redactor();
  redactor.RedactFields(timeline);
  reports::Print(reports::TimelineText(timeline));
  for (const std::string& line : output) reports::Print("     | " + redactor.Redact(line) + "\n");
  std::puts("");
}

void Output::PrintLog(const RunResult& run) const {
  Print(LogWithSteps(*run.run, session_.snapshots()) + "\n");
}

std::string Output::ProblemOf(const Reference& reference) const {
  std::string message(reference.status.message());
  if (session_.options().is_for_upload && reference.run != nullptr &&
      !reference.run->output.empty())
    absl::StrReplaceAll({{"\n  " + absl::StrJoin(reference.run->output, "\n  "), ""}}, &message);
  return Redactor().Redact(message);
}

std::string Output::LineOfBrokenStep(const Reference& reference) const {
  return Redactor().Redact(LineOf(reference.broken_step.value().differences.at(0)));
}

std::vector<std::string> Output::MissingEvidenceOf(const Reference& reference) const {
  const Environment redactor = Redactor();
  std::vector<std::string> lines;
  for (const std::string& line : MissingEvidence(reference.success))
    lines.push_back(redactor.Redact(line));
  return lines;
}

Texts Output::AssumptionsOf(const Reference& reference) const {
  const config::Campaign& campaign = session_.campaign();
  const RunRecord& run = *reference.run;
  const PodHistory pods(run, session_.snapshots());
  const auto is_real = [&](const auto& field) {
    return absl::c_linear_search(run.observations.real_images(), field.second.text);
  };
  Texts succeeding, running, lines;
  for (const Life& life : pods.lives()) {
    const Object& pod = *life.last;
    if (pod.kind != "Pod" || IsLongRunningPod(pod) || absl::c_any_of(pod.fields, is_real)) continue;
    const auto names_it = [&](const std::string& pattern) {
      return MatchesGlob(pattern, pod.name);
    };
    if (absl::c_any_of(campaign.long_running(), names_it)) {
      running.insert(pod.stem.name);
    } else if (life.HasSucceeded() && !campaign.has_pod_stub()) {
      succeeding.insert(pod.stem.name);
    }
  }
  const Environment redactor = Redactor();
  const auto assume = [&](const Texts& names, const char* behaviour) {
    if (names.empty()) return;
    lines.insert(redactor.Redact(
        absl::StrCat("assumed: the Pods ", absl::StrJoin(names, ", "), " ", behaviour, "\n")));
  };
  assume(succeeding, "succeed by themselves; name any that do not in `long-running`");
  assume(running, "run until they are deleted");
  return lines;
}

reports::CauseReport Output::FindingOf(const SearchView& search, const Cause& cause) const {
  reports::CauseReport finding = DescriptionOf(search, cause, RedactorOf(session_));
  Redactor().RedactFields(finding);
  Summarize(finding);
  return finding;
}

reports::Result Output::ResultOfSearch(const SearchView& search,
                                       const std::vector<std::string>& schedules,
                                       const std::string& input_file) const {
  reports::Result result = ResultOf(search, schedules, input_file, RedactorOf(session_));
  std::vector<std::string> shown;
  for (const reports::CauseReport* finding : reports::FindingsOf(result)) {
    for (const reports::ObjectDiff& object : finding->comparison().state()) {
      for (const auto& field : object.fields())
        shown.append_range(std::array{field.before(), field.after()});
    }
  }
  RedactorOfReports(session_, shown).RedactFields(result);
  return result;
}

// If every request and response is the same as in the recording, so is the finding.
reports::Result Output::ResultOfRepetition(const RunResult& run, const RunRecord& reference,
                                           reports::CauseReport finding) const {
  reports::Result result = reports::NewResult(reports::kTryCommand);
  result.set_revision(base::Revision());
  result.mutable_campaign()->set_virtual_clock(true);
  result.mutable_campaign()->add_limits("reproduced exactly");
  reports::Check& check = *result.add_checks();
  check.set_group(reports::kControllerGroup);
  check.set_name(Describe(run.run->request));
  check.set_status(reports::Check::passed);
  finding.set_number(1);
  if (!finding.logged_error().empty()) finding.set_logged_error(FirstNewError(*run.run, reference));
  if (finding.actual().contains(kLoggedText) && run.run->end == RunRecord::End::kConverged) {
    // The schedule lacks the last output of a Pod that keeps failing.
    for (const protocol::ClusterView& view : run.run->observations.views()) {
      for (const protocol::ObjectView& object : view.objects()) {
        if (object.obstacle().kind() == protocol::Obstacle::CONTAINER_KEEPS_FAILING)
          finding.set_logged_error(object.obstacle().message());
      }
    }
  }
  finding.add_seen_in(check.name());
  *finding.mutable_timeline() = TimelineOf(run, session_.snapshots());
  *result.add_causes() = finding;
  Redactor().RedactFields(result);
  return result;
}

std::string Output::TextOfSchedule(schedule::Schedule schedule) const {
  HideSecrets(Redactor(), *schedule.mutable_run());
  return FormatSchedule(std::move(schedule), environment());
}

schedule::Trigger Output::RegressionOf(const schedule::Trigger& trigger) const {
  schedule::Trigger kept = RedactedTrigger(trigger, session_.campaign());
  kept.set_faults(Redactor().Redact(kept.faults()));
  return kept;
}

std::vector<std::string> Output::WithoutSecrets(std::vector<std::string> texts) const {
  const Environment redactor = Redactor();
  std::erase_if(texts, [&](const std::string& one) { return redactor.Redact(one) != one; });
  return texts;
}

SavedReference Output::Save(const std::string& schedule_dir, const SearchView& search,
                            const std::string& title, ReferenceLog log) const {
  return SaveReference(schedule_dir, search, Redactor(), title, log);
}

}  // namespace try_
