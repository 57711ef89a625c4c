#include "live/system.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "live/cause.h"

namespace live {
namespace {

constexpr uint32_t kStopCost = 1;
constexpr uint32_t kHarmCost = 2;
// Without --thorough.
constexpr size_t kOrderlyEndsMax = 4;
constexpr size_t kOlderWorldsMax = 10;
// What the server answers.
constexpr int64_t kRefused = 400;
constexpr int64_t kConflict = 409;
constexpr char kStart[] = "start";
constexpr char kKilledAtRest[] = "the process is killed when all is quiet";

std::string Ordinal(size_t number) {
  if (number == 2) return "2nd";
  if (number == 3) return "3rd";
  return absl::StrCat(number, "th");
}

std::string LabelOf(const Did& did, Worlds& worlds) {
  const char* by = did.by == Did::By::kCluster ? "the cluster: "
                   : did.by == Did::By::kUser  ? "the user: "
                                               : "";
  if (did.by == Did::By::kOutside) return "a change outside the cluster";
  if (did.verb == "exec") return absl::StrCat(by, "run a command in ", worlds.TitleOf(did));
  const std::string part = did.subresource.empty() ? "" : absl::StrCat(" (", did.subresource, ")");
  return absl::StrCat(by, did.verb, " ", worlds.TitleOf(did), part);
}

// The places of the controller's own writes that changed something. Many write what is there
// already, again and again: if such a write is lost, nothing is.
std::vector<uint32_t> ChangesOf(const RunRecord& record, const std::string& start, Worlds& worlds) {
  std::vector<uint32_t> places;
  model::Key128 last = worlds.KeyOf(start);
  for (uint32_t i = 0; i < record.did.size(); ++i) {
    const Did& did = record.did[i];
    if (did.world.empty()) continue;
    const model::Key128 key = worlds.KeyOf(did.world);
    if (key != last && did.by == Did::By::kController) places.push_back(i + 1);
    last = key;
  }
  return places;
}

// At most so many of these, from the first to the last.
std::vector<uint32_t> Spread(const std::vector<uint32_t>& all, size_t most) {
  if (all.size() <= most) return all;
  std::vector<uint32_t> some;
  for (size_t i = 0; i < most; ++i) some.push_back(all[i * (all.size() - 1) / (most - 1)]);
  return some;
}

std::string Listed(const std::vector<std::string>& writes) {
  std::vector<std::string> quoted;
  for (const std::string& write : writes) quoted.push_back(absl::StrCat("\"", write, "\""));
  return absl::StrJoin(quoted, ", or ");
}

// "apps/StatefulSet" is "StatefulSet" to people.
std::string PlainKind(const std::string& kind) { return kind.substr(kind.find('/') + 1); }

}  // namespace

std::string WordsFor(const Harm& harm, const std::vector<std::string>& writes) {
  const std::string listed = Listed(writes);
  const std::string kind = PlainKind(harm.kind);
  switch (harm.what) {
    case Harm::Kind::kNone:
      return absl::StrCat("the process is killed right after ", listed);
    case Harm::Kind::kLostAnswer:
      return absl::StrCat("the answer to ", listed, " is lost, though it was stored");
    case Harm::Kind::kLostRequest:
      return absl::StrCat("the connection breaks before ", listed, " is stored");
    case Harm::Kind::kRefused:
      return absl::StrCat(listed, " is refused with ", harm.code, " for a while");
    case Harm::Kind::kTerminated:
      return absl::StrCat("the process is asked to end (SIGTERM) right after ", listed);
    case Harm::Kind::kLateWatch:
      return absl::StrCat("the controller is told late of what happens to every ", kind);
    case Harm::Kind::kCutWatch:
      return absl::StrCat("the controller's watch of every ", kind,
                          " breaks, and what happens meanwhile is never told");
    case Harm::Kind::kBehind:
      return absl::StrCat("a new process first sees what was there before ", listed);
    case Harm::Kind::kWishFirst:
      return absl::StrCat("the user's change (", harm.kind, ") comes while no process runs");
    case Harm::Kind::kAbsent:
      return absl::StrCat("no process runs for ", harm.seconds / 3600, " hours");
    case Harm::Kind::kTwo:
      return "two processes are started at once";
    case Harm::Kind::kBusy:
      return "the cluster acts while the controller works";
    case Harm::Kind::kSpared:
      return "nothing unkind happens";
  }
  return "";
}

bool IsWishEarly(const Past& last) {
  for (const Past* past = &last; past != nullptr; past = past->before.get()) {
    if (past->harm.what == Harm::Kind::kWishFirst) return true;
  }
  return false;
}

std::vector<model::PathEntry> EntriesOf(const Past& last) {
  std::vector<model::PathEntry> entries;
  for (const Past* past = &last; past != nullptr; past = past->before.get()) {
    entries.push_back(past->entry);
  }
  std::reverse(entries.begin(), entries.end());
  return entries;
}

std::vector<std::string> LabelsOf(const RunRecord& record, Worlds& worlds) {
  std::vector<std::string> labels;
  std::map<std::string, size_t> times;
  for (const Did& did : record.did) {
    const std::string label = LabelOf(did, worlds);
    const size_t number = ++times[label];
    labels.push_back(number == 1 ? label : absl::StrCat(label, ", ", Ordinal(number), " time"));
  }
  return labels;
}

std::map<std::string, const Did*> RefusedIn(const RunRecord& record, Worlds& worlds) {
  std::map<std::string, const Did*> last;
  for (const Did& did : record.did) {
    if (did.by == Did::By::kController) last[LabelOf(did, worlds)] = &did;
  }
  std::erase_if(last, [](const auto& write) {
    return write.second->code < kRefused || write.second->code == kConflict;
  });
  return last;
}

System::System(Runner& runner, Worlds& worlds, Judge& judge, const RunRecord& undisturbed,
               SystemOptions options)
    : runner_(runner),
      worlds_(worlds),
      judge_(judge),
      undisturbed_(undisturbed),
      options_(std::move(options)),
      labels_(LabelsOf(undisturbed, worlds)),
      changes_(ChangesOf(undisturbed, options_.start, worlds)) {}

std::vector<System::State> System::Initial() {
  return {{.world = options_.start, .key = worlds_.KeyOf(options_.start)}};
}

// A world in which the controller runs and rests is no place to start it.
model::Key128 System::Key(const State& state) {
  return {state.key.hi, state.key.lo ^ (state.rests ? 1 : 0)};
}

model::StateStatus System::Check(const State& state, model::Visit&) {
  return state.rests ? model::StateStatus::kSettled : model::StateStatus::kOpen;
}

void System::Steps(const State& state, std::vector<Step>& steps) {
  if (state.rests) return;
  steps.push_back({.traits = {.recovers = true, .pass = true}, .label = kStart});
  if (state.key == worlds_.KeyOf(options_.start)) {
    HarmWrites(steps);
    EndInOrder(steps);
    HarmWatches(steps);
    if (options_.thorough) AddHarm(kHarmCost, {.what = Harm::Kind::kTwo}, 0, steps);
    if (options_.thorough || options_.busy) {
      AddHarm(kHarmCost, {.what = Harm::Kind::kBusy}, 0, steps);
    }
  }
  if (state.key == worlds_.KeyOf(undisturbed_.world)) {
    ShowOlderWorlds(steps);
    if (options_.thorough) {
      for (const uint32_t hours : {1u, 24u * 7}) {
        AddHarm(kStopCost, {.what = Harm::Kind::kAbsent, .seconds = hours * 3600}, 0, steps);
      }
    }
  }
  const size_t wish = worlds_.Get(state.world).wishes;
  if (wish < options_.wishes.size()) {
    AddHarm(kStopCost, {.what = Harm::Kind::kWishFirst, .kind = options_.wishes[wish]}, 0, steps);
  }
}

// `place` is that of the write which is harmed, from 1; 0: none is.
void System::AddHarm(uint32_t cost, Harm harm, uint32_t place, std::vector<Step>& steps) const {
  std::vector<std::string> writes;
  if (place > 0) writes.push_back(labels_[place - 1]);
  steps.push_back({.traits = {.faults = cost},
                   .label = absl::StrCat(kStart, ", and ", WordsFor(harm, writes)),
                   .harm = std::move(harm),
                   .place = place});
}

void System::HarmWrites(std::vector<Step>& steps) const {
  for (const uint32_t place : changes_) {
    const uint32_t write = undisturbed_.did[place - 1].number;
    AddHarm(kHarmCost, {.what = Harm::Kind::kLostAnswer, .write = write}, place, steps);
    AddHarm(kHarmCost, {.what = Harm::Kind::kLostRequest, .write = write}, place, steps);
    if (!options_.thorough) continue;
    for (const uint32_t code : {409u, 403u, 429u, 500u}) {
      AddHarm(kHarmCost,
              {.what = Harm::Kind::kRefused, .write = write, .code = code, .lasts = true}, place,
              steps);
    }
  }
}

// A process that is asked to end mostly leaves what one leaves that is killed, so a few times tell.
void System::EndInOrder(std::vector<Step>& steps) const {
  for (const uint32_t place : options_.thorough ? changes_ : Spread(changes_, kOrderlyEndsMax)) {
    const uint32_t write = undisturbed_.did[place - 1].number;
    AddHarm(kStopCost, {.what = Harm::Kind::kTerminated, .write = write}, place, steps);
  }
}

// Of every kind that is watched and that changes: told late, or not seen while it changes.
void System::HarmWatches(std::vector<Step>& steps) const {
  const std::set<std::string> watched(undisturbed_.watched.begin(), undisturbed_.watched.end());
  std::map<std::string, std::map<std::string, size_t>> changes;  // Of each object, by kind.
  for (const Did& did : undisturbed_.did) {
    if (watched.count(KindOf(did)) > 0) ++changes[KindOf(did)][worlds_.TitleOf(did)];
  }
  for (const auto& [kind, objects] : changes) {
    AddHarm(kHarmCost, {.what = Harm::Kind::kLateWatch, .kind = kind}, 0, steps);
    // What changes only once leaves nothing in between to miss.
    const bool again = std::any_of(objects.begin(), objects.end(),
                                   [](const auto& object) { return object.second > 1; });
    if (!again && !options_.thorough) continue;
    AddHarm(kHarmCost, {.what = Harm::Kind::kCutWatch, .write = 1, .kind = kind}, 0, steps);
  }
}

// The world that the undisturbed run's write at `place`, from 1, was made in.
const std::string& System::WorldBefore(uint32_t place) const {
  for (uint32_t i = place - 1; i-- > 0;) {
    if (!undisturbed_.did[i].world.empty()) return undisturbed_.did[i].world;
  }
  return options_.start;
}

// The next process reads from a server that lags behind what the last one wrote: it sees what was
// there before one of the writes.
void System::ShowOlderWorlds(std::vector<Step>& steps) const {
  for (const uint32_t place : options_.thorough ? changes_ : Spread(changes_, kOlderWorldsMax)) {
    const std::string& before = WorldBefore(place);
    if (worlds_.KeyOf(before) == worlds_.KeyOf(undisturbed_.world)) continue;
    AddHarm(kStopCost, {.what = Harm::Kind::kBehind, .world = before}, place, steps);
  }
}

// Equal worlds share their runs, whichever of them comes first.
RunRequest System::RequestOf(const State& state, const Harm& harm) {
  return {.world = known_.emplace(state.key, state.world).first->second, .harm = harm};
}

void System::Expect(const State& state, uint32_t faults, uint32_t faults_left) {
  std::vector<Step> steps;
  Steps(state, steps);
  for (const Step& step : steps) {
    if (step.traits.faults > faults_left) continue;
    runner_.Expect(RequestOf(state, step.harm), faults + step.traits.faults);
  }
}

std::optional<System::State> System::Execute(const State& state, const Step& step,
                                             model::StepRun<State>& run) {
  const RunRequest request = RequestOf(state, step.harm);
  const RunRecord* record = runner_.Make(request);
  if (record == nullptr) return std::nullopt;
  if (record->end == RunRecord::End::kBroken) {
    broken_.push_back(record->hint);
    return std::nullopt;
  }
  if (!record->did.empty()) run.Wrote();
  OfferCuts(state, step, *record, run);
  if (record->end == RunRecord::End::kStopped) {
    return End(state, step, *record);
  }
  const bool quiet = record->end == RunRecord::End::kQuiet;
  State end = End(state, step, *record);
  end.rests = true;
  Differences differences = judge_.Ask(*record, IsWishEarly(*end.past));
  for (const Difference& difference : differences) {
    run.Violate(static_cast<uint32_t>(difference.what),
                [&] { return absl::StrCat(difference.object, " ", Say(difference)); });
  }
  // What is new has to show itself again. That takes long and little work, so it begins now.
  if (!differences.empty() && seen_.insert(Roots(differences)).second) {
    runner_.Expect(Again(request), 0);
  }
  endings_.push_back({.past = end.past,
                      .request = request,
                      .faults = run.faults(),
                      .differences = std::move(differences)});
  if (!quiet) return std::nullopt;
  return end;
}

// Where a step leads: to its end, or to what a kill leaves after the write at `place`, from 1.
System::State System::After(const State& state, const Step& step, const RunRecord& record,
                            const std::string& world, const model::CrashPoint& cut,
                            const std::string& write, uint32_t place) {
  const model::Key128 key = worlds_.KeyOf(world);
  const auto past = std::make_shared<const Past>(
      Past{.before = state.past,
           .entry = {.step = step.label, .choices = {}, .crash_point = cut, .key = key},
           .harm = step.harm,
           .write = write,
           .place = place,
           .record = &record});
  return {.world = world, .key = key, .past = past};
}

System::State System::End(const State& state, const Step& step, const RunRecord& record) {
  std::string write = step.place == 0 ? "" : labels_[step.place - 1];
  // A controller need not make the same writes each time: what counts is the one that was harmed.
  for (size_t i = 0; step.place > 0 && i < record.did.size(); ++i) {
    if (record.did[i].number > 0 && record.did[i].number == step.harm.write)
      write = LabelsOf(record, worlds_)[i];
  }
  return After(state, step, record, record.world, {}, write, step.place);
}

// What the cluster does to objects that the controller never looks at is no place of its own to
// stop at: the next process would see what it saw before.
bool System::Matters(const Did& did, const RunRecord& record) const {
  if (did.world.empty()) return false;
  const std::vector<std::string>& watched = record.watched;
  return did.by != Did::By::kCluster || watched.empty() ||
         std::find(watched.begin(), watched.end(), KindOf(did)) != watched.end();
}

void System::OfferCuts(const State& state, const Step& step, const RunRecord& record,
                       model::StepRun<State>& run) {
  const std::vector<std::string> labels = LabelsOf(record, worlds_);
  std::string last = state.world;
  uint32_t ordinal = 0;
  const auto offer = [&](const std::string& label, const std::string& write,
                         const std::string& world, uint32_t place) {
    ++ordinal;
    run.CrashPoint(
        {.faults = kStopCost}, [&] { return worlds_.KeyOf(world); },
        [&] {
          return After(state, step, record, world, {ordinal, label}, write, place);
        },
        [&] { return label; });
  };
  for (uint32_t i = 0; i < record.did.size(); ++i) {
    const std::string& world = record.did[i].world;
    if (!Matters(record.did[i], record) || world == last) continue;
    last = world;
    offer(WordsFor({}, {labels[i]}), labels[i], world, i + 1);
  }
  if (record.end == RunRecord::End::kQuiet) {
    offer(kKilledAtRest, "", record.world, static_cast<uint32_t>(record.did.size() + 1));
  }
}

}  // namespace live
