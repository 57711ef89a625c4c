#include "reports/render/outputs.h"

#include <cstdio>
#include <filesystem>
#include <fstream>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/render/ci.h"
#include "reports/render/json.h"
#include "reports/render/page.h"
#include "reports/render/repository.h"
#include "reports/render/write_table.h"
#include "reports/result.h"

namespace reports {
namespace {

bool HasNonJsonContent(const std::string& file) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(file, error)) return false;
  const int first = std::ifstream(file, std::ios::binary).get();
  return first != std::ifstream::traits_type::eof() && first != '{';
}

std::string JsonFileOf(const Result& result) { return WithChecksum(ToJson(result)); }

std::string SarifFileOf(const Result& result) { return RenderSarif(WithRepositoryPaths(result)); }

}  // namespace

absl::Status CheckOutputs(const OutputFiles& files, std::vector<std::string> other_files) {
  for (const std::string& file :
       {files.json, files.junit, files.sarif, files.summary, files.html, files.table}) {
    if (file.empty()) continue;
    if (file == "-") return base::UsageError("expected a file, got \"-\"; use /dev/stdout");
    RETURN_IF_ERROR(base::CheckWritableFile(file));
    for (const std::string& other : other_files) {
      if (!other.empty() && base::IsSameFile(file, other)) {
        return base::UsageError(file, ": is named twice and would be overwritten");
      }
    }
    other_files.push_back(file);
  }
  if (HasNonJsonContent(files.json)) {
    return base::UsageError(files.json, ": refusing to overwrite a file that is not a JSON report");
  }
  return absl::OkStatus();
}

bool WriteOrWarn(const std::string& file, const std::string& text) {
  std::fflush(stdout);  // The file may be /dev/stdout.
  const absl::Status status = base::WriteFile(file, text);
  if (!status.ok()) base::Warn(status.message());
  return status.ok();
}

bool WriteOutputs(const OutputFiles& files, const Result& result, const Result* html_result) {
  bool written = true;
  const auto write = [&](const std::string& file, auto render, const Result& content) {
    if (!file.empty()) written &= WriteOrWarn(file, render(content));
  };
  write(files.json, JsonFileOf, result);
  write(files.junit, RenderJunit, result);
  write(files.sarif, SarifFileOf, result);
  write(files.summary, RenderMarkdown, result);
  write(files.html, RenderHtml, html_result == nullptr ? result : *html_result);
  if (!files.table.empty() && result.has_table())
    written &= WriteOrWarn(files.table, MarkdownWriteTable(result.table()));
  return written;
}

void PrintAnnotations(const Result& result) {
  if (base::GetEnv("GITHUB_ACTIONS") != "true") return;
  std::fputs(RenderGitHubAnnotations(WithRepositoryPaths(result)).c_str(), stdout);
}

}  // namespace reports
