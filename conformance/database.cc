#include "conformance/database.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "lifecycle/api/digest.h"

namespace conformance {
namespace {

std::string StatementSql(const sim::Database::File& file, int32_t index) {
  return absl::Substitute("INSERT INTO replay.executed VALUES ($0, $1);\n", file.version, index);
}

std::string FileSql(const sim::Database::File& file) {
  std::string sql;
  for (int32_t index = 0; index < file.statements; ++index) {
    sql += index == file.fails_at ? "SELECT 1 / 0;\n" : StatementSql(file, index);
    if (!file.transactional) sql += "COMMIT;\n";
  }
  return sql;
}

}  // namespace

std::map<std::string, std::string> ArtifactOf(const sim::Database& database) {
  std::map<std::string, std::string> files;
  for (int32_t number = 1; number <= database.statements; ++number) {
    absl::StrAppend(&files["declared.table"], "c", number, " integer\n");
  }
  for (const sim::Database::File& file : database.files) {
    files[file.version + "_migration.sql"] = FileSql(file);
  }
  return files;
}

std::string StateSql(const sim::Database& database) {
  // The replica role turns the ledger's trigger off.
  std::string sql = R"(
      SET session_replication_role = replica; SET client_min_messages = warning;
      DROP SCHEMA IF EXISTS public, replay CASCADE; DELETE FROM ledger.changes;
      CREATE SCHEMA public; CREATE TABLE declared ();
      CREATE TABLE ptah_history (version bigint PRIMARY KEY, checksum text, dirty boolean);
      CREATE SCHEMA replay; CREATE TABLE replay.executed (version bigint, statement integer);)";
  for (int32_t number = 1; number <= database.in_force; ++number) {
    absl::StrAppend(&sql, "ALTER TABLE declared ADD c", number, " integer;");
  }
  for (const sim::Database::File& file : database.files) {
    for (int32_t index = 0; index < file.committed; ++index) sql += StatementSql(file, index);
    if (!file.recorded && !file.dirty) continue;
    absl::SubstituteAndAppend(&sql, "INSERT INTO ptah_history VALUES ($0, '$1', $2);", file.version,
                              lifecycle::api::DigestOf(FileSql(file)), file.dirty);
  }
  return sql;
}

std::string DescribeState(const sim::Database& database) {
  std::string text = absl::StrCat(database.in_force, " columns");
  bool repeated = !database.repeated_by.empty();
  for (const sim::Database::File& file : database.files) {
    const char* row = file.dirty ? "dirty" : file.recorded ? "recorded" : "not recorded";
    absl::StrAppend(&text, "; file ", file.version, ": ", file.committed, " statements, ", row);
    repeated = repeated || file.run_again;
  }
  return text + (repeated ? "; a statement ran twice" : "");
}

std::string DescribeStateSql(const sim::Database& database) {
  std::string sql = R"(SELECT concat((SELECT count(*) FROM information_schema.columns
                                      WHERE table_name = 'declared'), ' columns',)";
  for (const sim::Database::File& file : database.files) {
    absl::SubstituteAndAppend(&sql, R"('; file $0: ',
        (SELECT count(DISTINCT statement) FROM replay.executed WHERE version = $0), ' statements, ',
        CASE (SELECT dirty FROM ptah_history WHERE version = $0)
          WHEN true THEN 'dirty' WHEN false THEN 'recorded' ELSE 'not recorded' END,)",
                              file.version);
  }
  return sql + R"(CASE WHEN EXISTS (SELECT FROM ledger.changes WHERE runs > 1) OR EXISTS (
                    SELECT FROM replay.executed GROUP BY version, statement HAVING count(*) > 1)
                  THEN '; a statement ran twice' END))";
}

}  // namespace conformance
