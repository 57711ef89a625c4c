// A folder for as long as the process lives, in memory where there is some.

#ifndef CLI_COMMON_TEMP_DIRECTORY_H_
#define CLI_COMMON_TEMP_DIRECTORY_H_

#include <string>
#include <vector>

namespace cli {

class WorkFolder {
 public:
  // Makes it in the first of these folders that has room, and removes from all of them what earlier
  // processes made here and were killed before they could put it away.
  explicit WorkFolder(const std::vector<std::string>& places = {"/dev/shm", "/tmp"});
  ~WorkFolder();
  WorkFolder(const WorkFolder&) = delete;
  WorkFolder& operator=(const WorkFolder&) = delete;

  const std::string& name() const { return name_; }  // Empty: there is no room for one.

 private:
  std::string name_;
  int lock_ = -1;  // Held while the folder is in use.
};

}  // namespace cli

#endif  // CLI_COMMON_TEMP_DIRECTORY_H_
