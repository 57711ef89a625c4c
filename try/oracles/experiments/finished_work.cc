#include "try/oracles/experiments/finished_work.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/experiments/permitted.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using Members = std::vector<const Object*>;

Members MembersOf(const Subject& family, const Snapshot& state) {
  return state.objects | std::views::values |
         std::views::filter([&](const Object* one) { return one->family == family; }) |
         std::ranges::to<Members>();
}

bool IsWork(const Object& object) {
  return object.is_one_off || (object.kind == "Pod" && object.owner && object.owner->kind == "Job");
}

bool HasSucceeded(const Object* work) {
  return work->Text("status.phase") == "Succeeded" ||
         work->Text("status.conditions[Complete].status") == "True";
}

bool HasEnded(const Object& work) {
  return HasSucceeded(&work) || work.Text("status.phase") == "Failed" ||
         work.Text("status.conditions[Failed].status") == "True";
}

// Turns "backup-*3" into "backup-*". Such a number only says how a member sorts in its family.
std::string WithoutRanks(const std::string& text) {
  std::string result;
  for (const char c : text) {
    if (!absl::ascii_isdigit(c) || !result.ends_with('*')) result += c;
  }
  return result;
}

// Returns the words and signs of a value. With `hides_digests`, all opaque words are equal.
std::vector<std::string> WordsToCompare(const std::string& value, bool hides_digests) {
  constexpr size_t kDigestBytesMin = 8;
  const std::string opaque(kDigestBytesMin, 'f');
  std::string text = WithoutRanks(value);
  // The padding of base64 follows from the length of a fresh value.
  const std::string random = kRandom;
  absl::StrReplaceAll({{random + "==", random}, {random + "=", random}}, &text);
  if (!hides_digests) return TokensOf(text);
  std::vector<std::string> words = TokensOf(absl::StrReplaceAll(text, {{random, opaque}}));
  for (std::string& word : words) {
    const bool is_digest = word.size() >= kDigestBytesMin &&
                           std::ranges::all_of(word, absl::ascii_isxdigit) &&
                           !std::ranges::all_of(word, absl::ascii_isdigit);
    if (is_digest) word = opaque;
  }
  return words;
}

// Returns whether each word of `value` is at its position in one of `samples`.
bool IsMixtureOf(const Texts& samples, const std::string& value) {
  const bool varies = samples.size() > 1 ||
                      std::ranges::any_of(samples, [](auto& one) { return one.contains(kRandom); });
  const std::vector<std::string> words = WordsToCompare(value, varies);
  std::set<size_t> explained;
  for (const std::string& sample : samples) {
    const std::vector<std::string> others = WordsToCompare(sample, varies);
    if (others == words) return true;
    for (size_t at = 0; others.size() == words.size() && at < words.size(); ++at) {
      if (others[at] == words[at]) explained.insert(at);
    }
  }
  return !words.empty() && explained.size() == words.size();
}

// Returns the members' fields, without regard to their order.
std::multiset<std::string> ContentsOf(const Members& members) {
  std::multiset<std::string> contents;
  for (const Object* member : members) {
    std::string text;
    for (const auto& [path, value] : member->fields)
      absl::StrAppend(&text, path, "=", value.text, "\n");
    contents.insert(WithoutRanks(text));
  }
  return contents;
}

class WorkRecords {
 public:
  WorkRecords(const RunRecord& run, const Stage& stage, const std::vector<const RunRecord*>& orders,
              SnapshotStore& snapshots)
      : run_(run), state_(*stage.state), step_(stage.last), orders_(orders), snapshots_(snapshots) {
    for (const RunRecord* order : orders) {
      if (const Snapshot* end = StateAfter(step_, *order, snapshots)) ends_.push_back(end);
    }
  }

