// Reads and writes schedules: text files that record one execution for replay.
//
// A schedule holds a path (path.h) and the scenario, design and options it was recorded with, which
// is enough to reproduce a CI failure locally. schedule.proto documents the file format.
#ifndef ENGINE_SCHEDULE_H_
#define ENGINE_SCHEDULE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/path.h"

namespace engine {

struct Schedule {
  std::string scenario;         // The scenario file, relative to the repository root.
  std::string scenario_sha256;  // SHA-256 of that file, in lower-case hex.
  std::string design;
  std::vector<std::pair<std::string, std::string>> options;  // Names and values, in file order.
  std::string violates;  // The violation it reproduces; empty if none.
  Path path;             // A file does not have its keys.
  // The text of the scenario, if it has no file.
  std::vector<std::string> scenario_lines = {};
  friend bool operator==(const Schedule&, const Schedule&) = default;
};

inline constexpr size_t kScheduleBytesMax = 1 << 20;

// Returns the contents of a schedule file, preceded by `comments`, one per line.
std::string FormatSchedule(const Schedule& schedule, const std::vector<std::string>& comments = {});

// A parsed schedule with the 1-based line of each field, for errors that callers detect later.
struct ScheduleFile {
  std::string file;
  Schedule schedule;
  size_t scenario_line = 0;
  size_t design_line = 0;
  std::vector<size_t> option_lines;
  size_t violates_line = 0;  // 0 if the field is absent.
  size_t initial_line = 0;
  std::vector<size_t> entry_lines;

  // Returns InvalidArgument with the message "file:line: expected <what>".
  absl::Status Expected(size_t line, absl::string_view what) const;
};

// Parses and validates a schedule. `file` is used only in errors. Errors: InvalidArgument,
// "file:line: expected ...", if the text is malformed, truncated, too large or of another version.
absl::StatusOr<ScheduleFile> ParseSchedule(absl::string_view text, absl::string_view file);

// Reads and parses a file. Errors: as ParseSchedule, or InvalidArgument if the file is missing,
// empty, unreadable or a directory.
absl::StatusOr<ScheduleFile> LoadSchedule(const std::string& file);

// Returns a warning if the scenario's hash has changed since the recording, otherwise nullopt.
std::optional<std::string> ScenarioChange(const Schedule& schedule, absl::string_view sha256_now);

}  // namespace engine

#endif  // ENGINE_SCHEDULE_H_
