// The worlds that a real controller leaves, as something that the engine explores.
//
// A state is a world; its step is to start the controller in it. Every write of a run is a place to
// stop: the next process is started in the world that is there. What else may go wrong is a step of
// its own, beside the undisturbed one.
//
// What it costs decides how far it is tried. A stop costs 1, and so does whatever is done to a
// process that starts after one. What is done to the undisturbed run costs 2, so that stops after
// it are only tried by who asks for three.

#ifndef LIVE_SYSTEM_H_
#define LIVE_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "live/judge.h"
#include "live/runner.h"
#include "live/world.h"
#include "model/engine/path.h"
#include "model/engine/system.h"

namespace live {

// One step on the way to a state or to an end. Those with a common way share it.
struct Past {
  std::shared_ptr<const Past> before;  // Null: this is the first step.
  model::PathEntry entry;
  Harm harm = {};          // Of its run.
  std::string write = {};  // The write that was harmed, or after which the process was killed.
  uint32_t place = 0;      // That write's place in its run, from 1.
  const RunRecord* record = nullptr;  // What its run did; kept by the runner.
};
// What goes wrong, for people: "the process is killed right after "create Job default/a""; of
// several writes, each is named. `harm` kNone stands for the kill.
std::string WordsFor(const Harm& harm, const std::vector<std::string>& writes);

// Whether a wish came before its time on this way.
bool IsWishEarly(const Past& last);

// The whole way, as a schedule keeps it.
std::vector<model::PathEntry> EntriesOf(const Past& last);

// One run that was judged.
struct Ending {
  std::shared_ptr<const Past> past;  // Its last step is the run itself.
  RunRequest request;
  uint32_t faults = 0;
  Differences differences;  // None: it ended well.
};

struct SystemOptions {
  std::string start;                     // The world before the controller ever ran.
  std::vector<std::string> wishes = {};  // What the user calls them: "--then changed.yaml".
  bool thorough = false;
  bool busy = false;  // Also a cluster that acts while the controller works.
};

// What each write of a run is called: "create Job default/a-*". Two of one run never bear one name.
std::vector<std::string> LabelsOf(const RunRecord& record, Worlds& worlds);

// The controller's own writes that the server refused each time, by their names; conflicts are
// none.
std::map<std::string, const Did*> RefusedIn(const RunRecord& record, Worlds& worlds);

class System {
 public:
  struct State {
    std::string world;
    model::Key128 key;
    bool rests = false;  // The controller runs, and all is quiet.
    std::shared_ptr<const Past> past = {};
  };
  struct Step {
    model::StepTraits traits;
    std::string label;
    Harm harm = {};
    uint32_t place = 0;  // Of the write that is harmed, in the undisturbed run, from 1; 0: none.
  };
  static constexpr bool kOrderVaries = true;

  // All of these must outlive the system. `undisturbed` is the run that the judge learnt from.
  System(Runner& runner, Worlds& worlds, Judge& judge, const RunRecord& undisturbed,
         SystemOptions options);

  std::vector<State> Initial();
  model::Key128 Key(const State& state);
  void Steps(const State& state, std::vector<Step>& steps);
  std::string Label(const State&, const Step& step) { return step.label; }
  std::optional<State> Execute(const State& state, const Step& step, model::StepRun<State>& run);
  model::StateStatus Check(const State& state, model::Visit& visit);
  void Expect(const State& state, uint32_t faults, uint32_t faults_left);
  size_t PropertyCount() { return kProperties; }
  size_t GoalCount() { return 0; }

  // Every run that was judged, in the order of the search.
  const std::vector<Ending>& endings() const { return endings_; }
  // Runs that could not be made, and why.
  const std::vector<std::string>& broken() const { return broken_; }
  // The undisturbed run, and the names of its writes.
  const RunRecord& undisturbed() const { return undisturbed_; }
  const std::vector<std::string>& labels() const { return labels_; }

 private:
  // One for each kind of difference.
  static constexpr size_t kProperties = static_cast<size_t>(Difference::What::kEnded) + 1;

  void AddHarm(uint32_t cost, Harm harm, uint32_t place, std::vector<Step>& steps) const;
  void HarmWrites(std::vector<Step>& steps) const;
  void EndInOrder(std::vector<Step>& steps) const;
  void HarmWatches(std::vector<Step>& steps) const;
  const std::string& WorldBefore(uint32_t place) const;
  void ShowOlderWorlds(std::vector<Step>& steps) const;
  RunRequest RequestOf(const State& state, const Harm& harm);
  State After(const State& state, const Step& step, const RunRecord& record,
              const std::string& world, const model::CrashPoint& cut, const std::string& write,
              uint32_t place);
  State End(const State& state, const Step& step, const RunRecord& record);
  bool Matters(const Did& did, const RunRecord& record) const;
  void OfferCuts(const State& state, const Step& step, const RunRecord& record,
                 model::StepRun<State>& run);

  Runner& runner_;
  Worlds& worlds_;
  Judge& judge_;
  const RunRecord& undisturbed_;
  const SystemOptions options_;
  const std::vector<std::string> labels_;
  const std::vector<uint32_t> changes_;  // Places of the controller's writes that changed anything.
  std::map<model::Key128, std::string> known_;  // The world that stands for those with its key.
  std::vector<Ending> endings_;
  std::set<Differences> seen_;  // What went wrong so far, less what follows from it.
  std::vector<std::string> broken_;
};

}  // namespace live

#endif  // LIVE_SYSTEM_H_