  bool Explains(const Difference& one) {
    using enum CheckKind;
    const Subject family = FamilyOf(one.object);
    if (ends_.size() < 2)
      return one.kind == kField && !ends_.empty() && HasOnlyChangedPlaces(family);
    if (one.kind == kCopy || one.kind == kShared) return ExplainsCopy(family, one.expected);
    if (one.kind == kMissing || one.kind == kExtra)
      return AreRecords(family) && HasPossibleSize(family);
    if (one.kind != kField && one.kind != CheckKind::kOrder) return false;
    const Object *found = state_.Find(one.object), *usual = ends_[0]->Find(one.object);
    if (found == nullptr || usual == nullptr) return false;
    const std::string value = ValueAt(*found, one.field);
    if (!AreRecords(family))
      return IsInStatus(one) && NamesOtherRecord(value, ValueAt(*usual, one.field));
    if (IsInStatus(one) && IsWork(*found) && !HasSucceeded(found) && MayFail(*found)) return true;
    return IsMixtureOf(SamplesAt(family, one.field), value) && HasCommonValues(family, one.field);
  }

 private:
  bool HasOnlyChangedPlaces(const Subject& family) const {
    const Members members = MembersOf(family, state_);
    return members.size() > 1 && ContentsOf(members) == ContentsOf(MembersOf(family, *ends_[0])) &&
           !IsInUse(family, state_);
  }

  bool MayFail(const Object& work) const {
    const auto successes_in = [&](const Snapshot* state) {
      return std::ranges::count_if(MembersOf(work.family, *state), HasSucceeded);
    };
    const std::vector<const Object*> owners = state_.OwnersOf(work);
    const Object& job = !owners.empty() && owners[0]->kind == "Job" ? *owners[0] : work;
    const auto overtakes_it = [&](const WriteRecord& write) {
      if (write.by() != WriteRecord::USER || write.snapshot().empty()) return false;
      const Object* then = snapshots_.Get(write.snapshot()).FindUid(job.uid);
      return then != nullptr && !HasEnded(*then);
    };
    return successes_in(&state_) >= std::ranges::min(ends_ | std::views::transform(successes_in)) &&
           std::ranges::any_of(run_.writes, overtakes_it);
  }

  // Otherwise a Job could do the part of another, as by copying the same shard twice.
  bool HasCommonValues(const Subject& family, const std::string& path) const {
    const auto values_in = [&](const Snapshot& state) {
      std::set<std::vector<std::string>> values;
      for (const Object* member : MembersOf(family, state))
        values.insert(WordsToCompare(ValueAt(*member, path), /*hides_digests=*/false));
      return values;
    };
    const auto found = values_in(state_);
    return std::ranges::all_of(values_in(*ends_[0]), [&](const std::vector<std::string>& value) {
      const auto lacks_it = [&](const Snapshot* end) { return !values_in(*end).contains(value); };
      return found.contains(value) || std::ranges::any_of(ends_, lacks_it);
    });
  }

  std::vector<size_t> SizesOf(const Subject& family) const {
    std::vector<size_t> sizes;
    for (const Snapshot* end : ends_) sizes.push_back(MembersOf(family, *end).size());
    return sizes;
  }

  // Whether a lasting object uses a member, as a Deployment uses its ConfigMap.
  bool IsInUse(const Subject& family, const Snapshot& state) const {
    return std::ranges::any_of(state.objects | std::views::values, [&](const Object* user) {
      if (user->family == family || IsWork(*user)) return false;
      return std::ranges::any_of(user->fields, [&](const auto& field) {
        return IsWithin(field.first, "spec") && WithoutRanks(field.second.text) == family.name;
      });
    });
  }

  bool DependsOnOrder(const Subject& family) const {
    std::set<std::multiset<std::string>> contents;
    for (const Snapshot* end : ends_) contents.insert(ContentsOf(MembersOf(family, *end)));
    return contents.size() > 1;
  }

