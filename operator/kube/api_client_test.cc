#include "operator/kube/api_client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "gtest/gtest.h"
#include "lifecycle/api/errors.h"

namespace ptah::kube {
namespace {

// A server on loopback whose kernel accepts connections, and which never answers.
class SilentServer {
 public:
  SilentServer() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    auto* generic = static_cast<sockaddr*>(static_cast<void*>(&address));
    EXPECT_EQ(bind(socket_, generic, size), 0);
    EXPECT_EQ(listen(socket_, 1), 0);
    EXPECT_EQ(getsockname(socket_, generic, &size), 0);
    credentials.server = absl::StrCat("http://127.0.0.1:", ntohs(address.sin_port));
  }
  SilentServer(const SilentServer&) = delete;
  SilentServer& operator=(const SilentServer&) = delete;
  ~SilentServer() { close(socket_); }

  Credentials credentials;

 private:
  int socket_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
};

TEST(ApiClientTest, AHungLogReadEndsLongBeforeAnotherRequestWould) {
  const SilentServer server;
  const Latch never;
  ApiClient client(server.credentials, never);
  const absl::Time started = absl::Now();
  const absl::Status read =
      client.ReadLog({.namespace_ = "app", .pod = "p", .container = "ptah"}).status();
  EXPECT_LT(absl::Now() - started, absl::Seconds(30));
  EXPECT_FALSE(read.ok());
  EXPECT_FALSE(api::IsNotFound(read)) << "the manager must try again";
}

}  // namespace
}  // namespace ptah::kube
