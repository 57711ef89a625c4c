#include "try/search/redactor.h"

#include <algorithm>
#include <array>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "try/search/inner_values.h"
#include "try/search/schedule.h"

namespace try_ {
namespace {

// A configuration file in a Secret also names objects, kinds and fields. This omits those of the
// snapshot `id` from its `values`, because reports and rules need them.
std::set<std::string> WithoutNames(std::set<std::string> values, const std::string& id,
                                   SnapshotStore& snapshots) {
  if (values.empty()) return values;
  std::string names, paths;
  for (const auto& [subject, object] : snapshots.Get(id).objects) {
    if (object->uid.empty()) continue;  // The external state.
    absl::StrAppend(&names, object->kind, " ", subject.name_space, " ", object->name, " ");
    for (const auto& [path, field] : object->fields) absl::StrAppend(&paths, path, " ");
  }
  std::erase_if(values, [&](const std::string& value) {
    const bool is_word = absl::c_all_of(value, absl::ascii_isalpha);
    return absl::StrContains(names, value) || (is_word && absl::StrContains(paths, value));
  });
  return values;
}

std::vector<const RunRecord*> QuotedRunsOf(Session& session) {
  const QuotedRuns& quoted = session.quoted();
  std::vector<const RunRecord*> runs;
  if (quoted.reference != nullptr) runs.push_back(quoted.reference);
  runs.append_range(quoted.differing);
  if (quoted.last != nullptr) runs.push_back(quoted.last);
  return runs;
}

// Returns the words of a value in an unknown format, such as a line of .netrc, that look generated.
std::set<std::string> TokensIn(const std::set<std::string>& values) {
  std::set<std::string> tokens;
  for (const std::string& value : values) {
    for (const absl::string_view word :
         absl::StrSplit(value, absl::ByAnyChar(" \t\r\n,;|&@:=\"'<>()[]{}"))) {
      const bool is_plain = std::ranges::none_of(word, absl::ascii_isdigit) &&
                            std::ranges::none_of(word.substr(!word.empty()), absl::ascii_isupper);
      if (word.size() >= kRedactedBytesMin && !is_plain) tokens.emplace(word);
    }
  }
  return tokens;
}

// Returns the values of the Secrets of the quoted runs, and those within them.
std::set<std::string> SecretsOf(Session& session, bool with_tokens) {
  std::string start = session.opened().snapshot();
  if (start.empty()) start = session.pool().failure().snapshot();
  if (start.empty()) return {};
  std::set<std::string> ids = {start}, names, values;
  for (const RunRecord* run : QuotedRunsOf(session)) {
    for (const WriteRecord& write : run->writes) {
      if (write.kind() == "Secret" && !write.snapshot().empty()) ids.insert(write.snapshot());
      names.insert(write.name());
    }
  }
  for (const std::string& id : ids) values.merge(session.snapshots().SecretValues(id));
  std::set<std::string> inner = with_tokens ? TokensIn(values) : std::set<std::string>();
  for (const std::string& value : values) inner.merge(InnerValuesOf(value));
  const RunRecord* reference = session.quoted().reference;
  const bool has_end = reference != nullptr && !reference->snapshot.empty();
  values.merge(
      WithoutNames(std::move(inner), has_end ? reference->snapshot : start, session.snapshots()));
  // A Secret may name an object that is created only later, such as a Service.
  const std::string all_names = absl::StrJoin(names, " ");
  std::erase_if(values, [&](const std::string& one) { return absl::StrContains(all_names, one); });
  return values;
}

// Returns the lines of the programs' output that a report may quote.
std::vector<std::string> LoggedLinesOf(const RunRecord& run) {
  const protocol::Observations& observed = run.observations;
  std::vector<std::string> lines = {observed.last_error().text(), observed.last_error().cause(),
                                    observed.failed_watch()};
  lines.append_range(observed.panics());
  for (const protocol::LoggedError& error : observed.logged_errors())
    lines.append_range(std::array{error.first().cause(), error.first().text()});
  for (const protocol::StuckPod& pod : observed.stuck_pods()) lines.push_back(pod.last_line());
  for (const protocol::ClusterView& view : observed.views()) {
    for (const protocol::ObjectView& object : view.objects()) {
      const protocol::Obstacle::Kind kind = object.obstacle().kind();
      if (kind == protocol::Obstacle::CONTAINER_KEEPS_FAILING ||
          kind == protocol::Obstacle::POD_FAILED)
        lines.push_back(object.obstacle().message());
    }
  }
  return lines;
}

Environment Hiding(const std::set<std::string>& secrets, Session& session) {
  Environment environment = session.options().environment;
  for (const std::string& value : secrets) environment.Hide(value, kRedactedSecret);
  for (const RunRecord* run : QuotedRunsOf(session)) {
    for (const protocol::LoggedError& error : run->observations.logged_errors()) {
      environment.HideShortValuesIn(error.first().cause());
      environment.HideShortValuesIn(error.first().text());
    }
    for (const std::string& panic : run->observations.panics())
      environment.HideShortValuesIn(panic);
  }
  return environment;
}

}  // namespace

Environment RedactorOf(Session& session) {
  return Hiding(SecretsOf(session, /*with_tokens=*/false), session);
}

Environment RedactorOfReports(Session& session, const std::vector<std::string>& shown) {
  Environment environment = Hiding(SecretsOf(session, /*with_tokens=*/true), session);
  for (const std::string& value : shown) environment.HideShortValuesIn(value);
  for (const std::string& value : session.quoted().values) environment.HideShortValuesIn(value);
  if (!session.options().is_for_upload) return environment;
  for (const RunRecord* run : QuotedRunsOf(session)) {
    for (const std::string& line : LoggedLinesOf(*run)) environment.HideLogged(line);
  }
  return environment;
}

std::string RedactedIdOf(const Root& root, const Environment& redactor) {
  return IdOf(root, [&](const std::string& text) { return redactor.Redact(text); });
}

std::string HarmIdOf(const Difference& difference, const Environment& redactor) {
  return RedactedIdOf({.subject = {.type = difference.object.type, .kind = difference.object.kind},
                       .harm = HarmKeyOf(difference)},
                      redactor);
}

}  // namespace try_
