#include "sim/state/step.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace sim {
namespace {

constexpr char kRefusedPrefix[] = "refused-";

template <auto kMode>
bool HasMode(const WorldStep& step) {
  return step.Is(kMode);
}

struct ModeName {
  bool (*matches)(const WorldStep&);
  const char* name;
};

constexpr ModeName kModeNames[] = {
    {&HasMode<StartPodStep::kDuplicate>, "second"},
    {&HasMode<StartPodStep::kRetry>, "again"},
    {&HasMode<StartPodStep::kWrongDatabase>, "elsewhere"},
    {&HasMode<StartPodStep::kRefused>, "refuse-pod"},
    {&HasMode<RunStep::kFinish>, "finish"},
    {&HasMode<RunStep::kPause>, "pause"},
    {&HasMode<RunStep::kProtocolMismatch>, "mismatch"},
    {&HasMode<RunStep::kOutage>, "away"},
    {&HasMode<RunStep::kLoseCommit>, "lose-commit"},
    {&HasMode<RunStep::kLockTimeout>, "lock-timeout"},
    {&HasMode<RunStep::kCommitOrphan>, "commit-statement"},
    {&HasMode<RunStep::kRollBackOrphan>, "roll-back-statement"},
    {&HasMode<RunStep::kEndRequest>, "end-request"},
    {&HasMode<KillPodStep::kHard>, "hard"},
    {&HasMode<KillPodStep::kGraceful>, "grace"},
    {&HasMode<KillPodStep::kAfterFrame>, "unsummarized"},
    {&HasMode<KillPodStep::kEvict>, "evict"},
    {&HasMode<KillPodStep::kRestart>, "restart"},
    {&HasMode<KillPodStep::kLoseTrack>, "mislay"},
    {&HasMode<KillPodStep::kRefuse>, "refuse-running-pod"},
    {&HasMode<KillPodStep::kOrphan>, "orphan-statement"},
    {&HasMode<FinishJobStep::kDeadline>, "deadline"},
    {&HasMode<FinishJobStep::kLinger>, "linger"},
    {&HasMode<FinishJobStep::kWithdraw>, "withdraw"},
    {&HasMode<LogStep::kTruncate>, "cut"},
    {&HasMode<LogStep::kForeignFrame>, "foreign"},
    {&HasMode<LogStep::kUnavailable>, "slow"},
    {&HasMode<LogStep::kUnavailableForever>, "dead"},
    {&HasMode<LogStep::kRecover>, "back"},
    {&HasMode<CollectStep::kExpiredJob>, "ttl"},
    {&HasMode<CollectStep::kExpiredJobPods>, "ttl-pods"},
    {&HasMode<CollectStep::kAllGarbage>, "garbage"},
    {&HasMode<CollectStep::kOneObject>, "one"},
    {&HasMode<RivalStep::kAcquire>, "acquire"},
    {&HasMode<RivalStep::kRun>, "run"},
    {&HasMode<RivalStep::kBegin>, "begin"},
    {&HasMode<RivalStep::kEnd>, "end"},
    {&HasMode<RivalStep::kMoveHistory>, "move-history"},
    {&HasMode<RivalStep::kRelease>, "release"},
    {&HasMode<DeliverStep::kStore>, "store"},
    {&HasMode<DeliverStep::kDrop>, "lose"},
    {&HasMode<InformerStep::kLag>, "lag"},
    {&HasMode<InformerStep::kCatchUp>, "catch-up"},
    {&HasMode<NodeStep::kPartition>, "lose"},
    {&HasMode<NodeStep::kCrash>, "die"},
    {&HasMode<NodeStep::kReconnect>, "return"},
    {&HasMode<NodeStep::kFailPod>, "fail"},
    {&HasMode<NodeStep::kDeletePod>, "forget"},
    {&HasMode<NodeStep::kPause>, "pause-node"},
    {&HasMode<NodeStep::kResume>, "resume-node"},
    {&HasMode<NodeStep::kMarkPod>, "mark-unready"},
    {&HasMode<StallStep::kBegin>, "stall"},
    {&HasMode<StallStep::kEnd>, "end-stall"},
};

}  // namespace

std::string StepName(const WorldStep& step) {
  if (const auto* user = std::get_if<UserStep>(&step.action)) {
    if (user->act == Act::kAlter) return AlterActName(step.target.kind);
    return absl::StrCat(user->refused ? kRefusedPrefix : "", ActName(user->act));
  }
  for (const ModeName& mode : kModeNames) {
    if (mode.matches(step)) return mode.name;
  }
  return "";
}

bool IsStepName(absl::string_view name) {
  for (const ModeName& mode : kModeNames) {
    if (name == mode.name) return true;
  }
  for (const Act act : {Act::kRetire, Act::kPutBack, Act::kLift}) {
    if (name == ActName(act)) return true;
  }
  return ParseAct(absl::StripPrefix(name, kRefusedPrefix)).has_value();
}

std::string ActBy(absl::string_view text, absl::string_view user) {
  return user.empty() ? std::string(text) : absl::StrCat(text, " by ", user);
}

}  // namespace sim
