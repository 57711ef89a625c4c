// Collects the fields of written objects that lack their specified values.

#ifndef MODEL_SAMPLES_FIELDS_H_
#define MODEL_SAMPLES_FIELDS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "lifecycle/api/kind.h"

namespace model::samples {

namespace api = lifecycle::api;
using google::protobuf::Message;

class Fields {
 public:
  // Notes `name` as wrong unless `correct`.
  void Expect(absl::string_view name, bool correct) {
    if (!correct) wrong_.emplace_back(name);
  }

  // Expects fields of `to` to equal fields of `from`. `pairs` is a space-separated list of "a.b=c",
  // or just "a" if both have that path. Paths use proto names; an unknown one aborts.
  void Copied(const Message& to, const Message& from, absl::string_view pairs);

  // Expects equal values in all the fields that have the same name in both messages.
  void CopiedByName(const Message& to, const Message& from);

  // Expects a map to have this entry. An empty `value` means that it must be absent.
  template <class Map>
  void Entry(const Map& map, const std::string& key, absl::string_view value) {
    const auto found = map.find(key);
    Expect(key, found == map.end() ? value.empty() : !value.empty() && found->second == value);
  }

  const std::vector<std::string>& wrong() const { return wrong_; }

 private:
  std::vector<std::string> wrong_;
};

}  // namespace model::samples

#endif  // MODEL_SAMPLES_FIELDS_H_
