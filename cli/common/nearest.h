// What somebody may have meant who mistyped a name.

#ifndef CLI_COMMON_NEAREST_H_
#define CLI_COMMON_NEAREST_H_

#include <string>
#include <vector>

namespace cli {

// Returns those of `all` that are like `name`, the nearest first, at most three: a name without its
// beginning, or with a letter wrong, still has more than half in common with the right one.
std::vector<std::string> NearestTo(const std::string& name, const std::vector<std::string>& all);

// Returns "; did you mean NAME?", or nothing when none of `all` is like it.
std::string DidYouMean(const std::string& name, const std::vector<std::string>& all);

}  // namespace cli

#endif  // CLI_COMMON_NEAREST_H_
