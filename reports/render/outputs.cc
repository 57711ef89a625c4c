#include "reports/render/outputs.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "absl/strings/ascii.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "nlohmann/json.hpp"
#include "reports/render/ci.h"
#include "reports/render/json.h"
#include "reports/render/page.h"
#include "reports/render/repository.h"
#include "reports/render/write_table.h"
#include "reports/result.h"

namespace reports {
namespace {

bool IsRegularFile(const std::string& file) {
  std::error_code error;
  return std::filesystem::is_regular_file(file, error) && !file.starts_with("/dev/") &&
         !file.starts_with("/proc/");
}

// Returns an error unless the file is missing, is empty, or starts with one of `starts` and has
// `mark` near that start. Any other file may be an input.
absl::Status CheckIsReport(const std::string& file, const char* format,
                           const std::vector<std::string>& starts, const char* mark) {
  if (!IsRegularFile(file)) return absl::OkStatus();
  std::string head(1024, '\0');
  head.resize(std::ifstream(file, std::ios::binary).read(head.data(), std::ssize(head)).gcount());
  const auto fits = [&](const std::string& start) { return head.starts_with(start); };
  if (head.empty() || (std::ranges::any_of(starts, fits) && head.contains(mark)))
    return absl::OkStatus();
  return base::UsageError(file, ": refusing to overwrite a file that is not ", format, " report");
}

// A path or a flag may have any bytes, but JSON and XML need UTF-8.
void ReplaceInvalidText(google::protobuf::Message& message) {
  using Field = google::protobuf::FieldDescriptor;
  const auto valid = [](const std::string& text) -> std::string {
    if (std::ranges::all_of(text, absl::ascii_isascii)) return text;
    return nlohmann::json::parse(
        nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  };
  const google::protobuf::Reflection& access = *message.GetReflection();
  std::vector<const Field*> fields;
  access.ListFields(message, &fields);
  for (const Field* field : fields) {
    const bool is_text = field->type() == Field::TYPE_STRING,
               is_message = field->type() == Field::TYPE_MESSAGE;
    for (int at = 0; field->is_repeated() && at < access.FieldSize(message, field); ++at) {
      if (is_message) ReplaceInvalidText(*access.MutableRepeatedMessage(&message, field, at));
      if (is_text)
        access.SetRepeatedString(&message, field, at,
                                 valid(access.GetRepeatedString(message, field, at)));
    }
    if (field->is_repeated()) continue;
    if (is_message) ReplaceInvalidText(*access.MutableMessage(&message, field));
    if (is_text) access.SetString(&message, field, valid(access.GetString(message, field)));
  }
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
  RETURN_IF_ERROR(CheckIsReport(files.json, "a JSON", {"{"}, "stopgap"));
  RETURN_IF_ERROR(CheckIsReport(files.sarif, "a SARIF", {"{"}, "sarif"));
  RETURN_IF_ERROR(CheckIsReport(files.junit, "a JUnit", {"<?xml", "<testsuite"}, "<testsuite"));
  RETURN_IF_ERROR(CheckIsReport(files.html, "an HTML", {"<!doctype html>"}, ""));
  if (files.summary == base::GetEnv("GITHUB_STEP_SUMMARY")) return absl::OkStatus();
  return CheckIsReport(files.summary, "a Markdown", {"## stopgap"}, "");
}

void WriteFailure(OutputFiles files, const std::string& command, const std::string& reason,
                  bool only_replaces) {
  files.table.clear();
  for (std::string* file : {&files.json, &files.junit, &files.sarif, &files.summary, &files.html}) {
    if (only_replaces && !IsRegularFile(*file)) file->clear();
  }
  Result result = NewResult(command);
  result.set_revision(base::Revision());
  result.set_verdict(kUndecided);
  result.set_headline(reason);
  result.add_incomplete(reason);
  Check& check = *result.add_checks();
  check.set_group("command");
  check.set_name("the command gives a verdict");
  check.set_status(Check::incomplete);
  check.set_message(reason);
  WriteOutputs(files, result);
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
    if (file.empty()) return;
    Result valid = content;
    ReplaceInvalidText(valid);
    written &= WriteOrWarn(file, render(valid));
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
