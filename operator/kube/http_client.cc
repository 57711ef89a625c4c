#include "operator/kube/http_client.h"

#include <curl/curl.h>

#include <algorithm>
#include <climits>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "lifecycle/api/errors.h"

namespace ptah::kube {
namespace {

// One request and its response.
class Transfer {
 public:
  Transfer(const HttpRequest& request, const Credentials& credentials)
      : request_(request), url_(credentials.server + request.path) {
    SetConnection(credentials);
    SetMessage(absl::StripAsciiWhitespace(credentials.token));
    Set(CURLOPT_ERRORBUFFER, error_);
    Set(CURLOPT_WRITEFUNCTION, &Transfer::OnData);
    Set(CURLOPT_WRITEDATA, this);
    Set(CURLOPT_PREREQFUNCTION, &Transfer::OnAttempt);
    Set(CURLOPT_PREREQDATA, this);
  }
  Transfer(const Transfer&) = delete;
  ~Transfer() {
    curl_easy_cleanup(easy_);
    curl_slist_free_all(headers_);
  }

  // Unlike curl_easy_perform, this can be cancelled and does not wake up every second.
  absl::StatusOr<HttpResponse> Run(CURLM* multi, const Latch& cancel) {
    curl_multi_add_handle(multi, easy_);
    int count = 0;
    while (!cancel.IsSet() && curl_multi_perform(multi, &count) == CURLM_OK && count > 0) {
      curl_waitfd cancelled{cancel.descriptor(), CURL_WAIT_POLLIN, 0};
      curl_multi_poll(multi, &cancelled, 1, INT_MAX, nullptr);
    }
    const CURLMsg* done = curl_multi_info_read(multi, &count);
    const CURLcode result = done != nullptr ? done->data.result : CURLE_ABORTED_BY_CALLBACK;
    curl_multi_remove_handle(multi, easy_);
    RETURN_IF_ERROR(aborted_);
    if (result == CURLE_OK)
      return HttpResponse{Code(), std::move(received_), RetryAfterMs(), ContentType()};
    if (cancel.IsSet()) return NoResponse("cancelled");
    return NoResponse(error_[0] != '\0' ? error_ : curl_easy_strerror(result));
  }

 private:
  template <class T>
  void Set(CURLoption option, T value) {
    const CURLcode result = curl_easy_setopt(easy_, option, value);
    STOPGAP_CHECK(result == CURLE_OK, curl_easy_strerror(result));
  }

  void SetPem(CURLoption option, const std::string& pem) {
    curl_blob blob{const_cast<char*>(pem.data()), pem.size(), CURL_BLOB_COPY};
    if (!pem.empty()) Set(option, &blob);
  }

  void SetConnection(const Credentials& credentials) {
    Set(CURLOPT_PROXY, credentials.proxy_url.c_str());
    Set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    Set(CURLOPT_NOSIGNAL, 1L);
    Set(CURLOPT_TIMEOUT_MS, std::max<long>(request_.timeout_ms, 1));
    if (request_.silence_seconds > 0) {
      Set(CURLOPT_LOW_SPEED_LIMIT, 1L);
      Set(CURLOPT_LOW_SPEED_TIME, long{request_.silence_seconds});
    }
    // Detects a dead server under an idle watch.
    Set(CURLOPT_TCP_KEEPALIVE, 1L);
    Set(CURLOPT_TCP_KEEPIDLE, 30L);
    Set(CURLOPT_TCP_KEEPINTVL, 5L);
    // A connection that died while idle would make the outcome of a create needlessly unknown.
    if (request_.method == "POST") Set(CURLOPT_FRESH_CONNECT, 1L);
    if (!credentials.authority_pem.empty()) {
      Set(CURLOPT_CAINFO, nullptr);
      Set(CURLOPT_CAPATH, nullptr);
    }
    SetPem(CURLOPT_CAINFO_BLOB, credentials.authority_pem);
    SetPem(CURLOPT_SSLCERT_BLOB, credentials.certificate_pem);
    SetPem(CURLOPT_SSLKEY_BLOB, credentials.key_pem);
  }

