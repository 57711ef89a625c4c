// Explains a failed connection without quoting the URL.
//
// libpq's messages quote the host, port, user and database. If a password has an unescaped `/` or
// `@`, libpq takes a part of it for one of those. So none of libpq's text is passed on.

#ifndef OPERATOR_RUNNER_CONNECTION_ERROR_H_
#define OPERATOR_RUNNER_CONNECTION_ERROR_H_

#include "absl/strings/string_view.h"

namespace ptah_runner {

// Returns a fixed text for the cause that libpq's `message` names.
absl::string_view CauseOfConnectionError(absl::string_view message);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_CONNECTION_ERROR_H_
