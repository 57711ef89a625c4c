#include "try/tracer/commands.h"

#include <fcntl.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <deque>
#include <filesystem>
#include <functional>
#include <iostream>
#include <map>

#include "base/status_macros.h"
#include "try/tracer/filter.h"
#include "try/tracer/protocol.h"
#include "try/tracer/scheduler.h"

namespace try_::tracer {
namespace {

constexpr int kCannotExecute = 126;

absl::Status SystemError(const std::string& problem) {
  return absl::UnavailableError(problem + ": " + std::strerror(errno));
}

// Returns a traced child in a ptrace stop. When resumed, it calls `execute`, which may only fail.
absl::StatusOr<pid_t> ForkTraced(long options, const std::function<absl::Status()>& execute) {
  int gate[2];
  if (pipe2(gate, O_CLOEXEC) != 0) return SystemError("cannot create a pipe");
  const pid_t child = fork();
  if (char byte; child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    close(gate[1]);
    while (read(gate[0], &byte, 1) < 0) continue;
    std::cerr << execute().message() << "\n";
    std::_Exit(kCannotExecute);
  }
  absl::Status status;
  if (child < 0) {
    status = SystemError("cannot start a process");
  } else if (ptrace(PTRACE_SEIZE, child, nullptr, options) != 0) {
    status = SystemError("ptrace is denied");
    kill(child, SIGKILL);
  } else {
    ptrace(PTRACE_INTERRUPT, child, nullptr, nullptr);
    NextEvent(child);
  }
  close(gate[0]);
  close(gate[1]);
  RETURN_IF_ERROR(status);
  return child;
}

bool IsContainer(const Request& request) {
  return request.placement == Request::Placement::kNewContainer ||
         request.placement == Request::Placement::kJoinedContainer;
}

// The client gives the tracer a PID namespace only in a network of its own.
bool IsIsolated() { return getpid() == 1; }

constexpr int kProcFlags = MS_NOSUID | MS_NODEV | MS_NOEXEC;

// Mounts the /proc of the caller's PID namespace, with read-only kernel settings. Root could
// otherwise change those of the host, because they check the user instead of a capability.
absl::Status MountProc() {
  if (mount("proc", "/proc", "proc", kProcFlags, nullptr) != 0)
    return SystemError("cannot mount /proc");
  for (const char* path : {"/proc/sys", "/proc/sysrq-trigger", "/proc/irq", "/proc/bus", "/proc/fs",
                           "/proc/acpi", "/proc/scsi"}) {
    if (access(path, F_OK) != 0) continue;
    if (mount(path, path, nullptr, MS_BIND, nullptr) != 0 ||
        mount(nullptr, path, nullptr, MS_BIND | MS_REMOUNT | MS_RDONLY | kProcFlags, nullptr) != 0)
      return SystemError(std::string("cannot protect ") + path);
  }
  return absl::OkStatus();
}

// Gives a program without an image its /proc. Process 1 is the tracer, so /proc/1/root would lead
// to the host's files. As in a container, /proc/1 shows the program itself instead.
absl::Status MountProcOfHostProgram() {
  if (unshare(CLONE_NEWNS) != 0) return SystemError("unshare");  // All stubs get one namespace.
  RETURN_IF_ERROR(MountProc());
  if (mount("/proc/self", "/proc/1", nullptr, MS_BIND, nullptr) == 0) return absl::OkStatus();
  return SystemError("cannot cover /proc/1");
}

// Gives the first process of a container its /proc.
absl::Status MountProcOfContainer() {
  RETURN_IF_ERROR(MountProc());
  std::error_code has_none;
  for (const auto& cover : std::filesystem::directory_iterator("/dev/.proc", has_none)) {
    const std::filesystem::path path = "/proc" / cover.path().filename();
    if (mount(cover.path().c_str(), path.c_str(), nullptr, MS_BIND, nullptr) != 0)
      return SystemError("cannot cover " + path.string());
  }
  return absl::OkStatus();
}

// `files` and `text` are as in Request::Type::kStart. `is_isolated` is the tracer's IsIsolated.
absl::Status Execute(const Request& request, const std::vector<int>& files, std::string& text,
                     bool is_isolated) {
  for (int i = 0; i <= STDERR_FILENO; ++i) dup2(files[i], i);
  for (size_t i = STDERR_FILENO + 1; i < files.size(); ++i) {
    if (setns(files[i], 0) != 0) return SystemError("setns");
  }
  if (request.placement == Request::Placement::kNewContainer)
    RETURN_IF_ERROR(MountProcOfContainer());
  if (request.placement == Request::Placement::kOwnRoot && is_isolated)
    RETURN_IF_ERROR(MountProcOfHostProgram());
  std::vector<char*> words;
  for (size_t at = text.find('\0') + 1; at < text.size(); at = text.find('\0', at) + 1)
    words.push_back(&text[at]);
  const std::string directory = words.at(0);
  if (!directory.empty() && chdir(directory.c_str()) != 0) return SystemError(directory);
  words.erase(words.begin());
  const int count = std::stoi(text);
  words.insert(words.begin() + count, nullptr);
  words.push_back(nullptr);
  setsid();
  for (int signal = 1; signal < NSIG; ++signal) std::signal(signal, SIG_DFL);
  personality(ADDR_NO_RANDOMIZE);  // Addresses decide the order of some hash tables.
  const bool is_container = IsContainer(request);
  // Whoever started Stopgap may have left descriptors of the host open.
  if (is_container && syscall(SYS_close_range, STDERR_FILENO + 1, ~0u, 0) != 0)
    return SystemError("close_range");
  RETURN_IF_ERROR(InstallFilter(is_container));
  prctl(PR_SET_TSC, PR_TSC_SIGSEGV);  // See EmulateInstruction.
  environ = words.data() + count + 1;
  if (is_container) {
    execvp(words[0], words.data());
  } else {
    execv(words[0], words.data());
  }
  return SystemError(words[0]);
}

// Calls `fork` so that the child is in the PID namespace that the request asks for. The tracer is
// then the parent of each process that joins a container, and reaps it. Any other parent would be
// stopped meanwhile, and keep the container's first process from ending.
absl::StatusOr<pid_t> ForkPlaced(const Request& request, const std::deque<Scheduler>& programs,
                                 const std::function<absl::StatusOr<pid_t>()>& fork) {
  if (!IsContainer(request)) return fork();
  const auto enter_namespace_of = [](pid_t process) {
    const int name_space = open(ProcPath(process, "ns/pid").c_str(), O_RDONLY | O_CLOEXEC);
    const bool has_entered = setns(name_space, CLONE_NEWPID) == 0;
    close(name_space);
    return has_entered;
  };
  const bool is_placed = request.placement == Request::Placement::kNewContainer
                             ? unshare(CLONE_NEWPID) == 0
                             : enter_namespace_of(programs.at(request.container).first());
  if (!is_placed) return SystemError("cannot enter a PID namespace");
  const absl::StatusOr<pid_t> child = fork();
  if (!enter_namespace_of(getpid())) return SystemError("cannot leave a PID namespace");
  return child;
}

Scheduler::Start StartOf(const Request& request, pid_t process) {
  Scheduler::Start start = {.process = process,
                            .entropy = request.value,
                            .order = request.order,
                            .is_init = request.placement == Request::Placement::kNewContainer};
  if (IsContainer(request))
    start.identity.emplace(Identity::Account{.user = request.user, .group = request.group});
  return start;
}

// Returns false at the end of the input.
bool Receive(Request& request, std::vector<int>& files, std::string& text) {
  alignas(cmsghdr) char control[CMSG_SPACE(7 * sizeof(int))];
  iovec part = {&request, sizeof request};
  msghdr message = {};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  if (recvmsg(STDIN_FILENO, &message, MSG_WAITALL | MSG_CMSG_CLOEXEC) != sizeof request)
    return false;
  if (const cmsghdr* rights = CMSG_FIRSTHDR(&message)) {
    files.resize((rights->cmsg_len - CMSG_LEN(0)) / sizeof(int));
    std::memcpy(files.data(), CMSG_DATA(rights), files.size() * sizeof(int));
  }
  text.resize(request.size);
  return text.empty() ||
         recv(STDIN_FILENO, text.data(), text.size(), MSG_WAITALL) == std::ssize(text);
}

struct SharedClock {
  Page* page;
  VdsoPatch patch;
};

// The file and its mapping last until this process exits.
absl::StatusOr<SharedClock> OpenClock(const std::string& path) {
  const int file = open(path.c_str(), O_RDWR | O_CLOEXEC);
  if (file < 0) return SystemError("cannot open " + path);
  void* const memory = mmap(nullptr, sizeof(Page), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) return SystemError("cannot map shared memory");
  ASSIGN_OR_RETURN(VdsoPatch patch, VdsoPatch::Prepare(file));
  return SharedClock{.page = static_cast<Page*>(memory), .patch = std::move(patch)};
}

// Responds to the calls of InterceptRandom with Page::Uuid, until `process` exits.
void ServeUuids(int listener, pid_t process, const Page& page) {
  pollfd waits[] = {{listener, POLLIN, 0},
                    {static_cast<int>(syscall(SYS_pidfd_open, process, 0)), POLLIN, 0}};
  while (poll(waits, std::size(waits), -1) < 0 || waits[1].revents == 0) {
    seccomp_notif call = {};
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) continue;
    const auto uuid = page.Uuid();
    seccomp_notif_resp response = {call.id, sizeof uuid, 0, 0};
    if (uuid[0] == 0 || !Tracee(call.pid).Write(call.data.args[0], uuid.data(), sizeof uuid))
      response = {call.id, 0, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
  }
}

Nanos ReadMonotonic() {
  timespec time = {};
  clock_gettime(CLOCK_MONOTONIC, &time);  // This program implements a clock. NOLINT(clock)
  return time.tv_sec * kSecond + time.tv_nsec;
}

}  // namespace

absl::Status Serve(const std::string& page_path) {
  ASSIGN_OR_RETURN(const SharedClock shared, OpenClock(page_path));
  const bool is_isolated = IsIsolated();
  if (is_isolated) {  // The programs need a /proc with their own ids.
    if (unshare(CLONE_NEWNS) != 0) return SystemError("cannot create a mount namespace");
    RETURN_IF_ERROR(MountProc());
  }
  SourcePorts ports(is_isolated);
  FileTimes file_times;
  bool has_containers = false;
  std::deque<Scheduler> programs;
  std::map<int32_t, int32_t> containers;  // By the programs that have joined them.
  for (Request request;;) {
    std::vector<int> files;
    std::string text;
    if (!Receive(request, files, text)) {
      for (Scheduler& program : programs) program.Kill();
      return absl::OkStatus();
    }
    if (request.type == Request::Type::kStart) {
      const auto fork = [&] {
        return ForkTraced(Scheduler::kOptions,
                          [&] { return Execute(request, files, text, is_isolated); });
      };
      ASSIGN_OR_RETURN(const pid_t process, ForkPlaced(request, programs, fork));
      for (const int file : files) close(file);
      programs.emplace_back(*shared.page, shared.patch, ports, file_times,
                            StartOf(request, process));
      has_containers |= IsContainer(request);
      if (request.placement == Request::Placement::kJoinedContainer)
        containers[request.program] = request.container;
    }
    if (has_containers) RETURN_IF_ERROR(file_times.Follow(*shared.page));
    Scheduler& program = programs.at(request.program);
    Response response;
    if (request.type == Request::Type::kTurn) program.Turn(response);
    if (request.type == Request::Type::kHasInput) response.has_input = program.HasInput();
    if (request.type == Request::Type::kSignal) program.Signal(request.value);
    if (request.type == Request::Type::kKill) program.Kill();
    if (response.has_run && containers.contains(request.program))
      programs.at(containers[request.program]).NoticeSignals();
    response.next_timer = program.NextTimer();
    response.exit_code = program.exit_code();
    response.has_processes = program.has_processes();
    send(STDIN_FILENO, &response, sizeof response, MSG_NOSIGNAL);
  }
}

absl::Status RunWall(const std::string& page_path, char** command) {
  ASSIGN_OR_RETURN(const SharedClock shared, OpenClock(page_path));
  const int listener = InterceptRandom(sizeof shared.page->Uuid());
  ASSIGN_OR_RETURN(const pid_t process, ForkTraced(PTRACE_O_TRACEEXEC, [&] {
                     execvp(command[0], command);
                     return SystemError(command[0]);
                   }));
  ptrace(PTRACE_CONT, process, nullptr, nullptr);
  int status = NextEvent(process);
  if (WIFSTOPPED(status)) {
    // A process with real timers reads the clock at arbitrary moments, so it must not advance it.
    RETURN_IF_ERROR(shared.patch.Apply(process, {.clocks = kWallClocks, .reading_cost = 0}));
    ptrace(PTRACE_DETACH, process, nullptr, nullptr);
    if (listener >= 0) ServeUuids(listener, process, *shared.page);
    status = NextEvent(process);
  }
  std::_Exit(ExitCodeOf(status));
}

absl::Status Check() {
  const Nanos before = ReadMonotonic();
  timespec unused;
  if (syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &unused) != 0) {
    return SystemError("the tracer cannot access a process's memory");
  }
  if (ReadMonotonic() != before + 2 * kReadingCost) {
    return absl::UnavailableError("patching the vDSO had no effect");
  }
  return absl::OkStatus();
}

}  // namespace try_::tracer
