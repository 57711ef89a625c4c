// Reads the timestamps that the sandbox has found; see protocol::Facts::times.

#ifndef TRY_STATE_TIMES_H_
#define TRY_STATE_TIMES_H_

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"

namespace try_ {

// Returns the Unix time in milliseconds of a number of seconds, milliseconds, microseconds or
// nanoseconds since 1970. Its length shows the unit, so it must lie between 2001 and 2286.
std::optional<int64_t> ParseUnixTime(absl::string_view text);

// The same, also for a date with at least an hour, such as "2027-01-05T13:05:00+01:00" or
// "20270105-1305". Returns nothing for a mere time of day.
std::optional<int64_t> ParseTimestamp(absl::string_view text);

}  // namespace try_

#endif  // TRY_STATE_TIMES_H_
