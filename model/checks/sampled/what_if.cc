#include "model/checks/sampled/what_if.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/dispatch/fence.h"
#include "lifecycle/entries.h"
#include "model/catalog/rules.h"
#include "model/checks/sampled/edited_state.h"
#include "model/checks/sampled/script.h"
#include "model/passes/operator_calls.h"
#include "model/passes/pass.h"
#include "model/scenarios/scenario.pb.h"
#include "sim/users/administrator.h"

namespace model::sampled {
namespace {

namespace api = lifecycle::api;

absl::Status Wrong(absl::string_view why) { return absl::FailedPreconditionError(why); }

constexpr size_t kCharactersShown = 160;

// Returns the start of `text`, on one line.
std::string StartOf(const std::string& text) {
  const std::string line = absl::StrReplaceAll(text, {{"\n", "\\n"}});
  return line.size() > kCharactersShown ? line.substr(0, kCharactersShown) + "..." : line;
}

class Script {
 public:
  Script(const WhatIfs::Options& options, const EditedState& start)
      : options_(options), start_(start), state_(start) {
    state_.intercept = [this](const std::string& request) { return Intercept(request); };
  }

  // Runs statements until one fails, and returns what happened instead. Requires that
  // ValidateScript() accepts the script.
  absl::Status Run(absl::string_view script) {
    for (const absl::string_view one : absl::StrSplit(script, "; ", absl::SkipWhitespace()))
      RETURN_IF_ERROR(RunStatement(std::string(one)));
    return absl::OkStatus();
  }

  // Returns the first statement that has failed, with the values of its expressions.
  const std::string& failed_statement() const { return failed_statement_; }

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
      for (int64_t at = 0; at < count; ++at)
        RETURN_IF_ERROR(RunStatement(absl::StrReplaceAll(body, {{"$(i)", absl::StrCat(at)}})));
      return absl::OkStatus();
    }
    const absl::StatusOr<std::string> expanded =
        Expand(text, [&](const std::string& one) { return Evaluate(one); });
    const absl::Status status = expanded.ok() ? ParseAndExecute(*expanded) : expanded.status();
    if (!status.ok() && failed_statement_.empty()) failed_statement_ = expanded.value_or(text);
    return status;
  }

  absl::Status ParseAndExecute(const std::string& text) {
    ASSIGN_OR_RETURN(const Statement statement, ParseStatement(text));
    return Execute(statement);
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
    // An empty text is a default value, even in a field that can store one.
    const bool is_present = found && !found->empty();
    const bool holds = test == "no"    ? !is_present
                       : test == "has" ? is_present
                       : test == "=="  ? found == value
                       : test == "!="  ? found && found != value
                                       : found && absl::StrContains(*found, value);
    if (holds) return absl::OkStatus();
    return Wrong(absl::StrCat(path, " is ", found ? StartOf(*found) : "absent"));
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
    const api::PassResult result = CallController({lifecycle::ReconcilerOf(resource.kind),
                                                   {resource},
                                                   state_.configuration,
                                                   options_.timing,
                                                   options_.design},
                                                  state_, state_.memory);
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
  EditedState state_;
  std::vector<Hook> hooks_;
  std::map<std::string, int> requests_;
  absl::Status response_;    // The error that a hook has chosen for the current request.
  absl::Status hook_error_;  // A failure of the script during a pass or review.
  std::string failed_statement_;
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

void WhatIfs::RunScript(const EditedState& start, int what_if_at, int script_at) {
  const Scenario::WhatIf& what_if = options_.scenario.what_if(what_if_at);
  const std::string source = SourceOf(what_if_at, script_at);
  const std::vector<std::string> alternatives =
      AlternativesOf(what_if.given(), what_if.script(script_at)).value();
  for (size_t at = 0; at < alternatives.size(); ++at) {
    const std::string& text = alternatives[at];
    Script script(options_, start);
    if (const absl::Status status = script.Run(text); !status.ok()) {
      const Named* rule = FindIn(Rules(), what_if.rule());
      const std::string which =
          alternatives.size() > 1 ? absl::StrCat(", alternative ", at + 1) : "";
      failures_.push_back({.subject = absl::StrCat("the what-if script at ", source, which),
                           .was = StartOf(script.failed_statement()),
                           .now = std::string(status.message()),
                           .edit = source + ": update the script",
                           .rule = rule == nullptr
                                       ? what_if.rule()
                                       : absl::StrCat(what_if.rule(), ": ", rule->definition)});
      return;
    }
    if (const std::optional<std::string> hook = script.UnusedHook()) {
      errors_.insert(absl::StrCat(source, ": `", *hook,
                                  "` never fires, because the manager sends no such request in `",
                                  text, "`"));
    }
  }
}

bool WhatIfs::Run(const SentWrite& write, absl::string_view claim) {
  const auto& all = options_.scenario.what_if();
  if (all.empty()) return false;
  bool has_run = false;
  for (const Write one : write.writes) {
    const std::string before = absl::StrCat(InfoOf(one).name, claim.empty() ? "" : " ", claim);
    if (!started_.insert(before).second) continue;
    const EditedState start(write);
    for (int at = 0; at < all.size(); ++at) {
      if (all[at].before() != before ||
          !AppliesTo(options_.scenario, all[at], options_.design.name))
        continue;
      has_run = true;
      for (int script = 0; script < all[at].script_size(); ++script) RunScript(start, at, script);
    }
  }
  return has_run;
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
    if (!started_.contains(what_if.before()) &&
        std::find(unreached.begin(), unreached.end(), goal) == unreached.end())
      unreached.push_back(goal);
  }
  return unreached;
}

}  // namespace model::sampled
