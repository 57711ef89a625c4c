// Writes a part of the scenarios of pairs.h into a directory, for tools/testing/pairs.
//
//   write_pairs DIRECTORY PART COUNT

#include <cstddef>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "base/command.h"
#include "base/files.h"
#include "model/search/swarm/pairs.h"

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  uint64_t part = 0;
  size_t count = 0;
  if (arguments.size() != 3 || !absl::SimpleAtoi(arguments[1], &part) ||
      !absl::SimpleAtoi(arguments[2], &count)) {
    std::cerr << "usage: write_pairs DIRECTORY PART COUNT\n";
    return base::kExitUsage;
  }
  for (const model::PairScenario& pair : model::PartOfPairs(part, count)) {
    const absl::Status written =
        base::WriteFile(arguments[0] + "/" + pair.name + ".textproto", pair.text);
    if (written.ok()) continue;
    std::cerr << written.message() << "\n";
    return base::kExitUsage;
  }
  return base::kExitOk;
}
