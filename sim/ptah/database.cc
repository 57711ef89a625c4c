#include "sim/ptah/database.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/plan_content.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

constexpr int64_t kHistoryContractVersion = 1;

// Returns a fingerprint of the revision table, including dirty rows. Plans record it as their
// premise.
std::string HistoryFingerprint(const Database& database) {
  api::Encoder encoder;
  encoder.Text("ptah-history-v1");
  for (const Database::File& file : database.files) {
    if (!file.recorded && !file.dirty) continue;
    encoder.Text(file.version).Text(ChecksumOf(file)).Bool(file.dirty);
  }
  return encoder.Digest();
}

api::PlannedMigration PlannedOf(const Database::File& file) {
  api::PlannedMigration planned;
  planned.set_version(VersionNumber(file));
  planned.set_version_key(file.version);
  planned.set_description(absl::StrCat("migration ", file.version));
  planned.set_checksum(ChecksumOf(file));
  planned.set_transaction_mode(file.transactional ? "file" : "none");
  return planned;
}

// Indexes of the schema statements that trigger policies. All others add a column.
constexpr int32_t kGrants = 3;
constexpr int32_t kDrops = 4;
constexpr int32_t kAudits = 5;

std::string StatementAt(int32_t at) {
  switch (at) {
    case kGrants:
      return "GRANT SELECT ON declared TO readers";
    case kDrops:
      return "ALTER TABLE declared DROP COLUMN old";
    case kAudits:
      return absl::StrCat("ALTER TABLE ", kAuditTable, " ADD COLUMN seen integer");
    default:
      return absl::StrCat("ALTER TABLE declared ADD COLUMN c", at + 1, " integer");
  }
}

constexpr char kReleasePrefix[] = "release";

struct ParsedTag {
  int32_t release = 1;
  absl::string_view variant;
};

ParsedTag ParseTag(absl::string_view reference) {
  const absl::string_view tagged = reference.substr(0, reference.find('@'));
  const absl::string_view tag = tagged.substr(tagged.rfind(':') + 1);
  const size_t hyphen = tag.find('-');
  absl::string_view number = tag.substr(0, hyphen);
  int32_t release = 1;
  if (absl::ConsumePrefix(&number, kReleasePrefix) && absl::SimpleAtoi(number, &release))
    return {release, tag.substr(hyphen + 1)};
  return {.variant = tag};
}

// Returns how many of the database's files, from the first one, `release` has.
size_t FilesInRelease(const Database& database, int32_t release) {
  const int32_t later_releases = std::max(0, database.migration_release - release);
  return database.files.size() - static_cast<size_t>(later_releases);
}

// The same for the artifact at `reference`.
size_t FilesInArtifact(const Database& database, absl::string_view reference) {
  const bool lacks_last =
      ArtifactOf(reference) == Artifact::kWithoutLast && !database.files.empty();
  return FilesInRelease(database, ReleaseOf(reference)) - (lacks_last ? 1 : 0);
}

}  // namespace

std::string ArtifactDigestOf(absl::string_view reference, int32_t pushes) {
  const size_t at = reference.rfind("@sha256:");
  if (at != absl::string_view::npos && api::IsDigest(reference.substr(at + 1))) {
    return std::string(reference.substr(at + 1));
  }
  const std::string again = pushes == 0 ? "" : absl::StrCat(" pushed again ", pushes);
  return api::DigestOf(absl::StrCat("artifact:", reference, again));
}

bool IsGoneFromTheRegistry(absl::string_view digest, absl::string_view reference, int32_t pushes) {
  const absl::string_view tag = reference.substr(0, reference.find('@'));
  for (int32_t before = 0; before < pushes; ++before) {
    if (digest == ArtifactDigestOf(tag, before)) return true;
  }
  return false;
}

Artifact ArtifactOf(absl::string_view reference) {
  const absl::string_view tag = ParseTag(reference).variant;
  if (tag == kTagWithoutLast) return Artifact::kWithoutLast;
  return tag == kTagFirstRewritten ? Artifact::kFirstRewritten : Artifact::kFirst;
}

int32_t ReleaseOf(absl::string_view reference) { return ParseTag(reference).release; }

std::string WithTag(absl::string_view reference, int32_t release, absl::string_view variant) {
  const std::string prefix = release == 1 ? "" : absl::StrCat(kReleasePrefix, release, "-");
  return absl::StrCat(reference.substr(0, reference.rfind(':') + 1), prefix, variant);
}

void AddRelease(Family family, Database& database) {
  if (family == Family::kSchema && database.statements > 0) {
    ++database.schema_release;
    ++database.statements;
  }
  if (family == Family::kMigration && !database.files.empty()) {
    ++database.migration_release;
    const Database::File last = database.files.back();
    database.files.push_back({.version = absl::StrCat(VersionNumber(last) + 1),
                              .statements = last.statements,
                              .transactional = last.transactional});
  }
}

Database AsOfRelease(const Database& database, int32_t release) {
  Database seen = database;
  while (seen.schema_release > release && !IsDeclared(seen)) {
    --seen.schema_release;
    --seen.statements;
  }
  while (seen.migration_release > release && seen.files.back().committed == 0) {
    --seen.migration_release;
    seen.files.pop_back();
  }
  return seen;
}

