#include "operator/conformance/database.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "lifecycle/api/digest.h"

namespace conformance {
namespace {

std::string StatementSql(const sim::Database::File& file, int32_t index) {
  return absl::Substitute("INSERT INTO replay.executed VALUES ($0, $1);\n", file.version, index);
}

std::string FileSql(const sim::Database::File& file, const sim::Content& content) {
  const int32_t fails_at = content.FailsAt(file.version);
  std::string sql;
  for (int32_t index = 0; index < file.statements; ++index) {
    sql += index == fails_at ? "SELECT 1 / 0;\n" : StatementSql(file, index);
    if (!file.transactional) sql += "COMMIT;\n";
  }
  return sql;
}

}  // namespace

std::map<std::string, std::string> ArtifactOf(const sim::Database& database,
                                              const sim::Content& content) {
  std::map<std::string, std::string> files;
  for (int32_t number = 1; number <= database.statements; ++number) {
    absl::StrAppend(&files["declared.table"], "c", number, " integer\n");
  }
  for (const sim::Database::File& file : database.files) {
    files[file.version + "_migration.sql"] = FileSql(file, content);
  }
  return files;
}

std::string StateSql(const sim::Database& database, const sim::Content& content) {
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
                              lifecycle::api::DigestOf(FileSql(file, content)), file.dirty);
  }
  return sql;
}

std::string DescribeState(const sim::Database& database) {
  std::string columns, executed, history;
  for (int32_t number = 1; number <= database.in_force; ++number) {
    absl::StrAppend(&columns, " c", number, ":integer");
  }
  const bool repeated = database.repeats > 0;
  for (const sim::Database::File& file : database.files) {
    for (int32_t index = 0; index < file.committed; ++index) {
      absl::StrAppend(&executed, " ", file.version, ".", index);
    }
    if (file.recorded || file.dirty) {
      absl::StrAppend(&history, " ", file.version, file.dirty ? ":dirty" : "");
    }
  }
  return absl::StrCat("tables declared executed ptah_history; columns", columns, "; executed",
                      executed, "; history", history, repeated ? "; a statement ran twice" : "");
}

const char kDescribeStateSql[] = R"(SELECT concat(
    'tables', (SELECT string_agg(' ' || tablename, '' ORDER BY tablename) FROM pg_tables
               WHERE schemaname NOT IN ('pg_catalog', 'information_schema', 'ledger')),
    '; columns', (SELECT string_agg(concat(' ', column_name, ':', data_type), ''
                                    ORDER BY column_name)
                  FROM information_schema.columns WHERE table_name = 'declared'),
    '; executed', (SELECT string_agg(concat(' ', version, '.', statement), ''
                                     ORDER BY version, statement)
                   FROM (SELECT DISTINCT * FROM replay.executed) AS once),
    '; history', (SELECT string_agg(concat(' ', version, CASE WHEN dirty THEN ':dirty' END), ''
                                    ORDER BY version) FROM ptah_history),
    CASE WHEN EXISTS (SELECT FROM ledger.changes WHERE runs > 1) OR EXISTS (
      SELECT FROM replay.executed GROUP BY version, statement HAVING count(*) > 1)
    THEN '; a statement ran twice' END))";

}  // namespace conformance
