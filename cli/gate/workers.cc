#include "cli/gate/workers.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <map>

#include "base/subprocess.h"

namespace cli {
namespace {

struct Child {
  pid_t pid = -1;
  int fd = -1;
  std::string bytes;
};

void WriteAll(int fd, const std::string& bytes) {
  size_t at = 0;
  while (at < bytes.size()) {
    const ssize_t wrote = write(fd, bytes.data() + at, bytes.size() - at);
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote <= 0) _exit(3);
    at += static_cast<size_t>(wrote);
  }
}

std::optional<Child> Start(const Task& task) {
  int fds[2];
  if (pipe(fds) != 0) return std::nullopt;
  std::fflush(stdout);
  const pid_t parent = getpid();
  const pid_t pid = fork();
  if (pid < 0) {
    close(fds[0]);
    close(fds[1]);
    return std::nullopt;
  }
  if (pid == 0) {
    close(fds[0]);
    // Exit when the parent does.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(3);
    WriteAll(fds[1], task());
    close(fds[1]);
    _exit(0);
  }
  close(fds[1]);
  return Child{.pid = pid, .fd = fds[0], .bytes = {}};
}

// Reads the available output. Returns false at end of file.
bool ReadSome(Child& child) {
  char buffer[1 << 16];
  const ssize_t got = read(child.fd, buffer, sizeof(buffer));
  if (got < 0) return errno == EINTR || errno == EAGAIN;
  child.bytes.append(buffer, static_cast<size_t>(got));
  return got > 0;
}

std::optional<std::string> Finish(Child& child) {
  close(child.fd);
  if (base::Wait(child.pid).code != 0) return std::nullopt;
  return std::move(child.bytes);
}

}  // namespace

void RunTasks(const std::vector<Task>& tasks, int parallel,
              const std::function<void(size_t, const std::optional<std::string>&)>& done,
              const volatile std::sig_atomic_t* interrupted) {
  std::map<size_t, Child> running;
  std::map<size_t, std::optional<std::string>> outputs;
  size_t next = 0;
  size_t delivered = 0;
  while (delivered < tasks.size()) {
    if (interrupted != nullptr && *interrupted != 0) {
      for (auto& [index, child] : running) {
        kill(child.pid, SIGKILL);
        Finish(child);
      }
      for (; delivered < tasks.size(); ++delivered) {
        const auto output = outputs.find(delivered);
        done(delivered, output == outputs.end() ? std::nullopt : output->second);
      }
      return;
    }
    while (next < tasks.size() && running.size() < static_cast<size_t>(parallel)) {
      std::optional<Child> child = Start(tasks[next]);
      if (child) {
        running.emplace(next, *std::move(child));
      } else {
        outputs[next] = std::nullopt;
      }
      ++next;
    }
    std::vector<pollfd> waits;
    std::vector<size_t> indexes;
    for (const auto& [index, child] : running) {
      waits.push_back({.fd = child.fd, .events = POLLIN, .revents = 0});
      indexes.push_back(index);
    }
    // Use a timeout, because a signal may arrive between the check above and poll.
    constexpr int kPollMs = 500;
    if (!waits.empty() && poll(waits.data(), waits.size(), kPollMs) < 0) continue;
    for (size_t at = 0; at < waits.size(); ++at) {
      if (waits[at].revents == 0) continue;
      Child& child = running.at(indexes[at]);
      if (ReadSome(child)) continue;
      outputs[indexes[at]] = Finish(child);
      running.erase(indexes[at]);
    }
    for (auto output = outputs.find(delivered); output != outputs.end();
         output = outputs.find(delivered)) {
      done(delivered, output->second);
      outputs.erase(output);
      ++delivered;
    }
  }
}

}  // namespace cli
