// A fake sandbox for tests. It implements live/sandbox.proto without a control plane.
//
// Its scripted controller creates a Job for a Task, then records the Job's name in the Task's
// status. The controller's command selects a variant:
//
//   good             is correct
//   random-name      generates the Job's name, so a crash leaks a Job
//   random-field     writes a random token into the Job
//   slow-status      after a crash, corrects the status only when a timer fires
//   slower-status    the same, after a few timer ticks that change nothing
//   rare-status      the same, after many ticks and one long timer
//   never-idle       never becomes idle
//   stuck            never becomes idle if it finds a Job that the Task does not name
//   exits            exits immediately
//   idle             makes no writes
//   elsewhere        creates the Job in a namespace that does not exist
//   status-rejected  ignores a rejected status update
//   invalid-job      creates a Job that the API server rejects
//   misnamed         is correct, but the workload deletes an object that does not exist
//   restarting       marks the Job as restarted if the Task changes after its creation
//   repetitive       makes two no-op writes
//   host-network     is correct, but the sandbox has no network namespace
//   slow-start       becomes ready only when a timer fires
//
// A second argument is reported as an error in the run's health.

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <optional>
#include <string>

#include "base/check.h"
#include "base/sha256.h"
#include "google/protobuf/util/json_util.h"
#include "live/sandbox.pb.h"
#include "nlohmann/json.hpp"

namespace live::protocol {
namespace {

using Json = nlohmann::json;
using Objects = std::map<std::string, Json>;

constexpr char kTask[] = "/task/a";
constexpr char kJob[] = "/job/a";
// Enough ticks to fill the oracle's default settle time.
constexpr int kTicks = 18;

// Returns 16 hexadecimal digits that differ between calls and between processes.
std::string UniqueId() {
  static int count = 0;
  return base::Sha256Hex(std::to_string(getpid()) + "/" + std::to_string(++count)).substr(0, 16);
}

// Stores a snapshot in the working directory and returns its ID.
std::string Save(const Objects& objects, int steps_done) {
  Snapshot snapshot;
  snapshot.set_steps_done(steps_done);
  for (const auto& [key, object] : objects) {
    const std::string name = UniqueId();
    std::ofstream("objects/" + name) << object;
    (*snapshot.mutable_objects())[key] = name;
  }
  const std::string temporary = UniqueId();
  std::ofstream(temporary) << snapshot.SerializeAsString();  // NOLINT(proto-bytes)
  const std::string id = base::Sha256Hex(Json(objects).dump() + std::to_string(steps_done));
  std::filesystem::rename(temporary, "snapshots/" + id);
  return id;
}

Json NewObject(const std::string& kind, const std::string& name, const Json& spec) {
  return {{"kind", kind},
          {"metadata", {{"name", name}, {"namespace", "default"}, {"uid", UniqueId()}}},
          {"spec", spec}};
}

void Respond(const Response& response) {
  std::string line;
  STOPGAP_CHECK(google::protobuf::util::MessageToJsonString(response, &line).ok(), "cannot print");
  std::cout << line << std::endl;  // NOLINT(standard-output)
}

class FakeRun {
 public:
  FakeRun(const RunRequest& request, int steps)
      : variant_(request.command(0)),
        error_(request.command_size() > 1 ? request.command(1) : ""),
        fault_(request.fault()),
        steps_(steps),
        snapshot_(request.snapshot()) {
    Snapshot snapshot;
    std::ifstream file("snapshots/" + snapshot_);
    STOPGAP_CHECK(snapshot.ParseFromIstream(&file), snapshot_);
    for (const auto& [key, name] : snapshot.objects()) {
      objects_[key] = Json::parse(std::ifstream("objects/" + name));
    }
    steps_done_ = snapshot.steps_done();
  }

  void Start() {
    const bool stuck = variant_ == "stuck" && objects_.contains(kJob) && !HasStatus("job");
    if (fault_.kind() == Fault::EARLY_STEP) ApplyStep();
    if (variant_ == "exits") return End(Ended::EXITED);
    while (variant_ != "idle" && !HasStatus("job") && !IsTerminated()) Reconcile();
    if (!IsTerminated()) RestartJob();
    if (variant_ == "never-idle" || stuck) return End(Ended::TIMEOUT);
    if (IsTerminated()) return End(Ended::TERMINATED);
    ReportIdle();
  }

  void NextStep() {
    ApplyStep();
    RestartJob();
    ReportIdle();
  }

  void Wait() {
    const int needed = variant_ == "slower-status" ? 4 : variant_ == "rare-status" ? kTicks + 1 : 0;
    if (++waits_ >= needed && HasStatus("phase")) {
      Json task = objects_[kTask];
      task["status"].erase("phase");
      Write("update", "Task", kTask, task);
    }
    ReportIdle();
  }

  void End(Ended::Reason reason) {
    Response response;
    Ended& ended = *response.mutable_ended();
    ended.set_reason(reason);
    ended.set_snapshot(snapshot_);
    Health& health = *ended.mutable_health();
    health.add_conditions("Task/default/a Known=True");
    if (!error_.empty()) health.add_errors(error_);
    if (IsUnready()) health.add_unmet("not ready");
    if (reason == Ended::EXITED) {
      ended.set_code(7);
      ended.add_output("no such flag");
      ended.set_hint("look at its flags");
    }
    Respond(response);
  }

