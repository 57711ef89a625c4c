// Collects what a sampled check finds: wrong values, which violate its invariant, and changed
// details, which deviate from its convention.

#ifndef MODEL_CHECKS_SAMPLED_FIELDS_H_
#define MODEL_CHECKS_SAMPLED_FIELDS_H_

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "google/protobuf/message.h"
#include "lifecycle/api/kind.h"
#include "model/judge/properties.h"

namespace model::sampled {

namespace api = lifecycle::api;
using google::protobuf::Message;

class Fields {
 public:
  // Notes `name` as wrong unless `correct`.
  void Expect(absl::string_view name, bool correct) {
    if (!correct) wrong_.emplace_back(name);
  }

  // Pins a detail on which neither safety nor a rule of the pages depends.
  void Pin(absl::string_view name, const absl::AlphaNum& actual, const absl::AlphaNum& expected,
           const char* file = __builtin_FILE()) {
    if (actual.Piece() == expected.Piece()) return;
    Add({.subject = std::string(name),
         .was = absl::StrCat(expected),
         .now = absl::StrCat(actual),
         .edit = absl::StrCat(absl::StripPrefix(file, "./"), ": change or delete the Pin() of ",
                              name)});
  }
  void Add(Deviation deviation) { deviations_.push_back(std::move(deviation)); }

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
  const std::vector<Deviation>& deviations() const { return deviations_; }
  bool IsClean() const { return wrong_.empty() && deviations_.empty(); }

 private:
  std::vector<std::string> wrong_;
  std::vector<Deviation> deviations_;
};

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_FIELDS_H_
