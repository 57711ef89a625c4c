// Reads a Campaign from stopgap.yaml, from flags or from a schedule, and validates it by the
// options in campaign.proto. A general validator would not know the line of a value or suggest a
// correction.
// See: docs/try/project.md

#ifndef TRY_CONFIG_FILE_H_
#define TRY_CONFIG_FILE_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "google/protobuf/text_format.h"
#include "try/config/keys.h"

namespace try_::config {

inline constexpr char kDefaultFile[] = "stopgap.yaml";

// Lines from 1, by a path such as "workloads.basic.steps[0]". The root's path is empty.
using Lines = std::map<std::string, int>;

// These extend a path of Lines.
std::string KeyPath(const std::string& path, const std::string& key);
std::string ItemPath(const std::string& path, size_t index);

// A valid campaign, and where its values came from.
struct File {
  struct Value {
    std::string path, text;
    const Field* field;
  };

  std::string name;  // Empty if the campaign has no file.
  Campaign campaign = {};
  Lines lines = {};
  std::vector<Value> values = {};  // The strings that are not drawn from a fixed list.

  // Returns an InvalidArgument error: "FILE:LINE: PATH: MESSAGE". The line is that of `path`, or of
  // its nearest ancestor in the file.
  absl::Status Error(const std::string& path, const std::string& message) const;
  // Returns an error for the first file or directory that is named but does not exist.
  absl::Status CheckPaths() const;
  // Puts "FILE:LINE: " before a message whose first line quotes a value of the top level or of the
  // entry `workload`, as the sandbox's errors do. Returns other messages unchanged.
  std::string Locate(const std::string& workload, const std::string& message) const;
};

// Errors: InvalidArgument with the file, line and remedy of the first problem.
absl::StatusOr<File> ParseFile(const std::string& text, const std::string& name);

// Sets a field of Campaign to a flag's value, or appends the value if the field is a list. `text`
// is "true" for a boolean. Errors: InvalidArgument, with the problem but not the flag's name.
absl::Status SetFromFlag(const Field& field, const std::string& text, Campaign& campaign);

// Keys of stopgap.yaml with their values in JSON, which is how shards hold a campaign.
using Settings = std::vector<std::pair<std::string, std::string>>;

// Returns the fields of `campaign` that are set, other than its name.
Settings SettingsOf(const Campaign& campaign);

// Validates the campaign of one workload, which the text format parser has read from the file
// `name` at `locations`. Errors: as ParseFile.
absl::StatusOr<File> FromTextFormat(const Campaign& campaign, const std::string& name,
                                    const google::protobuf::TextFormat::ParseInfoTree& locations);

// Returns the files and directories that the campaign names.
std::vector<std::string> PathsIn(const Campaign& campaign);

}  // namespace try_::config

#endif  // TRY_CONFIG_FILE_H_
