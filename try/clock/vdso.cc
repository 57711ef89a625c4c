#include "try/clock/vdso.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/ptrace.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <fstream>
#include <span>
#include <utility>

#include "base/status_macros.h"

extern "C" const char patch_begin[], patch_gettimeofday[], patch_time[], patch_attach[],
    patch_call[], patch_settings[], patch_end[];

// Position-independent code that is only ever copied. The numbers are SYS_clock_gettime (228)
// and SYS_shmat (30). The data at the end is a `Settings`.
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

patch_attach:
  mov %ebx, %edi
  xor %esi, %esi
  xor %edx, %edx
  mov $30, %eax
patch_call:
  syscall
  int3
patch_settings:
  .zero 24
patch_end:
  .popsection
)");

namespace try_::clock {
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

Mapping FindVdso(pid_t process) {
  std::ifstream maps(ProcPath(process, "maps"));
  Mapping found;
  for (std::string line; std::getline(maps, line);) {
    if (line.ends_with("[vdso]")) std::sscanf(line.c_str(), "%lx-%lx", &found.begin, &found.end);
  }
  return found;
}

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

// Runs a process with the registers of `caller` up to the patch's trap, and returns those that it
// has there, unless it ends.
std::optional<user_regs_struct> RunToTrap(const Tracee& caller) {
  const pid_t process = caller.id();
  caller.StoreRegisters();
  // A signal that is pending from before exec has to wait for the program.
  uint64_t mask = 0;
  const uint64_t all_but_trap = ~(uint64_t{1} << (SIGTRAP - 1));
  ptrace(PTRACE_GETSIGMASK, process, sizeof mask, &mask);
  ptrace(PTRACE_SETSIGMASK, process, sizeof mask, &all_but_trap);
  ptrace(PTRACE_CONT, process, nullptr, nullptr);
  if (!AwaitStop(process)) return std::nullopt;
  ptrace(PTRACE_SETSIGMASK, process, sizeof mask, &mask);
  return Tracee(process).registers();
}

}  // namespace

absl::StatusOr<VdsoPatch> VdsoPatch::Prepare(int segment) {
  const Mapping own = FindVdso(getpid());
  if (own.begin == 0) return absl::FailedPreconditionError("there is no vDSO");
  VdsoPatch patch;
  patch.segment_ = segment;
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
    const int32_t distance = patch.code_offset_ + (code - patch_begin) - (entry + kJumpSize);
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
  Tracee entry(process), attaching = entry;
  if (entry.registers().cs != k64BitCodeSegment) {
    return absl::FailedPreconditionError("32-bit programs are not supported");
  }
  const uint64_t vdso = FindVdso(process).begin;
  RETURN_IF_ERROR(WriteCode(process, vdso, image_.data(), image_.size()));
  attaching.registers().rip = vdso + code_offset_ + (patch_attach - patch_begin);
  attaching.registers().rbx = segment_;
  const std::optional<user_regs_struct> after = RunToTrap(attaching);
  if (!after || static_cast<int64_t>(after->rax) < 0) {
    return absl::PermissionDeniedError("cannot attach shared memory");
  }
  entry.registers().rax = 0;  // The result of exec.
  entry.StoreRegisters();
  const Settings settings = {.page = after->rax,
                             .reading_cost = scope.reading_cost,
                             .virtual_clocks = scope.clocks,
                             .wall_clocks = kWallClocks};
  // The settings directly follow the instruction that trapped.
  return WriteCode(process, after->rip, &settings, sizeof settings);
}

int64_t VdsoPatch::Call(pid_t process, int number, std::array<uint64_t, 3> arguments) const {
  const Tracee entry(process);
  Tracee caller = entry;
  caller.registers().rip = FindVdso(process).begin + code_offset_ + (patch_call - patch_begin);
  caller.registers().rax = number;
  for (size_t i = 0; i < arguments.size(); ++i) caller.argument(i) = arguments[i];
  const std::optional<user_regs_struct> after = RunToTrap(caller);
  entry.StoreRegisters();
  return after ? static_cast<int64_t>(after->rax) : -ESRCH;
}

}  // namespace try_::clock
