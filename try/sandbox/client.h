// Starts a sandbox process and exchanges the messages of try/sandbox/sandbox.proto with it.
//
// A sandbox hosts a Kubernetes control plane and runs one controller at a time against it. It is a
// separate process because the API server is a Go library.

#ifndef TRY_SANDBOX_CLIENT_H_
#define TRY_SANDBOX_CLIENT_H_

#include <sys/types.h>

#include <ios>
#include <optional>
#include <string>
#include <vector>

#include "try/sandbox/sandbox.pb.h"

namespace try_ {

class SandboxClient {
 public:
  // Starts `command` and appends its standard error to the file `log`. On failure, IsAlive returns
  // false and ExitReason returns the reason.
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

  // Returns one line for an error message: the first line of Go's crash report, if this sandbox
  // wrote one, and otherwise its last nonempty line.
  std::string ExitReason() const;

  // Measures the sandbox with its API server and programs.
  uint64_t MemoryBytes() const;

 private:
  void CloseInput();
  void Kill();

  pid_t pid_ = -1;
  int in_ = -1;   // Its standard input.
  int out_ = -1;  // Its standard output.
  std::string received_;
  std::string log_;
  std::streamoff log_start_ = 0;  // In bytes. Earlier sandboxes may have written to the same file.
  std::string not_started_;
};

}  // namespace try_

#endif  // TRY_SANDBOX_CLIENT_H_
