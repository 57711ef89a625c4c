// Decides which differences in a field are only cosmetic.
//
// The rules are narrow, because a wrong warning lets a bug pass. Apart from order, only statuses
// and annotations can be cosmetic, and only if the field's name or value says so.

#ifndef TRY_ORACLES_SEVERITY_H_
#define TRY_ORACLES_SEVERITY_H_

#include <cstdint>
#include <string>

#include "try/oracles/difference.h"
#include "try/oracles/fields.h"

namespace try_ {

enum class Role : uint8_t {
  kState,    // Anything that is not cosmetic.
  kCounter,  // Counts events, such as attempts. A number of replicas is state.
  kMessage,
  kTime,
  kHistory,
  kOrder,
};

// Returns the role of the field at `path` with the canonical `value`.
Role RoleOf(const std::string& path, const std::string& value);

// Returns the severity of the difference at `path` between two versions of an object.
Severity SeverityOfField(const std::string& path, const Fields& expected, const Fields& found);

}  // namespace try_

#endif  // TRY_ORACLES_SEVERITY_H_
