// A fake sandbox for tests. It implements try/sandbox/sandbox.proto without a control plane.
//
// Its scripted controller creates a Job for a Task, then records the Job's name in the Task's
// status. The controller's command selects a variant:
//
//   good             is correct
//   random-name      generates the Job's name, so a crash leaks a Job
//   secret           the same, and first stores and logs a password that a crash changes
//   random-field     writes a random token into the Job
//   random-choice    gives the Job another zone with every fourth seed, and after a lost request
//   slow-status      after a crash, corrects the status only after five minutes
//   unlucky          after a crash, writes a wrong status with an odd seed
//   two-leaks        leaks one ConfigMap after a lost response, and two after a crash
//   half-fixed       has only the first of those leaks
//   other-half       has only the second
//   two-callers      is like two-leaks, with stacks: two functions call one that writes
//   moved-lines      is the same, with other line numbers
//   leaky-edit       leaks a ConfigMap if it crashes right after a workload step
//   racy             leaks a ConfigMap if events are reordered
//   noisy            is correct but not deterministic, and its first fault misses
//   many             is correct, and first creates five numbered ConfigMaps
//   second-crash     after a crash, makes an extra write after which it cannot recover
//   sturdy           is correct, and sets a phase for a moment after a lost request or an outage
//   fragile          is the same, but never becomes idle if it finds that phase when it starts
//   phases           omits a ConfigMap after a crash in its first phase
//   phases-worse     also deletes it after a crash in its second phase
//   tidy             deletes the ConfigMap of `phases`
//   counter          counts its starts in the Task's status
//   phases-counter   combines the two
//   heartbeat        is correct, takes a Lease and writes periodically
//   misses           is correct, but the sandbox fails to inject faults into its writes
//   hindered         is the same, but the sandbox names an obstacle
//   cached           creates and deletes a Pod, and permits stale reads of Tasks and Pods
//   renamed          is correct, but gives the Job another name
//   real-time        is correct, but the sandbox has no virtual clock
//   broken-sandbox   is correct, but the sandbox fails if a request is to be lost
//   broken-oracle    is correct, but the sandbox fails in a run that only an oracle requests
//   never-idle       never becomes idle
//   stuck            never becomes idle if it finds a Job that the Task does not name
//   preempted        the same, and is then preempted
//   restless         is in a hot loop
//   gets-restless    is in a hot loop if it finds a Job that the Task does not name
//   exits            exits immediately
//   idle             makes no writes
//   elsewhere        creates the Job in a namespace that does not exist
//   status-rejected  ignores a rejected status update
//   invalid-job      creates a Job that the API server rejects
//   misnamed         is correct, but the workload deletes an object that does not exist
//   restarting       marks the Job as restarted if the Task changes after its creation
//   repetitive       makes two no-op writes
//   host-network     is correct, but the sandbox has no network namespace
//
// With the second argument "silent", the Task has no condition, and all expectations are met. Any
// other second argument is reported as a panic in the controller's output.

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/sha256.h"
#include "google/protobuf/util/json_util.h"
#include "nlohmann/json.hpp"
#include "try/testing/fake_facts.h"
#include "try/testing/fake_injector.h"

namespace try_::protocol {
namespace {

using Json = nlohmann::json;
using Objects = std::map<std::string, Json>;

constexpr char kTask[] = "/task/a";
constexpr char kJob[] = "/job/a";
constexpr char kSilent[] = "silent";

// Returns the number of earlier calls by all sandboxes of the campaign.
uintmax_t CountCall() {
  std::ofstream("calls", std::ios::app) << '.';
  return std::filesystem::file_size("calls") - 1;
}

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
    SaveFakeObject(".", name, object.dump());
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

// Returns an object's name and the fields of its status.
std::string ShapeOf(const Json& object) {
  const Json& metadata = object["metadata"];
  std::string shape = metadata.value("generateName", metadata.value("name", ""));
  const Json status = object.value("status", Json::object());
  for (const auto& field : status.items()) shape += " " + field.key();
  shape += status.value("phase", "");
  return shape;
}

void Respond(const Response& response) {
  std::string line;
  STOPGAP_CHECK(google::protobuf::util::MessageToJsonString(response, &line).ok(), "cannot print");
  std::cout << line << std::endl;  // NOLINT(standard-output)
}

bool Kills(const Fault& fault) { return fault.action() == "crash" || fault.action() == "upgrade"; }

class FakeRun {
 public:
  // `request` must outlive the run. `snapshot` is the initial one.
  FakeRun(const RunRequest& request, std::string snapshot, int steps,
          std::vector<std::string> expectations)
      : request_(request),
        injector_(request, [this](const Fault& fault) { return MayBegin(fault); }),
        seed_(request.seed()),
        steps_(request.last_step() > 0 ? request.last_step() : steps),
        expectations_(std::move(expectations)),
        snapshot_(std::move(snapshot)),
        is_old_(!request.old_command().empty()) {
    Snapshot state;
    std::ifstream file("snapshots/" + snapshot_);
    STOPGAP_CHECK(state.ParseFromIstream(&file), snapshot_);
    for (const auto& [key, name] : state.objects()) {
      objects_[key] = Json::parse(std::ifstream("objects/" + name));
    }
  }

