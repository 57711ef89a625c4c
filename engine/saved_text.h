// Undoes what editors and Git do to a text file on other systems.

#ifndef ENGINE_SAVED_TEXT_H_
#define ENGINE_SAVED_TEXT_H_

#include <string>

#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace engine {

// Returns UTF-8 text without its byte order mark, and with LF in place of CRLF and CR.
inline std::string PlainText(absl::string_view saved) {
  return absl::StrReplaceAll(absl::StripPrefix(saved, "\xEF\xBB\xBF"),
                             {{"\r\n", "\n"}, {"\r", "\n"}});
}

}  // namespace engine

#endif  // ENGINE_SAVED_TEXT_H_
