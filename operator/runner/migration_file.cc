#include "operator/runner/migration_file.h"

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "operator/runner/report.h"
#include "operator/runner/session.h"

namespace ptah_runner {
namespace {

class FileRun {
 public:
  FileRun(const Settings& settings, const api::PlannedMigration& migration, Database& database)
      : settings_(settings), migration_(migration), database_(database) {}

  FileResult Run(const std::string& sql) {
    const absl::Status started = database_.Change(
        absl::StrCat("INSERT INTO public.ptah_history VALUES (", migration_.version(), ", '",
                     migration_.checksum(), "', true)"));
    if (!started.ok()) return {started};
    absl::Status status = InTransaction() ? SendInTransaction(sql) : Send(sql);
    // Outside a transaction, a statement can commit a part of its work before it fails.
    const bool may_have_committed = !InTransaction() && !effects_.is_misplaced;
    if (status.ok()) status = Record();
    if (status.ok()) return {};
    if (!database_.Run("ROLLBACK").ok() || may_have_committed || effects_.is_unreplicated ||
        recording_.is_unreplicated) {
      return {status, api::report_outcome::kUnknown};
    }
    if (effects_.has_committed) return {status, api::report_outcome::kPartial};
    // If this fails, the row stays as after any other failure.
    if (is_refused_) database_.Change("DELETE FROM public.ptah_history" + OwnRow()).IgnoreError();
    return {status};
  }

 private:
  bool InTransaction() const { return settings_.transaction_mode != "none"; }
  std::string OwnRow() const { return absl::StrCat(" WHERE version = ", migration_.version()); }

  absl::Status Refuse(absl::string_view why) {
    is_refused_ = true;
    return Failure(api::error_code::kStatementFailed, why);
  }

  absl::Status Send(const std::string& sql) {
    absl::Status sent = database_.Change(sql, &effects_);
    if (effects_.wants_input) return Refuse("COPY FROM STDIN is not supported; use INSERT");
    if (!effects_.is_misplaced) return sent;
    return Refuse(
        "a statement cannot run at its place in a transaction (SQLSTATE 25001); if it is one like "
        "CREATE INDEX CONCURRENTLY, use one statement for each such file, and transactionMode "
        "none");
  }

  absl::Status SendInTransaction(const std::string& sql) {
    // A query here would fix the isolation level. The setting is undone if the transaction is.
    RETURN_IF_ERROR(database_.Change("BEGIN; SET ptah.transaction = kept"));
    // The server runs this suffix even if the node is lost after sending it. So a file cannot turn
    // the limits off, as pg_dump's output does. If the file has ended the transaction, BEGIN keeps
    // its remaining statements from committing unnoticed.
    RETURN_IF_ERROR(Send(absl::StrCat(sql, "\n; SET client_min_messages = error; BEGIN; ",
                                      SilenceLimits(settings_))));
    if (effects_.has_rolled_back) {
      ASSIGN_OR_RETURN(const Rows mark,
                       database_.Query("SELECT pg_catalog.current_setting('ptah.transaction')"));
      if (mark[0][0] != "kept") return Refuse("the file rolls back its own transaction");
    }
    // Deferred triggers must run under the file's settings.
    return database_.Change("SET CONSTRAINTS ALL IMMEDIATE");
  }

  absl::Status Record() {
    RETURN_IF_ERROR(database_.Run(SessionReset(settings_)));
    ASSIGN_OR_RETURN(const bool holds_lock, HoldsLock(database_));
    if (!holds_lock) return Refuse("the file releases the database lock");
    return database_.Change("UPDATE public.ptah_history SET dirty = false" + OwnRow() + "; COMMIT",
                            &recording_);
  }

  const Settings& settings_;
  const api::PlannedMigration& migration_;
  Database& database_;
  Effects effects_;    // Of the file.
  Effects recording_;  // Of the commit that marks its row clean.
  bool is_refused_ = false;
};

}  // namespace

FileResult RunFile(const Settings& settings, const api::PlannedMigration& migration,
                   const std::string& sql, Database& database) {
  return FileRun(settings, migration, database).Run(sql);
}

}  // namespace ptah_runner