  void Execute() {
    const bool loses_request =
        std::ranges::contains(request_.faults(), "lost-request", &Fault::action);
    if ((request_.command(0) == "broken-sandbox" && loses_request) ||
        (request_.command(0) == "broken-oracle" && request_.skipped_versions() > 0)) {
      Response response;
      response.mutable_failed()->set_message("the disk is full");
      return Respond(response);
    }
    std::optional<Ended::Reason> reason;
    while (!reason) reason = RunProcess();
    End(*reason);
  }

 private:
  // Returns nothing if a fault stops the process.
  std::optional<Ended::Reason> RunProcess() {
    AddStart();
    if (variant_ == "exits") return Ended::EXITED;
    const bool recovering = objects_.contains(kJob) && !HasStatus("job");
    const bool is_stuck = variant_ == "fragile"
                              ? HasStatus("phase")
                              : recovering && (variant_ == "stuck" || variant_ == "preempted");
    while (InjectAtStart()) continue;
    Start();
    if (recovering) Recover();
    while (!is_stopped_) {
      Work();
      if (is_stopped_) break;
      if (variant_ == "never-idle" || is_stuck) return Ended::TIMEOUT;
      if (variant_ == "restless" || (variant_ == "gets-restless" && recovering))
        return Ended::TIMEOUT;
      if (Inject(Trigger::WHILE_HELD_UP)) continue;
      Converge();
      if (is_stopped_ || Inject(Trigger::WHILE_IDLE)) continue;
      if (Inject(Trigger::AFTER_CONVERGENCE) && Inject(Trigger::WHILE_HELD_UP)) continue;
      if (steps_done_ == steps_) return Ended::FINISHED;
      Act(injector_.At(Trigger::BEFORE_STEP, steps_done_ + 1));
      ApplySteps(1);
    }
    return std::nullopt;
  }

  void AddStart() {
    // The old version's variant is the last word of a shell command.
    const std::string old = is_old_ ? request_.old_command(2) : "";
    variant_ = is_old_ ? old.substr(old.rfind(' ') + 1) : request_.command(0);
    error_ = !is_old_ && request_.command_size() > 1 ? request_.command(1) : "";
    protocol::Start& start = starts_.emplace_back();
    *start.mutable_position() = injector_.position();
    start.set_snapshot(snapshot_);
    start.set_old_version(is_old_);
    start.set_log_lines(static_cast<uint32_t>(log_.size()));
    start.set_ms(now_ms_);
    injector_.CountStart();
    is_stopped_ = must_retry_ = false;
    actions_.clear();
    order_ = 0;
  }

  bool MayBegin(const Fault& fault) const {
    if (variant_ == "hindered" && fault.steps() > 0) return false;
    const Trigger::Moment moment = fault.trigger().moment();
    if (moment != Trigger::BEFORE_WRITE && moment != Trigger::AFTER_WRITE) return true;
    if (variant_ == "misses" || variant_ == "hindered") return Kills(fault);
    return variant_ != "noisy" || CountCall() > 0;
  }

  // Returns whether a fault begins at this moment.
  bool Inject(Trigger::Moment moment) { return Act(injector_.At(moment, steps_done_)); }

  bool InjectAtStart() {
    if (starts_.size() > 1) return Inject(Trigger::AT_RESTART);
    return Inject(Trigger::START) || Act(injector_.At(Trigger::BEFORE_STEP, 0));
  }

