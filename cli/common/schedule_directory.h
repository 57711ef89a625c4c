// Where a run saves its schedules: a folder of its own, and `latest`, which leads to the newest.

#ifndef CLI_COMMON_SCHEDULE_DIRECTORY_H_
#define CLI_COMMON_SCHEDULE_DIRECTORY_H_

#include <string>

namespace cli {

class RunFolder {
 public:
  // Makes nothing yet. `folder` holds the runs of all times, as "schedules/1", "schedules/2".
  explicit RunFolder(std::string folder) : folder_(std::move(folder)) {}

  // Saves a file, and makes the run's folder for the first one. Returns the file's name there,
  // since `latest` may soon lead to another run; empty when it could not be written, which is said
  // on standard error.
  std::string Save(const std::string& name, const std::string& bytes);

 private:
  // Makes the run's folder and leads `latest` to it.
  bool Make();

  const std::string folder_;
  std::string own_;  // "schedules/3"; empty before the first file.
};

}  // namespace cli

#endif  // CLI_COMMON_SCHEDULE_DIRECTORY_H_
