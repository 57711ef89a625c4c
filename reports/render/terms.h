// The terms of the lifecycle that a report may use and that the README does not introduce.
//
// See: docs/glossary.md, which has all terms.

#ifndef REPORTS_RENDER_TERMS_H_
#define REPORTS_RENDER_TERMS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace reports {

struct Term {
  absl::string_view name;
  absl::string_view forms;    // Its other words, separated by spaces: "retires retired".
  absl::string_view meaning;  // Fits one line beside the name, and uses no other Term.
};

absl::Span<const Term> Terms();

// Returns the terms that are words of `text`, in the order of their first use. A part of a path or
// of a name with hyphens is no word.
std::vector<Term> TermsIn(absl::string_view text);

}  // namespace reports

#endif  // REPORTS_RENDER_TERMS_H_