 private:
  bool HasStatus(const char* field) const {
    return objects_.at(kTask).value("status", Json::object()).contains(field);
  }
  bool IsUnready() const { return variant_ == "slow-start" && HasStatus("phase"); }
  bool Hits(Fault::Kind kind) const { return fault_.kind() == kind && fault_.write() == writes_; }
  bool IsTerminated() const { return Hits(Fault::TERMINATION); }

  void Reconcile() {
    Json task = objects_[kTask];
    const std::string name = variant_ == "random-name" ? "a-" + UniqueId().substr(0, 5) : "a";
    if (!objects_.contains("/job/" + name)) {
      Json job = NewObject("Job", name, task["spec"]);
      if (variant_ == "random-name") job["metadata"]["generateName"] = "a-";
      if (variant_ == "random-field") job["spec"]["token"] = UniqueId();
      if (variant_ == "elsewhere") job["metadata"]["namespace"] = "shop";
      if (!Write("create", "Job", "/job/" + name, job) || IsTerminated()) return;
    }
    if (variant_ == "status-rejected") Write("update", "Status", kTask, task);
    if (variant_ == "repetitive") {
      Write("update", "Task", kTask, task);
      Write("update", "Task", kTask, task);
    }
    task["status"]["job"] = name;
    if (variant_.ends_with("-status") && writes_ == 0) task["status"]["phase"] = "Waiting";
    if (variant_ == "slow-start") task["status"]["phase"] = "Starting";
    Write("update", "Task", kTask, task);
  }

  void RestartJob() {
    while (variant_ == "restarting" && objects_[kJob]["spec"] != objects_[kTask]["spec"]) {
      Json job = objects_[kJob];
      job["spec"] = objects_[kTask]["spec"];
      job["restarted"] = "yes";
      Write("update", "Job", kJob, job);
    }
  }

  void ApplyStep() {
    if (variant_ == "misnamed") {
      ReportWrite(WriteRecord::USER, "delete", "Task", NewObject("Task", "b", {}), 404);
    }
    objects_[kTask]["spec"]["command"] = "false";
    snapshot_ = Save(objects_, ++steps_done_);
  }

  // Returns whether the controller receives a response.
  bool Write(const std::string& verb, const std::string& kind, const std::string& key,
             const Json& object) {
    ++writes_;
    if (Hits(Fault::LOST_REQUEST)) return false;
    int code = kind == "Status" ? 404 : 200;
    if (variant_ == "invalid-job" && kind == "Job") code = 422;
    if (code == 200) objects_[key] = object;
    snapshot_ = Save(objects_, steps_done_);
    ReportWrite(WriteRecord::CONTROLLER, verb, kind, object, code);
    return !Hits(Fault::LOST_RESPONSE);
  }

  void ReportWrite(WriteRecord::Writer by, const std::string& verb, const std::string& kind,
                   const Json& object, int code) {
    Response response;
    WriteRecord& write = *response.mutable_write();
    if (by == WriteRecord::CONTROLLER) write.set_number(writes_);
    write.set_by(by);
    write.set_verb(verb);
    write.set_kind(kind);
    write.set_namespace_(object["metadata"].value("namespace", ""));
    write.set_name(object["metadata"].value("name", ""));
    if (verb == "update") write.set_subresource("status");
    write.set_code(code);
    if (code != 200) write.set_message("no image");
    write.set_snapshot(snapshot_);
    Respond(response);
  }

  void ReportIdle() {
    Response response;
    Idle& idle = *response.mutable_idle();
    idle.set_snapshot(snapshot_);
    idle.set_steps_left(steps_ - steps_done_);
    idle.set_unfinished(IsUnready());
    idle.add_watched("/Job");
    if (HasStatus("phase")) {
      idle.set_next_timer_ms(variant_ == "rare-status" && waits_ == kTicks ? 40000 : 500);
    }
    Respond(response);
  }

  const std::string variant_, error_;
  const Fault fault_;
  const int steps_;
  std::string snapshot_;
  Objects objects_;
  int steps_done_ = 0;
  uint32_t writes_ = 0;
  int waits_ = 0;
};

void Open(const OpenRequest& request) {
  std::filesystem::create_directory("objects");
  std::filesystem::create_directory("snapshots");
  Response response;
  response.mutable_opened()->set_isolated(request.command(0) != "host-network");
  response.mutable_opened()->set_snapshot(
      Save({{kTask, NewObject("Task", "a", {{"command", "true"}})}}, 0));
  Respond(response);
}

void Serve() {
  int steps = 0;
  std::optional<FakeRun> run;
  for (std::string line; std::getline(std::cin, line);) {
    Request request;
    STOPGAP_CHECK(google::protobuf::util::JsonStringToMessage(line, &request).ok(), line);
    if (request.has_open()) {
      steps = request.open().workload_size();
      Open(request.open());
    }
    if (request.has_run()) run.emplace(request.run(), steps).Start();
    if (request.has_next_step()) run->NextStep();
    if (request.has_wait()) run->Wait();
    if (request.has_finish()) run->End(Ended::FINISHED);
  }
}

}  // namespace
}  // namespace live::protocol

int main(int argc, char** argv) {
  STOPGAP_CHECK(argc == 3, "usage: fake_sandbox --directory DIR");
  std::filesystem::current_path(argv[2]);
  live::protocol::Serve();
}
