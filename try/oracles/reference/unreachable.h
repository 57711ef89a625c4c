// Describes a call that has reached no server, and the settings that would serve it.
// See: docs/try/applications.md

#ifndef TRY_ORACLES_REFERENCE_UNREACHABLE_H_
#define TRY_ORACLES_REFERENCE_UNREACHABLE_H_

#include <string>

#include "try/sandbox/run.h"

namespace try_ {

// Returns a sentence with the protocol, the port and the source of the address, as far as they are
// known. A host name from a Secret appears as HOST, here and below.
std::string UnreachableText(const protocol::Unreachable& call);

// Returns a phrase such as "`postgres: {}` and `hosts: [db]`".
std::string SettingsToReach(const protocol::Unreachable& call);

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_UNREACHABLE_H_
