// The `stopgap` command: chooses the program for a command line, and replaces itself with it.

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "base/check.h"
#include "base/command.h"
#include "base/component.h"
#include "base/status_macros.h"
#include "cli/commands.h"
#include "engine/saved_text.h"
#include "engine/schedule.h"

namespace cli {
namespace {

// Returns the program's name in tools/setup/component.
std::string NameOf(Program program) {
  switch (program) {
    case Program::kGate:
      return "gate";
    case Program::kTry:
      return "try";
    case Program::kLive:
      return "live";
  }
  STOPGAP_UNREACHABLE("an unknown program");
}

// Executes `command`, whose program may be on PATH. Returns only if that fails.
absl::Status ExecuteCommand(std::vector<std::string> command) {
  std::vector<char*> argv;
  for (std::string& word : command) argv.push_back(word.data());
  argv.push_back(nullptr);
  execvp(argv[0], argv.data());
  return base::UsageError("cannot execute ", command[0], ": ", std::strerror(errno));
}

// Builds the program if necessary, and executes it. Returns only if either fails.
absl::Status Execute(Program program, std::vector<std::string> arguments) {
  const std::string name = NameOf(program);
  const bool is_in_archive = program != Program::kLive;
  ASSIGN_OR_RETURN(const std::string path,
                   base::Component(name, is_in_archive ? "./stopgap-" + name : ""));
  arguments.insert(arguments.begin(), path);
  return ExecuteCommand(std::move(arguments));
}

// Likewise, for the gate with debug information, under gdb.
absl::Status ExecuteDebugger(const std::vector<std::string>& arguments) {
  ASSIGN_OR_RETURN(const std::string path, base::Component("debug"));
  std::vector<std::string> command = {"gdb",        "--quiet",   "--directory",
                                      base::Root(), "--command", base::Root() + "/gate/debug.gdb",
                                      "--args",     path};
  command.insert(command.end(), arguments.begin(), arguments.end());
  return ExecuteCommand(std::move(command));
}

// Executes the script that builds and replays parts of a diff.
absl::Status ExecuteBlame(const ReplayFlags& flags) {
  ASSIGN_OR_RETURN(const std::string path, base::Component("blame"));
  std::vector<std::string> command = {path};
  if (!flags.design.empty()) command.push_back("--design=" + flags.design);
  command.insert(command.end(), {"--", flags.file, flags.blame});
  return ExecuteCommand(std::move(command));
}

// The chosen program reads the file a second time, which a pipe does not allow.
absl::Status CheckRegularFile(const std::string& file, const char* expected) {
  std::error_code error;
  const std::filesystem::file_status status = std::filesystem::status(file, error);
  if (std::filesystem::is_regular_file(status)) return absl::OkStatus();
  std::string found = "this is not a regular file";
  if (std::filesystem::is_directory(status)) found = "this is a directory";
  if (error) found = "it cannot be read: " + error.message();
  if (status.type() == std::filesystem::file_type::not_found) found = "there is no such file";
  return base::UsageError(file, ": expected ", expected, ", and ", found);
}

// A schedule's first line names its proto file, as is usual for the text format.
bool IsScheduleOfTry(const std::string& file) {
  std::string start(64, '\0');
  std::ifstream(file).read(start.data(), static_cast<std::streamsize>(start.size()));
  return engine::PlainText(start).starts_with("# proto-file: try/");
}

bool HasScheduleOfTry(const std::string& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    if (at->is_regular_file(error) && IsScheduleOfTry(at->path())) return true;
  }
  return false;
}

absl::Status ExecuteReplay(const ReplayFlags& flags, const std::vector<std::string>& arguments) {
  if (HasScheduleOfTry(flags.file)) return Execute(Program::kTry, arguments);
  RETURN_IF_ERROR(CheckRegularFile(flags.file, "a schedule"));
  if (IsScheduleOfTry(flags.file)) return Execute(Program::kTry, arguments);
  // Do not build the gate only to reject a file, which may also be a damaged one of `try`.
  RETURN_IF_ERROR(engine::LoadSchedule(flags.file).status());
  if (!flags.more_files.empty())
    return base::UsageError(flags.more_files[0],
                            ": only schedules of `try` can be replayed together");
  if (flags.trust || flags.NamesProject())
    return base::UsageError(flags.file, ": only a schedule of `try` takes a project or --trust");
  if (!flags.blame.empty()) return ExecuteBlame(flags);
  if (flags.debug) return ExecuteDebugger(arguments);
  return Execute(flags.live ? Program::kLive : Program::kGate, arguments);
}

absl::Status ExecuteMerge(const reports::MergeOptions& options,
                          const std::vector<std::string>& arguments) {
  for (const std::string& file : options.files) RETURN_IF_ERROR(CheckRegularFile(file, "a shard"));
  ASSIGN_OR_RETURN(const reports::Result merged, ReadShards(options));
  return Execute(merged.has_gate() ? Program::kGate : Program::kTry, arguments);
}

absl::StatusOr<int> Dispatch(const std::vector<std::string>& arguments) {
  Parser parser;
  for (const CommandDefinition& command : CommandDefinitions()) {
    if (!arguments.empty() && arguments[0] == command.name)
      return Execute(command.program, arguments);
    AddCommand(parser, command.name);  // For --help, and for suggestions.
  }
  std::optional<ReplayFlags> replay;
  std::optional<reports::MergeOptions> merge;
  AddReplay(parser, replay);
  AddMerge(parser, merge);
  ASSIGN_OR_RETURN(const std::optional<HelpText> help, parser.Parse(arguments));
  if (help) return PrintHelp(*help);
  if (replay) return CannotReplay(*replay, ExecuteReplay(*replay, arguments));
  if (merge) return ExecuteMerge(*merge, arguments);
  return base::UsageError("expected a command as the first argument; see --help");
}

int Run(const std::vector<std::string>& arguments) { return ExitCodeOf(Dispatch(arguments)); }

}  // namespace
}  // namespace cli

int main(int argc, char** argv) { return cli::Main(argc, argv, cli::Run); }