  // Has the effect of a fault that has just begun, apart from that on its write. Returns false for
  // null.
  bool Act(const Fault* fault) {
    if (fault == nullptr) return false;
    const std::string& action = fault->action();
    actions_.insert(action);
    is_stopped_ |= Kills(*fault) || action == "shutdown";
    must_retry_ |= action == "lost-request" || action == "api-outage";
    if (action == "upgrade") is_old_ = false;
    if (action == "race") order_ = fault->order();
    if (action == "api-outage") impact_.emplace().set_writes(injector_.position().writes());
    if (action == "early-step") ApplySteps(fault->steps());
    return true;
  }

  void Work() {
    while (variant_ != "idle" && !HasStatus("job") && !is_stopped_) Reconcile();
    if ((HasTwoLeaks() || variant_ == "half-fixed") && actions_.contains("lost-response"))
      CreateAll("a", "retry");
    if (variant_ == "leaky-edit" && steps_done_ > SeenSteps()) SetStatus("seen", steps_done_);
    RestartJob();
    while ((variant_ == "sturdy" || variant_ == "fragile") && std::exchange(must_retry_, false)) {
      SetStatus("phase", "Retrying");
      SetStatus("phase", nullptr);
    }
  }

  void End(Ended::Reason reason) {
    Response response;
    Ended& ended = *response.mutable_ended();
    ended.set_reason(reason);
    ended.set_snapshot(snapshot_);
    ended.set_was_preempted(variant_ == "preempted" && reason == Ended::TIMEOUT);
    ended.set_log(UniqueId());
    std::ofstream log("logs/" + ended.log());
    for (const std::string& line : log_) log << line << '\n';
    log.close();
    std::ofstream trace("logs/" + ended.log() + ".trace");
    for (const std::string& line : log_)
      trace << base::Sha256Hex(line).substr(0, 8) << " 0 " << line << '\n';
    trace.close();
    Observations& observed = *ended.mutable_observations();
    ObjectView& task = *observed.add_views()->add_objects();
    task.set_kind("Task");
    task.set_namespace_("default");
    task.set_name("a");
    task.set_is_custom(true);
    task.set_is_given(true);
    if (error_ == kSilent) {
      task.set_status(R"({"stage": "Over"})");
      for (const std::string& text : expectations_) {
        MetExpectation& met = *observed.mutable_views(0)->add_met();
        met.set_text(text);
        met.set_is_achieved(true);
      }
    } else {
      Condition& ready = *task.add_conditions();
      ready.set_type("Ready");
      ready.set_status("True");
      if (!error_.empty()) observed.add_panics(error_);
    }
    if (reason == Ended::TIMEOUT && variant_.ends_with("restless")) {
      *observed.mutable_hot_loop()->mutable_write() = NewWrite("update", "Task", objects_[kTask]);
      observed.mutable_hot_loop()->add_paths("status.seen");
    }
    if (variant_ == "two-leaks") {  // The first error also occurs without faults.
      observed.add_logged_errors()->mutable_first()->set_text("ERROR no metrics");
      if (objects_.contains("/a")) {
        LoggedError& error = *observed.add_logged_errors();
        error.set_number(1);
        error.set_pattern(1);
        error.mutable_first()->set_text("a structured line");
        error.mutable_first()->set_cause("ERROR \033[2Kleaked");
      }
    }
    if (impact_) *observed.mutable_impact() = *impact_;
    ended.mutable_starts()->Assign(starts_.begin(), starts_.end());
    injector_.Describe(variant_ == "hindered" ? "the road is closed" : "", ended);
    ended.add_watched("/Job");
    if (variant_ == "cached") {
      for (const char* kind : {"/Pod", "/Task"}) ended.add_stale_readable(kind);
    }
    ended.add_notified("/Job");
    if (reason == Ended::EXITED) {
      ended.set_code(7);
      ended.add_output("no such flag");
      ended.set_detail("the sandbox does not run its init container a");
    }
    Respond(response);
  }

  bool HasStatus(const char* field) const {
    return objects_.at(kTask).value("status", Json::object()).contains(field);
  }
  int SeenSteps() const { return objects_.at(kTask).value("/status/seen"_json_pointer, 0); }
  bool HasStacks() const { return variant_ == "two-callers" || variant_ == "moved-lines"; }
  bool HasTwoLeaks() const { return variant_ == "two-leaks" || HasStacks(); }

