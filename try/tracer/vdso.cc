#include "try/tracer/vdso.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <fstream>
#include <span>
#include <utility>

#include "base/status_macros.h"

extern "C" const char patch_begin[], patch_gettimeofday[], patch_time[], patch_call[],
    patch_settings[], patch_end[];

// Position-independent code that is only ever copied. 228 is SYS_clock_gettime. patch_call takes
// its number from rbx, because the return from exec overwrites rax. The data at the end is a
// `Settings`.
asm(R"(
  .pushsection .rodata
patch_begin:
  cmp $32, %edi
  jae 2f
  bt %edi, patch_settings+16(%rip)
  jnc 2f
  mov patch_settings(%rip), %rcx
  mov patch_settings+8(%rip), %rax
  lock xadd %rax, (%rcx)
  bt %edi, patch_settings+20(%rip)
  jnc 1f
  add 8(%rcx), %rax
1:
  xor %edx, %edx
  mov $1000000000, %ecx
  div %rcx
  mov %rax, (%rsi)
  mov %rdx, 8(%rsi)
  xor %eax, %eax
  ret
2:
  mov $228, %eax
  syscall
  ret

patch_gettimeofday:
  test %rsi, %rsi
  jz 1f
  movq $0, (%rsi)
1:
  test %rdi, %rdi
  jz 2f
  mov %rdi, %rsi
  xor %edi, %edi
  call patch_begin
  xchg %eax, %edx
  mov $1000, %ecx
  div %ecx
  mov %rax, 8(%rsi)
2:
  xor %eax, %eax
  ret

patch_time:
  push %rdi
  sub $16, %rsp
  mov %rsp, %rsi
  xor %edi, %edi
  call patch_begin
  pop %rax
  pop %rcx
  pop %rdi
  test %rdi, %rdi
  jz 1f
  mov %rax, (%rdi)
1:
  ret

patch_call:
  mov %ebx, %eax
  syscall
  int3
patch_settings:
  .zero 24
patch_end:
  .popsection
)");

