// Gives each object and operation of one run a short name, such as "the Job" or "Pod 2", in place
// of its generated one.

#ifndef MODEL_SEARCH_SHORT_NAMES_H_
#define MODEL_SEARCH_SHORT_NAMES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/timeline.pb.h"
#include "lifecycle/api/kind.h"
#include "sim/state/world.h"

namespace model {

class ShortNames {
 public:
  // Learns the names in `world`. Call it for each state of the run, in order, before Shorten().
  void Learn(const sim::World& world);

  // Returns `text` with short names. A name says only as much as tells it from the others of its
  // kind: "the Job", "the Plan Job", "Plan Job 2 of schema/b". Any other digest or UID becomes
  // "<id 1>", with the same number each time.
  std::string Shorten(absl::string_view text);

  // Shortens every text for people. Labels and the values of fields stay as they are.
  void Shorten(engine::Timeline& timeline);

 private:
  struct Named {
    std::string id;     // The generated name, as api::WithShortDigests() prints it.
    std::string noun;   // "Job", or the type of an operation.
    std::string type;   // For a Job or Pod, the type of its operation.
    std::string owner;  // The operation's resource, such as "schema/a", if there is one.
    bool is_operation = false;
  };

  void Add(Named named);
  void AddObject(lifecycle::api::Kind kind, const std::string& name,
                 const sim::OperationTruth* operation);
  std::string NameOf(const Named& named) const;
  void MoveWord(absl::string_view& rest, std::string& text);

  std::vector<Named> named_;                 // In order of appearance.
  std::map<std::string, size_t> other_ids_;  // Their numbers.
};

}  // namespace model

#endif  // MODEL_SEARCH_SHORT_NAMES_H_
