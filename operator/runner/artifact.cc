#include "operator/runner/artifact.h"

#include <dirent.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "lifecycle/api/digest.h"
#include "operator/runner/report.h"

namespace ptah_runner {
namespace {

absl::StatusOr<std::set<std::string>> ListDirectory(const std::string& path) {
  DIR* directory = opendir(path.c_str());
  if (directory == nullptr) return absl::NotFoundError(path + ": cannot read the directory");
  std::set<std::string> names;
  while (const dirent* entry = readdir(directory)) {
    if (entry->d_name[0] != '.') names.insert(entry->d_name);
  }
  closedir(directory);
  return names;
}

std::string DigestOfFiles(const Files& files) {
  api::Encoder encoder;
  for (const auto& [name, content] : files) encoder.Text(name).Text(content);
  return encoder.Digest();
}

std::pair<std::string, std::string> SplitOnce(absl::string_view text, char separator) {
  return absl::StrSplit(text, absl::MaxSplits(separator, 1));
}

}  // namespace

absl::StatusOr<Files> ReadFiles(const std::string& directory) {
  ASSIGN_OR_RETURN(const std::set<std::string> names, ListDirectory(directory));
  Files files;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(files[name], base::ReadFile(directory + "/" + name));
  }
  return files;
}

Files OwnFiles(Files files, absl::string_view own_suffix, absl::string_view other_suffix) {
  const auto ends_with = [](absl::string_view suffix) {
    return [suffix](const auto& file) { return absl::EndsWith(file.first, suffix); };
  };
  if (std::any_of(files.begin(), files.end(), ends_with(own_suffix))) {
    std::erase_if(files, ends_with(other_suffix));
  }
  return files;
}

absl::StatusOr<Artifact> FetchArtifact(const Settings& settings) {
  auto [name, digest] = SplitOnce(absl::StripPrefix(settings.artifact_reference, "oci://"), '@');
  if (!settings.artifact_digest.empty()) digest = settings.artifact_digest;
  const auto [repository, wanted_tag] = SplitOnce(name, ':');
  if (repository.empty() || absl::StrContains(repository, "..") || (wanted_tag + digest).empty()) {
    return Failure("InvalidReference", "expected REPOSITORY:TAG or REPOSITORY@DIGEST");
  }
  const std::string directory = settings.registry_directory + "/" + repository;
  ASSIGN_OR_RETURN(const std::set<std::string> tags, ListDirectory(directory));
  for (const std::string& tag : tags) {
    if (digest.empty() && tag != wanted_tag) continue;
    ASSIGN_OR_RETURN(Files files, ReadFiles(directory + "/" + tag));
    const std::string found = DigestOfFiles(files);
    if (digest.empty() || found == digest) return Artifact{found, std::move(files)};
  }
  if (digest.empty()) return Failure("TagNotFound", repository + " has no tag " + wanted_tag);
  return Failure(api::error_code::kArtifactNotFound, repository + " has no artifact " + digest);
}

}  // namespace ptah_runner
