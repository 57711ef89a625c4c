#include "try/oracles/checks/breakage.h"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "try/oracles/checks/progress.h"

namespace try_ {
namespace {

// Returns whether a word of a stack trace is FILE:LINE outside the libraries.
bool IsOwnSourceLine(const std::string& word) {
  static constexpr std::array kLibraries = {"@",       "/vendor/", "/go/src/",
                                            "/rustc/", "/.cargo/", "runtime/"};
  const std::vector<std::string> parts = absl::StrSplit(word, ':');
  return parts.size() > 1 && !parts[1].empty() &&
         std::ranges::all_of(parts[1], absl::ascii_isdigit) &&
         (parts[0].ends_with(".go") || parts[0].ends_with(".rs") || parts[0].ends_with(".java")) &&
         std::ranges::none_of(kLibraries, [&](const char* part) { return word.contains(part); });
}

// The stacks of the writes show where the module begins in a path.
std::string WithinModule(const std::string& source, const RunRecord& run) {
  for (const WriteRecord& write : run.writes) {
    for (const protocol::Frame& frame : write.stack()) {
      const size_t slash = frame.file().find('/');
      const size_t at = source.rfind("/" + frame.file().substr(0, slash + (slash != source.npos)));
      if (at != source.npos) return source.substr(at + 1);
    }
  }
  return source;
}

// Returns the innermost line of the controller's own code in the trace of its panic, or "".
std::string SourceOfPanic(const RunRecord& run, const SnapshotStore& snapshots) {
  constexpr size_t kKnownBytes = 60, kTraceLinesMax = 100;
  const std::string start = run.observations.panics(0).substr(0, kKnownBytes);
  const auto precedes_panic = [&](const std::string& line) { return !line.contains(start); };
  for (const std::string& line : snapshots.LogOf(run) | std::views::drop_while(precedes_panic) |
                                     std::views::take(kTraceLinesMax)) {
    const std::string plain = absl::StrReplaceAll(line, {{"\\n", " "}, {"\\t", " "}});
    const std::vector<std::string> words = absl::StrSplit(plain, absl::ByAnyChar(" \t\"'(),"));
    const auto word = std::ranges::find_if(words, IsOwnSourceLine);
    if (word != words.end())
      return WithinModule(word->substr(0, word->find(':', word->find(':') + 1)), run);
  }
  return "";
}

}  // namespace

Differences NewPanicIn(const RunRecord& run, const RunRecord& usual,
                       const SnapshotStore& snapshots) {
  if (run.observations.panics().empty() || !usual.observations.panics().empty()) return {};
  const std::string source = SourceOfPanic(run, snapshots);
  return {{.kind = CheckKind::kPanic,
           .object = {Subject::Type::kController},
           .found = source,
           .symptom = source.substr(0, source.find(':')),
           .requirement = "Valid input and a missing child do not break a working controller."}};
}

Differences InvalidWritesIn(const RunRecord& run, SnapshotStore& snapshots) {
  constexpr int32_t kInvalid = 422, kFirstError = 400;
  std::map<std::string, size_t> first_rejected;  // Since the last success, by request.
  for (const auto& [at, write] : std::views::enumerate(run.writes)) {
    if (write.by() != WriteRecord::CONTROLLER) continue;
    const std::string request =
        absl::StrCat(write.verb(), " ", TitleOf(snapshots.SubjectOf(write)),
                     write.subresource().empty() ? "" : "/", write.subresource());
    if (write.code() == kInvalid) first_rejected.emplace(request, at);
    if (write.code() != 0 && write.code() < kFirstError) first_rejected.erase(request);
  }
  Differences differences;
  for (const auto& [request, at] : first_rejected) {
    const WriteRecord& write = run.writes[at];
    differences.push_back(
        {.kind = CheckKind::kRejected,
         .object = {Subject::Type::kController},
         .field = request,
         .found = write.kind() == "Secret" ? "it is invalid" : write.message(),
         .step = write.step(),
         .requirement = "Valid input does not make the controller's own writes invalid.",
         .write = at});
  }
  return differences;
}

Differences LoopsIn(const RunRecord& run, SnapshotStore& snapshots) {
  Differences differences = CheckRun(run, run, snapshots);
  std::erase_if(differences, [](const Difference& one) {
    return one.kind != CheckKind::kCrashLoop && one.kind != CheckKind::kHotLoop &&
           one.kind != CheckKind::kNoConvergence;
  });
  return differences;
}

}  // namespace try_