  // Retries the write until it receives a response.
  void Store(const std::string& verb, const std::string& key, const Json& object) {
    while (!is_stopped_ && !Write(verb, object["kind"], key, object)) continue;
  }

  // A null value removes the field.
  void SetStatus(const char* field, const Json& value) {
    Json task = objects_[kTask];
    task["status"][field] = value;
    if (value.is_null()) task["status"].erase(field);
    Store("update", kTask, task);
  }

  void Start() {
    if (variant_ == "secret") {
      const bool exists = objects_.contains("/secret");
      Json secret = exists ? objects_["/secret"] : NewObject("Secret", "login", {});
      // "other-password" and "first-password", and the short "abc".
      secret["data"] = {{"key", exists ? "b3RoZXItcGFzc3dvcmQ=" : "Zmlyc3QtcGFzc3dvcmQ="},
                        {"pin", "YWJj"}};
      log_.push_back(exists ? "using other-password" : "using first-password");
      // {"a":"inner-password"}
      secret["data"]["json"] = "eyJhIjoiaW5uZXItcGFzc3dvcmQifQ==";
      log_.push_back("logging in with inner-password and abc");
      secret["data"]["host"] = "ZGF0YWJhc2UtcHJpbWFyeQ==";
      Store(exists ? "update" : "create", "/secret", secret);
      if (!objects_.contains("/service"))
        Store("create", "/service", NewObject("Service", "database-primary", {}));
    }
    if (variant_.ends_with("counter")) {
      SetStatus("starts", objects_[kTask].value("/status/starts"_json_pointer, 0) + 1);
    }
    if (variant_ == "sturdy" && HasStatus("phase")) SetStatus("phase", nullptr);
    if (variant_.starts_with("phases")) GoThroughPhases();
    if (variant_ == "tidy" && objects_.contains("/copy"))
      Store("delete", "/copy", Json(objects_["/copy"]));
    if (variant_ == "leaky-edit" && steps_done_ > SeenSteps()) CreateAll("a");
    if (variant_ == "racy" && order_ == 2) CreateAll("a");
    if (variant_ == "noisy") log_.push_back("read " + UniqueId());
    for (char n = '1'; variant_ == "many" && n <= '5'; ++n) {
      if (!objects_.contains({'/', n})) Store("create", {'/', n}, NewObject("ConfigMap", {n}, {}));
    }
    if (variant_ == "heartbeat") {
      WriteRecord write = NewWrite("update", "Lease", NewObject("Lease", "leader", {}));
      write.set_election(true);
      Report(write);
    }
    if (variant_ == "cached" && !objects_.contains(kJob)) {
      const Json pod = NewObject("Pod", "probe", {});
      if (!objects_.contains("/pod")) Store("create", "/pod", pod);
      Store("delete", "/pod", pod);
    }
  }

  void GoThroughPhases() {
    const std::string found = objects_[kTask].value("/status/phase"_json_pointer, "");
    const Json copy = NewObject("ConfigMap", "copy", {});
    if (found.empty()) {
      SetStatus("phase", "Copying");
      Store("create", "/copy", copy);
    }
    if (found == "Copied" && variant_ == "phases-worse") Store("delete", "/copy", copy);
    if (found == "Ready") return;
    if (found != "Copied") SetStatus("phase", "Copied");
    SetStatus("phase", "Ready");
  }

  void CreateAll(const std::string& names, const char* caller = "reconcile") {
    const char* outer = std::exchange(caller_, caller);
    for (const char name : names) Store("create", {'/', name}, NewObject("ConfigMap", {name}, {}));
    caller_ = outer;
  }

  void Recover() {
    if (variant_ == "slow-status" || (variant_ == "unlucky" && seed_ % 2 == 1))
      SetStatus("phase", "Waiting");
    if (HasTwoLeaks() || variant_ == "other-half") CreateAll("ab", "recover");
    if (variant_ == "second-crash" && !HasStatus("phase")) {
      SetStatus("phase", "Adopting");
      SetStatus("phase", nullptr);
    }
  }

