// Runs the model checker on a Backup scenario and formats the result.

#ifndef EXAMPLES_BACKUP_EXPLORE_H_
#define EXAMPLES_BACKUP_EXPLORE_H_

#include <string>

#include "examples/backup/backup.pb.h"

namespace backup {

struct Found {
  bool holds = true;  // No property was violated.
  std::string text;   // The shortest trace for each violation, then statistics.
};
Found Explore(const Scenario& scenario);

}  // namespace backup

#endif  // EXAMPLES_BACKUP_EXPLORE_H_
