// Compares simulated objects with the ones that kube-apiserver stores.
//
// Every field of either side is compared, apart from the two lists in compare.cc.
//
// See: docs/operator.md#what-is-compared.

#ifndef OPERATOR_CONFORMANCE_COMPARE_H_
#define OPERATOR_CONFORMANCE_COMPARE_H_

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "operator/conformance/renaming.h"

namespace conformance {

using Json = nlohmann::json;

// Returns the string at a JSON pointer, such as "/metadata/uid", or "" if there is none.
std::string TextAt(const Json& object, const char* pointer);

// Returns the JSON merge patch (RFC 7386) that turns `from` into `to`.
Json MergePatch(const Json& from, const Json& to);

// One value that differs. `simulated` and `live` are JSON, or "absent".
struct Difference {
  std::string subject;  // Such as "PtahSchema shop/a status.phase".
  std::string simulated;
  std::string live;
};

class Comparison {
 public:
  // See Renaming for `offset_ms`.
  explicit Comparison(int64_t offset_ms) : renaming_(offset_ms) {}

  // Compares all simulated objects with all live ones. Successive calls must describe successive
  // states of one execution.
  std::vector<Difference> Compare(const std::vector<Json>& simulated,
                                  const std::vector<Json>& live);

  // From now on, `live` stands for `simulated` in any string. Does nothing if either is empty.
  void AddSynonym(const std::string& simulated, const std::string& live);

  // Translates an object or a patch that is sent to the live system.
  Json ToLive(const Json& simulated);

  Renaming& renaming() { return renaming_; }

 private:
  void CompareValues(const std::string& subject, const std::string& path, const Json& simulated,
                     const Json& live);
  Json Translate(const std::string& path, const Json& simulated);

  Renaming renaming_;
  std::map<Json, Json> descriptions_;            // The live values of fields that only describe.
  std::map<std::string, std::string> synonyms_;  // Simulated text by live text.
  std::vector<Difference> found_;
};

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_COMPARE_H_
