#include "model/checks/sampled/script.h"

#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "model/checks/sampled/edited_state.h"
#include "model/scenarios/scenario.pb.h"
#include "sim/users/administrator.h"

namespace model::sampled {
namespace {

namespace api = lifecycle::api;

absl::Status Invalid(absl::string_view why) { return absl::InvalidArgumentError(why); }

class ScriptValidator {
 public:
  explicit ScriptValidator(const Scenario& scenario)
      : scenario_(scenario), is_schema_(scenario.family() == Scenario::SCHEMA) {}

  // `is_hook` says that the script runs before a request. `depth` counts the enclosing shorthands.
  absl::Status OfScript(absl::string_view script, bool is_hook, int depth) const {
    for (const absl::string_view one : absl::StrSplit(script, "; ", absl::SkipWhitespace())) {
      const absl::Status status = OfStatement(std::string(one), is_hook, depth);
      if (!status.ok()) return Invalid(absl::StrCat("`", one, "`: ", status.message()));
    }
    return absl::OkStatus();
  }

 private:
  absl::Status OfStatement(const std::string& text, bool is_hook, int depth) const {
    for (const Scenario::Shorthand& shorthand : scenario_.shorthand()) {
      if (shorthand.name() != text) continue;
      if (depth == kShorthandDepthMax) return Invalid("the shorthands are recursive");
      return OfScript(shorthand.script(), is_hook, depth + 1);
    }
    const auto [word, rest] = SplitOnce(text);
    const auto [head, body] = SplitOnce(rest, ": ");
    if (word == "on") {
      RETURN_IF_ERROR(OfRequest(head));
      if (body.empty()) return Invalid("expected `on REQUEST: STATEMENT`");
      return OfStatement(body, /*is_hook=*/true, depth);
    }
    if (word == "times") {
      RETURN_IF_ERROR(NumberIn(head).status());
      return OfStatement(absl::StrReplaceAll(body, {{"$(i)", "0"}}), is_hook, depth);
    }
    ASSIGN_OR_RETURN(const std::string expanded,
                     Expand(text, [&](const std::string& one) { return OfExpression(one); }));
    ASSIGN_OR_RETURN(const Statement statement, ParseStatement(expanded));
    switch (statement.kind) {
      case Statement::Kind::kFail:
        return is_hook ? absl::OkStatus() : Invalid("expected `on REQUEST: ` before it");
      case Statement::Kind::kDeploy:
        return OfRelease(statement.value);
      case Statement::Kind::kEdit:
        if (const bool has_literal_value = expanded == text; has_literal_value)
          return ValidateEdit(is_schema_, statement.path, statement.edit, statement.value);
        return ValidatePath(is_schema_, statement.path);
      case Statement::Kind::kCheck:
        return ValidatePath(is_schema_, statement.path);
      default:
        return absl::OkStatus();
    }
  }

  // `text` is "get job" or "get job 2".
  absl::Status OfRequest(const std::string& text) const {
    const auto [verb, rest] = SplitOnce(text);
    const auto [object, occurrence] = SplitOnce(rest);
    if (!occurrence.empty()) RETURN_IF_ERROR(NumberIn(occurrence).status());
    return ValidateRequest(is_schema_, verb, object);
  }

  static absl::Status OfRelease(const std::string& name) {
    const auto is_it = [&](const auto& release) { return release.controller_revision == name; };
    return absl::c_any_of(sim::Releases(), is_it) ? absl::OkStatus()
                                                  : Invalid("there is no release named " + name);
  }

  // Returns a stand-in for the value.
  absl::StatusOr<std::string> OfExpression(const std::string& expression) const {
    const auto [word, rest] = SplitOnce(expression);
    const bool has_keyword = word == "was" || word == "left" || word == "timing";
    const auto [subject, offset] = SplitOnce(has_keyword ? rest : expression);
    if (word == "repeat") {
      RETURN_IF_ERROR(NumberIn(SplitOnce(rest).first).status());
    } else if (word != "digest") {
      if (!offset.empty()) RETURN_IF_ERROR(NumberIn(offset).status());
      if (word == "timing") {
        RETURN_IF_ERROR(SecondsOf({}, subject).status());
      } else if (subject != "now") {
        RETURN_IF_ERROR(ValidatePath(is_schema_, subject));
      }
    }
    return "0";
  }

