// Declares and parses command lines, with CLI11. Only parser.cc includes that library, which is
// slow to compile.
//
// A flag stores its value in a variable of the caller, which must outlive Parser::Parse.

#ifndef CLI_PARSER_H_
#define CLI_PARSER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace cli {

// Refers to a declared flag or argument. Each `name` is that of an earlier flag of its command.
class Flag {
 public:
  explicit Flag(CLI::Option* option) : option_(option) {}

  Flag Excludes(const char* name) const;
  Flag Needs(const char* name) const;
  Flag OneOf(const std::vector<std::string>& values) const;
  // Lets the user omit the value, which is then `implied`.
  Flag ValueIsOptional(const std::string& implied) const;
  // Passes each occurrence of the flag to its Setter, instead of rejecting the second.
  Flag Repeatable() const;

 private:
  CLI::Option* option_;
};

// The texts of a flag in --help.
struct FlagHelp {
  std::string value_name;     // Such as "FILE".
  std::string default_value;  // Empty if none is shown.
  std::string description;
};

// Parses and stores a flag's value. The message of an error follows the flag's name.
using Setter = std::function<absl::Status(const std::string& text)>;

// Returns the decimal number in `text`. Errors: InvalidArgument unless it is in [min, max].
absl::StatusOr<uint64_t> ParseNumber(const std::string& text, uint64_t min, uint64_t max);

struct CommandHelp {
  std::string name;
  std::string summary;
  std::string heading = "Commands";  // In the parent's --help. Empty hides the command.
  std::vector<std::string> paragraphs = {};
};

struct ParserState;

// Refers to a command of a Parser.
class Command {
 public:
  Command(CLI::App* app, ParserState* state) : app_(app), state_(state) {}

  Command AddCommand(const CommandHelp& help) const;

  // Returns new options for this command's flags. If the command is used, they are copied to
  // `parsed`.
  template <class Options, class Parsed>
  Options& Bind(Parsed& parsed) const {
    const auto options = std::make_shared<Options>();
    OnUse([options, &parsed] { parsed = *options; });
    return *options;
  }

  // Lists the flags declared from now on under `heading`, or not at all.
  void StartGroup(const char* heading) const;
  void StartHiddenGroup() const { StartGroup(""); }

  Flag AddSwitch(const char* name, bool& value, const std::string& help) const;
  // `set` receives "true" or "false".
  Flag AddSwitch(const std::string& name, const Setter& set, const std::string& help) const;
  Flag AddValue(const std::string& name, const Setter& set, const FlagHelp& help) const;
  Flag AddText(const char* name, const char* value_name, std::string& value,
               const std::string& help) const;
  Flag AddList(const char* name, const char* value_name, std::vector<std::string>& values,
               const std::string& help) const;
  Flag AddDuration(const char* name, absl::Duration& value, absl::Duration min, absl::Duration max,
                   const char* help) const;

  // `Number` is an integer type that can hold `max`, or an optional of one.
  template <class Number>
  Flag AddNumber(const char* name, Number& value, uint64_t min, uint64_t max,
                 const char* help) const {
    const auto set = [min, max, &value](const std::string& text) {
      const absl::StatusOr<uint64_t> number = ParseNumber(text, min, max);
      if (number.ok()) value = *number;
      return number.status();
    };
    std::string default_value;
    if constexpr (std::is_integral_v<Number>) default_value = std::to_string(value);
    return AddValue(name, set, {"N", default_value, help});
  }

  // Positional arguments: exactly one, at least one, and any number.
  void AddArgument(const char* name, std::string& value, const char* help) const;
  void AddArguments(const char* name, std::vector<std::string>& values, const char* help) const;
  void AddOptionalArguments(const char* name, std::vector<std::string>& values,
                            const char* help) const;

  // Stores the words after "--", which are another program's command line, without parsing them.
  void TakeCommandLine(std::vector<std::string>& words) const;

  // Sets the error message for `flag`, which this command does not have.
  void ExplainAbsence(const std::string& flag, const std::string& message) const;

 private:
  void OnUse(std::function<void()> callback) const;

  CLI::App* app_;
  ParserState* state_;
};

// The text to print for --help or --version.
struct HelpText {
  std::string text;
};

// The `stopgap` command, with --help and --version.
class Parser {
 public:
  Parser();
  ~Parser();

  Command root() const;

  // Parses the arguments after the program name, once. Does not access the files that they name.
  // Returns a text if they ask for one. Errors: InvalidArgument for an unknown, missing, malformed
  // or conflicting argument.
  absl::StatusOr<std::optional<HelpText>> Parse(const std::vector<std::string>& arguments);

 private:
  std::unique_ptr<ParserState> state_;
};

}  // namespace cli

#endif  // CLI_PARSER_H_
