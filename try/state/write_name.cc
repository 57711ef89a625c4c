#include "try/state/write_name.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// See ChangesBetween.
enum class Rank : uint8_t { kPresence, kState, kValue, kMinor };

struct RankedChange {
  Rank rank;
  FieldChange change;
};

// A field of a path, with the key that follows it: "containers" and "[main]".
struct Segment {
  std::string name;
  std::string key = {};
  size_t end = 0;  // Of the name, in the path.
};

std::vector<Segment> SegmentsOf(const std::string& path) {
  std::vector<Segment> segments(1);
  bool is_in_key = false;
  for (size_t at = 0; at < path.size(); ++at) {
    Segment& last = segments.back();
    is_in_key |= path[at] == '[';
    if (is_in_key) {
      last.key += path[at];
      is_in_key = path[at] != ']';
    } else if (path[at] == '.') {
      segments.emplace_back();
    } else {
      if (path.compare(at, 2, "\\.") == 0) ++at;
      last.name += path[at];
      last.end = at + 1;
    }
  }
  return segments;
}

// A name says what happens within these, even if they are new.
bool IsContainer(const std::string& path) {
  return IsOneOf(path, {"metadata", "spec", "status", "data", "metadata.annotations",
                        "metadata.labels", "status.conditions"});
}

bool IsMessage(const Segment& segment) {
  return absl::AsciiStrToLower(segment.name).ends_with("message");
}

enum class Presence : uint8_t { kAbsent, kOnlyTimes, kPresent };

// An empty text and `false` count as absent, since encoders differ in omitting them.
Presence PresenceOf(const std::string& path, const Fields& fields) {
  Presence presence = Presence::kAbsent;
  for (auto at = fields.lower_bound(path); at != fields.end() && at->first.starts_with(path);
       ++at) {
    const std::string& text = at->second.text;
    if (!IsWithin(at->first, path) || text.empty() || text == "false") continue;
    if (text != kTime) return Presence::kPresent;
    presence = Presence::kOnlyTimes;
  }
  return presence;
}

// `segments` lead to the field. A generated key is left out.
FieldChange ChangeAt(std::vector<Segment> segments, FieldChange::Verb verb) {
  while (segments.size() > 1 && segments.back().name.contains('<')) {
    segments.pop_back();
    verb = FieldChange::CHANGES;
  }
  FieldChange change;
  change.set_verb(verb);
  change.set_path(absl::StrJoin(segments, ".", [](std::string* text, const Segment& segment) {
    *text += WithoutNumbers(segment.name);
  }));
  const std::string parent = segments.size() > 1 ? segments[segments.size() - 2].name : "";
  const bool is_key = IsOneOf(parent, {"annotations", "labels", "data"});
  change.set_field(absl::StrCat(is_key ? parent + "." : "", WithoutNumbers(segments.back().name)));
  // A part of an annotation's JSON would pass for a field of the object.
  if (change.path().starts_with("metadata.annotations."))
    change.set_field(change.path().substr(change.path().find('.') + 1));
  return change;
}

std::string WordAt(const std::string& path, const Object& object) {
  const auto field = object.fields.find(path);
  const bool may_be_shown = IsWithin(path, "status") || IsWithin(path, "metadata.labels");
  const bool is_word = field != object.fields.end() && may_be_shown && IsWord(field->second);
  if (!is_word || path.ends_with("observedGeneration")) return "";
  return IsOneOf(field->second.text, {"true", "false"}) ? "" : field->second.text;
}

// `segments` end with a list of conditions and one field of an item.
std::optional<RankedChange> ChangeOfCondition(std::vector<Segment> segments,
                                              const std::string& path, const Object& after) {
  const std::string leaf = segments.back().name, key = segments[segments.size() - 2].key;
  const bool is_gone = !after.fields.contains(path);
  if (leaf != "status" && (leaf != "reason" || is_gone)) return std::nullopt;
  segments.back().name = key.substr(1, key.size() - 2) + (leaf == "reason" ? ".reason" : "");
  FieldChange change = ChangeAt(segments, is_gone ? FieldChange::CLEARS : FieldChange::SETS);
  change.set_word(WordAt(path, after));
  return RankedChange{leaf == "status" ? Rank::kState : Rank::kMinor, change};
}

