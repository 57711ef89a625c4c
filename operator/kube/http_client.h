// An HTTP/1.1 client for one API server, on libcurl. It sends each write at most once.
//
// The lifecycle concludes from a rejected create that no Job exists. That would be wrong if the
// rejection belonged to a second attempt.
//
// See: lifecycle/rules/create_class.h.

#ifndef OPERATOR_KUBE_HTTP_CLIENT_H_
#define OPERATOR_KUBE_HTTP_CLIENT_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "operator/kube/credentials.h"
#include "operator/kube/latch.h"

namespace ptah::kube {

struct HttpRequest {
  std::string method = "GET";
  std::string path;  // With the query, already escaped.
  std::string body = "";
  std::string content_type = "application/json";
  std::string accept = "application/json, */*";
  int64_t timeout_ms = 60'000;  // For the whole exchange.
  int64_t silence_seconds = 0;  // If not 0, the request fails once no data arrives for so long.
  // If set, receives each line of a 200 response as it arrives. An error ends the request.
  std::function<absl::Status(absl::string_view)> on_line = nullptr;
};

struct HttpResponse {
  int code = 0;
  std::string body;
  int64_t retry_after_ms = 0;  // From the header Retry-After.
  std::string content_type = "";
};

// Keeps one connection open. Each thread needs its own client.
class HttpClient {
 public:
  // Setting `cancel` fails current and future requests. Both arguments must outlive the client.
  HttpClient(const Credentials& credentials, const Latch& cancel);
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // Returns the response, whatever its code. Redirects are not followed. Errors: an ApiError with
  // code 0 if no complete response arrived, so a write may have been stored, unless its
  // reason is NotSent; the error of `on_line`.
  absl::StatusOr<HttpResponse> Send(const HttpRequest& request);

 private:
  const Credentials& credentials_;
  const Latch& cancel_;
  void* multi_;  // The CURLM handle, which owns the connection.
};

// Percent-encodes a path segment or query value.
std::string UrlEscape(absl::string_view text);

}  // namespace ptah::kube

#endif  // OPERATOR_KUBE_HTTP_CLIENT_H_
