#include "try/search/session.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "try/config/campaign.h"
#include "try/oracles/rules/rules.h"
#include "try/search/selectors.h"
#include "try/search/timeline.h"

namespace try_ {

namespace {

// An expectation is evaluated at a convergence point, and none precedes a step with `when`.
absl::Status CheckExpectationsAreReached(const config::Campaign& campaign) {
  for (const auto& [before, step] : campaign.steps() | std::views::pairwise) {
    if (before.has_expect() && step.has_when())
      return absl::InvalidArgumentError("a step with `when` cannot follow `expect`, which waits");
  }
  const std::vector<config::Step> steps = config::ChangesOf(campaign);
  const auto final_deletions =
      std::ranges::find_if_not(steps | std::views::reverse, &config::Step::has_delete_).base();
  if (campaign.expect().empty() || final_deletions == steps.end() || !final_deletions->has_when())
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the key `expect` applies before the final deletions, but their `when` does not wait for "
      "that; use an `expect` step after them");
}

}  // namespace

void QuotedRuns::Add(const RunResult& result) {
  last = result.run;
  if (!result.differences.empty()) differing.push_back(last);
  for (const Difference& one : result.differences) {
    if (one.kind == CheckKind::kField) values.insert({one.expected, one.found});
  }
}

Session::Session(SearchOptions options)
    : options_(std::move(options)),
      snapshots_(options_.pool.directory),
      pool_(PoolOptions()),
      judging_runner_(pool_, {.is_out_of_time = [this] { return listener().IsOutOfTime(); },
                              .before_new_run =
                                  [this] {
                                    if (!activity_.suspicion.empty())
                                      listener().OnSuspicion(*this, activity_.suspicion);
                                  }}) {}

WorkerPoolOptions Session::PoolOptions() {
  WorkerPoolOptions pool = options_.pool;
  PrepareSelectors(pool.open);
  pool.on_progress = [this] { listener().OnProgress(*this); };
  return pool;
}

absl::Status Session::Open() {
  for (const config::Rule& rule : campaign().rules()) {
    const bool has_id = !rule.match().id().empty();
    if (has_id && ActionOf(rule) != Action::kIgnore) {
      return absl::InvalidArgumentError(
          absl::StrCat("the rule with the reason ", rule.reason(),
                       " has an `id`, which needs the action `ignore`"));
    }
    if (!has_id && rule.match().check().empty() && rule.match().field().empty()) {
      return absl::InvalidArgumentError(absl::StrCat("the rule with the reason ", rule.reason(),
                                                     " needs `check` or `field` in its match"));
    }
  }
  const auto upgrades = std::ranges::count_if(campaign().steps(), &config::Step::has_upgrade);
  if (upgrades > 0 && !campaign().has_upgrade_from())
    return absl::InvalidArgumentError("a step with `upgrade` needs `upgrade-from`");
  if (upgrades > 1) return absl::InvalidArgumentError("only one step can have `upgrade`");
  RETURN_IF_ERROR(CheckExpectationsAreReached(campaign()));
  ASSIGN_OR_RETURN(opened_, pool_.Open());
  return absl::OkStatus();
}

bool Session::was_interrupted() const {
  return options_.pool.interrupted != nullptr && *options_.pool.interrupted != 0;
}

std::string InstallationOf(config::Campaign campaign) {
  campaign.clear_name();
  campaign.clear_steps();
  return campaign.ShortDebugString();
}

PlannerOptions PlannerOptionsOf(const Session& session) {
  PlannerOptions plan = {
      .thorough = session.campaign().thorough(),
      .faults = {session.campaign().faults().begin(), session.campaign().faults().end()},
      .can_run_twice = session.opened().isolated(),
      .upgrade =
          session.campaign().has_upgrade_from() && !config::HasUpgradeStep(session.campaign()),
      .has_images = !session.campaign().images().empty(),
      .has_virtual_clock = session.opened().virtual_clock()};
  if (session.options().derives_edits) plan.edits.assign_range(session.opened().edits());
  for (const config::Step& step : config::ChangesOf(session.campaign())) {
    if (std::ssize(plan.workload) + 1 == session.pool().first_omitted_step()) break;
    if (step.has_run()) plan.client_steps.insert(plan.workload.size());
    plan.workload.push_back(config::LabelOf(step));
  }
  return plan;
}

std::string Approximately(int64_t ms) {
  const absl::Duration unit = ms > 120'000 ? absl::Minutes(1) : absl::Seconds(1);
  return absl::FormatDuration(absl::Ceil(absl::Milliseconds(std::max<int64_t>(ms, 1)), unit));
}

int64_t RemainingMs(Session& session) {
  const Activity& now = session.activity();
  if (now.runs_queued == 0) return 0;
  const size_t judging = now.runs_before_check ? session.judging_runner().runs_left() : 0;
  return session.pool().EstimateMs(now.runs_queued + now.extra_runs + judging);
}

std::string ProgressOf(Session& session, int64_t others_ms) {
  const Activity& now = session.activity();
  if (session.opened().snapshot().empty())
    return "starting the API server and installing the objects";
  std::string text;
  if (now.phase == Activity::Phase::kSavedTriggers) {
    text = absl::StrCat("replaying the saved triggers; run ", session.pool().runs_done() + 1);
  } else if (now.phase == Activity::Phase::kReference) {
    text = absl::StrCat("executing reference run ", session.pool().runs_done() + 1);
    // Loading a snapshot at a time that varies must not affect the names that later runs learn.
    const RunRecord* run = session.pool().runs_done() == 0 ? session.pool().current() : nullptr;
    if (run != nullptr && !run->writes.empty()) {
      absl::StrAppend(&text, "; write ", run->writes.size(), " is \"",
                      LabelWithName(*run, run->writes.size() - 1, session.snapshots()), "\"");
    }
  } else if (now.runs_queued == 0) {
    text = "checking the findings";
  } else {
    text = absl::StrCat(now.runs_done, " of ", now.runs_done + now.runs_queued, " runs, about ",
                        Approximately(RemainingMs(session)), " left");
    if (others_ms > 0)
      absl::StrAppend(&text, " (", Approximately(RemainingMs(session) + others_ms), " in all)");
  }
  if (now.runs_before_check) {
    absl::StrAppend(&text, "; further run ",
                    session.pool().runs_done() - *now.runs_before_check + 1,
                    " to judge a difference");
  }
  constexpr int64_t kSlowRunMs = 10'000;
  if (const int64_t run_ms = session.pool().LongestRunMs(); run_ms >= kSlowRunMs)
    absl::StrAppend(&text, "; this run has taken ", Approximately(run_ms));
  return text;
}

}  // namespace try_