  bool AreRecords(const Subject& family) {
    const auto [known, is_new] = are_records_.try_emplace(family, false);
    if (!is_new) return known->second;
    Members members = MembersOf(family, state_);
    for (const Snapshot* end : ends_) members.append_range(MembersOf(family, *end));
    const auto is_work = [](const Object* one) { return IsWork(*one); };
    if (std::ranges::any_of(members, is_work)) {
      return known->second =
                 std::ranges::all_of(members, [](const Object* one) { return HasEnded(*one); });
    }
    const bool acts =
        ManagesPods(family.kind) ||
        IsOneOf(family.kind, {"Pod", "Service", "PersistentVolumeClaim", "Namespace"});
    return known->second = !acts && family.name.contains('*') && DependsOnOrder(family) &&
                           !IsInUse(family, state_) && !IsInUse(family, *ends_[0]);
  }

  // The result of cancelled work may never be recorded. That shows as a size that varies.
  bool HasPossibleSize(const Subject& family) const {
    const Members members = MembersOf(family, state_);
    const auto [least, most] = std::ranges::minmax(SizesOf(family));
    const bool may_be_lost = least < most && !members.empty() && !IsWork(*members[0]);
    const size_t before_and_after = SizesOf(family).front() + SizesOf(family).back();
    return (members.size() >= least || may_be_lost) &&
           members.size() <= std::max(most, before_and_after);
  }

  // Returns the values that a field has in any member, at any time up to the step.
  Texts SamplesAt(const Subject& family, const std::string& path) {
    const auto [known, is_new] = versions_.try_emplace(family);
    for (const RunRecord* order : is_new ? orders_ : std::vector<const RunRecord*>()) {
      for (const WriteRecord& write : order->writes) {
        if (write.step() <= step_ && write.changed() && !write.snapshot().empty())
          known->second.append_range(MembersOf(family, snapshots_.Get(write.snapshot())));
      }
    }
    Texts samples;
    const Object* last = nullptr;
    for (const Object* version : known->second) {
      if (std::exchange(last, version) != version && (!IsWork(*version) || HasEnded(*version)))
        samples.insert(WithoutRanks(ValueAt(*version, path)));
    }
    return samples;
  }

  // Returns the families of work records whose title begins `text`.
  std::set<Subject> RecordsNamedIn(const std::string& text) {
    std::set<Subject> families;
    for (const Snapshot* state : {&state_, ends_[0]}) {
      for (const Object* object : state->objects | std::views::values) {
        if (text.starts_with(TitleOf(object->family) + " ") && AreRecords(object->family))
          families.insert(object->family);
      }
    }
    return families;
  }

  // Copies are counted, so a family with other members has another count. A Job's copy of a lasting
  // value, such as a password, must still match if no Job is missing.
  bool ExplainsCopy(const Subject& source, const std::string& holder) {
    std::set<Subject> records = RecordsNamedIn(holder);
    if (AreRecords(source) && !records.empty()) return true;
    if (AreRecords(source)) records.insert(source);
    return std::ranges::any_of(records, [&](const Subject& family) {
      const Members members = MembersOf(family, state_);
      return members.size() < SizesOf(family).front() || members.empty() || !IsWork(*members[0]);
    });
  }

  // Whether two values differ only in the rank of a work record that they name.
  bool NamesOtherRecord(const std::string& value, const std::string& usual) {
    if (WithoutRanks(value) != WithoutRanks(usual)) return false;
    return std::ranges::any_of(state_.objects | std::views::values, [&](const Object* one) {
      return WithoutRanks(value).contains(one->family.name) && AreRecords(one->family);
    });
  }

  const RunRecord& run_;
  const Snapshot& state_;
  const int64_t step_;
  const std::vector<const RunRecord*>& orders_;
  SnapshotStore& snapshots_;
  std::vector<const Snapshot*> ends_;  // Of the step, in each order that converges there.
  std::map<Subject, bool> are_records_;
  std::map<Subject, Members> versions_;
};

}  // namespace

void MarkFinishedWork(const RunRecord& run, const Stage& stage,
                      const std::vector<const RunRecord*>& orders, SnapshotStore& snapshots,
                      Differences& differences) {
  WorkRecords records(run, stage, orders, snapshots);
  for (Difference& one : differences) {
    if (records.Explains(one)) one.when.insert(Qualifier::kOtherPath);
  }
}

}  // namespace try_
