// Saves the schedules of one invocation in a new numbered directory, such as schedules/3, and
// points the symlink schedules/latest at it.

#ifndef REPORTS_RENDER_SCHEDULE_DIRECTORY_H_
#define REPORTS_RENDER_SCHEDULE_DIRECTORY_H_

#include <string>
#include <utility>

namespace reports {

class ScheduleDirectory {
 public:
  // `directory` is the parent of the numbered directories. Nothing is created until Save.
  explicit ScheduleDirectory(std::string directory) : directory_(std::move(directory)) {}

  // Writes the file `name` and returns its path in the numbered directory. On failure prints a
  // warning and returns an empty string.
  std::string Save(const std::string& name, const std::string& bytes);

 private:
  // Creates the numbered directory and updates the symlink. Returns false on failure.
  bool Make();

  const std::string directory_;
  std::string own_;  // "schedules/3"; empty before the first file.
};

}  // namespace reports

#endif  // REPORTS_RENDER_SCHEDULE_DIRECTORY_H_
