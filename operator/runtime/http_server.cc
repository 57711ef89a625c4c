#include "operator/runtime/http_server.h"

#include <httplib.h>

#include <cerrno>
#include <cstring>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"

namespace ptah::runtime {
namespace {

// An AdmissionReview holds two objects of at most 3 MiB each.
constexpr size_t kBodyBytesMax = 7 << 20;

// An OpenSSL certificate callback; `directory` is a std::string.
int LoadCertificate(SSL* connection, void* directory) {
  const std::string& path = *static_cast<const std::string*>(directory);
  return SSL_use_certificate_chain_file(connection, (path + "/tls.crt").c_str()) == 1 &&
         SSL_use_PrivateKey_file(connection, (path + "/tls.key").c_str(), SSL_FILETYPE_PEM) == 1 &&
         SSL_check_private_key(connection) == 1;
}

httplib::Server::Handler Adapt(const std::function<Reply(const std::string&)>& handler) {
  return [handler](const httplib::Request& request, httplib::Response& response) {
    const Reply reply = handler(request.body);
    response.status = reply.code;
    response.set_content(reply.body, reply.content_type);
  };
}

class LibraryServer final : public HttpServer {
 public:
  explicit LibraryServer(const ServerOptions& options) : options_(options) {}

  // Fails the server's accept call. Server::stop has no effect before its thread is running.
  ~LibraryServer() override {
    if (thread_.joinable()) shutdown(socket_, SHUT_RDWR);
  }

  absl::Status Run() {
    RETURN_IF_ERROR(Create());
    for (const auto& [path, handler] : options_.get) server_->Get(path, Adapt(handler));
    for (const auto& [path, handler] : options_.post) server_->Post(path, Adapt(handler));
    server_->new_task_queue = [this] { return new httplib::ThreadPool(options_.threads); };
    server_->set_payload_max_length(kBodyBytesMax);
    server_->set_tcp_nodelay(true);
    // An idle connection occupies a thread, which polls it every 10 ms.
    server_->set_keep_alive_max_count(1);
    RETURN_IF_ERROR(Bind());
    thread_ = std::jthread([this] { server_->listen_after_bind(); });
    return absl::OkStatus();
  }

 private:
  absl::Status Create() {
    if (!options_.certificate_directory) {
      server_ = std::make_unique<httplib::Server>();
      return absl::OkStatus();
    }
    std::string* directory = &*options_.certificate_directory;
    server_ = std::make_unique<httplib::SSLServer>([directory](SSL_CTX& context) {
      SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
      // Otherwise httplib 0.18 keeps a thread for 100 ms while it waits for the peer to close, and
      // a burst of requests exhausts the pool. Responses have a length, so truncation is noticed.
      SSL_CTX_set_quiet_shutdown(&context, 1);
      SSL_CTX_set_cert_cb(&context, LoadCertificate, directory);
      const std::unique_ptr<SSL, void (*)(SSL*)> probe(SSL_new(&context), SSL_free);
      return LoadCertificate(probe.get(), directory) == 1;
    });
    if (server_->is_valid()) return absl::OkStatus();
    return absl::InvalidArgumentError(
        *directory + " must contain a PEM certificate in tls.crt and its key in tls.key");
  }

  absl::Status Bind() {
    const absl::string_view address = options_.address;
    const size_t colon = address.rfind(':');
    int port = 0;
    if (colon == 0 || colon == address.npos ||
        !absl::SimpleAtoi(address.substr(colon + 1), &port) || port < 0 || port > 65535) {
      return absl::InvalidArgumentError(absl::StrCat("\"", address, "\" is not HOST:PORT"));
    }
    const std::string host(
        absl::StripSuffix(absl::StripPrefix(address.substr(0, colon), "["), "]"));
    // Replaces the default SO_REUSEPORT, with which two managers would silently share a port.
    server_->set_socket_options([this](int socket) {
      const int enabled = 1;
      setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof(enabled));
      socket_ = socket;
    });
    // The second call raises the library's backlog of 5.
    if (server_->bind_to_port(host, port) && listen(socket_, SOMAXCONN) == 0)
      return absl::OkStatus();
    const char* cause = socket_ < 0 ? "unknown host" : std::strerror(errno);
    return absl::UnavailableError(absl::StrCat("cannot listen on ", address, ": ", cause));
  }

  ServerOptions options_;
  std::unique_ptr<httplib::Server> server_;
  int socket_ = -1;  // Owned by `server_`.
  std::jthread thread_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(const ServerOptions& options) {
  auto server = std::make_unique<LibraryServer>(options);
  RETURN_IF_ERROR(server->Run());
  return server;
}

}  // namespace ptah::runtime