// Returns how a name states the change of one path.
std::optional<RankedChange> ChangeOfPath(const std::string& path, const Object& before,
                                         const Object& after) {
  const std::vector<Segment> all = SegmentsOf(path);
  const bool is_generation = all.back().name == "observedGeneration";
  if (IsMessage(all.back()) || (is_generation && after.Text(path) == "outdated"))
    return std::nullopt;
  std::vector<Segment> segments;
  for (const Segment& segment : all) {
    segments.push_back(segment);
    const std::string outer = path.substr(0, segment.end);
    const Presence was = PresenceOf(outer, before.fields), is = PresenceOf(outer, after.fields);
    if (!IsContainer(outer) && was != is && std::min(was, is) == Presence::kAbsent) {
      FieldChange change = ChangeAt(segments, is > was ? FieldChange::SETS : FieldChange::CLEARS);
      change.set_word(WordAt(outer, after));
      const bool is_minor =
          std::max(was, is) == Presence::kOnlyTimes || segment.name == "observedGeneration";
      return RankedChange{is_minor ? Rank::kMinor : Rank::kPresence, change};
    }
    if (segment.key.empty()) continue;
    if (segment.key.starts_with("[#"))
      return RankedChange{Rank::kMinor, ChangeAt(segments, FieldChange::CHANGES)};
    if (segment.name == "conditions" && segments.size() + 1 == all.size())
      return ChangeOfCondition(all, path, after);
    const std::string item = outer + segment.key;
    if (PresenceOf(item, before.fields) != PresenceOf(item, after.fields))
      return RankedChange{Rank::kValue, ChangeAt(segments, FieldChange::CHANGES)};
  }
  if (PresenceOf(path, after.fields) == Presence::kAbsent) return std::nullopt;
  const std::string word = WordAt(path, after);
  FieldChange change = ChangeAt(segments, word.empty() ? FieldChange::CHANGES : FieldChange::SETS);
  change.set_word(word);
  // The numbers of generated names follow from other objects.
  const bool is_renumbered = before.Text(path) != after.Text(path) &&
                             WithoutNumbers(before.Text(path)) == WithoutNumbers(after.Text(path));
  if (is_generation || is_renumbered) return RankedChange{Rank::kMinor, change};
  return RankedChange{!word.empty() && all.size() == 2 ? Rank::kState : Rank::kValue, change};
}

// Adds the paths whose generated values are replaced, which their canonical texts do not show.
std::vector<std::string> PathsChangedBetween(const Object& before, const Object& after) {
  std::vector<std::string> paths = ChangedPaths(before.fields, after.fields);
  for (const auto& [path, values] : after.symbols) {
    const auto old = before.symbols.find(path);
    const bool is_replaced = old != before.symbols.end() && old->second != values;
    if (is_replaced && after.fields.contains(path) && !after.times.contains(path))
      paths.push_back(path);
  }
  return paths;
}

// Returns "a.io" for the annotation a.io/b, and otherwise "".
std::string DomainOf(const FieldChange& change) {
  constexpr std::string_view kPrefix = "annotations.";
  const size_t slash = change.field().find('/');
  if (!change.field().starts_with(kPrefix) || slash == std::string::npos) return "";
  return change.field().substr(kPrefix.size(), slash - kPrefix.size());
}

// A framework may keep its progress in many annotations. Those of one domain are joined, and
// follow the other fields.
std::vector<std::string> FieldTextsOf(const std::vector<FieldChange>& changes) {
  std::map<std::string, std::vector<std::string>> by_domain;
  for (const FieldChange& change : changes) {
    std::vector<std::string>& texts = by_domain[DomainOf(change)];
    if (!std::ranges::contains(texts, FieldTextOf(change))) texts.push_back(FieldTextOf(change));
  }
  std::vector<std::string> fields;
  for (const auto& [domain, texts] : by_domain) {
    if (domain.empty() || texts.size() == 1) {
      fields.append_range(texts);
    } else {
      fields.push_back("annotations of " + Backquoted(domain));
    }
  }
  return fields;
}

std::string Listed(const std::vector<std::string>& items, const char* last_separator) {
  if (items.size() < 2) return absl::StrJoin(items, "");
  return absl::StrCat(absl::StrJoin(items.begin(), items.end() - 1, ", "), last_separator,
                      items.back());
}

}  // namespace