namespace try_::tracer {
namespace {

struct Settings {
  uint64_t page;
  Nanos reading_cost;
  uint32_t virtual_clocks;
  uint32_t wall_clocks;
};

struct Mapping {
  uint64_t begin = 0;
  uint64_t end = 0;
};

Mapping FindVdso(const std::string& maps_path) {
  std::ifstream maps(maps_path);
  Mapping found;
  for (std::string line; std::getline(maps, line);) {
    if (line.ends_with("[vdso]")) std::sscanf(line.c_str(), "%lx-%lx", &found.begin, &found.end);
  }
  return found;
}

uint64_t VdsoOf(pid_t process) { return FindVdso(ProcPath(process, "maps")).begin; }

// Returns whether the last `size` bytes of `image` are zero and outside the ELF file.
bool HasPadding(const std::vector<char>& image, size_t size) {
  const auto* header = reinterpret_cast<const Elf64_Ehdr*>(image.data());
  const auto* segments = reinterpret_cast<const Elf64_Phdr*>(image.data() + header->e_phoff);
  size_t used = header->e_shoff + header->e_shnum * header->e_shentsize;
  for (int i = 0; i < header->e_phnum; ++i) {
    used = std::max(used, segments[i].p_offset + segments[i].p_memsz);
  }
  return used + size <= image.size() &&
         std::all_of(image.end() - size, image.end(), [](char byte) { return byte == 0; });
}

// Returns the offset of a symbol in `image`, which is linked at address 0, or SIZE_MAX.
size_t FindSymbol(const std::vector<char>& image, const std::string& name) {
  const auto* header = reinterpret_cast<const Elf64_Ehdr*>(image.data());
  const auto* sections = reinterpret_cast<const Elf64_Shdr*>(image.data() + header->e_shoff);
  for (const Elf64_Shdr& section : std::span(sections, header->e_shnum)) {
    if (section.sh_type != SHT_DYNSYM) continue;
    const char* names = image.data() + sections[section.sh_link].sh_offset;
    const auto* symbols = reinterpret_cast<const Elf64_Sym*>(image.data() + section.sh_offset);
    for (const Elf64_Sym& symbol : std::span(symbols, section.sh_size / sizeof(Elf64_Sym))) {
      if (name == names + symbol.st_name) return symbol.st_value;
    }
  }
  return SIZE_MAX;
}

// Unlike Tracee::Write, this ignores write protection.
absl::Status WriteCode(pid_t process, uint64_t address, const void* data, size_t size) {
  const int memory = open(ProcPath(process, "mem").c_str(), O_WRONLY);
  const bool written = pwrite(memory, data, size, address) == static_cast<ssize_t>(size);
  close(memory);
  return written ? absl::OkStatus() : absl::PermissionDeniedError("cannot write to the vDSO");
}

// Makes a process execute a system call at `code`, the address of its patch_call, and restores its
// registers. Returns the result or -errno.
int64_t CallAt(pid_t process, uint64_t code, int number, VdsoPatch::Arguments arguments) {
  const Tracee entry(process);
  Tracee caller = entry;
  caller.registers().rip = code;
  caller.registers().rbx = number;
  for (size_t i = 0; i < arguments.size(); ++i) caller.argument(i) = arguments[i];
  caller.StoreRegisters();
  // A signal that is pending from before exec has to wait for the program.
  uint64_t mask = 0;
  const uint64_t all_but_trap = ~(uint64_t{1} << (SIGTRAP - 1));
  ptrace(PTRACE_GETSIGMASK, process, sizeof mask, &mask);
  ptrace(PTRACE_SETSIGMASK, process, sizeof mask, &all_but_trap);
  int status = 0;
  do {
    ptrace(PTRACE_CONT, process, nullptr, nullptr);
    status = NextEvent(process);
  } while (status >> 16 == PTRACE_EVENT_SECCOMP);
  if (!WIFSTOPPED(status)) {
    PutBackEvent(process, status);
    return -ESRCH;
  }
  ptrace(PTRACE_SETSIGMASK, process, sizeof mask, &mask);
  const int64_t result = Tracee(process).registers().rax;
  entry.StoreRegisters();
  return result;
}

// A datagram that carries only a descriptor, and its pair of sockets. See: unix(7), SCM_RIGHTS.
struct Handover {
  int sockets[2];
  msghdr message;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))];
};

// Sends `file` from a socket of `process`, and returns whether that succeeded.
bool SendFrom(pid_t process, int socket, int file) {
  Handover own = {};
  own.message.msg_control = own.control;
  own.message.msg_controllen = sizeof own.control;
  cmsghdr* const rights = CMSG_FIRSTHDR(&own.message);
  rights->cmsg_len = CMSG_LEN(sizeof file);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(rights), &file, sizeof file);
  const int handle = syscall(SYS_pidfd_open, process, 0);
  const int copy = syscall(SYS_pidfd_getfd, handle, socket, 0);
  const bool is_sent = sendmsg(copy, &own.message, MSG_DONTWAIT) == 0;
  close(copy);
  close(handle);
  return is_sent;
}

// Maps the Page in `file` into a process that is stopped at exec, and returns its address there.
// The file goes through a socket, because the process may have any root, user and IPC namespace.
// `code` is as for CallAt.
absl::StatusOr<uint64_t> MapPage(pid_t process, uint64_t code, int file) {
  const auto call = [&](int number, auto... arguments) {
    return CallAt(process, code, number, {static_cast<uint64_t>(arguments)...});
  };
  Tracee tracee(process);
  const uint64_t at = tracee.registers().rsp - sizeof(Handover);  // The stack is not in use yet.
  Handover theirs = {};
  theirs.message.msg_control = reinterpret_cast<void*>(at + offsetof(Handover, control));
  theirs.message.msg_controllen = sizeof theirs.control;
  const bool has_sockets =
      tracee.Write(at, &theirs, sizeof theirs) &&
      call(SYS_socketpair, AF_UNIX, SOCK_DGRAM, 0, at + offsetof(Handover, sockets)) == 0 &&
      tracee.Read(at, &theirs, sizeof theirs);
  if (!has_sockets) return absl::PermissionDeniedError("cannot create sockets in a traced process");
  if (!SendFrom(process, theirs.sockets[0], file))
    return absl::PermissionDeniedError("cannot use a traced process's socket with pidfd_getfd");
  const bool has_file =
      call(SYS_recvmsg, theirs.sockets[1], at + offsetof(Handover, message), MSG_DONTWAIT) == 0 &&
      tracee.Read(at, &theirs, sizeof theirs) && (theirs.message.msg_flags & MSG_CTRUNC) == 0;
  if (!has_file) return absl::PermissionDeniedError("cannot pass a file to a traced process");
  int received = -1;
  std::memcpy(&received, theirs.control + CMSG_LEN(0), sizeof received);
  const int64_t page =
      call(SYS_mmap, 0, sizeof(Page), PROT_READ | PROT_WRITE, MAP_SHARED, received);
  for (const int one : {theirs.sockets[0], theirs.sockets[1], received}) call(SYS_close, one);
  if (page < 0) return absl::PermissionDeniedError("cannot map shared memory");
  return page;
}

}  // namespace

