#include "operator/runner/session.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "operator/runner/report.h"

namespace ptah_runner {
namespace {

constexpr char kUnsupportedServer[] = "UnsupportedServer";
// PostgreSQL 14 added idle_session_timeout and client_connection_check_interval.
constexpr int kServerVersionMin = 140'000;
constexpr int64_t kSilenceSecondsMin = 5;

// The key of the advisory lock: "ptah" in ASCII. People use it too; see
// docs/lifecycle/troubleshooting.md.
constexpr char kLockKey[] = "1886675304";
constexpr absl::Duration kLockPollInterval = absl::Milliseconds(200);

// The server keeps 63 bytes. The end of a Pod's name is the part that is unique.
std::string ApplicationName(const Settings& settings) {
  constexpr size_t kPodBytesMax = 51;
  std::string pod = settings.pod_name;
  std::erase_if(pod, [](char c) { return !absl::ascii_isalnum(c) && c != '-' && c != '.'; });
  if (pod.size() > kPodBytesMax) pod.erase(0, pod.size() - kPodBytesMax);
  return pod.empty() ? "ptah-runner" : "ptah-runner " + pod;
}

std::string OwnSettings(const Settings& settings) {
  return absl::StrCat("SET application_name = '", ApplicationName(settings),
                      "'; SET client_encoding = UTF8; SET search_path = public; "
                      "SET client_connection_check_interval = 1000; "
                      "SET client_min_messages = notice; SET lock_timeout = ",
                      settings.lock_timeout_seconds * 1000, "; ", SilenceLimits(settings),
                      settings.IsApply() ? "" : "; SET default_transaction_read_only = on");
}

// A pooler answers the login itself, with a process ID of its own.
absl::Status CheckServer(const Settings& settings, Database& database) {
  ASSIGN_OR_RETURN(const Rows rows, database.Query("SELECT pg_catalog.pg_backend_pid(), "
                                                   "pg_catalog.pg_is_in_recovery()"));
  if (rows[0][0] != absl::StrCat(database.LoginProcessId()) && !settings.proxy_keeps_sessions) {
    return Failure(kUnsupportedServer,
                   "the URL leads to a connection pooler, which may not keep the database lock; "
                   "connect directly, or set spec.target.proxyKeepsSessions if the pooler is in "
                   "session mode");
  }
  if (rows[0][1] != "f") {
    return Failure(kUnsupportedServer, "the URL leads to a replica; connect to the primary");
  }
  if (database.ServerVersion() < kServerVersionMin) {
    return Failure(kUnsupportedServer, "the runner needs PostgreSQL 14 or later");
  }
  return absl::OkStatus();
}

// Returns the schema that an element of search_path names.
std::string SchemaNamedBy(absl::string_view element) {
  element = absl::StripAsciiWhitespace(element);
  const bool is_quoted = element.size() >= 2 && element.front() == '"' && element.back() == '"';
  return is_quoted ? std::string(element.substr(1, element.size() - 2))
                   : absl::AsciiStrToLower(element);
}

// The runner keeps its history in `public`. Following another choice could make that history look
// empty, and overriding it would put tables where their author does not expect them. A schema that
// does not exist counts too, because a file may create it.
absl::Status CheckSearchPath(Database& database) {
  ASSIGN_OR_RETURN(const Rows rows,
                   database.Query("SELECT pg_catalog.current_setting('search_path'), "
                                  "current_user = ANY (pg_catalog.current_schemas(false))"));
  const bool role_has_a_schema = rows[0][1] == "t";
  for (const absl::string_view element : absl::StrSplit(rows[0][0], ',')) {
    const std::string schema = SchemaNamedBy(element);
    if (schema == "public") break;
    const bool chooses_nothing = schema.empty() || schema == "pg_catalog" || schema == "pg_temp" ||
                                 (schema == "$user" && !role_has_a_schema);
    if (chooses_nothing) continue;
    return Failure("UnsupportedSearchPath",
                   "the search_path of the URL, the role or the database chooses another schema "
                   "than public, which is the only one that the runner manages; to use public, add "
                   "options=-csearch_path%3Dpublic to the URL");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Database> OpenSession(const Settings& settings) {
  ASSIGN_OR_RETURN(Database database, Database::Connect(settings));
  RETURN_IF_ERROR(CheckServer(settings, database));
  RETURN_IF_ERROR(CheckSearchPath(database));
  RETURN_IF_ERROR(database.Run(OwnSettings(settings)));
  return database;
}

// The runner never pauses between statements for long. The idle timeouts work behind a TCP proxy
// too. During a statement, keepalives find a lost node, and the connection check then ends it.
std::string SilenceLimits(const Settings& settings) {
  const int64_t seconds = std::max(settings.grace_seconds, kSilenceSecondsMin);
  return absl::StrCat("SET idle_in_transaction_session_timeout = ", seconds * 1000,
                      "; SET idle_session_timeout = ", seconds * 1000,
                      "; SET tcp_user_timeout = ", seconds * 1000,
                      "; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; "
                      "SET tcp_keepalives_count = 4");
}

std::string SessionReset(const Settings& settings) {
  return absl::StrCat(
      "CLOSE ALL; SET SESSION AUTHORIZATION DEFAULT; RESET ROLE; RESET ALL; DEALLOCATE ALL; "
      "UNLISTEN *; DISCARD TEMP; DISCARD SEQUENCES; ",
      OwnSettings(settings));
}

// A session that waits inside pg_advisory_lock holds a snapshot. CREATE INDEX CONCURRENTLY in the
// lock's holder would wait for that, and fail with a deadlock. So this polls instead.
absl::Status TakeLock(const Settings& settings, Database& database) {
  const std::string attempt =
      absl::StrCat("SELECT pg_try_advisory_lock", settings.IsApply() ? "" : "_shared", "($1)");
  const absl::Time give_up_at = absl::Now() + absl::Seconds(settings.lock_timeout_seconds);
  while (true) {
    ASSIGN_OR_RETURN(const Rows locked, database.Query(attempt, {kLockKey}));
    if (locked[0][0] == "t") return absl::OkStatus();
    if (database.MustStop() || absl::Now() >= give_up_at) break;
    absl::SleepFor(kLockPollInterval);
  }
  return Failure(api::error_code::kDatabaseLocked,
                 absl::StrCat("another session holds the database lock (advisory lock ", kLockKey,
                              "); wait for that session, or end it"));
}

absl::StatusOr<bool> HoldsLock(Database& database) {
  ASSIGN_OR_RETURN(const Rows held,
                   database.Query("SELECT 1 FROM pg_catalog.pg_locks WHERE locktype = 'advisory' "
                                  "AND (classid, objid, objsubid) = (0, $1, 1) "
                                  "AND pid = pg_catalog.pg_backend_pid()",
                                  {kLockKey}));
  return !held.empty();
}

}  // namespace ptah_runner
