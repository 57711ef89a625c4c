#include "try/oracles/experiments/reading.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "try/oracles/checks/state.h"

namespace try_ {
namespace {

constexpr char kDigits[] = "0123456789";

struct Digits {
  size_t begin, length;
};

Digits DigitsAt(const std::string& text, size_t begin) {
  return {begin, std::min(text.find_first_not_of(kDigits, begin), text.size()) - begin};
}

// Finds the first number that follows `label`.
std::optional<Digits> FindDigits(const std::string& text, const std::string& label) {
  for (size_t at = text.find(label); at != text.npos; at = text.find(label, at + 1)) {
    const Digits digits = DigitsAt(text, at + label.size());
    if (digits.length > 0) return digits;
    if (label.empty()) break;
  }
  return std::nullopt;
}

std::string WithoutDigits(std::string text, const std::string& label) {
  if (const std::optional<Digits> digits = FindDigits(text, label))
    text.erase(digits->begin, digits->length);
  return text;
}

}  // namespace

std::optional<Counter> CounterIn(const Object& expected, const Object& found,
                                 const std::string& path) {
  const std::string usual = expected.Text(path), text = found.Text(path);
  if (usual == text || !EntriesIn(found, path).empty()) return std::nullopt;
  auto end = static_cast<size_t>(absl::c_mismatch(text, usual).first - text.begin());
  while (end > 0 && absl::ascii_isdigit(text[end - 1])) --end;
  size_t begin = end;
  while (begin > 0 && !absl::ascii_isalpha(text[begin - 1])) --begin;
  while (begin > 0 && absl::ascii_isalpha(text[begin - 1])) --begin;
  const Counter counter = {path, text.substr(begin, end - begin)};
  const bool is_rest_equal =
      WithoutDigits(usual, counter.label) == WithoutDigits(text, counter.label);
  if (!is_rest_equal || !NumberIn(found, counter)) return std::nullopt;
  return counter;
}

std::optional<int64_t> NumberIn(const Object& object, const Counter& counter) {
  const std::string text = object.Text(counter.path);
  const std::optional<Digits> digits = FindDigits(text, counter.label);
  int64_t number = 0;
  if (!digits || !absl::SimpleAtoi(text.substr(digits->begin, digits->length), &number))
    return std::nullopt;
  return number;
}

Fields FieldsWithout(const Object& object, const Counter& counter) {
  Fields fields = object.fields;
  fields[counter.path] = {WithoutDigits(object.Text(counter.path), counter.label)};
  return fields;
}

Entries EntriesIn(const Object& object, const std::string& path) {
  if (const auto field = object.fields.find(path); field != object.fields.end()) {
    if (field->second.type != protocol::Facts::Field::LIST) return {};
    return absl::StrSplit(field->second.text, '\n');
  }
  Texts items;
  for (const auto& [inner, value] : object.fields) {
    if (inner.starts_with(path + "[") && inner != path + kOrderField)
      items.insert(inner.substr(0, inner.find(']', path.size()) + 1));
  }
  Entries entries;
  for (const std::string& item : items) entries.insert(ValueAt(object, item));
  return entries;
}

Entries Without(const Entries& all, const Entries& some) {
  Entries rest;
  absl::c_set_difference(all, some, std::inserter(rest, rest.end()));
  return rest;
}

std::vector<Update> UpdatesOf(const Subject& subject, const RunRecord& run, int64_t step,
                              SnapshotStore& snapshots) {
  std::vector<Update> updates;
  const Object* object = snapshots.Get(run.initial_snapshot()).Find(subject);
  for (size_t i = 0; i < run.writes.size(); ++i) {
    const WriteRecord& write = run.writes[i];
    if (write.step() > step) return updates;
    if (write.snapshot().empty()) continue;
    const Snapshot& state = snapshots.Get(write.snapshot());
    const Object* before = std::exchange(object, state.Find(subject));
    if (object == nullptr || object == before || write.by() != WriteRecord::CONTROLLER) continue;
    const bool is_new = before == nullptr || before->uid != object->uid;
    updates.push_back({is_new ? nullptr : before, object, &state, i});
  }
  return updates;
}

}  // namespace try_