  const Scenario& scenario_;
  const bool is_schema_;
};

}  // namespace

std::pair<std::string, std::string> SplitOnce(absl::string_view text, const char* separator) {
  return absl::StrSplit(text, absl::MaxSplits(separator, 1));
}

absl::StatusOr<int64_t> NumberIn(const std::string& text) {
  int64_t number = 0;
  if (!absl::SimpleAtoi(text, &number)) return Invalid(absl::StrCat("\"", text, "\" is no number"));
  return number;
}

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
  if (!milliseconds.contains(name)) return Invalid("scripts know no timing named " + name);
  return milliseconds.at(name) / 1000;
}

absl::StatusOr<std::vector<std::string>> AlternativesOf(const std::string& given,
                                                        const std::string& script) {
  const std::string whole = given.empty() ? script : absl::StrCat(given, "; ", script);
  const std::vector<std::string> parts = absl::StrSplit(whole, absl::ByAnyChar("<>"));
  if (parts.size() == 1) return parts;
  const std::vector<std::string> first = absl::StrSplit(parts[1], '|');
  std::vector<std::string> scripts(first.size());
  for (size_t at = 0; at < parts.size(); ++at) {
    std::vector<std::string> group(first.size(), parts[at]);
    if (at % 2 == 1) group = absl::StrSplit(parts[parts[at].empty() ? 1 : at], '|');
    if (group.size() != first.size()) return Invalid("the groups of alternatives differ in size");
    for (size_t one = 0; one < group.size(); ++one) scripts[one] += group[one];
  }
  return scripts;
}

absl::StatusOr<std::string> Expand(
    std::string text, absl::FunctionRef<absl::StatusOr<std::string>(const std::string&)> evaluate) {
  for (size_t at = text.rfind("$("); at != std::string::npos;
       at = at == 0 ? std::string::npos : text.rfind("$(", at - 1)) {
    const size_t end = text.find(')', at);
    if (end == std::string::npos) return Invalid("expected `)` after `$(`");
    ASSIGN_OR_RETURN(const std::string value, evaluate(text.substr(at + 2, end - at - 2)));
    text.replace(at, end - at + 1, value);
  }
  return text;
}

absl::StatusOr<Statement> ParseStatement(const std::string& text) {
  using enum Statement::Kind;
  const auto [word, rest] = SplitOnce(text);
  const auto [second, value] = SplitOnce(rest);
  const auto edit = [](const std::string& path, FieldEdit how, const std::string& operand) {
    return Statement{.kind = kEdit, .path = path, .edit = how, .value = operand};
  };
  if (word == "pass" || word == "start") {
    if (!rest.empty() && rest != "fails") return Invalid("expected nothing or `fails` after it");
    return Statement{.kind = word == "pass" ? kPass : kStart, .fails = !rest.empty()};
  }
  if (word == "admit" || word == "deny") {
    if (rest != "create" && rest != "update") return Invalid("expected `create` or `update`");
    return Statement{.kind = kReview, .fails = word == "deny", .value = rest};
  }
  if (text == "reseal") return Statement{.kind = kReseal};
  if (word == "wait") {
    ASSIGN_OR_RETURN(const int64_t seconds, NumberIn(rest));
    return Statement{.kind = kWait, .number = seconds};
  }
  if (word == "fail") {
    ASSIGN_OR_RETURN(const int64_t code, NumberIn(second));
    return Statement{.kind = kFail, .number = code, .value = value};
  }
  if (word == "deploy") return Statement{.kind = kDeploy, .value = rest};
  if (word == "clear") return edit(rest, FieldEdit::kClear, "");
  if (word == "change") return edit(rest, FieldEdit::kChange, "");
  if (word == "extend") return edit(second, FieldEdit::kExtend, value);
  if (word == "has" || word == "no") return Statement{.kind = kCheck, .path = rest, .test = word};
  if (second == "=") return edit(word, FieldEdit::kSet, value);
  if (second == "+=") return edit(word, FieldEdit::kAppend, value);
  if (second == "==" || second == "!=" || second == "~")
    return Statement{.kind = kCheck, .path = word, .test = second, .value = value};
  return Invalid("unknown statement");
}

absl::Status ValidateScript(const Scenario& scenario, const std::string& given,
                            const std::string& script) {
  ASSIGN_OR_RETURN(const std::vector<std::string> alternatives, AlternativesOf(given, script));
  for (const std::string& one : alternatives)
    RETURN_IF_ERROR(ScriptValidator(scenario).OfScript(one, /*is_hook=*/false, /*depth=*/0));
  return absl::OkStatus();
}

}  // namespace model::sampled
