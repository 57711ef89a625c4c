#include "try/state/call_sites.h"

#include <filesystem>
#include <map>
#include <ranges>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace try_ {
namespace {

std::filesystem::path DirectoryOf(const protocol::Frame& frame) {
  return std::filesystem::path(frame.file()).parent_path();
}

// The compiler names closures "func1", "func1.2", "gowrap1" or "deferwrap1".
bool NamesClosure(std::string part) {
  if (part.empty() || !absl::ascii_isdigit(part.back())) return part.empty();
  part.erase(part.find_last_not_of("0123456789") + 1);
  return part.empty() || part == "func" || part == "gowrap" || part == "deferwrap";
}

}  // namespace

std::string SourceOf(const protocol::Frame& frame) {
  return absl::StrCat(frame.file(), ":", frame.line());
}

CallSites::CallSites(const std::vector<const RunRecord*>& runs) {
  std::map<std::string, std::string> first_callers;
  for (const RunRecord* run : runs) {
    for (const WriteRecord& write : run->writes) {
      for (const auto& [frame, caller] : write.stack() | std::views::pairwise) {
        const std::string line = SourceOf(frame), from = caller.function() + SourceOf(caller);
        if (first_callers.emplace(line, from).first->second != from) shared_.insert(line);
      }
    }
  }
}

int CallSites::OwnFrameOf(const WriteRecord& write) const {
  const auto& stack = write.stack();
  int own = 0;
  while (own + 1 < stack.size() && shared_.contains(SourceOf(stack[own]))) {
    int outside = own + 1;
    while (outside < stack.size() && DirectoryOf(stack[outside]) == DirectoryOf(stack[own]))
      ++outside;
    // Only the innermost helper is a package of its own, such as the client of an application.
    own = own == 0 && outside < stack.size() ? outside : own + 1;
  }
  return own;
}

std::string CallSites::FunctionOf(const WriteRecord& write) const {
  if (write.stack().empty()) return "";
  std::vector<std::string> parts =
      absl::StrSplit(write.stack(OwnFrameOf(write)).function(), absl::ByAnyChar(".[]"));
  while (parts.size() > 1 && NamesClosure(parts.back())) parts.pop_back();
  return parts.back();
}

}  // namespace try_
