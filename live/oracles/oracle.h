// Whether a run ended well: as the undisturbed one does, and with nothing unfinished.

#ifndef LIVE_JUDGE_H_
#define LIVE_JUDGE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "live/difference.h"
#include "live/runner.h"
#include "live/world.h"

namespace live {

struct JudgeOptions {
  std::string start;              // The world before the controller ever ran.
  std::vector<std::string> once;  // Commands that hold one of these may be run once only.
  int64_t timer_max_ms = 12000;   // A timer that is due later is not waited for.
  int64_t settle_ms = 10500;      // A fault is only what stays as it is for so long.
  int64_t wait_max_ms = 30000;    // All timers of a run together.
};

class Judge {
 public:
  // All of these must outlive the judge.
  Judge(Runner& runner, Worlds& worlds, JudgeOptions options)
      : runner_(runner), worlds_(worlds), options_(std::move(options)) {}

  // Makes two undisturbed runs, and learns from them what an end looks like and what is random.
  // Returns the first of them, which may have gone wrong; null when interrupted.
  const RunRecord* Learn();

  // For how long a run that is quiet goes on for the controller's timers; 0: not at all. Whoever
  // ends as expected is done; the others may only have to look once more.
  int64_t MoreMs(const RunRequest& request, const RunRecord& record, int64_t waited_ms);

  // What is wrong with how a run ended. A wish that came `early`, before its time, may rightly
  // leave another end: a configuration that is there from the start needs no restart. So such a run
  // may also end as one does in which the wish came before everything.
  Differences Ask(const RunRecord& record, bool early);

  // What is not compared because two undisturbed runs differ in it.
  const Differences& unsteady() const { return unsteady_; }
  // Commands that some run repeated, with the most times.
  const std::map<std::string, size_t>& repeated() const { return repeated_; }

 private:
  Differences SteadyDifferences(const World& expected, const World& found) const;
  std::map<int64_t, std::string> StagesOf(const RunRecord& record);
  bool LearnFrom(const RunRecord& one, const RunRecord& other);
  // The undisturbed run once more, until its timers change nothing any more.
  RunRequest LaterRequest() const { return {.world = options_.start, .patient = true}; }
  // For how long timers went off without any change to the world, up to the end of a run.
  struct Rest {
    int64_t ms = 0;
    int64_t longest_ms = 0;  // The longest wait for one of them.
  };
  Rest RestOf(const RunRecord& record);
  bool IsExpected(model::Key128 key) const { return expected_.count(key) > 0; }
  void TakeRepeated(const World& expected, const World& found, Differences& differences);

  Runner& runner_;
  Worlds& worlds_;
  const JudgeOptions options_;
  std::string end_;                   // The world that the undisturbed run ends in.
  std::set<model::Key128> expected_;  // Good ends: that one, and the one after its timers.
  std::set<model::Key128> final_;     // Ends that stayed as they were when timers were waited for.
  Differences unsteady_;
  std::map<std::string, size_t> repeated_;
};

}  // namespace live

#endif  // LIVE_JUDGE_H_
