// Hashes of a state's components, which let a replay report where two states differ.
#ifndef ENGINE_PART_H_
#define ENGINE_PART_H_

#include <string>
#include <vector>

namespace engine {

struct PartDigest {
  std::string name;    // For example "memory". Lower-case letters and "-".
  std::string digest;  // 8 lower-case hexadecimal digits.
  friend bool operator==(const PartDigest&, const PartDigest&) = default;
};
using PartDigests = std::vector<PartDigest>;

}  // namespace engine

#endif  // ENGINE_PART_H_
