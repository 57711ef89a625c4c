#include "gate/workers.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include "base/capacity.h"
#include "base/subprocess.h"

namespace gate {
namespace {

// The parent sends a task's index. The child replies with this header and the task's output.
struct ReplyHeader {
  size_t output_bytes = 0;
  size_t peak_memory_bytes = 0;
};

// Calls send or recv until all bytes are transferred. Returns false if the peer is gone.
template <class Transfer>
bool TransferAll(Transfer transfer, int fd, void* data, size_t size) {
  for (size_t at = 0; at < size;) {
    const ssize_t count = transfer(fd, static_cast<char*>(data) + at, size - at, MSG_NOSIGNAL);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    at += static_cast<size_t>(count);
  }
  return true;
}

[[noreturn]] void ServeTasks(const std::vector<Task>& tasks, int fd) {
  size_t index = 0;
  while (TransferAll(recv, fd, &index, sizeof(index))) {
    std::string output = tasks[index]();
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    ReplyHeader header{output.size(), static_cast<size_t>(usage.ru_maxrss) * 1024};
    if (!TransferAll(send, fd, &header, sizeof(header))) break;
    if (!TransferAll(send, fd, output.data(), output.size())) break;
  }
  _exit(0);
}

// Runs one task at a time in a child process, which it starts and replaces as needed.
class Worker {
 public:
  Worker() = default;
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  ~Worker() { Stop(); }

  // Returns false if the task could not be started.
  bool Begin(const std::vector<Task>& tasks, size_t index) {
    if (pid_ < 0) Fork(tasks);
    if (pid_ >= 0 && TransferAll(send, fd_, &index, sizeof(index))) task_ = index;
    if (!task_) Stop();
    return task_.has_value();
  }

  // Waits for the task's output. Returns nullopt if the child failed.
  std::optional<std::string> Finish() {
    task_.reset();
    ReplyHeader header;
    std::optional<std::string> output;
    if (TransferAll(recv, fd_, &header, sizeof(header))) {
      output.emplace(header.output_bytes, '\0');
      if (!TransferAll(recv, fd_, output->data(), output->size())) output.reset();
    }
    peak_memory_bytes_ = header.peak_memory_bytes;
    if (!output) Stop();
    return output;
  }

  void Stop() {
    if (fd_ >= 0) close(std::exchange(fd_, -1));
    if (pid_ < 0) return;
    kill(pid_, SIGKILL);
    base::Wait(std::exchange(pid_, -1));
  }

  std::optional<size_t> task() const { return task_; }
  size_t peak_memory_bytes() const { return peak_memory_bytes_; }
  int fd() const { return fd_; }

 private:
  void Fork(const std::vector<Task>& tasks) {
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0) return;
    std::fflush(stdout);
    const pid_t parent = getpid();
    pid_ = fork();
    if (pid_ == 0) {
      close(fds[0]);
      // Exit when the parent does.
      prctl(PR_SET_PDEATHSIG, SIGKILL);
      if (getppid() != parent) _exit(3);
      ServeTasks(tasks, fds[1]);
    }
    close(fds[1]);
    fd_ = fds[0];
  }

  pid_t pid_ = -1;
  int fd_ = -1;
  std::optional<size_t> task_;
  size_t peak_memory_bytes_ = 0;  // After the last task.
};

// Waits briefly and returns the workers whose task has ended.
std::vector<Worker*> AwaitWorkers(std::vector<Worker>& workers) {
  std::vector<pollfd> waits;
  for (const Worker& worker : workers) {
    waits.push_back({.fd = worker.task() ? worker.fd() : -1, .events = POLLIN, .revents = 0});
  }
  // Use a timeout, because a signal may have arrived just before poll.
  constexpr int kPollMs = 500;
  if (poll(waits.data(), waits.size(), kPollMs) < 0) return {};
  std::vector<Worker*> ready;
  for (size_t at = 0; at < waits.size(); ++at) {
    if (waits[at].revents != 0) ready.push_back(&workers[at]);
  }
  return ready;
}

}  // namespace

int DefaultWorkers() {
  constexpr size_t kBytesOfTheLastTask = size_t{60} << 20;
  return static_cast<int>(
      base::WorkersWithin(base::AvailableCapacity(), kWorkerBytes + kBytesOfTheLastTask));
}

void RunTasks(const std::vector<Task>& tasks, int parallel,
              const std::function<bool(size_t, const std::optional<std::string>&)>& done,
              const std::function<bool()>& keep_going, size_t reuse_below_bytes,
              const std::vector<size_t>& bytes_of_tasks) {
  std::vector<Worker> workers(static_cast<size_t>(parallel));
  size_t next = 0;
  size_t ended = 0;
  while (ended < tasks.size() && (!keep_going || keep_going())) {
    for (Worker& worker : workers) {
      for (; !worker.task() && next < tasks.size(); ++next) {
        const size_t bytes = next < bytes_of_tasks.size() ? bytes_of_tasks[next] : 0;
        if (worker.peak_memory_bytes() + bytes >= reuse_below_bytes) worker.Stop();
        if (worker.Begin(tasks, next)) continue;
        ++ended;
        if (!done(next, std::nullopt)) return;
      }
    }
    for (Worker* worker : AwaitWorkers(workers)) {
      const size_t index = *worker->task();
      ++ended;
      if (!done(index, worker->Finish())) return;
    }
  }
}

}  // namespace gate
