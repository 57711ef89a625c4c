// Suggests corrections for mistyped names.

#ifndef BASE_NEAREST_H_
#define BASE_NEAREST_H_

#include <string>
#include <vector>

namespace base {

// Returns up to three entries of `all`, best first, that share with `name` a substring longer than
// half of `name`.
std::vector<std::string> NearestTo(const std::string& name, const std::vector<std::string>& all);

// Returns "; did you mean NAME?" for the best match, or "; see --help" if there is none.
std::string DidYouMean(const std::string& name, const std::vector<std::string>& all);

}  // namespace base

#endif  // BASE_NEAREST_H_
