// Collects the definition of every name that the gate's reports use, for `stopgap explain` and the
// generated reference pages. Each definition is declared with its name in model/.

#ifndef REPORTS_TABLES_DEFINITIONS_H_
#define REPORTS_TABLES_DEFINITIONS_H_

#include <map>
#include <string>
#include <vector>

namespace reports {

struct DefinedName {
  struct Detail {
    std::string label;
    std::string text;
  };

  std::string name;
  std::string kind;  // "a property".
  std::string definition;
  std::vector<Detail> details = {};
  std::string page = {};   // Relative to docs/.
  std::string topic = {};  // Its section of a generated page.
};

// Returns the properties, verdicts, assumptions, rules, durable writes, known windows and stored
// fields, in the order of their pages.
std::vector<DefinedName> DefinedNames();

// Returns the Markdown of each generated page that needs no search, by its path relative to docs/.
std::map<std::string, std::string> ReferencePages();

}  // namespace reports

#endif  // REPORTS_TABLES_DEFINITIONS_H_
