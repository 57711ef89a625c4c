#include "live/judge.h"

#include <algorithm>

#include "absl/strings/match.h"

namespace live {
namespace {

using What = Difference::What;

// A timer goes off a little late, and what it starts takes a moment.
constexpr int64_t kTimerSlackMs = 100;
// A timer is waited for if it is due within so many times what an end has to stay as it is.
constexpr int64_t kPatience = 6;
// How long the search looks at an end that is not as expected.
constexpr int64_t kFirstLookMs = 2500;

bool IsAbout(const Difference& a, const Difference& b) {
  return a.what == b.what && a.object == b.object && a.field == b.field;
}

}  // namespace

const RunRecord* Judge::Learn() {
  const RunRequest first = {.world = options_.start};
  const RunRequest second = {.world = options_.start, .attempt = 1};
  runner_.Expect(first, 0);
  runner_.Expect(second, 0);
  const RunRecord* one = runner_.Make(first);
  if (one == nullptr || one->end != RunRecord::End::kQuiet) return one;
  const RunRecord* other = runner_.Make(second);
  if (other == nullptr || other->end != RunRecord::End::kQuiet) return other;
  if (!LearnFrom(*one, *other)) {
    // They may have been caught between two timers: a phase that is still to change is not random.
    worlds_.Ignore({});
    const RunRequest third = {.world = options_.start, .attempt = 2, .patient = true};
    const RunRequest fourth = {.world = options_.start, .attempt = 3, .patient = true};
    runner_.Expect(third, 0);
    runner_.Expect(fourth, 0);
    one = runner_.Make(third);
    if (one == nullptr || one->end != RunRecord::End::kQuiet) return one;
    other = runner_.Make(fourth);
    if (other == nullptr || other->end != RunRecord::End::kQuiet) return other;
    LearnFrom(*one, *other);
  }
  end_ = one->world;
  expected_ = {worlds_.KeyOf(end_)};
  return one;
}

// The last world before each of the user's wishes, by how many were made, and the end.
std::map<int64_t, std::string> Judge::StagesOf(const RunRecord& record) {
  std::map<int64_t, std::string> stages;
  for (const std::string& world : record.rests) stages[worlds_.Get(world).wishes] = world;
  return stages;
}

// Compares two undisturbed runs wherever they were at rest: an object that is gone in the end had
// random values too. Returns whether their ends differ in nothing but what looks random.
bool Judge::LearnFrom(const RunRecord& one, const RunRecord& other) {
  const std::map<int64_t, std::string> stages = StagesOf(one);
  const std::map<int64_t, std::string> others = StagesOf(other);
  // Names come first, then the fields of what can be told to be the same objects.
  constexpr int kRounds = 4;
  bool all_random = true;
  for (int round = 0; round < kRounds; ++round) {
    Randomness random = worlds_.random();
    for (const auto& [wishes, world] : stages) {
      const auto same = others.find(wishes);
      if (same == others.end()) continue;
      const World a = worlds_.Get(world);
      const World b = worlds_.Get(same->second);
      const bool is_end = world == one.world;
      for (const Difference& difference : Compare(a, b)) {
        if (is_end && difference.what == What::kField && !LooksRandom(difference)) {
          all_random = false;
        }
      }
      const Learnt learnt = is_end ? Learnt::kAllFields : Learnt::kRandomFields;
      random = live::Learn(a, b, learnt, std::move(random));
    }
    if (random == worlds_.random()) break;
    worlds_.Ignore(std::move(random));
  }
  unsteady_ = Compare(worlds_.Get(one.world), worlds_.Get(other.world));
  return all_random && unsteady_.empty();
}

int64_t Judge::MoreMs(const RunRequest& request, const RunRecord& record, int64_t waited_ms) {
  const int64_t next = record.next_timer_ms;
  const bool undisturbed = expected_.empty() && !request.patient;
  // Some libraries try again after a minute what has failed. Whoever is patient waits for that.
  const int64_t timer_max_ms = request.patient
                                   ? std::max(options_.timer_max_ms, kPatience * options_.settle_ms)
                                   : options_.timer_max_ms;
  if (undisturbed || next == 0 || next > timer_max_ms) return 0;
  if (waited_ms + next > timer_max_ms + options_.wait_max_ms) return 0;
  const model::Key128 key = worlds_.KeyOf(record.world);
  if (!request.patient && (IsExpected(key) || final_.count(key) > 0)) return 0;
  // It will be asked for: the undisturbed run may only have been looked at too early.
  if (!request.patient && expected_.size() == 1) runner_.Expect(LaterRequest(), 0);
  // Only the first timer is known, and many libraries have one that ticks. Behind it there may be
  // another that counts, so an end has to stay as it is for a while. The search has a first look;
  // what it finds is run again, patiently.
  const int64_t enough_ms =
      request.patient ? options_.settle_ms : std::min(kFirstLookMs, options_.settle_ms);
  const Rest rest = RestOf(record);
  if (rest.ms < enough_ms) return next + kTimerSlackMs;
  // A timer that is farther off than all that went by is no tick.
  if (request.patient && next > rest.longest_ms) return next + kTimerSlackMs;
  final_.insert(key);  // Others that end there need not wait.
  // While it is not known yet how the undisturbed run ends, the next run that will be asked for is
  // this one again.
  if (!request.patient && expected_.size() == 1) runner_.Expect(Again(request), 0);
  return 0;
}

Judge::Rest Judge::RestOf(const RunRecord& record) {
  const model::Key128 key = worlds_.KeyOf(record.world);
  Rest rest;
  for (size_t i = record.rests.size(); i-- > 1;) {
    if (record.waits[i] == 0 || worlds_.KeyOf(record.rests[i - 1]) != key) break;
    rest.ms += record.waits[i];
    rest.longest_ms = std::max(rest.longest_ms, record.waits[i]);
  }
  return rest;
}

// In what they differ beside what two undisturbed runs do not agree on.
Differences Judge::SteadyDifferences(const World& expected, const World& found) const {
  Differences steady;
  for (Difference& difference : Compare(expected, found)) {
    const bool unsteady =
        std::any_of(unsteady_.begin(), unsteady_.end(),
                    [&](const Difference& known) { return IsAbout(known, difference); });
    if (!unsteady) steady.push_back(std::move(difference));
  }
  return steady;
}

Differences Judge::Ask(const RunRecord& record, bool early) {
  if (record.end == RunRecord::End::kExited) {
    return {{.what = What::kEnded, .object = "the controller", .found = record.hint}};
  }
  if (record.end == RunRecord::End::kLimit) {
    return {{.what = What::kNeverQuiet, .object = "the controller", .found = record.hint}};
  }
  if (record.end != RunRecord::End::kQuiet) return {};
  const model::Key128 key = worlds_.KeyOf(record.world);
  const World& found = worlds_.Get(record.world);
  Differences differences = Unfinished(found);
  for (const BrokenRule& broken : record.broken) {
    const std::string& object = broken.object.empty() ? "the cluster" : broken.object;
    differences.push_back({.what = What::kRule, .object = object, .field = broken.rule});
  }
  if (!IsExpected(key) && expected_.size() == 1) {
    const RunRecord* later = runner_.Make(LaterRequest());
    if (later != nullptr && later->end == RunRecord::End::kQuiet) {
      const model::Key128 later_key = worlds_.KeyOf(later->world);
      if (expected_.insert(later_key).second) end_ = later->world;
    }
  }
  const World& expected = worlds_.Get(end_);
  if (!IsExpected(key)) {
    Differences others = SteadyDifferences(expected, found);
    const RunRecord* first = nullptr;
    if (early && !others.empty()) {
      first = runner_.Make({.world = options_.start, .harm = {.what = Harm::Kind::kWishFirst}});
    }
    if (first != nullptr && first->end == RunRecord::End::kQuiet) {
      Differences fewer = SteadyDifferences(worlds_.Get(first->world), found);
      if (fewer.size() < others.size()) others = std::move(fewer);
    }
    differences.insert(differences.end(), others.begin(), others.end());
  }
  TakeRepeated(expected, found, differences);
  if (!differences.empty()) final_.insert(key);
  return differences;
}

void Judge::TakeRepeated(const World& expected, const World& found, Differences& differences) {
  std::map<std::string, size_t> times;
  for (const std::string& command : found.ran) ++times[command];
  for (const auto& [command, count] : times) {
    const auto usual = std::count(expected.ran.begin(), expected.ran.end(), command);
    if (count <= std::max<size_t>(1, static_cast<size_t>(usual))) continue;
    repeated_[command] = std::max(repeated_[command], count);
    const bool once = std::any_of(
        options_.once.begin(), options_.once.end(),
        [&, &text = command](const std::string& one) { return absl::StrContains(text, one); });
    if (once) differences.push_back({.what = What::kRunTwice, .object = command});
  }
}

}  // namespace live
