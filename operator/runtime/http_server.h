// An HTTP or HTTPS server on cpp-httplib, which runs until it is destroyed.

#ifndef OPERATOR_RUNTIME_HTTP_SERVER_H_
#define OPERATOR_RUNTIME_HTTP_SERVER_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace ptah::runtime {

struct Reply {
  int code = 200;
  std::string body;
  std::string content_type = "text/plain";
};

struct ServerOptions {
  std::string address;  // HOST:PORT; an IPv6 host may be in brackets.
  // If set, the server uses TLS. It reads tls.crt and tls.key from here for each connection, so a
  // renewed certificate needs no restart.
  std::optional<std::string> certificate_directory;
  int threads = 2;
  // Handlers by path. They receive the request's body and run concurrently.
  std::map<std::string, std::function<Reply(const std::string&)>> get, post;
};

class HttpServer {
 public:
  // Errors: InvalidArgument for a malformed address or an unusable certificate; Unavailable if the
  // address cannot be bound.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(const ServerOptions& options);
  // Stops listening and waits for the requests in progress.
  virtual ~HttpServer() = default;
};

}  // namespace ptah::runtime

#endif  // OPERATOR_RUNTIME_HTTP_SERVER_H_
