#include "model/samples/what_if.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/dispatch/fence.h"
#include "model/passes/operator_calls.h"
#include "model/passes/pass.h"
#include "model/passes/polls.h"
#include "model/samples/edited_state.h"
#include "model/scenarios/scenario.pb.h"
#include "sim/users/administrator.h"

namespace model::samples {
namespace {

namespace api = lifecycle::api;

using Words = std::pair<std::string, std::string>;

// Splits at the first occurrence of `separator`.
Words SplitOnce(absl::string_view text, const char* separator = " ") {
  return absl::StrSplit(text, absl::MaxSplits(separator, 1));
}

absl::Status Wrong(absl::string_view why) { return absl::FailedPreconditionError(why); }

absl::StatusOr<int64_t> NumberIn(const std::string& text) {
  int64_t number = 0;
  if (!absl::SimpleAtoi(text, &number)) return Wrong(absl::StrCat("\"", text, "\" is no number"));
  return number;
}

// Returns one script for each alternative. All groups "<a|b>" advance together, and "<>" repeats
// the first.
absl::StatusOr<std::vector<std::string>> AlternativesOf(absl::string_view script) {
  const std::vector<std::string> parts = absl::StrSplit(script, absl::ByAnyChar("<>"));
  if (parts.size() == 1) return parts;
  const std::vector<std::string> first = absl::StrSplit(parts[1], '|');
  std::vector<std::string> scripts(first.size());
  for (size_t at = 0; at < parts.size(); ++at) {
    std::vector<std::string> group(first.size(), parts[at]);
    if (at % 2 == 1) group = absl::StrSplit(parts[parts[at].empty() ? 1 : at], '|');
    if (group.size() != first.size()) return Wrong("the groups of alternatives differ in size");
    for (size_t one = 0; one < group.size(); ++one) scripts[one] += group[one];
  }
  return scripts;
}

// Whether a failed expectation pins only a detail. An empty `expected` or `found` means absent.
bool IsDetail(const std::string& path, const std::string& expected, const std::string& found) {
  if (path == "warnings") return true;
  if (found.empty()) return false;
  if (path == "requeue") {  // Unless it has become a hot loop, or is later by more than a poll.
    const int64_t found_ms = std::stoll(found) * (absl::EndsWith(found, "ms") ? 1 : 1000);
    const absl::StatusOr<int64_t> seconds = NumberIn(expected);
    const bool is_hot = found_ms < kPollResolutionMs && expected != "0";
    return !is_hot && (!seconds.ok() || found_ms <= 1000 * *seconds + kPollMaxMs);
  }
  if (path == "writes") {  // Only their order and number.
    using Kinds = std::set<std::string>;
    const Kinds was = absl::StrSplit(expected, ", ");
    const Kinds now = absl::StrSplit(found, ", ");
    return was == now;
  }
  if (absl::EndsWith(path, ".message")) return expected.empty();
  return absl::EndsWith(path, ".reason") || path == "status.next_reconciliation_time_ms" ||
         path == "claim.retry_not_before_ms" || path == "job.spec.ttl_seconds_after_finished";
}

// Returns a field of `timing` in seconds. `name` is without the unit.
absl::StatusOr<int64_t> SecondsOf(const api::Timing& timing, const std::string& name) {
  const std::map<std::string, int64_t> milliseconds = {
      {"supervision_poll", timing.supervision_poll_ms},
      {"contention_max", timing.contention_max_ms},
      {"create_window", timing.create_window_ms},
      {"pod_visible_window", timing.pod_visible_window_ms},
      {"pod_visible_poll", timing.pod_visible_poll_ms},
      {"frame_window", timing.frame_window_ms},
      {"frame_poll", timing.frame_poll_ms},
      {"log_loss_window", timing.log_loss_window_ms},
      {"log_retry", timing.log_retry_ms},
      {"cleanup_ttl", 1000 * timing.cleanup_ttl_seconds}};
  if (!milliseconds.contains(name)) return Wrong("scripts know no timing named " + name);
  return milliseconds.at(name) / 1000;
}

class Script {
 public:
  Script(const WhatIfs::Options& options, const EditedState& start, const std::string& rule,
         Fields& found)
      : options_(options), start_(start), rule_(rule), found_(found), state_(start) {
    state_.intercept = [this](const std::string& request) { return Intercept(request); };
  }

