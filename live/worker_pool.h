// Several sandboxes that make runs side by side for one search.
//
// The search asks for one run after the other and waits for each. What it will ask for next is
// known, so the others work ahead. All of it happens in the one thread that asks: a sandbox is
// another process, and whoever waits for one looks after them all.

#ifndef LIVE_CREW_H_
#define LIVE_CREW_H_

#include <csignal>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "live/runner.h"
#include "live/sandbox_client.h"

namespace live {

struct CrewOptions {
  std::vector<std::string> sandbox;  // The program and its arguments, but for --folder.
  std::string folder;                // Where worlds are kept; it must be there.
  Json open;                         // The request that every sandbox is opened with.
  std::vector<std::string> command;  // The controller.
  Json environment = Json::Object();
  uint32_t sandboxes = 2;
  int64_t limit_ms = 30000;  // For a run to become quiet.
  // Asked when a run is quiet and the user has no wish left: for how long to wait for what the
  // controller will look at again; 0: it is over.
  std::function<int64_t(const RunRequest&, const RunRecord&, int64_t waited_ms)> more_ms = {};
  std::function<void()> on_progress = {};
  const volatile std::sig_atomic_t* interrupted = nullptr;
};

// What the first sandbox says when it has taken everything in.
struct Opened {
  std::string world;
  bool isolated = false;
  std::string version;
  std::vector<std::pair<std::string, std::string>> passed_over;  // Each file, and why.
  std::vector<std::string> limits;
};

class Crew final : public Runner {
 public:
  explicit Crew(CrewOptions options);

  // Opens the first sandbox. Errors: InvalidArgument, what is wrong with the input; Unavailable,
  // why there is no control plane; Cancelled, somebody interrupted it.
  absl::StatusOr<Opened> Open();

  void Expect(const RunRequest& request, uint32_t turn) override;
  const RunRecord* Make(const RunRequest& request) override;

  uint64_t runs_done() const { return runs_done_; }
  uint64_t runs_waiting() const { return queue_.size(); }
  // What is being run now.
  std::vector<RunRequest> Running() const;

 private:
  using Place =
      std::pair<uint32_t, uint64_t>;  // Its turn, and the order in which it was asked for.
  struct Job {
    RunRequest request;
    std::optional<Place> place;  // In the queue; nothing once it is begun.
    RunRecord record;
    bool done = false;
    uint32_t failures = 0;
  };
  struct Worker {
    std::unique_ptr<SandboxClient> sandbox;
    bool is_open = false;
    Job* job = nullptr;
    int64_t waited_ms = 0;  // For the controller's timers, in this run.
    int64_t wait_ms = 0;    // The last of these waits, until it is quiet again.
    int64_t deadline_ms = 0;
  };

  Job& Enqueue(const RunRequest& request, uint32_t turn);
  void Start(Worker& worker);
  void Hire();
  void HandOut();
  void Begin(Worker& worker, Job& job);
  void Turn();
  void Take(Worker& worker, const Json& answer);
  void TakeQuiet(Worker& worker, const Json& quiet);
  void TakeFailure(Worker& worker, const Json& failed);
  void Ask(Worker& worker, const Json& request, int64_t limit_ms);
  void Finish(Worker& worker);
  void GiveBack(Worker& worker, const std::string& why, bool try_again);
  void Replace(Worker& worker, const std::string& why);
  bool IsInterrupted() const;

  CrewOptions options_;
  std::vector<Worker> workers_;
  std::map<RunRequest, Job> jobs_;
  std::map<Place, RunRequest> queue_;
  uint64_t asked_ = 0;
  uint64_t runs_done_ = 0;
  std::optional<Json> opened_;
  std::optional<Json> failed_;  // Why a sandbox could not be opened.
  uint32_t lost_in_a_row_ = 0;  // Sandboxes since the last one that could be opened.
};

}  // namespace live

#endif  // LIVE_CREW_H_
