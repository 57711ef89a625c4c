#include "reports/render/colour.h"

#include <gtest/gtest.h>

namespace reports {
namespace {

TEST(PrintableTest, EscapesControlCharactersButKeepsTheLayout) {
  EXPECT_EQ(Printable("\x1b[2J\r"), R"(\x1b[2J\r)");
  EXPECT_EQ(Printable("a\tb\n"), "a\tb\n");
}

TEST(PrintableTest, LetsNoTextStartAWorkflowCommand) {
  EXPECT_EQ(Printable("a\n  ::error::b ##[error]c"), "a\n  \\x3a:error::b \\x23#[error]c");
  EXPECT_EQ(Printable("std::map \xC2\x9B \xC2\xA3"), "std::map \\xc2\\x9b \xC2\xA3");
}

}  // namespace
}  // namespace reports
