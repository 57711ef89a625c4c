// The variables of the setting `env`, and the removal of inherited values from all output.

#ifndef TRY_SEARCH_ENVIRONMENT_H_
#define TRY_SEARCH_ENVIRONMENT_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "google/protobuf/message.h"

namespace try_ {

// Shorter values are not redacted, since they also occur by coincidence.
inline constexpr size_t kRedactedBytesMin = 8;

inline constexpr char kLoggedText[] = "<logged text>";

class Environment {
 public:
  // Each entry is NAME=VALUE, or NAME to inherit this process's value, if it has one.
  explicit Environment(const std::vector<std::string>& entries);

  const std::map<std::string, std::string>& variables() const { return variables_; }

  // Makes Redact replace `value` by `placeholder` too. Inherited values keep their placeholders.
  void Hide(const std::string& value, const std::string& placeholder);
  // Makes Redact hide the short values too where it meets this text of a log, if they stand there
  // as whole words. It follows the last Hide.
  void HideShortValuesIn(const std::string& quotation);

  // Makes Redact replace a whole line of a log by kLoggedText, also if it is escaped or cut off.
  void HideLogged(const std::string& line);

  // Replaces inherited values by "${NAME}", also if they are escaped for JSON or a URL, in base64,
  // split into lines or cut off by "...". Values under kRedactedBytesMin stay.
  std::string Redact(std::string text) const;
  // Redacts all strings in a report, except fixed words, file contents and Stopgap's own paths.
  void RedactFields(google::protobuf::Message& message) const;
  // Replaces each "${NAME}" by its inherited value.
  std::string Expand(const std::string& text) const;
  // The same inside the strings of a JSON text.
  std::string ExpandJson(const std::string& json) const;

 private:
  std::map<std::string, std::string> variables_;
  std::map<std::string, std::string> inherited_;                  // By placeholder.
  std::map<std::string, std::string, std::less<>> placeholders_;  // By form of a hidden value.
  std::map<std::string, std::string> short_values_;               // Their placeholders.
  std::map<std::string, std::string> encodable_;  // The same for values that a URL may escape.
  std::set<std::string> base64_parts_;            // The forms that lack the ends of their value.
};

}  // namespace try_

#endif  // TRY_SEARCH_ENVIRONMENT_H_