  void Reconcile() {
    Json task = objects_[kTask];
    std::string name = variant_ == "renamed" ? "b" : "a";
    const bool is_random = variant_ == "random-name" || variant_ == "secret";
    if (is_random) name += "-" + UniqueId().substr(0, 5);
    if (!objects_.contains("/job/" + name)) {
      Json job = NewObject("Job", name, task["spec"]);
      if (is_random) job["metadata"]["generateName"] = "a-";
      if (variant_ == "random-field") job["spec"]["token"] = UniqueId();
      if (variant_ == "random-choice")
        job["spec"]["zone"] = seed_ % 4 == 3 || actions_.contains("lost-request") ? "b" : "a";
      if (variant_ == "elsewhere") job["metadata"]["namespace"] = "shop";
      if (!Write("create", "Job", "/job/" + name, job) || is_stopped_) return;
    }
    if (variant_ == "status-rejected") Write("update", "Status", kTask, task);
    if (variant_ == "repetitive") {
      Write("update", "Task", kTask, task);
      Write("update", "Task", kTask, task);
    }
    task["status"]["job"] = name;
    Write("update", "Task", kTask, task);
  }

  void RestartJob() {
    while (variant_ == "restarting" && !is_stopped_ &&
           objects_[kJob]["spec"] != objects_[kTask]["spec"]) {
      Json job = objects_[kJob];
      job["spec"] = objects_[kTask]["spec"];
      job["restarted"] = "yes";
      Write("update", "Job", kJob, job);
    }
  }

  void ApplySteps(uint32_t count) {
    for (uint32_t i = 0; i < count; ++i) {
      WriteRecord write = NewWrite("apply", "Task", objects_[kTask]);
      write.set_by(WriteRecord::USER);
      if (variant_ == "misnamed") {
        write.set_verb("delete");
        write.set_name("b");
        write.set_code(404);
      }
      objects_[kTask]["spec"]["command"] = "sleep " + std::to_string(++steps_done_);
      Report(write);
    }
  }

  // Returns whether the controller receives a response.
  bool Write(const std::string& verb, const std::string& kind, const std::string& key,
             const Json& object) {
    if (is_stopped_) return false;
    log_.push_back("about to " + verb + " " + kind);
    WriteRecord write = NewWrite(verb, kind, object);
    for (const char* function : {"apply", caller_}) {
      if (!HasStacks()) break;
      Frame& frame = *write.add_stack();
      frame.set_function(function);
      frame.set_file("main.go");
      frame.set_line(variant_ == "moved-lines" ? 20 : 10);
    }
    if (kind == "Status") write.set_code(404);
    if (variant_ == "invalid-job" && kind == "Job") write.set_code(422);
    if (write.code() != 200) write.set_message("no image");
    Objects after = objects_;
    after[key] = object;
    if (verb == "delete") after.erase(key);
    if (key == kTask) after[key]["spec"] = objects_[kTask]["spec"];  // It writes only the status.
    write.set_changed(write.code() == 200 && after != objects_);
    const Fault* before = injector_.BeforeWrite(write);
    write.set_faulted(Act(before));
    if (write.faulted() &&
        (before->action() == "lost-request" || before->action() == "rejected-write")) {
      Inject(Trigger::WHILE_HELD_UP);
      return false;
    }
    if (write.changed()) objects_ = after;
    write.set_cluster_pending(verb == "create");
    const Fault* later = Report(write);
    return later == nullptr || later->action() != "lost-response";
  }

  WriteRecord NewWrite(const std::string& verb, const std::string& kind, const Json& object) const {
    WriteRecord write;
    write.set_verb(verb);
    write.set_kind(kind);
    write.set_namespace_(object["metadata"].value("namespace", ""));
    write.set_name(object["metadata"].value("name", ""));
    write.set_generate_name(object["metadata"].value("generateName", ""));
    if (verb == "update") write.set_subresource("status");
    write.set_shape(variant_ == "many" ? "*" : ShapeOf(object));
    write.set_code(200);
    write.set_changed(true);
    write.set_step(steps_done_);
    return write;
  }

  // Returns the fault that begins after the write, or null.
  const Fault* Report(WriteRecord write) {
    const Fault* fault = injector_.AfterWrite(write);
    if (fault != nullptr && !Kills(*fault)) write.set_faulted(true);
    if (write.by() == WriteRecord::CONTROLLER) write.set_number(++writes_);
    snapshot_ = Save(objects_, steps_done_);
    write.set_snapshot(snapshot_);
    write.set_ms(now_ms_);
    write.set_log_lines(static_cast<uint32_t>(log_.size()));
    Response response;
    *response.mutable_write() = write;
    Respond(response);
    Act(fault);
    return fault;
  }

