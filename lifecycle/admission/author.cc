#include "lifecycle/admission/author.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "lifecycle/admission/reading.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"

namespace lifecycle::admission {
namespace {

// Maps a field path to its last author. The entry for "spec" covers all other fields, and is empty
// once they have been applied.
using Authors = std::map<std::string, std::string>;
constexpr char kWhole[] = "spec";

// Escapes user names, so that a newline in a name cannot forge an entry.
std::string TextOf(const Authors& authors) {
  std::string text;
  for (const auto& [path, user] : authors) {
    absl::StrAppend(&text, text.empty() ? "" : "\n", path, "=", absl::CEscape(user));
  }
  return text;
}

std::string StampOf(const api::PtahMigration& migration) {
  const auto& annotations = migration.metadata().annotations();
  const auto found = annotations.find(api::kSpecAuthor);
  return found == annotations.end() ? "" : found->second;
}

Authors AuthorsOf(const api::PtahMigration& migration) {
  Authors authors;
  for (const absl::string_view line : absl::StrSplit(StampOf(migration), '\n', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> one =
        absl::StrSplit(line, absl::MaxSplits('=', 1));
    std::string user;
    if (absl::CUnescape(one.second, &user)) authors[std::string(one.first)] = user;
  }
  return authors;
}

// Returns the spec without the fields that only control timing, approval or Pod settings.
api::PtahMigration DatabaseSpec(const api::PtahMigration& migration) {
  api::PtahMigration asked;
  api::PtahMigrationSpec& spec = *asked.mutable_spec();
  spec = migration.spec();
  spec.clear_suspend();
  spec.clear_interval_seconds();
  spec.mutable_policy()->clear_apply();
  spec.mutable_policy()->clear_require_distinct_approver();
  spec.clear_execution();
  spec.mutable_execution()->set_connect_timeout_seconds(
      migration.spec().execution().connect_timeout_seconds());
  return asked;
}

// Returns whether the migration is Ready at its current generation. The condition stays True during
// periodic refreshes.
bool IsInPlace(const api::PtahMigration& migration) {
  const auto& conditions = migration.status().conditions();
  return std::any_of(conditions.begin(), conditions.end(), [&](const api::Condition& condition) {
    return condition.type() == api::condition::kReady &&
           condition.status() == api::condition_status::kTrue &&
           condition.observed_generation() == migration.metadata().generation();
  });
}

void Write(const std::string& path, const std::string& user, Authors& authors) {
  const std::string inside = absl::StrCat(path, ".");
  for (auto at = authors.begin(); at != authors.end();) {
    at = at->first == path || absl::StartsWith(at->first, inside) ? authors.erase(at)
                                                                  : std::next(at);
  }
  if (authors[kWhole] != user) authors[path] = user;
}

// Returns the annotation value to store with this request.
std::string StampAfter(const api::AdmissionRequest& request) {
  const auto& after = As<api::PtahMigration>(request.after);
  if (request.before == nullptr) return TextOf({{kWhole, request.sender}});
  const auto& before = As<api::PtahMigration>(request.before);
  if (api::Equal(before.spec(), after.spec())) return StampOf(before);
  const std::vector<api::FieldPath> written = api::Diff(DatabaseSpec(before), DatabaseSpec(after));
  if (written.empty()) return StampOf(before);
  Authors authors = AuthorsOf(before);
  if (authors.empty()) return TextOf({{kWhole, request.sender}});
  if (IsInPlace(before)) authors = {{kWhole, ""}};
  for (const api::FieldPath& path : written) Write(path.ToString(), request.sender, authors);
  return TextOf(authors);
}

}  // namespace

api::AdmissionResponse StampAuthor(const api::AdmissionRequest& request) {
  const auto& after = As<api::PtahMigration>(request.after);
  const std::string stamp = StampAfter(request);
  if (StampOf(after) == stamp) return {};
  auto stamped = std::make_shared<api::PtahMigration>(after);
  auto& annotations = *stamped->mutable_metadata()->mutable_annotations();
  if (stamp.empty()) {
    annotations.erase(api::kSpecAuthor);
  } else {
    annotations[api::kSpecAuthor] = stamp;
  }
  return {absl::OkStatus(), std::move(stamped)};
}

absl::Status FenceDistinctApprover(const api::PtahMigration& migration,
                                   const std::string& approver) {
  if (!migration.spec().policy().require_distinct_approver()) return absl::OkStatus();
  const Authors authors = AuthorsOf(migration);
  if (authors.empty()) return Refused("a distinct approver is required, and no author is known");
  for (const auto& [path, author] : authors) {
    if (author == approver) {
      return Refused(
          absl::StrCat("a distinct approver is required, and ", approver, " wrote ", path));
    }
  }
  return absl::OkStatus();
}

}  // namespace lifecycle::admission
