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
// Explores at most 100,000 states of `scenario`. `holds` covers only the states explored; the last
// line of `text` shows whether the search was complete.
Found Explore(const Scenario& scenario);

}  // namespace backup

#endif  // EXAMPLES_BACKUP_EXPLORE_H_
