// Starts a sandbox process and exchanges the messages of try/sandbox/sandbox.proto with it.
//
// A sandbox hosts a Kubernetes control plane and runs one controller at a time against it. It is a
// separate process because the API server is a Go library.

#ifndef TRY_SANDBOX_CLIENT_H_
#define TRY_SANDBOX_CLIENT_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "try/sandbox/sandbox.pb.h"

namespace try_ {

class SandboxClient {
 public:
  // Starts `command` and appends its standard error to the file `log`. On failure, IsAlive returns
  // false and LastLogLine returns the reason.
  SandboxClient(const std::vector<std::string>& command, const std::string& log);
  // Closes the sandbox's input, and kills it after five seconds without output if it has not
  // exited. Its child processes end with it.
  ~SandboxClient();
  SandboxClient(const SandboxClient&) = delete;
  SandboxClient& operator=(const SandboxClient&) = delete;

  // Returns false, permanently, once the sandbox is known to have exited.
  bool IsAlive() const { return out_ >= 0; }

  // Writes one request. Kills the sandbox if the write fails.
  void Send(const protocol::Request& request);

  // Buffers the available output without blocking.
  void Receive();

  // Removes and returns the next complete response in the buffer, or nullopt if there is none.
  std::optional<protocol::Response> Next();

  // Returns the descriptor to poll before Receive, or -1 if the sandbox has exited.
  int fd() const { return out_; }

  // Returns the last nonempty line of the log, for use in error messages.
  std::string LastLogLine() const;

 private:
  void CloseInput();
  void Kill();

  pid_t pid_ = -1;
  int in_ = -1;   // Its standard input.
  int out_ = -1;  // Its standard output.
  std::string received_;
  std::string log_;
  std::string not_started_;
};

}  // namespace try_

#endif  // TRY_SANDBOX_CLIENT_H_
