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
  std::string page = {};   // Relative to docs/. It may be one of the Catalogues().
  std::string topic = {};  // Its section of a generated page.
};

// Returns the properties, verdicts, assumptions, rules, durable writes, known windows and stored
// fields, in the order of their pages.
std::vector<DefinedName> DefinedNames();

// Returns the Markdown of each checked-in page that needs no search, by its path relative to docs/.
std::map<std::string, std::string> ReferencePages();

// Returns the same for the pages that only the documentation's site has.
std::map<std::string, std::string> Catalogues();

// Returns whether `page` is one of the Catalogues(), which a clone lacks.
bool IsCatalogue(const std::string& page);

}  // namespace reports

#endif  // REPORTS_TABLES_DEFINITIONS_H_
