#include "operator/runner/connection_error.h"

#include "absl/strings/match.h"

namespace ptah_runner {

absl::string_view CauseOfConnectionError(absl::string_view message) {
  constexpr struct {
    const char* phrase;
    const char* cause;
  } kCauses[] = {
      {"could not translate host name", "the URL's host name cannot be resolved"},
      {"invalid integer value", "the URL has an invalid number, such as its port"},
      {"invalid port number", "the URL has an invalid port"},
      {"authentication failed", "the server has rejected the user or the password"},
      {"no password supplied", "the URL has no password"},
      {"pg_hba.conf", "the server's pg_hba.conf does not admit this connection"},
      {"certificate", "a TLS certificate is missing or was rejected"},
      {"does not exist", "the URL's database or user does not exist"},
      {"not currently accepting", "the database is not currently accepting connections"},
      {"too many", "the server has too many connections"},
      {"connection slots", "the server has too many connections"},
      {"the database system is", "the server is starting, stopping or recovering"},
      {"Connection refused", "the connection was refused"},
      {"No such file or directory", "the server's socket does not exist"},
      {"No route to host", "there is no route to the server"},
      {"Network is unreachable", "there is no route to the server"},
      {"timeout expired", "the server has not answered within the connect timeout"},
      {"SSL", "TLS could not be negotiated"},
      {"closed the connection", "the server has closed the connection"},
  };
  for (const auto& [phrase, cause] : kCauses) {
    if (absl::StrContains(message, phrase)) return cause;
  }
  return "the connection has failed; try the URL with psql";
}

}  // namespace ptah_runner