WrittenObject ObjectWrittenBy(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[index];
  if (write.snapshot().empty() || write.name().empty()) return {};
  const Subject written = snapshots.SubjectOf(write);
  const auto find_in = [&](const std::string& id) -> const Object* {
    const Snapshot& state = snapshots.Get(id);
    if (const Object* namesake = state.Find(written); namesake && namesake->name == write.name())
      return namesake;
    const auto objects = state.objects | std::views::values;
    const auto found = std::ranges::find_if(objects, [&](const Object* one) {
      return one->name == write.name() && one->kind == written.kind &&
             one->family.name_space == written.name_space;
    });
    return found == objects.end() ? nullptr : *found;
  };
  return {find_in(StateBefore(run, index)), find_in(write.snapshot())};
}

bool IsUpdate(const WriteRecord& write) {
  return IsOneOf(write.verb(), {"update", "patch", "apply"}) && !IsCreation(write);
}

FieldChanges ChangesBetween(const Object& before, const Object& after) {
  std::map<std::tuple<Rank, FieldChange::Verb, std::string, std::string>, FieldChange> sorted;
  for (const std::string& path : PathsChangedBetween(before, after)) {
    if (const std::optional<RankedChange> one = ChangeOfPath(path, before, after))
      sorted[{one->rank, one->change.verb(), one->change.path(), one->change.word()}] = one->change;
  }
  FieldChanges changes;
  for (const auto& [key, change] : sorted) {
    const bool is_named = std::get<Rank>(key) == std::get<Rank>(sorted.begin()->first);
    (is_named ? changes.named : changes.others).push_back(change);
  }
  return changes;
}

FieldChanges ChangesBy(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  if (!run.writes[index].changed() || !IsUpdate(run.writes[index])) return {};
  const auto [before, after] = ObjectWrittenBy(run, index, snapshots);
  if (before == nullptr) return {};
  if (after != nullptr) return ChangesBetween(*before, *after);
  // An update removes an object only by removing its last finalizer.
  return {.named = {ChangeAt(SegmentsOf("metadata.finalizers"), FieldChange::CLEARS)}};
}

WriteName NameOf(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  WriteName name;
  name.set_creates(IsCreation(run.writes[index]));
  for (FieldChange& change : ChangesBy(run, index, snapshots).named)
    *name.add_changes() = std::move(change);
  return name;
}

std::string TextOf(const WriteName& name) {
  constexpr size_t kListedMax = 4;
  std::vector<std::string> clauses;
  const auto have_one_verb = [](const auto& a, const auto& b) { return a.verb() == b.verb(); };
  for (const auto& changes : name.changes() | std::views::chunk_by(have_one_verb)) {
    std::vector<std::string> fields = FieldTextsOf(std::ranges::to<std::vector>(changes));
    if (const size_t count = fields.size(); count > kListedMax) {
      fields.resize(kListedMax - 1);
      fields.push_back(absl::StrCat(count - fields.size(), " more fields"));
    }
    clauses.push_back(absl::StrCat(VerbOf(changes.front()), " ", Enumerated(fields)));
  }
  return EnumeratedClauses(clauses);
}

std::string VerbOf(const FieldChange& change) {
  return absl::AsciiStrToLower(FieldChange::Verb_Name(change.verb()));
}

std::string FieldTextOf(const FieldChange& change) {
  return absl::StrCat(Backquoted(change.field()),
                      change.word().empty() ? "" : " to " + Backquoted(change.word()));
}

bool IsWord(const Value& value) {
  constexpr size_t kLettersMax = 40;
  return value.type == protocol::Facts::Field::STRING && !value.text.empty() &&
         value.text.size() <= kLettersMax && std::ranges::all_of(value.text, absl::ascii_isalpha);
}

std::string Backquoted(const std::string& text) {
  return absl::StrCat("`", absl::StrReplaceAll(text, {{"`", "'"}, {"\n", " "}}), "`");
}

std::string Enumerated(const std::vector<std::string>& items) { return Listed(items, " and "); }

std::string EnumeratedClauses(const std::vector<std::string>& clauses) {
  return Listed(clauses, ", and ");
}

}  // namespace try_