  void SetMessage(absl::string_view token) {
    Set(CURLOPT_URL, url_.c_str());
    Set(CURLOPT_PATH_AS_IS, 1L);  // An object reference named ".." must not change the path.
    AddHeader(absl::StrCat("User-Agent: ptah-manager/", base::kVersion));
    AddHeader("Accept: " + request_.accept);
    if (!token.empty() && absl::StartsWith(url_, "https://")) {
      AddHeader(absl::StrCat("Authorization: Bearer ", token));
    }
    if (request_.method != "GET") {
      Set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
      Set(CURLOPT_POSTFIELDS, request_.body.c_str());
      AddHeader("Content-Type: " + request_.content_type);
      AddHeader("Expect:");  // Disables "100 Continue".
    }
    Set(CURLOPT_HTTPHEADER, headers_);
  }

  void AddHeader(const std::string& line) { headers_ = curl_slist_append(headers_, line.c_str()); }

  int Code() const {
    long code = 0;
    curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &code);
    return static_cast<int>(code);
  }

  int64_t RetryAfterMs() const {
    curl_off_t seconds = 0;
    curl_easy_getinfo(easy_, CURLINFO_RETRY_AFTER, &seconds);
    return std::clamp<int64_t>(seconds, 0, INT_MAX) * 1000;
  }

  std::string ContentType() const {
    const char* type = nullptr;
    curl_easy_getinfo(easy_, CURLINFO_CONTENT_TYPE, &type);
    return type == nullptr ? "" : type;
  }

  // An attempt begins once the connection is established, before the first byte of the request.
  absl::Status NoResponse(absl::string_view cause) const {
    return lifecycle::api::ToStatus({0, attempts_ == 0 ? lifecycle::api::kNotSent : "",
                                     absl::StrCat(request_.method, " ", url_, ": ", cause)});
  }

  // libcurl resends any request if a reused connection closes before the first byte of a response.
  static int OnAttempt(void* transfer, char*, char*, int, int) {
    Transfer& self = *static_cast<Transfer*>(transfer);
    if (++self.attempts_ == 1 || self.request_.method == "GET") return CURL_PREREQFUNC_OK;
    self.aborted_ = self.NoResponse("the connection closed without a response");
    return CURL_PREREQFUNC_ABORT;
  }

  static size_t OnData(char* data, size_t, size_t size, void* transfer) {
    Transfer& self = *static_cast<Transfer*>(transfer);
    self.received_.append(data, size);
    if (self.request_.on_line && self.Code() == 200) self.aborted_ = self.DeliverLines();
    return self.aborted_.ok() ? size : 0;
  }

  absl::Status DeliverLines() {
    for (size_t end; (end = received_.find('\n')) != std::string::npos;) {
      RETURN_IF_ERROR(request_.on_line(absl::string_view(received_.data(), end)));
      received_.erase(0, end + 1);
    }
    return absl::OkStatus();
  }

  const HttpRequest& request_;
  const std::string url_;
  CURL* const easy_ = curl_easy_init();
  curl_slist* headers_ = nullptr;
  char error_[CURL_ERROR_SIZE] = "";
  int attempts_ = 0;
  std::string received_;
  absl::Status aborted_;
};

}  // namespace

HttpClient::HttpClient(const Credentials& credentials, const Latch& cancel)
    : credentials_(credentials), cancel_(cancel) {
  static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  STOPGAP_CHECK(initialized == CURLE_OK, curl_easy_strerror(initialized));
  multi_ = curl_multi_init();
  curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, 1L);
}

HttpClient::~HttpClient() { curl_multi_cleanup(multi_); }

absl::StatusOr<HttpResponse> HttpClient::Send(const HttpRequest& request) {
  const absl::StatusOr<Credentials> current = Reread(credentials_);
  if (!current.ok()) {
    return lifecycle::api::ToStatus(
        {0, lifecycle::api::kNotSent, std::string(current.status().message())});
  }
  return Transfer(request, *current).Run(multi_, cancel_);
}

std::string UrlEscape(absl::string_view text) {
  if (text.empty()) return "";
  const std::unique_ptr<char, void (*)(void*)> escaped(
      curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size())), curl_free);
  return escaped.get();
}

}  // namespace ptah::kube