absl::StatusOr<VdsoPatch> VdsoPatch::Prepare(int page_file) {
  const Mapping own = FindVdso("/proc/self/maps");
  if (own.begin == 0) return absl::FailedPreconditionError("there is no vDSO");
  VdsoPatch patch;
  patch.page_file_ = page_file;
  patch.image_.assign(reinterpret_cast<char*>(own.begin), reinterpret_cast<char*>(own.end));
  const size_t size = patch_end - patch_begin;
  if (!HasPadding(patch.image_, size)) {
    return absl::FailedPreconditionError("this kernel's vDSO has no room for a patch");
  }
  patch.code_offset_ = patch.image_.size() - size;
  std::memcpy(&patch.image_[patch.code_offset_], patch_begin, size);

  const std::pair<std::string, const char*> replacements[] = {
      {"__vdso_clock_gettime", patch_begin},
      {"__vdso_gettimeofday", patch_gettimeofday},
      {"__vdso_time", patch_time}};
  for (const auto& [name, code] : replacements) {
    const size_t entry = FindSymbol(patch.image_, name);
    if (entry >= patch.code_offset_) return absl::FailedPreconditionError("the vDSO lacks " + name);
    constexpr size_t kJumpSize = 5;
    const int32_t distance = patch.OffsetOf(code) - (entry + kJumpSize);
    patch.image_[entry] = '\xe9';  // jmp rel32
    std::memcpy(&patch.image_[entry + 1], &distance, sizeof distance);
  }
  if (const size_t entry = FindSymbol(patch.image_, "__vdso_getrandom"); entry != SIZE_MAX) {
    std::memcpy(&patch.image_[entry], "\x6a\xda\x58\xc3", 4);  // push $-ENOSYS; pop %rax; ret
  }
  return patch;
}

absl::Status VdsoPatch::Apply(pid_t process, Scope scope) const {
  constexpr uint64_t k64BitCodeSegment = 0x33;
  Tracee entry(process);
  if (entry.registers().cs != k64BitCodeSegment) {
    return absl::FailedPreconditionError("32-bit programs are not supported");
  }
  const uint64_t vdso = VdsoOf(process);
  RETURN_IF_ERROR(WriteCode(process, vdso, image_.data(), image_.size()));
  entry.registers().rax = 0;  // The result of exec.
  entry.StoreRegisters();
  ASSIGN_OR_RETURN(const uint64_t page, MapPage(process, vdso + OffsetOf(patch_call), page_file_));
  const Settings settings = {.page = page,
                             .reading_cost = scope.reading_cost,
                             .virtual_clocks = scope.clocks,
                             .wall_clocks = kWallClocks};
  return WriteCode(process, vdso + OffsetOf(patch_settings), &settings, sizeof settings);
}

int64_t VdsoPatch::Call(pid_t process, int number, Arguments arguments) const {
  return CallAt(process, VdsoOf(process) + OffsetOf(patch_call), number, arguments);
}

// Returns where a label of the patch is in the vDSO.
size_t VdsoPatch::OffsetOf(const char* label) const { return code_offset_ + (label - patch_begin); }

}  // namespace try_::tracer
