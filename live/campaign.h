// Tries a controller: everything from the first sandbox to the causes of what went wrong.

#ifndef LIVE_TRIAL_H_
#define LIVE_TRIAL_H_

#include <csignal>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "live/cause.h"
#include "live/crew.h"
#include "live/judge.h"
#include "live/system.h"
#include "model/engine/exploration.h"
#include "model/engine/path.h"

namespace live {

struct TrialOptions {
  CrewOptions crew;                 // What it asks of the trial itself is filled in.
  std::vector<std::string> wishes;  // What the user calls them: "--then changed.yaml".
  std::vector<std::string> once;
  bool thorough = false;
  bool unkind = false;  // Whether something happens to the undisturbed controller as well.
  bool busy = false;    // Also a cluster that acts while the controller works.
  uint64_t worlds_max = 1000;
  int64_t timer_max_ms = 12000;
  int64_t settle_ms = 10500;  // A fault is only what stays as it is for so long.
};

class Trial {
 public:
  explicit Trial(TrialOptions options);

  // Opens a sandbox and makes the undisturbed runs. Errors: InvalidArgument, what is wrong with the
  // input or with the controller; Unavailable, why there is no control plane; Cancelled,
  // interrupted.
  absl::Status Begin();

  // Searches, groups what it finds, and makes every cause show itself again.
  void Explore();

  // Runs a recorded way again. Errors: FailedPrecondition, where the controller went another way.
  absl::Status Replay(const model::Path& path);

  // How far it is and what it does, in one line, for whoever waits.
  std::string Progress() const;

  const Opened& opened() const { return opened_; }
  const System& system() const { return *system_; }
  const Judge& judge() const { return *judge_; }
  Worlds& worlds() { return worlds_; }
  const std::vector<Ending>& endings() const { return system_->endings(); }
  const std::vector<Cause>& causes() const { return causes_; }
  // What is different in the end because of what happens to the undisturbed controller.
  const Differences& misfortunes() const { return misfortunes_; }
  const model::Exploration& exploration() const { return exploration_; }
  bool was_interrupted() const;

 private:
  bool ShowsAgain(const Cause& cause, size_t way);

  TrialOptions options_;
  Worlds worlds_;
  Crew crew_;
  Opened opened_;
  std::unique_ptr<Judge> judge_;
  std::unique_ptr<System> system_;
  model::Exploration exploration_;
  std::vector<Cause> causes_;
  Differences misfortunes_;
};

}  // namespace live

#endif  // LIVE_TRIAL_H_
