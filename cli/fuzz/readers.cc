// Fuzzes the readers of the files that users exchange. A reader may reject its input, but must not
// crash or hang. STOPGAP_READER selects the reader; `tools/nightly readers` runs each.
// See: https://llvm.org/docs/LibFuzzer.html

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>

#include "base/check.h"
#include "engine/schedule.h"
#include "model/scenarios/scenario.h"
#include "reports/merge.h"
#include "reports/result.h"
#include "try/config/file.h"
#include "try/results/schedule_file.h"

namespace {

void ReadSchedule(const std::string& text) {
  engine::ParseSchedule(text, "input").IgnoreError();
  try_::ParseSchedule(text, "input", try_::Environment({})).IgnoreError();
}

void ReadScenario(const std::string& text) { model::ParseScenario(text, "input").IgnoreError(); }

// Skips the checksum, which whoever edits a shard can compute again.
void ReadShard(const std::string& text) {
  const absl::StatusOr<reports::Result> result = reports::ParseResult(text);
  if (result.ok()) reports::MergeShards({{"input", *result}}).IgnoreError();
}

void ReadProject(const std::string& text) { try_::config::ParseFile(text, "input").IgnoreError(); }

using Reader = void (*)(const std::string&);

Reader SelectedReader() {
  const std::map<std::string, Reader> readers = {{"schedule", ReadSchedule},
                                                 {"scenario", ReadScenario},
                                                 {"shard", ReadShard},
                                                 {"project", ReadProject}};
  const char* name = std::getenv("STOPGAP_READER");
  STOPGAP_CHECK(name != nullptr && readers.contains(name), "STOPGAP_READER names no reader");
  return readers.at(name);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Reader kReader = SelectedReader();
  kReader(std::string(data, data + size));
  return 0;
}
