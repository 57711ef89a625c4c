#include "model/checks/sampled/what_if.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/dispatch/fence.h"
#include "model/catalog/rules.h"
#include "model/checks/sampled/edited_state.h"
#include "model/checks/sampled/script.h"
#include "model/passes/operator_calls.h"
#include "model/passes/pass.h"
#include "model/passes/polls.h"
#include "model/scenarios/scenario.pb.h"
#include "sim/users/administrator.h"

namespace model::sampled {
namespace {

namespace api = lifecycle::api;

absl::Status Wrong(absl::string_view why) { return absl::FailedPreconditionError(why); }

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
  // The length of a delay is a detail, but whether there is one is not.
  const bool is_delay = path == "status.next_reconciliation_time_ms" ||
                        path == "claim.retry_not_before_ms" ||
                        path == "job.spec.ttl_seconds_after_finished";
  return absl::EndsWith(path, ".reason") || (is_delay && !expected.empty());
}

// Where a script is declared.
struct ScriptPlace {
  std::string rule;
  std::string source;  // "scenarios/dispatch/a.textproto:12".
};

class Script {
 public:
  // `events` receives the run, unless it is null.
  Script(const WhatIfs::Options& options, const EditedState& start, const ScriptPlace& place,
         Fields& found, std::vector<engine::Event>* events)
      : options_(options), start_(start), place_(place), found_(found), state_(start) {
    state_.intercept = [this](const std::string& request) { return Intercept(request); };
    state_.events = events;
  }

  // Runs statements until one fails. The error names it. A changed detail is noted, and is no
  // failure. Requires that ValidateScript() accepts the script.
  absl::Status Run(absl::string_view script) {
    for (const absl::string_view one : absl::StrSplit(script, "; ", absl::SkipWhitespace())) {
      const absl::Status status = RunStatement(std::string(one));
      if (!status.ok()) return Wrong(absl::StrCat("`", one, "`: ", status.message()));
    }
    return absl::OkStatus();
  }

  // Returns the first `on` statement whose request was never sent.
  std::optional<std::string> UnusedHook() const {
    for (const Hook& hook : hooks_) {
      if (!hook.has_fired) return absl::StrCat("on ", hook.request, ": ", hook.statement);
    }
    return std::nullopt;
  }

 private:
  // A statement that runs before a request. `request` may end in the number of the occurrence.
  struct Hook {
    std::string request;
    std::string statement;
    bool has_fired = false;
  };

  absl::Status RunStatement(const std::string& text) {
    for (const Scenario::Shorthand& shorthand : options_.scenario.shorthand()) {
      if (shorthand.name() == text) return Run(shorthand.script());
    }
    const auto [word, rest] = SplitOnce(text);
    const auto [head, body] = SplitOnce(rest, ": ");
    if (word == "on") {
      hooks_.push_back({head, body});
      return absl::OkStatus();
    }
    if (word == "times") {
      ASSIGN_OR_RETURN(const int64_t count, NumberIn(head));
      NoteStatement(text);
      const bool was_repeating = std::exchange(is_repeating_, true);
      for (int64_t at = 0; at < count; ++at)
        RETURN_IF_ERROR(RunStatement(absl::StrReplaceAll(body, {{"$(i)", absl::StrCat(at)}})));
      is_repeating_ = was_repeating;
      return absl::OkStatus();
    }
    NoteStatement(text);
    ASSIGN_OR_RETURN(const std::string expanded,
                     Expand(text, [&](const std::string& one) { return Evaluate(one); }));
    ASSIGN_OR_RETURN(const Statement statement, ParseStatement(expanded));
    return Execute(statement);
  }

  void NoteStatement(const std::string& text) {
    if (state_.events == nullptr || is_repeating_) return;
    engine::Event& event = state_.events->emplace_back();
    event.set_kind(engine::Event::SCRIPT);
    event.set_text(text);
    event.set_source(place_.source);
  }

  absl::Status Execute(const Statement& statement) {
    switch (statement.kind) {
      case Statement::Kind::kPass:
      case Statement::Kind::kStart:
        return Expect(RunManager(statement.kind), statement.fails);
      case Statement::Kind::kReview:
        return Expect(Review(statement.value), statement.fails);
      case Statement::Kind::kReseal:
        return state_.Reseal();
      case Statement::Kind::kWait:
        state_.now_ms += 1000 * statement.number;
        return absl::OkStatus();
      case Statement::Kind::kFail: {
        const auto [reason, message] = SplitOnce(statement.value);
        response_ = api::ToStatus({static_cast<int>(statement.number), reason, message});
        return absl::OkStatus();
      }
      case Statement::Kind::kDeploy:
        return Deploy(statement.value);
      case Statement::Kind::kEdit:
        return state_.Edit(statement.path, statement.edit, statement.value);
      case Statement::Kind::kCheck:
        break;
    }
    return Check(statement.path, statement.test, statement.value);
  }

