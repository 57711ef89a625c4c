// Colour, for those who want it: on a terminal, and never where NO_COLOR is set (no-color.org).

#ifndef CLI_COMMON_COLOUR_H_
#define CLI_COMMON_COLOUR_H_

#include <string>

namespace cli {

// Prints to standard output, and colours the words there that mark what is wrong or in order.
void Say(const std::string& text);

// Returns the text with those words coloured.
std::string Coloured(const std::string& text);

}  // namespace cli

#endif  // CLI_COMMON_COLOUR_H_
