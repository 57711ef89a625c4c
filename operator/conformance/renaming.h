// Relates simulated and live text that differs only in generated identifiers and in times.
//
// UIDs, digests, epochs and generated names are random in a live run. They must correspond one to
// one: the first time two of them appear in the same place, they are paired. Times must be equal,
// to the second, after a constant offset.

#ifndef OPERATOR_CONFORMANCE_RENAMING_H_
#define OPERATOR_CONFORMANCE_RENAMING_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace conformance {

class Renaming {
 public:
  // `offset_ms` is live time minus simulated time, and must be a whole number of seconds.
  explicit Renaming(int64_t offset_ms) : offset_ms_(offset_ms) {}

  // Returns whether the texts correspond. If so, pairs their new identifiers.
  bool Match(absl::string_view simulated, absl::string_view live);

  // Translates simulated text that is sent to the live system. An identifier without a counterpart
  // is an input of both systems, and is paired with itself.
  std::string ToLive(absl::string_view simulated);

  // Forgets the counterpart of one simulated identifier, if it has one.
  void Forget(const std::string& simulated);

  // Forgets each pair whose simulated identifier is not in use, because the simulator reuses those.
  // Pairs of equal identifiers remain.
  void Prune(absl::FunctionRef<bool(const std::string&)> is_in_use);

 private:
  int64_t offset_ms_;
  std::map<std::string, std::string> to_live_, to_simulated_;
};

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_RENAMING_H_
