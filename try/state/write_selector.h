// Selects writes by a part of their names, for `focus` and for rules.
// See: docs/try/table.md#the-name-of-a-write

#ifndef TRY_STATE_WRITE_SELECTOR_H_
#define TRY_STATE_WRITE_SELECTOR_H_

#include <optional>
#include <string>

#include "try/sandbox/fault.h"

namespace try_ {

// "KIND sets|clears|changes FIELD [to WORD]", or "KIND [NAME] is created|deleted".
struct WriteSelector {
  std::string text;  // As the user has written it.
  std::string kind;
  std::string verb;        // One of those five words.
  std::string field = {};  // Or any longer end of its path.
  std::string word = {};
  std::string name = {};  // A pattern.
};

// Returns nothing for a text of another form. It ignores backquotes, so that a name can be pasted.
std::optional<WriteSelector> ParseSelector(const std::string& text);

// `write` needs its title. The verb "changes" also selects a write that sets or clears the field.
bool Selects(const WriteSelector& selector, const WriteTarget& write);

}  // namespace try_

#endif  // TRY_STATE_WRITE_SELECTOR_H_