  absl::Status Check(const std::string& path, const std::string& test, const std::string& value) {
    ASSIGN_OR_RETURN(const std::optional<std::string> found, state_.Get(path));
    const bool holds = test == "no"   ? !found
                       : test == "==" ? found == value
                       : test == "!=" ? found && found != value
                                      : found && absl::StrContains(*found, value);
    constexpr size_t kShownMax = 160;
    if (holds) return absl::OkStatus();
    std::string shown = found.value_or("");
    if (shown.size() > kShownMax) shown = shown.substr(0, kShownMax) + "...";
    if (!IsDetail(path, value, found.value_or("")))
      return Wrong("it is " + (found ? shown : "absent"));
    const std::map<std::string, const char*> phrases = {
        {"==", ""}, {"!=", "not "}, {"~", "contains "}, {"has", "present"}, {"no", ""}};
    found_.Add({.subject = absl::StrCat("`", path, "` under the rule ", place_.rule),
                .was = absl::StrCat(phrases.at(test), value.substr(0, kShownMax)),
                .now = shown,
                .edit = absl::StrCat(place_.source, ": the what-if of ", place_.rule)});
    return absl::OkStatus();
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
    // A hook may add hooks, which apply to later requests.
    for (size_t at = 0, count = hooks_.size(); at < count; ++at) {
      if (hooks_[at].request != request && hooks_[at].request != numbered) continue;
      hooks_[at].has_fired = true;
      const std::string statement = hooks_[at].statement;
      hook_error_.Update(Run(statement));
    }
    return response_;
  }

  // Runs a pass, or the check at startup.
  absl::Status RunManager(Statement::Kind what) {
    for (const char* text : {"requeue", "warnings", "writes"}) state_.texts[text].clear();
    if (what == Statement::Kind::kStart) {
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
      if (request.before == nullptr)
        return hook_error_ = Wrong("the object that it updates is not stored");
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
  const ScriptPlace& place_;
  Fields& found_;
  EditedState state_;
  std::vector<Hook> hooks_;
  std::map<std::string, int> requests_;
  absl::Status response_;      // The error that a hook has chosen for the current request.
  absl::Status hook_error_;    // A failure of the script during a pass or review.
  bool is_repeating_ = false;  // The trace shows a `times` statement only once.
};

bool AppliesTo(const Scenario& scenario, const Scenario::WhatIf& what_if,
               const std::string& design) {
  const auto& designs = what_if.designs().empty() ? scenario.what_if_designs() : what_if.designs();
  return designs.empty() || absl::c_linear_search(designs, design);
}

}  // namespace

std::string WhatIfs::SourceOf(size_t what_if, size_t script) const {
  const ScriptSources& sources = options_.script_sources;
  return what_if < sources.size() ? sources[what_if].at(script) : options_.scenario_path;
}

void WhatIfs::RunScript(const EditedState& start, int what_if_at, int script_at, bool describing,
                        Result& result) {
  const Scenario::WhatIf& what_if = options_.scenario.what_if(what_if_at);
  const ScriptPlace place = {what_if.rule(), SourceOf(what_if_at, script_at)};
  const std::vector<std::string> alternatives =
      AlternativesOf(what_if.given(), what_if.script(script_at)).value();
  for (const std::string& text : alternatives) {
    std::vector<engine::Event> events;
    Script script(options_, start, place, result.found, describing ? &events : nullptr);
    if (const absl::Status status = script.Run(text); !status.ok()) {
      if (result.found.wrong().empty()) result.failed_run = std::move(events);
      const Named* rule = FindIn(Rules(), place.rule);
      const std::string demand =
          rule == nullptr ? "" : absl::StrCat(". The rule: ", rule->definition);
      return result.found.Expect(
          absl::StrCat(place.rule, "; at ", status.message(), ", in ", place.source, demand),
          false);
    }
    if (const std::optional<std::string> hook = script.UnusedHook()) {
      errors_.insert(absl::StrCat(place.source, ": `", *hook,
                                  "` never fires, because the manager sends no such request in `",
                                  text, "`"));
    }
  }
}

std::optional<WhatIfs::Result> WhatIfs::Run(const SentWrite& write, absl::string_view claim,
                                            bool describing) {
  std::optional<Result> result;
  const auto& all = options_.scenario.what_if();
  if (all.empty()) return result;
  for (const Write one : write.writes) {
    const std::string before = absl::StrCat(InfoOf(one).name, claim.empty() ? "" : " ", claim);
    const base::Hash128 content = sim::ContentDigest(*write.trace.start);
    const auto [started, first] = started_in_.emplace(before, content);
    if (!first && !(describing && started->second == content)) continue;
    const EditedState start(write);
    for (int at = 0; at < all.size(); ++at) {
      if (all[at].before() != before ||
          !AppliesTo(options_.scenario, all[at], options_.design.name))
        continue;
      if (!result) result.emplace();
      for (int script = 0; script < all[at].script_size(); ++script)
        RunScript(start, at, script, describing, *result);
    }
  }
  return result;
}

uint32_t WhatIfs::CountSkipped() const {
  uint32_t skipped = 0;
  for (const Scenario::WhatIf& what_if : options_.scenario.what_if()) {
    if (!AppliesTo(options_.scenario, what_if, options_.design.name))
      skipped += static_cast<uint32_t>(what_if.script_size());
  }
  return skipped;
}

std::vector<std::string> WhatIfs::Unreached() const {
  std::vector<std::string> unreached;
  for (const Scenario::WhatIf& what_if : options_.scenario.what_if()) {
    if (!AppliesTo(options_.scenario, what_if, options_.design.name)) continue;
    const std::string goal = "what-if before " + what_if.before();
    if (!started_in_.contains(what_if.before()) &&
        std::find(unreached.begin(), unreached.end(), goal) == unreached.end())
      unreached.push_back(goal);
  }
  return unreached;
}

}  // namespace model::sampled
