#include "try/sandbox/client.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <utility>

#include "base/capacity.h"
#include "base/check.h"
#include "base/subprocess.h"
#include "google/protobuf/util/json_util.h"

namespace try_ {
namespace {

// Time that a sandbox gets to clean up before it is killed.
constexpr int kShutdownMs = 5000;

struct Pipe {
  int read = -1;
  int write = -1;
};

// Uses O_CLOEXEC: a sandbox that inherited another sandbox's pipe would prevent its EOF.
Pipe NewPipe() {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return {};
  return {ends[0], ends[1]};
}

// Returns ", at FILE:LINE" for the first frame of the sandbox's own code in a Go stack trace, or
// "".
std::string PlaceOfCrash(std::istream& trace) {
  constexpr std::string_view kOwnFile = "\tstopgap.dev/sandbox/";
  for (std::string line; std::getline(trace, line);) {
    if (line.starts_with(kOwnFile))
      return ", at " + line.substr(kOwnFile.size(), line.find(' ') - kOwnFile.size());
  }
  return "";
}

}  // namespace

SandboxClient::SandboxClient(const std::vector<std::string>& command, const std::string& log)
    : log_(log) {
  if (std::ifstream earlier(log, std::ios::ate); earlier) log_start_ = earlier.tellg();
  // Writing to a dead sandbox must not terminate this process.
  signal(SIGPIPE, SIG_IGN);
  const Pipe in = NewPipe();
  const Pipe out = NewPipe();
  // A separate process group shields the sandbox from Ctrl-C, so that it shuts down in order.
  const absl::StatusOr<pid_t> pid = base::Spawn(
      command,
      {.stdin_fd = in.read, .stdout_fd = out.write, .stderr_file = log, .new_process_group = true});
  pid_ = pid.value_or(-1);
  close(in.read);
  close(out.write);
  in_ = in.write;
  out_ = out.read;
  fcntl(out_, F_SETFL, O_NONBLOCK);
  if (pid_ >= 0) return;
  Kill();
  not_started_ = std::string(pid.status().message());
}

SandboxClient::~SandboxClient() {
  CloseInput();
  while (IsAlive()) {
    pollfd wait = {.fd = out_, .events = POLLIN, .revents = 0};
    const int ready = poll(&wait, 1, kShutdownMs);
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) break;
    Receive();
  }
  Kill();
}

uint64_t SandboxClient::MemoryBytes() const { return base::MemoryBytesOf(pid_); }

void SandboxClient::CloseInput() {
  if (in_ >= 0) close(std::exchange(in_, -1));
}

void SandboxClient::Kill() {
  CloseInput();
  if (out_ >= 0) close(std::exchange(out_, -1));
  if (pid_ < 0) return;
  kill(pid_, SIGKILL);
  base::Wait(std::exchange(pid_, -1));
}

void SandboxClient::Send(const protocol::Request& request) {
  std::string line;
  const auto printed = google::protobuf::util::MessageToJsonString(request, &line);
  STOPGAP_CHECK(printed.ok(), printed.ToString());
  line += '\n';
  size_t at = 0;
  while (in_ >= 0 && at < line.size()) {
    const ssize_t wrote = write(in_, line.data() + at, line.size() - at);
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0) return Kill();
    at += static_cast<size_t>(wrote);
  }
}

void SandboxClient::Receive() {
  char buffer[1 << 16];
  while (IsAlive()) {
    const ssize_t got = read(out_, buffer, sizeof(buffer));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EAGAIN) return;
    if (got <= 0) return Kill();
    received_.append(buffer, static_cast<size_t>(got));
  }
}

std::optional<protocol::Response> SandboxClient::Next() {
  for (;;) {
    const size_t end = received_.find('\n');
    if (end == std::string::npos) return std::nullopt;
    const std::string line = received_.substr(0, end);
    received_.erase(0, end + 1);
    // Skip other lines: a library in the sandbox may print to standard output.
    protocol::Response response;
    if (google::protobuf::util::JsonStringToMessage(line, &response).ok()) return response;
  }
}

std::string SandboxClient::ExitReason() const {
  std::ifstream stream(log_);
  stream.seekg(log_start_);
  std::string last = not_started_;
  for (std::string line; std::getline(stream, line);) {
    if (line.starts_with("panic: ") || line.starts_with("fatal error: "))
      return line + PlaceOfCrash(stream);
    if (!line.empty()) last = std::move(line);
  }
  return last;
}

}  // namespace try_
