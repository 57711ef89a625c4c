#include "cli/parser.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/nearest.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "engine/text_errors.h"
#include "reports/render/timeline.h"

namespace cli {

struct ParserState {
  CLI::App root{"Stopgap finds crash-recovery bugs in Kubernetes controllers.", "stopgap"};
  // Both are keyed by the name of a command, and `absent_flags` then by that of a flag.
  std::map<std::string, std::vector<std::string>*> command_lines;
  std::map<std::pair<std::string, std::string>, std::string> absent_flags;
};

namespace {

constexpr size_t kHelpColumns = 100;
constexpr size_t kFlagColumns = 32;

std::string Wrap(const std::string& text, size_t columns = kHelpColumns) {
  return absl::StrJoin(reports::Wrapped(text, columns), "\n");
}

// Wraps descriptions and shows defaults after them, instead of CLI11's list of constraints.
class HelpFormatter : public CLI::Formatter {
 public:
  HelpFormatter() {
    column_width(kFlagColumns);
    label("SUBCOMMAND", "COMMAND");
    label("Positionals", "Arguments");
  }
  std::string make_option_opts(const CLI::Option* option) const override {
    return option->get_positional() ? "" : " " + option->get_option_text();
  }
  std::string make_option_desc(const CLI::Option* option) const override {
    std::string text = option->get_description();
    if (!option->get_default_str().empty()) text += " (default: " + option->get_default_str() + ")";
    return Wrap(text, kHelpColumns - kFlagColumns);
  }
};

// Keeps `--json --quiet` from writing a file named "--quiet".
std::string CheckValue(const std::string& text) {
  if (!text.empty() && !absl::StartsWith(text, "--")) return "";
  return absl::StrCat("expected a value, got \"", text, "\"");
}

void SetOrThrow(const std::string& flag, const Setter& set, const std::string& text) {
  const absl::Status status = set(text);
  // NOLINT(exceptions): caught in Parser::Parse.
  if (!status.ok()) throw CLI::ValidationError(flag, std::string(status.message()));
}

// Returns the error for an argument that `app` does not expect.
absl::Status Unexpected(const ParserState& state, const CLI::App& app, const std::string& word) {
  const auto absent = state.absent_flags.find({app.get_name(), word.substr(0, word.find('='))});
  if (absent != state.absent_flags.end()) return base::UsageError(absent->second);
  std::vector<std::string> known;
  if (absl::StartsWith(word, "-")) {
    for (const CLI::Option* option : app.get_options()) known.push_back(option->get_name());
    return base::UsageError("unknown option ", word, base::DidYouMean(word, known));
  }
  for (const CLI::App* command : app.get_subcommands({})) known.push_back(command->get_name());
  if (!known.empty())
    return base::UsageError("unknown command \"", word, "\"", base::DidYouMean(word, known));
  const bool takes_command_line = state.command_lines.contains(app.get_name());
  return base::UsageError("unexpected argument \"", word, "\"",
                          takes_command_line ? "; put the command after --" : "");
}

// Rejects leftover arguments, suggesting a similar name, and a missing subcommand.
absl::Status CheckComplete(const ParserState& state, const CLI::App& app) {
  for (const std::string& extra : app.remaining()) {
    if (extra != "--") return Unexpected(state, app, extra);
  }
  if (!app.get_subcommands().empty()) return CheckComplete(state, *app.get_subcommands().front());
  std::vector<std::string> listed;
  for (const CLI::App* command : app.get_subcommands({})) {
    if (!command->get_group().empty()) listed.push_back(command->get_name());
  }
  if (listed.empty()) return absl::OkStatus();
  return base::UsageError("expected a command (", absl::StrJoin(listed, ", "), "); see --help");
}

// Rejects a flag without its value, as produced by an unset shell variable. CLI11 would take the
// next argument as the value. A value that starts with "--" must be written as --flag=VALUE.
absl::Status CheckValuesPresent(const CLI::App& root, const std::vector<std::string>& arguments) {
  for (size_t at = 1; at < arguments.size() && arguments[at] != "--"; ++at) {
    const std::string& flag = arguments[at];
    if (!absl::StartsWith(flag, "--")) continue;
    if (flag.find('=') == flag.size() - 1) return base::UsageError(flag, ": expected a value");
    if (at + 1 == arguments.size() || !absl::StartsWith(arguments[at + 1], "--")) continue;
    for (const CLI::App* command : root.get_subcommands({})) {
      const CLI::Option* option = command->get_option_no_throw(flag);
      const bool needs_value = option != nullptr && option->get_items_expected_min() > 0;
      if (command->get_name() == arguments[0] && needs_value)
        return base::UsageError(flag, ": ", CheckValue(arguments[at + 1]));
    }
  }
  return absl::OkStatus();
}

// Stores the words after "--" if the command takes them. Returns the arguments that remain.
std::vector<std::string> WithoutCommandLine(const ParserState& state,
                                            const std::vector<std::string>& arguments) {
  if (arguments.empty() || !state.command_lines.contains(arguments[0])) return arguments;
  const auto separator = std::find(arguments.begin(), arguments.end(), "--");
  if (separator != arguments.end())
    state.command_lines.at(arguments[0])->assign(separator + 1, arguments.end());
  return {arguments.begin(), separator};
}

}  // namespace

Flag Flag::Excludes(const char* name) const { return Flag(option_->excludes(name)); }

Flag Flag::Needs(const char* name) const { return Flag(option_->needs(name)); }

Flag Flag::OneOf(const std::vector<std::string>& values) const {
  return Flag(option_->check(CLI::IsMember(values)));
}

Flag Flag::ValueIsOptional(const std::string& implied) const {
  return Flag(option_->expected(0, 1)->default_str(implied));
}

Flag Flag::Repeatable() const { return Flag(option_->trigger_on_parse()); }

absl::StatusOr<uint64_t> ParseNumber(const std::string& text, uint64_t min, uint64_t max) {
  uint64_t number = 0;
  if (absl::SimpleAtoi(text, &number) && number >= min && number <= max) return number;
  return base::UsageError("expected an integer from ", min, " to ", max, ", got ", text);
}

Command Command::AddCommand(const CommandHelp& help) const {
  std::vector<std::string> paragraphs;
  for (const std::string& paragraph : help.paragraphs) paragraphs.push_back(Wrap(paragraph));
  CLI::App* command = app_->add_subcommand(help.name, help.summary);
  command->group(help.heading)->footer(absl::StrJoin(paragraphs, "\n\n"));
  return {command, state_};
}

void Command::OnUse(std::function<void()> callback) const { app_->callback(std::move(callback)); }

void Command::StartGroup(const char* heading) const { app_->option_defaults()->group(heading); }

Flag Command::AddSwitch(const char* name, bool& value, const std::string& help) const {
  return Flag(app_->add_flag(name, value, help));
}

Flag Command::AddSwitch(const std::string& name, const Setter& set, const std::string& help) const {
  const auto store = [=](int64_t count) { SetOrThrow(name, set, count > 0 ? "true" : "false"); };
  return Flag(app_->add_flag_function(name, store, help));
}

Flag Command::AddValue(const std::string& name, const Setter& set, const FlagHelp& help) const {
  const auto store = [=](const std::string& text) { SetOrThrow(name, set, text); };
  return Flag(app_->add_option_function<std::string>(name, store, help.description)
                  ->option_text(help.value_name)
                  ->default_str(help.default_value));
}

Flag Command::AddText(const char* name, const char* value_name, std::string& value,
                      const std::string& help) const {
  return Flag(app_->add_option(name, value, help)
                  ->option_text(value_name)
                  ->default_str(value)
                  ->check(CheckValue));
}

Flag Command::AddList(const char* name, const char* value_name, std::vector<std::string>& values,
                      const std::string& help) const {
  const auto check = [](const std::string& text) { return text.empty() ? "expected a value" : ""; };
  return Flag(app_->add_option(name, values, help + " (repeatable)")
                  ->option_text(value_name)
                  ->allow_extra_args(false)
                  ->check(check));
}

Flag Command::AddDuration(const char* name, absl::Duration& value, absl::Duration min,
                          absl::Duration max, const char* help) const {
  const auto set = [min, max, &value](const std::string& text) {
    if (absl::ParseDuration(text, &value) && value >= min && value <= max) return absl::OkStatus();
    return base::UsageError("expected a duration such as 30s, from ", absl::FormatDuration(min),
                            " to ", absl::FormatDuration(max), ", got ", text);
  };
  const bool is_unlimited = value == absl::InfiniteDuration();
  return AddValue(name, set,
                  {"DURATION", is_unlimited ? "none" : absl::FormatDuration(value), help});
}

void Command::AddArgument(const char* name, std::string& value, const char* help) const {
  app_->add_option(name, value, help)->required();
}

void Command::AddArguments(const char* name, std::vector<std::string>& values,
                           const char* help) const {
  app_->add_option(name, values, help)->required();
}

void Command::AddOptionalArguments(const char* name, std::vector<std::string>& values,
                                   const char* help) const {
  app_->add_option(name, values, help);
}

void Command::TakeCommandLine(std::vector<std::string>& words) const {
  state_->command_lines[app_->get_name()] = &words;
}

void Command::ExplainAbsence(const std::string& flag, const std::string& message) const {
  state_->absent_flags[{app_->get_name(), flag}] = message;
}

Parser::Parser() : state_(std::make_unique<ParserState>()) {
  CLI::App& app = state_->root;
  app.formatter(std::make_shared<HelpFormatter>())->allow_extras()->require_subcommand(0, 1);
  app.footer("Run `stopgap COMMAND --help` for a command's flags and exit codes.");
  app.set_version_flag(
      "--version", absl::StrCat("stopgap ", base::kVersion, " (revision ", base::Revision(), ")"));
}

Parser::~Parser() = default;

Command Parser::root() const { return {&state_->root, state_.get()}; }

absl::StatusOr<std::optional<HelpText>> Parser::Parse(const std::vector<std::string>& arguments) {
  for (const std::string& argument : arguments) {
    if (engine::FirstNotUtf8(argument))
      return base::UsageError("expected UTF-8, got \"", argument, "\"");
  }
  CLI::App& app = state_->root;
  RETURN_IF_ERROR(CheckValuesPresent(app, arguments));
  const std::vector<std::string> own = WithoutCommandLine(*state_, arguments);
  try {  // NOLINT(exceptions): CLI11 reports errors and --help by throwing.
    app.parse(std::vector<std::string>(own.rbegin(), own.rend()));
  } catch (const CLI::CallForHelp&) {  // NOLINT(exceptions)
    return std::optional(HelpText{app.help()});
  } catch (const CLI::CallForVersion& version) {  // NOLINT(exceptions)
    return std::optional(HelpText{absl::StrCat(version.what(), "\n")});
  } catch (const CLI::ArgumentMismatch& error) {  // NOLINT(exceptions)
    const std::string message = error.what();     // Starts with "--flag:".
    return base::UsageError(message.substr(0, message.find(':')), ": expected exactly one value");
  } catch (const CLI::ParseError& error) {  // NOLINT(exceptions)
    return base::UsageError(error.what());
  }
  RETURN_IF_ERROR(CheckComplete(*state_, app));
  return std::optional<HelpText>();
}

}  // namespace cli
