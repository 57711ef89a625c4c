#include "sim/ptah/database.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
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
  const absl::string_view tagged = reference.substr(0, reference.find('@'));
  const absl::string_view tag = tagged.substr(tagged.rfind(':') + 1);
  if (tag == kTagWithoutLast) return Artifact::kWithoutLast;
  return tag == kTagFirstRewritten ? Artifact::kFirstRewritten : Artifact::kFirst;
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

std::optional<int32_t> FingerprintOfPlan(const Database& database, absl::string_view engine,
                                         absl::string_view content_digest) {
  Database planned;
  planned.statements = database.statements;
  for (; !IsDeclared(planned); ++planned.in_force) {
    if (PlanToDeclared(planned, engine).content_digest == content_digest) return planned.in_force;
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

api::MigrationHistoryReport ReadHistory(const Database& database, Artifact artifact) {
  api::MigrationHistoryReport report;
  report.set_contract_version(kHistoryContractVersion);
  report.set_fingerprint(HistoryFingerprint(database));
  report.set_dirty(IsDirty(database));
  for (const Database::File& file : database.files) {
    const bool lacking = artifact == Artifact::kWithoutLast && &file == &database.files.back();
    if (!lacking) report.set_artifact_version(VersionNumber(file));
    if (!file.recorded) continue;
    report.set_applied_count(report.applied_count() + 1);
    report.set_current_version(std::max(report.current_version(), VersionNumber(file)));
  }
  if (artifact == Artifact::kFirstRewritten) {
    report.add_modified_versions(VersionNumber(database.files.front()));
  }
  for (const int32_t at : PendingFiles(database)) {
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

Reading ReadingOf(const Database& database, Artifact artifact) {
  Reading reading;
  reading.database = database.identity_digest;
  // A database used only by migrations has no declared schema to match.
  reading.declared = (database.files.empty() || database.statements > 0) && IsDeclared(database);
  for (const Database::File& file : database.files) {
    if (file.recorded) reading.recorded.push_back(file.version);
  }
  reading.dirty = IsDirty(database);
  reading.ahead = artifact == Artifact::kWithoutLast;
  reading.rewritten = artifact == Artifact::kFirstRewritten;
  return reading;
}

}  // namespace sim
