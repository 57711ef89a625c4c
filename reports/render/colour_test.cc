#include "reports/render/colour.h"

#include <gtest/gtest.h>

namespace reports {
namespace {

TEST(PrintableTest, EscapesControlCharactersButKeepsTheLayout) {
  EXPECT_EQ(Printable("\x1b[2J\r"), R"(\x1b[2J\r)");
  EXPECT_EQ(Printable("a\tb\n"), "a\tb\n");
}

}  // namespace
}  // namespace reports