  // Runs statements until one fails. The error names it. A changed detail is noted, and is no
  // failure.
  absl::Status Run(absl::string_view script) {
    for (const absl::string_view one : absl::StrSplit(script, "; ", absl::SkipWhitespace())) {
      const absl::Status status = RunStatement(std::string(one));
      if (!status.ok()) return Wrong(absl::StrCat("`", one, "`: ", status.message()));
    }
    return absl::OkStatus();
  }

 private:
  // A statement that runs before a request. `request` may end in the number of the occurrence.
  struct Hook {
    std::string request;
    std::string statement;
  };

  absl::Status RunStatement(const std::string& statement) {
    for (const Scenario::Shorthand& shorthand : options_.scenario.shorthand()) {
      if (shorthand.name() == statement) return RunShorthand(shorthand.script());
    }
    const auto [word, rest] = SplitOnce(statement);
    const auto [head, body] = SplitOnce(rest, ": ");
    if (word == "on") {
      hooks_.push_back({head, body});
      return absl::OkStatus();
    }
    if (word == "times") {
      ASSIGN_OR_RETURN(const int64_t count, NumberIn(head));
      for (int64_t at = 0; at < count; ++at)
        RETURN_IF_ERROR(RunStatement(absl::StrReplaceAll(body, {{"$(i)", absl::StrCat(at)}})));
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(const std::string expanded, Expand(statement));
    return std::apply([&](auto... words) { return RunExpanded(words...); }, SplitOnce(expanded));
  }

  absl::Status RunShorthand(const std::string& script) {
    constexpr int kDepthMax = 8;
    if (++depth_ > kDepthMax) return Wrong("the shorthands are recursive");
    const absl::Status status = Run(script);
    --depth_;
    return status;
  }

  absl::Status RunExpanded(const std::string& word, const std::string& rest) {
    const auto [second, value] = SplitOnce(rest);
    if (word == "pass" || word == "start") return Expect(RunManager(word), rest == "fails");
    if (word == "admit" || word == "deny") return Expect(Review(rest), word == "deny");
    if (word == "reseal") return state_.Reseal();
    if (word == "wait") {
      ASSIGN_OR_RETURN(const int64_t seconds, NumberIn(rest));
      state_.now_ms += 1000 * seconds;
      return absl::OkStatus();
    }
    if (word == "fail") {
      ASSIGN_OR_RETURN(const int64_t code, NumberIn(second));
      const auto [reason, message] = SplitOnce(value);
      response_ = api::ToStatus({static_cast<int>(code), reason, message});
      return absl::OkStatus();
    }
    if (word == "deploy") return Deploy(rest);
    if (word == "clear") return state_.Edit(rest, FieldEdit::kClear, "");
    if (word == "change") return state_.Edit(rest, FieldEdit::kChange, "");
    if (word == "extend") return state_.Edit(second, FieldEdit::kExtend, value);
    if (word == "has" || word == "no") return Check(rest, word, "");
    if (second == "=") return state_.Edit(word, FieldEdit::kSet, value);
    if (second == "+=") return state_.Edit(word, FieldEdit::kAppend, value);
    if (second == "==" || second == "!=" || second == "~") return Check(word, second, value);
    return Wrong("unknown statement");
  }

  absl::Status Check(const std::string& path, const std::string& test, const std::string& value) {
    ASSIGN_OR_RETURN(const std::optional<std::string> found, state_.Get(path));
    const bool holds = test == "no"   ? !found
                       : test == "==" ? found == value
                       : test == "!=" ? found && found != value
                                      : found && absl::StrContains(*found, value);
    constexpr size_t kShownMax = 160;
    if (holds) return absl::OkStatus();
    const std::string shown = found.value_or("").substr(0, kShownMax);
    if (!IsDetail(path, value, found.value_or("")))
      return Wrong("it is " + (found ? shown : "absent"));
    const std::map<std::string, const char*> phrases = {
        {"==", ""}, {"!=", "not "}, {"~", "contains "}, {"has", "present"}, {"no", ""}};
    found_.Add({.subject = absl::StrCat("`", path, "` under the rule ", rule_),
                .was = absl::StrCat(phrases.at(test), value.substr(0, kShownMax)),
                .now = shown,
                .edit = absl::StrCat(options_.scenario_path, ": the what-if of ", rule_)});
    return absl::OkStatus();
  }

  // Replaces each "$(...)" with its value, from the inside out.
  absl::StatusOr<std::string> Expand(std::string text) const {
    for (size_t at = text.rfind("$("); at != std::string::npos;
         at = at == 0 ? std::string::npos : text.rfind("$(", at - 1)) {
      const size_t size = text.find(')', at) - at;
      ASSIGN_OR_RETURN(const std::string value, Evaluate(text.substr(at + 2, size - 2)));
      text.replace(at, size + 1, value);
    }
    return text;
  }

  absl::StatusOr<std::string> Evaluate(const std::string& expression) const {
    const auto [word, rest] = SplitOnce(expression);
    if (word == "digest") return api::DigestOf(rest);
    if (word == "timing") {
      const auto [name, offset] = SplitOnce(rest);
      ASSIGN_OR_RETURN(const int64_t seconds, SecondsOf(options_.timing, name));
      ASSIGN_OR_RETURN(const int64_t added, NumberIn(offset.empty() ? "0" : offset));
      return absl::StrCat(seconds + added);
    }
    if (word == "repeat") {
      ASSIGN_OR_RETURN(const int64_t count, NumberIn(SplitOnce(rest).first));
      return std::string(std::max<int64_t>(count, 0), rest.back());
    }
    if (word == "left") {
      const auto [path, offset] = SplitOnce(rest);
      ASSIGN_OR_RETURN(const std::optional<std::string> deadline, state_.Get(path));
      ASSIGN_OR_RETURN(const int64_t deadline_ms, NumberIn(deadline.value_or("0")));
      ASSIGN_OR_RETURN(const int64_t added, NumberIn(offset.empty() ? "0" : offset));
      if (deadline_ms <= state_.now_ms) return Wrong(path + " is not in the future");
      return absl::StrCat((deadline_ms - state_.now_ms + 999) / 1000 + added);
    }
    const auto [path, offset] = SplitOnce(word == "was" ? rest : expression);
    const EditedState& state = word == "was" ? start_ : state_;
    std::optional<std::string> value = absl::StrCat(state.now_ms);
    if (path != "now") {
      ASSIGN_OR_RETURN(value, state.Get(path));
    }
    if (!value) return Wrong(path + " is absent");
    if (offset.empty()) return *value;
    ASSIGN_OR_RETURN(const int64_t time_ms, NumberIn(*value));
    ASSIGN_OR_RETURN(const int64_t seconds, NumberIn(offset));
    return absl::StrCat(time_ms + 1000 * seconds);
  }

  absl::Status Expect(const absl::Status& result, bool failure) {
    RETURN_IF_ERROR(hook_error_);
    state_.texts["error"] = std::string(result.message());
    if (result.ok() != failure) return absl::OkStatus();
    return Wrong(failure ? "it succeeds" : result.message());
  }

  absl::Status Intercept(const std::string& request) {
    const std::string numbered = absl::StrCat(request, " ", ++requests_[request]);
    response_ = absl::OkStatus();
    for (const Hook& hook : std::vector<Hook>(hooks_)) {
      if (hook.request == request || hook.request == numbered)
        hook_error_.Update(Run(hook.statement));
    }
    return response_;
  }

  // Runs a pass, or the check at startup.
  absl::Status RunManager(const std::string& what) {
    for (const char* text : {"requeue", "warnings", "writes"}) state_.texts[text].clear();
    if (what == "start") {
      api::Client client(state_, state_.configuration.user);
      return lifecycle::dispatch::CheckStoredState(client,
                                                   state_.configuration.controller_state_version);
    }
    const api::Key resource = api::KeyOf(*state_.Object("resource"));
    const api::PassResult result = CallController(
        {resource, state_.configuration, options_.timing, options_.design}, state_, state_.memory);
    if (const std::optional<int64_t> ms = result.requeue_after_ms)
      state_.texts["requeue"] =
          *ms % 1000 == 0 ? absl::StrCat(*ms / 1000) : absl::StrCat(*ms, "ms");
    return result.status;
  }

  // Submits `request`, and applies the webhook's changes to it.
  absl::Status Review(const std::string& verb) {
    api::AdmissionRequest request;
    request.after = state_.Object("request");
    request.key = api::KeyOf(*request.after);
    request.sender = state_.texts["sender"];
    request.request = "request-1";
    if (verb != "create") {
      request.verb = api::Verb::kUpdate;
      request.before = state_.Read(request.key).object;
      if (verb != "update" || request.before == nullptr)
        return hook_error_ = Wrong("expected a create, or an update of a stored object");
    }
    const api::AdmissionResponse response = options_.webhook.Review(request, state_);
    if (response.mutated != nullptr)
      hook_error_ = state_.Edit("request", FieldEdit::kSet, **ReadField(*response.mutated, ""));
    return response.status;
  }

  absl::Status Deploy(const std::string& name) {
    for (const api::Configuration& release : sim::Releases()) {
      if (release.controller_revision != name) continue;
      state_.configuration = release;
      state_.memory = {};
      return absl::OkStatus();
    }
    return Wrong("there is no such release");
  }

  const WhatIfs::Options& options_;
  const EditedState& start_;
  const std::string& rule_;
  Fields& found_;
  EditedState state_;
  std::vector<Hook> hooks_;
  std::map<std::string, int> requests_;
  absl::Status response_;    // The error that a hook has chosen for the current request.
  absl::Status hook_error_;  // A failure of the script during a pass or review.
  int depth_ = 0;
};

// Returns a description of the first alternative that fails, or an empty string.
std::string FailureOf(const WhatIfs::Options& options, const EditedState& start,
                      const std::string& rule, const std::string& text, Fields& found) {
  const absl::StatusOr<std::vector<std::string>> scripts = AlternativesOf(text);
  if (!scripts.ok()) return absl::StrCat("`", text, "`: ", scripts.status().message());
  for (const std::string& script : *scripts) {
    const absl::Status status = Script(options, start, rule, found).Run(script);
    if (!status.ok()) return absl::StrCat(status.message(), ", in `", script, "`");
  }
  return "";
}

}  // namespace

std::optional<Fields> WhatIfs::Run(const SentWrite& write, absl::string_view claim, bool again) {
  std::optional<Fields> failures;
  const auto& all = options_.scenario.what_if();
  for (const Write one : AllWrites()) {
    if (all.empty() || !write.writes.Has(one)) continue;
    const std::string before = absl::StrCat(InfoOf(one).name, claim.empty() ? "" : " ", claim);
    const base::Hash128 content = sim::ContentDigest(*write.trace.start);
    const auto [started, first] = started_in_.emplace(before, content);
    if (!first && !(again && started->second == content)) continue;
    const EditedState start(write);
    for (const Scenario::WhatIf& what_if : all) {
      if (what_if.before() != before) continue;
      if (!failures) failures.emplace();
      for (const std::string& script : what_if.script()) {
        const std::string given = what_if.given().empty() ? "" : what_if.given() + "; ";
        const std::string failure =
            FailureOf(options_, start, what_if.rule(), given + script, *failures);
        failures->Expect(absl::StrCat(what_if.rule(), "; at ", failure), failure.empty());
      }
    }
  }
  return failures;
}

std::vector<std::string> WhatIfs::Unreached() const {
  std::vector<std::string> unreached;
  for (const Scenario::WhatIf& what_if : options_.scenario.what_if()) {
    const std::string goal = "what-if before " + what_if.before();
    if (!started_in_.contains(what_if.before()) &&
        std::find(unreached.begin(), unreached.end(), goal) == unreached.end())
      unreached.push_back(goal);
  }
  return unreached;
}

}  // namespace model::samples
