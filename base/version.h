// Stopgap's release version. Update it together with CHANGELOG.md.

#ifndef BASE_VERSION_H_
#define BASE_VERSION_H_

namespace base {

inline constexpr char kVersion[] = "0.1.0";

}  // namespace base

#endif  // BASE_VERSION_H_