  void Converge() {
    Response response;
    Converged& point = *response.mutable_converged();
    if (variant_ == "slow-status" && HasStatus("phase")) {
      point.set_delay_ms(300'000);
      now_ms_ += point.delay_ms();
      SetStatus("phase", nullptr);
    }
    if (is_stopped_) return;
    for (int i = 0; variant_ == "heartbeat" && i < 5; ++i) {
      WriteRecord write = NewWrite("update", "Task", objects_[kTask]);
      write.set_periodic(true);
      Report(write);
    }
    point.set_snapshot(snapshot_);
    point.set_step(steps_done_);
    point.set_writes(injector_.position().writes());
    injector_.CountPoint();
    log_.push_back("idle");
    point.set_log_lines(static_cast<uint32_t>(log_.size()));
    Respond(response);
  }

  const RunRequest& request_;
  FakeInjector injector_;
  const uint64_t seed_;
  const int steps_;
  const std::vector<std::string> expectations_;
  std::string snapshot_;
  Objects objects_;
  const char* caller_ = "reconcile";  // The outer frame of the next write.
  std::vector<std::string> log_;
  int steps_done_ = 0;
  uint32_t writes_ = 0;
  int64_t now_ms_ = 0;
  std::vector<protocol::Start> starts_;
  std::optional<Impact> impact_;
  bool is_old_;

  // These describe the current process.
  std::string variant_, error_;
  std::set<std::string> actions_;  // Of the faults that have begun.
  uint32_t order_ = 0;
  bool is_stopped_ = false, must_retry_ = false;
};

// Returns the initial snapshot.
std::string Open(const OpenRequest& request) {
  std::filesystem::current_path(request.directory());
  std::filesystem::create_directory("logs");
  std::filesystem::create_directory("objects");
  std::filesystem::create_directory("snapshots");
  Response response;
  response.mutable_opened()->set_isolated(request.campaign().processes(0).command(0) !=
                                          "host-network");
  response.mutable_opened()->set_virtual_clock(request.campaign().processes(0).command(0) !=
                                               "real-time");
  Json task = NewObject("Task", "a", {{"command", "true"}});
  task["metadata"]["uid"] = "initial";  // Each sandbox must have the same initial snapshot.
  response.mutable_opened()->set_snapshot(Save({{kTask, task}}, 0));
  Respond(response);
  return response.opened().snapshot();
}

// Like the real sandbox, refuses a campaign whose seed is not that of the first one.
bool AcceptsCampaign(const OpenRequest& request) {
  static const uint32_t first_seed = request.campaign().seed();
  if (request.campaign().seed() == first_seed) return true;
  Response response;
  response.mutable_failed()->set_source(Failure::USED);
  Respond(response);
  return false;
}

void Serve() {
  std::string snapshot;
  int steps = 0;
  std::vector<std::string> expectations;
  for (std::string line; std::getline(std::cin, line);) {
    Request request;
    STOPGAP_CHECK(google::protobuf::util::JsonStringToMessage(line, &request).ok(), line);
    if (request.has_open()) {
      if (!AcceptsCampaign(request.open())) continue;
      steps = 0;
      for (const config::Step& step : request.open().campaign().steps())
        steps += !step.has_expect();
      const auto& expect = request.open().campaign().expect();
      expectations.assign(expect.begin(), expect.end());
      snapshot = Open(request.open());
    }
    if (!request.has_run()) continue;
    if (request.run().without_controller()) {
      Response response;  // Nothing is achieved.
      response.mutable_ended()->set_reason(Ended::FINISHED);
      response.mutable_ended()->add_starts()->set_snapshot(snapshot);
      Respond(response);
      continue;
    }
    FakeRun(request.run(), snapshot, steps, expectations).Execute();
  }
}

}  // namespace
}  // namespace try_::protocol

int main(int argc, char**) {
  STOPGAP_CHECK(argc == 3, "usage: fake_sandbox --directory DIR");
  std::cerr << "started\n";
  try_::protocol::Serve();
}
