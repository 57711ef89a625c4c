#include "try/search/redactor.h"

#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/search/inner_values.h"
#include "try/search/schedule.h"

namespace try_ {
namespace {

// Returns the values inside the `secrets`. A configuration file also names objects, kinds and
// fields. Those of the snapshot `id` are omitted, because reports and rules need them.
std::set<std::string> PrivateValuesIn(const std::set<std::string>& secrets, const std::string& id,
                                      SnapshotStore& snapshots) {
  std::set<std::string> values;
  for (const std::string& secret : secrets) values.merge(InnerValuesOf(secret));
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

}  // namespace

Environment RedactorOf(Session& session) {
  Environment environment = session.options().environment;
  std::string start = session.opened().snapshot();
  if (start.empty()) start = session.pool().failure().snapshot();
  if (start.empty()) return environment;
  const QuotedRuns& quoted = session.quoted();
  std::vector<const RunRecord*> runs;
  if (quoted.reference != nullptr) runs.push_back(quoted.reference);
  runs.append_range(quoted.differing);
  if (quoted.last != nullptr) runs.push_back(quoted.last);
  std::set<std::string> ids = {start}, values;
  for (const RunRecord* run : runs) {
    for (const WriteRecord& write : run->writes) {
      if (write.kind() == "Secret" && !write.snapshot().empty()) ids.insert(write.snapshot());
    }
  }
  for (const std::string& id : ids) values.merge(session.snapshots().SecretValues(id));
  const bool has_end = quoted.reference != nullptr && !quoted.reference->snapshot.empty();
  values.merge(
      PrivateValuesIn(values, has_end ? quoted.reference->snapshot : start, session.snapshots()));
  // A Secret may name an object that is created only later, such as a Service.
  std::set<std::string> names;
  for (const RunRecord* run : runs) {
    for (const WriteRecord& write : run->writes) names.insert(write.name());
  }
  const std::string all_names = absl::StrJoin(names, " ");
  std::erase_if(values, [&](const std::string& one) { return absl::StrContains(all_names, one); });
  for (const std::string& value : values) environment.Hide(value, kRedactedSecret);
  for (const RunRecord* run : runs) {
    for (const protocol::LoggedError& error : run->observations.logged_errors()) {
      environment.HideShortValuesIn(error.first().cause());
      environment.HideShortValuesIn(error.first().text());
    }
    for (const std::string& panic : run->observations.panics())
      environment.HideShortValuesIn(panic);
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
