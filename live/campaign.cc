#include "live/trial.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/engine/explorer.h"
#include "model/engine/replay.h"

namespace live {
namespace {

// Two stops in a row, or one harm to the undisturbed run.
constexpr uint32_t kFaultsMax = 2;
// A cause that shows in none of so many runs made again is chance.
constexpr size_t kWaysTriedAgain = 4;

// Why the controller cannot be tried: it does not even do its work when nothing goes wrong.
absl::Status Useless(const RunRecord& record) {
  const std::string hint = record.hint.empty() ? "" : absl::StrCat(": ", record.hint);
  const std::string output =
      record.output.empty() ? "" : absl::StrCat("\n  ", absl::StrJoin(record.output, "\n  "));
  switch (record.end) {
    case RunRecord::End::kExited:
      return absl::InvalidArgumentError(
          absl::StrCat("the controller ended by itself with ", record.code, hint, output));
    case RunRecord::End::kLimit:
      return absl::InvalidArgumentError(
          absl::StrCat("the controller never became quiet", hint, output));
    default:
      return absl::UnavailableError(absl::StrCat("the controller could not be run", hint, output));
  }
}

// What the undisturbed run shows already, so that nothing can be said of the others.
absl::Status WrongFromTheStart(const RunRecord& record, Worlds& worlds) {
  constexpr int64_t kNotFound = 404;
  const bool wrote = std::any_of(record.did.begin(), record.did.end(),
                                 [](const Did& did) { return did.by == Did::By::kController; });
  if (!wrote) {
    return absl::InvalidArgumentError(absl::StrCat(
        "left alone, the controller writes nothing, so there is nothing to stop it at: does it "
        "watch the kinds and namespaces of --given?",
        record.output.empty() ? "" : "\n  ", absl::StrJoin(record.output, "\n  ")));
  }
  const auto missing = std::find_if(record.did.begin(), record.did.end(), [](const Did& did) {
    return did.by == Did::By::kUser && did.code == kNotFound;
  });
  if (missing != record.did.end()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "when all is quiet, there is no ", worlds.TitleOf(*missing), " to ", missing->verb));
  }
  if (!record.broken.empty()) {
    const BrokenRule& broken = record.broken[0];
    return absl::InvalidArgumentError(absl::StrCat("left alone, the controller breaks the rule ",
                                                   broken.rule, broken.object.empty() ? "" : ": ",
                                                   broken.object));
  }
  return absl::OkStatus();
}

// A write that the server calls invalid each time. Then the controller does not do its work at all,
// and that every end is alike says nothing.
absl::Status NeverValid(const RunRecord& record, Worlds& worlds) {
  constexpr int64_t kInvalid = 422;
  for (const auto& [write, did] : RefusedIn(record, worlds)) {
    if (did->code != kInvalid) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "left alone, the controller is never able to ", write, ": ", did->message,
        "\n  Perhaps its webhook fills that in: then write it into your objects yourself."));
  }
  return absl::OkStatus();
}

}  // namespace

Trial::Trial(TrialOptions options)
    : options_(std::move(options)), worlds_(options_.crew.folder, options_.once), crew_([this] {
        CrewOptions crew = options_.crew;
        crew.more_ms = [this](const RunRequest& request, const RunRecord& record,
                              int64_t waited_ms) {
          return judge_->MoreMs(request, record, waited_ms);
        };
        return crew;
      }()) {}

absl::Status Trial::Begin() {
  absl::StatusOr<Opened> opened = crew_.Open();
  if (!opened.ok()) return opened.status();
  opened_ = *std::move(opened);
  JudgeOptions judge;
  judge.start = opened_.world;
  judge.once = options_.once;
  judge.timer_max_ms = options_.timer_max_ms;
  judge.settle_ms = options_.settle_ms;
  judge_ = std::make_unique<Judge>(crew_, worlds_, std::move(judge));
  const RunRecord* undisturbed = judge_->Learn();
  if (undisturbed == nullptr) return absl::CancelledError("interrupted");
  if (undisturbed->end != RunRecord::End::kQuiet) return Useless(*undisturbed);
  if (absl::Status right = WrongFromTheStart(*undisturbed, worlds_); !right.ok()) return right;
  if (absl::Status valid = NeverValid(*undisturbed, worlds_); !valid.ok()) return valid;
  system_ = std::make_unique<System>(crew_, worlds_, *judge_, *undisturbed,
                                     SystemOptions{.start = opened_.world,
                                                   .wishes = options_.wishes,
                                                   .thorough = options_.thorough,
                                                   .busy = options_.busy});
  if (options_.unkind) {
    const RunRecord* spared =
        crew_.Make({.world = opened_.world, .harm = {.what = Harm::Kind::kSpared}});
    if (spared == nullptr) return absl::CancelledError("interrupted");
    if (spared->end != RunRecord::End::kQuiet) return Useless(*spared);
    misfortunes_ = Compare(worlds_.Get(spared->world), worlds_.Get(undisturbed->world));
  }
  return absl::OkStatus();
}

void Trial::Explore() {
  model::ExploreOptions options;
  options.faults_max = options_.thorough ? model::kNoLimit : kFaultsMax;
  options.states_max = options_.worlds_max;
  model::Explorer<System> explorer(*system_, options);
  exploration_ = explorer.Explore();
  causes_ = GroupByCause(endings());
  if (was_interrupted()) return;
  for (const Cause& cause : causes_) {
    if (cause.again == Cause::Again::kAlways) continue;
    crew_.Expect(Again(endings()[cause.ways[0]].request), 0);
  }
  for (Cause& cause : causes_) {
    if (cause.again == Cause::Again::kAlways) continue;
    const size_t count = std::min(cause.ways.size(), kWaysTriedAgain);
    for (size_t i = 0; i < count && cause.again != Cause::Again::kYes; ++i) {
      const bool again = ShowsAgain(cause, cause.ways[i]);
      if (was_interrupted()) return;
      cause.again = again ? Cause::Again::kYes : Cause::Again::kNo;
      if (!again) continue;
      std::rotate(cause.ways.begin(), cause.ways.begin() + static_cast<ptrdiff_t>(i),
                  cause.ways.begin() + static_cast<ptrdiff_t>(i) + 1);
    }
  }
}

bool Trial::ShowsAgain(const Cause& cause, size_t way) {
  const RunRecord* record = crew_.Make(Again(endings()[way].request));
  if (record == nullptr) return false;
  const Differences roots = Roots(judge_->Ask(*record, IsWishEarly(*endings()[way].past)));
  return std::includes(roots.begin(), roots.end(), cause.shows.begin(), cause.shows.end());
}

absl::Status Trial::Replay(const model::Path& path) {
  const model::Replayed<System::State> replayed = model::Replay(*system_, path);
  causes_ = GroupByCause(endings());
  if (replayed.divergence) return absl::FailedPreconditionError(replayed.divergence->text);
  return absl::OkStatus();
}

std::string Trial::Progress() const {
  if (system_ == nullptr) return "looking at the undisturbed controller";
  const std::vector<RunRequest> running = crew_.Running();
  return absl::StrCat(crew_.runs_done(), " runs done, ", crew_.runs_waiting() + running.size(),
                      " to come, ", system_->endings().size(), " ends judged");
}

bool Trial::was_interrupted() const {
  return options_.crew.interrupted != nullptr && *options_.crew.interrupted != 0;
}

}  // namespace live
