#include "model/search/short_names.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/json.h"
#include "model/catalog/objects.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Ends a digest that api::WithShortDigests() has cut.
constexpr absl::string_view kCutMark = "...";

// Whether a part of `word` is a digest: a long run of letters and digits, or one that was cut.
bool IsGenerated(absl::string_view word) {
  constexpr size_t kLongRun = 12, kCutRun = 8;
  for (absl::string_view run : absl::StrSplit(word, absl::ByAnyChar("-:/"))) {
    const bool is_cut = absl::ConsumeSuffix(&run, kCutMark);
    if (absl::c_any_of(run, absl::ascii_isupper)) continue;
    if (is_cut && run.size() == kCutRun && absl::c_all_of(run, absl::ascii_isxdigit)) return true;
    if (run.size() >= kLongRun && absl::c_any_of(run, absl::ascii_isdigit) &&
        absl::c_any_of(run, absl::ascii_isalpha)) {
      return true;
    }
  }
  return false;
}

// Returns the length of the word or name at the start of `text`, such as "job/a-1" or
// "sha256:ab...".
size_t WordLength(absl::string_view text) {
  size_t end = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (absl::ascii_isalnum(text[at])) {
      end = at + 1;
    } else if (end > 0 && absl::StartsWith(text.substr(at), kCutMark)) {
      at += kCutMark.size() - 1;
      end = at + 1;
    } else if (end == 0 || !absl::StrContains("-:/", text[at])) {
      break;
    }
  }
  return end;
}

// Removes `word` and the space after it from the end of `text`. Returns whether it was there.
bool RemoveLastWord(absl::string_view word, std::string& text) {
  if (!absl::EndsWithIgnoreCase(" " + text, absl::StrCat(" ", word, " "))) return false;
  text.resize(text.size() - word.size() - 1);
  return true;
}

// The API server names an object as `jobs.batch "NAME"`. Removes the part before NAME from the end
// of `text`, if its kind has the word `noun`. Returns whether it was there.
bool RemoveKindAndQuote(absl::string_view noun, std::string& text) {
  absl::string_view before = text;
  if (!absl::ConsumeSuffix(&before, " \"")) return false;
  const size_t start = before.rfind(' ') + 1;  // 0 if the kind is the first word.
  const std::string kind = absl::AsciiStrToLower(before.substr(start));
  if (!absl::StrContains(kind, absl::AsciiStrToLower(noun))) return false;
  text.resize(start);
  return true;
}

}  // namespace

void ShortNames::Add(Named named) {
  named.id = api::WithShortDigests(named.id);
  const auto is_it = [&](const Named& known) {
    return known.id == named.id && known.noun == named.noun;
  };
  if ((named.is_operation || IsGenerated(named.id)) && absl::c_none_of(named_, is_it))
    named_.push_back(std::move(named));
}

void ShortNames::AddObject(api::Kind kind, const std::string& name,
                           const sim::OperationTruth* operation) {
  // Both families have "the plan".
  const absl::string_view noun =
      api::IsCustom(kind) ? api::ShortKindName(kind) : api::KindName(kind);
  Add({.id = name,
       .noun = std::string(noun.substr(noun.rfind('-') + 1)),
       .type = operation == nullptr ? "" : operation->type,
       .owner = operation == nullptr ? "" : api::ShortName(operation->resource)});
}

void ShortNames::Learn(const sim::World& world) {
  for (const auto& [id, operation] : world.truth.operations) {
    const bool is_rival = operation.type == sim::kRivalType;
    Add({.id = id,
         .noun = is_rival ? "other operator's run" : operation.type,
         .type = "",
         .owner = is_rival ? "" : api::ShortName(operation.resource),
         .is_operation = true});
    for (const std::string& job : operation.job_names) AddObject(api::Kind::kJob, job, &operation);
  }
  for (const auto& run : world.runs)
    AddObject(api::Kind::kPod, run->pod_name, world.truth.operations.Get(run->operation_id));
  for (const sim::Entry& entry : world.objects) {
    AddObject(entry.object->key.kind, entry.object->key.name, /*operation=*/nullptr);
    if (const api::ActiveOperation* claim = ViewOf(entry.object).claim)
      AddObject(api::Kind::kJob, claim->job_name(), world.truth.operations.Get(claim->id()));
  }
}

