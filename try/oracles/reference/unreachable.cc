#include "try/oracles/reference/unreachable.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace try_ {
namespace {

using protocol::Unreachable;

std::string ShownHostOf(const Unreachable& call) { return call.is_secret() ? "HOST" : call.host(); }

std::string ServerSettingFor(const Unreachable& call) {
  const std::string port = absl::StrCat("port: ", call.port());
  if (call.protocol() == Unreachable::POSTGRES)
    return absl::StrCat("`postgres: {", call.port() == config::Postgres().port() ? "" : port, "}`");
  const std::string rest_api = absl::StrCat("`rest-api: {", port, "}`");
  if (call.protocol() == Unreachable::HTTP) return rest_api;
  const std::string general = call.object().empty() ? "a `dependency`" : "`images` or `app-stub`";
  if (call.protocol() != Unreachable::TLS) return general;
  return absl::StrCat(rest_api, " (or, unless it is HTTPS, ", general, ")");
}

}  // namespace

std::string UnreachableText(const Unreachable& call) {
  std::string text = "the controller could not reach ";
  if (call.port() != 0) absl::StrAppend(&text, "port ", call.port(), " of ");
  text += call.object().empty() ? ShownHostOf(call) : call.object();
  if (call.protocol() == Unreachable::POSTGRES) {
    text += " (PostgreSQL)";
  } else if (call.protocol() != Unreachable::UNKNOWN) {
    absl::StrAppend(&text, " (", Unreachable::Protocol_Name(call.protocol()), ")");
  }
  if (call.sources().empty()) return text;
  return absl::StrCat(text, "; ", call.is_secret() ? "HOST" : "that host", " is named in ",
                      absl::StrJoin(call.sources(), " and in "));
}

std::string SettingsToReach(const Unreachable& call) {
  const std::string server = ServerSettingFor(call);
  if (!call.object().empty() || call.is_listed()) return server;
  if (call.is_address()) return server + " and `hosts`, with a name in place of the IP address";
  return absl::StrCat(server, " and `hosts: [", ShownHostOf(call), "]`");
}

}  // namespace try_
