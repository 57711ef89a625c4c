#include "model/passes/new_writes.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "model/catalog/writes.h"
#include "model/passes/pass_record.h"

namespace model {
namespace {

bool Intersect(const std::set<std::string>& a, const std::set<std::string>& b) {
  return absl::c_any_of(a, [&](const std::string& one) { return b.contains(one); });
}

// Returns the fields that lie below no other.
std::vector<std::string> OutermostFields(const NewWrite& write) {
  std::vector<std::string> fields;
  for (const std::string& field : write.fields) {
    const auto contains_it = [&](const std::string& outer) {
      return absl::StartsWith(field, outer + ".") || absl::StartsWith(field, outer + "[");
    };
    if (absl::c_none_of(write.fields, contains_it)) fields.push_back(field);
  }
  return fields;
}

// Returns the path, with "*" for the end of a key that contains a hash or a UID.
std::string PatternOf(const lifecycle::api::FieldPath& path) {
  constexpr size_t kDigitsMin = 8;
  const std::string text = path.ToString();
  for (size_t at = text.find('['); at < text.size(); ++at) {
    if (text.find_first_not_of("0123456789abcdef", at) >= at + kDigitsMin)
      return text.substr(0, at) + "*]";
  }
  return text;
}

// Returns "applied-by" for "metadata.annotations[example.com/applied-by]" and "status.appliedBy".
std::string LastWordsOf(absl::string_view path) {
  path = path.substr(0, path.find_last_not_of("]*-./[") + 1);
  path.remove_prefix(path.find_last_of("./[") + 1);
  std::string words;
  for (size_t at = 0; at < path.size(); ++at) {
    const bool starts_word =
        at > 0 && absl::ascii_isupper(path[at]) && absl::ascii_islower(path[at - 1]);
    if (starts_word) words += '-';
    words += absl::ascii_tolower(path[at]);
  }
  return words;
}

// The words of a declaration. An update, which is the default, has no `name` and no `adjective`.
struct VerbTexts {
  absl::string_view name, adjective, participle, does;
};

VerbTexts TextsOf(lifecycle::api::Verb verb) {
  if (verb == lifecycle::api::Verb::kCreate) return {"kCreate", "new", "created", "Creates"};
  if (verb == lifecycle::api::Verb::kDelete) return {"kDelete", "deleted", "deleted", "Deletes"};
  return {"", "", "written", "Writes"};
}

}  // namespace

NewWrite NewWriteOf(const SentWrite& write) {
  namespace api = lifecycle::api;
  const bool is_of_schema = write.trace.resource.kind == api::Kind::kPtahSchema;
  NewWrite added = {.sources = {write.source()},
                    .kinds = {api::KindName(write.request.key.kind)},
                    .verb = DeclaredVerbOf(write.request),
                    .fields = {},
                    .schema = is_of_schema,
                    .migration = !is_of_schema};
  for (const api::FieldPath& path :
       UndeclaredFields(write.writes, write.request, write.before, write.after)) {
    added.fields.insert(PatternOf(path));
  }
  // Any write may update the conditions, so they would not identify this one.
  if (added.fields.size() > 1) added.fields.erase("status.conditions");
  return added;
}

void AddNewWrite(NewWrite write, std::vector<NewWrite>& known) {
  const auto is_the_same = [&](const NewWrite& other) {
    return other.verb == write.verb &&
           (Intersect(other.sources, write.sources) || Intersect(other.fields, write.fields));
  };
  for (auto same = absl::c_find_if(known, is_the_same); same != known.end();
       same = absl::c_find_if(known, is_the_same)) {
    write.sources.merge(same->sources);
    write.kinds.merge(same->kinds);
    write.fields.merge(same->fields);
    write.schema |= same->schema;
    write.migration |= same->migration;
    known.erase(same);
  }
  const auto is_later = [&](const NewWrite& other) { return write.sources < other.sources; };
  known.insert(absl::c_find_if(known, is_later), write);
}

std::string DescribeNewWrite(const NewWrite& write) {
  return absl::StrCat(lifecycle::api::VerbName(write.verb), "s a ",
                      absl::StrJoin(write.kinds, " or "), write.fields.empty() ? "" : ": ",
                      absl::StrJoin(OutermostFields(write), ", "));
}

std::string DeclarationOf(const NewWrite& write) {
  const std::vector<std::string> fields = OutermostFields(write);
  const std::string& kind = *write.kinds.begin();
  const std::string noun = LastWordsOf(fields.empty() ? kind : fields.front());
  const VerbTexts verb = TextsOf(write.verb);
  const auto text = [](absl::string_view field, absl::string_view value) {
    return absl::StrCat(".", field, " = \"", value, "\"");
  };
  std::vector<std::string> entries = {text("name", absl::StrCat(noun, "-", verb.participle)),
                                      text("kinds", absl::StrJoin(write.kinds, " "))};
  if (!verb.name.empty()) entries.push_back(absl::StrCat(".verb = Verb::", verb.name));
  if (!fields.empty()) entries.push_back(text("fields", absl::StrJoin(fields, " ")));
  entries.push_back(text("title", verb.adjective.empty()
                                      ? noun
                                      : absl::StrCat(verb.adjective, " ", kind, ": ", noun)));
  entries.push_back(text("does", absl::StrCat(absl::AsciiStrToLower(verb.does), " ", noun)));
  entries.push_back(text("definition", absl::StrCat(verb.does, " ", noun, ".")));
  if (!write.schema) entries.push_back(".schema = false");
  if (!write.migration) entries.push_back(".migration = false");
  return absl::StrCat("{", absl::StrJoin(entries, ",\n "), "},");
}

}  // namespace model
