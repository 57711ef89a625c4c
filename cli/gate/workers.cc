#include "cli/gate/workers.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <map>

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
    // Nobody reads what is found once the parent is gone.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(3);
    WriteAll(fds[1], task());
    close(fds[1]);
    _exit(0);
  }
  close(fds[1]);
  return Child{.pid = pid, .fd = fds[0], .bytes = {}};
}

// Reads what is there; returns false when the child has ended.
bool ReadSome(Child& child) {
  char buffer[1 << 16];
  const ssize_t got = read(child.fd, buffer, sizeof(buffer));
  if (got < 0) return errno == EINTR || errno == EAGAIN;
  child.bytes.append(buffer, static_cast<size_t>(got));
  return got > 0;
}

std::optional<std::string> Finish(Child& child) {
  close(child.fd);
  int status = 0;
  while (waitpid(child.pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) return std::nullopt;
  return std::move(child.bytes);
}

}  // namespace

void RunTasks(const std::vector<Task>& tasks, int at_once,
              const std::function<void(size_t, const std::optional<std::string>&)>& done,
              const volatile std::sig_atomic_t* interrupted) {
  std::map<size_t, Child> running;
  std::map<size_t, std::optional<std::string>> responses;
  size_t next = 0;
  size_t told = 0;
  while (told < tasks.size()) {
    if (interrupted != nullptr && *interrupted != 0) {
      for (auto& [index, child] : running) {
        kill(child.pid, SIGKILL);
        Finish(child);
      }
      for (; told < tasks.size(); ++told) {
        const auto response = responses.find(told);
        done(told, response == responses.end() ? std::nullopt : response->second);
      }
      return;
    }
    while (next < tasks.size() && running.size() < static_cast<size_t>(at_once)) {
      std::optional<Child> child = Start(tasks[next]);
      if (child) {
        running.emplace(next, *std::move(child));
      } else {
        responses[next] = std::nullopt;
      }
      ++next;
    }
    std::vector<pollfd> waits;
    std::vector<size_t> indexes;
    for (const auto& [index, child] : running) {
      waits.push_back({.fd = child.fd, .events = POLLIN, .revents = 0});
      indexes.push_back(index);
    }
    // A signal may come between the question above and here, so nobody waits for ever.
    constexpr int kLookMs = 500;
    if (!waits.empty() && poll(waits.data(), waits.size(), kLookMs) < 0) continue;
    for (size_t at = 0; at < waits.size(); ++at) {
      if (waits[at].revents == 0) continue;
      Child& child = running.at(indexes[at]);
      if (ReadSome(child)) continue;
      responses[indexes[at]] = Finish(child);
      running.erase(indexes[at]);
    }
    for (auto response = responses.find(told); response != responses.end();
         response = responses.find(told)) {
      done(told, response->second);
      responses.erase(response);
      ++told;
    }
  }
}

}  // namespace cli