SchemaPlan PlanToDeclared(const Database& database, absl::string_view engine) {
  SchemaPlan plan;
  plan.dialect = api::DialectOfEngine(engine);
  plan.statement_count = database.statements - database.in_force;
  if (plan.statement_count == 0) return plan;
  api::PlanContent content;
  content.dialect = plan.dialect;
  for (int32_t at = database.in_force; at < database.statements; ++at) {
    content.statements.push_back(StatementAt(at));
    if (at == kGrants) content.privilege_changes = {"grant"};
    if (at == kDrops) content.destructive = true;
  }
  plan.destructive = content.destructive;
  plan.privilege_changes = content.privilege_changes;
  plan.bytes = api::RenderPlanContent(content);
  plan.content_digest = api::DigestOf(plan.bytes);
  return plan;
}

std::optional<PlannedStatements> StatementsOfPlan(const Database& database,
                                                  absl::string_view engine,
                                                  absl::string_view content_digest) {
  for (int32_t later_releases = 0; later_releases < database.schema_release; ++later_releases) {
    Database planned;
    planned.statements = database.statements - later_releases;
    for (; !IsDeclared(planned); ++planned.in_force) {
      if (PlanToDeclared(planned, engine).content_digest == content_digest)
        return PlannedStatements{planned.in_force, planned.statements};
    }
  }
  return std::nullopt;
}

bool ChangesAudit(const Database& database, const SchemaPlan& plan) {
  return plan.statement_count > 0 &&
         (database.changed_by_hand || absl::StrContains(plan.bytes, kAuditTable));
}

bool IsDeclared(const Database& database) { return database.in_force == database.statements; }

std::string DriftReportDigest(const Database& database) {
  return api::Encoder()
      .Text("ptah-drift-v1")
      .Text(database.identity_digest)
      .Int(database.statements)
      .Int(database.in_force)
      .Digest();
}

int64_t VersionNumber(const Database::File& file) {
  int64_t version = 0;
  STOPGAP_CHECK(absl::SimpleAtoi(file.version, &version), "migration version is not numeric");
  return version;
}

std::string ChecksumOf(const Database::File& file) {
  return api::Encoder()
      .Text("ptah-migration-v1")
      .Text(file.version)
      .Int(file.statements)
      .Bool(file.transactional)
      .Digest();
}

std::vector<int32_t> PendingFiles(const Database& database) {
  std::vector<int32_t> pending;
  for (size_t at = 0; at < database.files.size(); ++at) {
    if (!database.files[at].recorded) pending.push_back(static_cast<int32_t>(at));
  }
  return pending;
}

std::string PendingSequence(const Database& database) {
  std::string sequence;
  for (const int32_t at : PendingFiles(database)) {
    const Database::File& file = database.files[at];
    absl::StrAppend(&sequence, sequence.empty() ? "" : ",", VersionNumber(file), ":",
                    ChecksumOf(file));
  }
  return sequence;
}

api::MigrationHistoryReport ReadHistory(const Database& database, absl::string_view reference) {
  const size_t in_artifact = FilesInArtifact(database, reference);
  api::MigrationHistoryReport report;
  report.set_contract_version(kHistoryContractVersion);
  report.set_fingerprint(HistoryFingerprint(database));
  report.set_dirty(IsDirty(database));
  if (in_artifact > 0) report.set_artifact_version(VersionNumber(database.files[in_artifact - 1]));
  for (const Database::File& file : database.files) {
    if (!file.recorded) continue;
    report.set_applied_count(report.applied_count() + 1);
    report.set_current_version(std::max(report.current_version(), VersionNumber(file)));
  }
  if (ArtifactOf(reference) == Artifact::kFirstRewritten) {
    report.add_modified_versions(VersionNumber(database.files.front()));
  }
  for (const int32_t at : PendingFiles(database)) {
    if (static_cast<size_t>(at) >= in_artifact) break;
    const Database::File& file = database.files[at];
    *report.add_pending() = PlannedOf(file);
    if (VersionNumber(file) < report.current_version()) {
      report.add_out_of_order_versions(VersionNumber(file));
    }
  }
  return report;
}

bool IsDirty(const Database& database) {
  return std::any_of(database.files.begin(), database.files.end(),
                     [](const Database::File& file) { return file.dirty; });
}

Reading ReadingOf(const Database& database, absl::string_view reference) {
  const size_t in_artifact = FilesInArtifact(database, reference);
  Reading reading;
  reading.database = database.identity_digest;
  // A database used only by migrations has no declared schema to match.
  const bool has_schema = database.files.empty() || database.statements > 0;
  const int32_t later_statements = std::max(0, database.schema_release - ReleaseOf(reference));
  reading.declared = has_schema && database.in_force == database.statements - later_statements;
  for (size_t at = 0; at < database.files.size(); ++at) {
    const Database::File& file = database.files[at];
    if (file.recorded) reading.recorded.push_back(file.version);
    reading.pending |= !file.recorded && at < in_artifact;
    reading.ahead |= file.recorded && at >= in_artifact;
  }
  reading.dirty = IsDirty(database);
  reading.rewritten = ArtifactOf(reference) == Artifact::kFirstRewritten;
  return reading;
}

}  // namespace sim