std::string ShortNames::NameOf(const Named& named) const {
  bool needs_type = false, needs_owner = false;
  size_t alike = 0, number = 0;
  for (const Named& other : named_) {
    if (other.noun != named.noun) continue;
    needs_type |= other.type != named.type && !named.type.empty();
    needs_owner |= other.owner != named.owner && !other.owner.empty() && !named.owner.empty();
    if (other.type == named.type && other.owner == named.owner) ++alike;
    if (other.id == named.id) number = alike;
  }
  return absl::StrCat(alike == 1 ? "the " : "", needs_type ? named.type + " " : "", named.noun,
                      alike == 1 ? "" : absl::StrCat(" ", number),
                      needs_owner ? " of " + named.owner : "");
}

// Moves the first word of `rest` to the end of `text`, in its short form.
void ShortNames::MoveWord(absl::string_view& rest, std::string& text) {
  const absl::string_view word = rest.substr(0, std::max<size_t>(WordLength(rest), 1));
  rest.remove_prefix(word.size());
  const absl::string_view kind = word.substr(0, word.rfind('/') + 1);  // "job/", or empty.
  const std::string id = api::WithShortDigests(word.substr(kind.size()));
  // A chunk and its ConfigMap share a name. Only the words before that name tell which is meant.
  const Named* named = nullptr;
  for (const Named& one : named_) {
    if (one.id != id && one.id != word) continue;
    const std::string before = absl::AsciiStrToLower(absl::StrCat(text, kind));
    if (named == nullptr || absl::StrContains(before, absl::AsciiStrToLower(one.noun)))
      named = &one;
  }
  if (named == nullptr) {
    if (!IsGenerated(word)) return absl::StrAppend(&text, word);
    const size_t number = other_ids_.try_emplace(id, other_ids_.size() + 1).first->second;
    return absl::StrAppend(&text, kind, "<id ", number, ">");
  }
  if (absl::StartsWith(rest, "\"") && RemoveKindAndQuote(named->noun, text)) rest.remove_prefix(1);
  // The short name also replaces the words that introduce the long one: "the Job NAME".
  if (RemoveLastWord(named->noun, text) ||
      (named->is_operation && (RemoveLastWord("run", text) || RemoveLastWord("operation", text))))
    RemoveLastWord("the", text);
  text += NameOf(*named);
}

std::string ShortNames::Shorten(absl::string_view text) {
  std::string shortened;
  while (!text.empty()) MoveWord(text, shortened);
  return shortened;
}

void ShortNames::Shorten(engine::Timeline& timeline) {
  const auto in_violations = [&](auto& owner) {
    for (engine::PropertyViolation& one : *owner.mutable_violations())
      one.set_text(Shorten(one.text()));
  };
  const auto in_events = [&](auto& owner) {
    for (engine::Event& event : *owner.mutable_events()) {
      event.set_text(Shorten(event.text()));
      event.set_does(Shorten(event.does()));
      event.set_response(Shorten(event.response()));
    }
    in_violations(owner);
  };
  const auto in_next_passes = [&](auto& owner) {
    for (engine::NextPass& pass : *owner.mutable_next()) in_events(pass);
  };
  const auto in_facts = [&](auto& owner) {
    for (engine::Fact& fact : *owner.mutable_stored())
      fact.set_of(std::string(absl::StripPrefix(Shorten(fact.of()), "the ")));
  };
  const auto in_steps = [&](auto& steps) {
    for (engine::TimelineStep& step : steps) {
      step.set_does(Shorten(step.does()));
      for (std::string& fault : *step.mutable_faults()) fault = Shorten(fault);
      in_events(step);
      in_facts(step);
      in_next_passes(step);
      for (engine::OtherStop& stop : *step.mutable_stops()) {
        stop.set_when(Shorten(stop.when()));
        in_next_passes(stop);
      }
    }
  };
  in_facts(timeline);
  in_violations(timeline);
  in_steps(*timeline.mutable_steps());
  in_next_passes(timeline);
  if (!timeline.has_cycle()) return;
  engine::Cycle& cycle = *timeline.mutable_cycle();
  cycle.set_text(Shorten(cycle.text()));
  in_steps(*cycle.mutable_stem());
  in_steps(*cycle.mutable_loop());
}

}  // namespace model
