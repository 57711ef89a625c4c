#include "model/passes/pass.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/client.h"
#include "lifecycle/dispatch/context.h"
#include "model/catalog/objects.h"
#include "model/passes/check_context.h"
#include "model/passes/operator_calls.h"
#include "model/passes/paused.h"
#include "model/passes/permissions.h"
#include "model/passes/recorder.h"
#include "sim/actors.h"
#include "sim/kube/informers.h"
#include "sim/state/actor.h"
#include "sim/state/names.h"
#include "sim/users/rejections.h"
#include "sim/users/users.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether the request may change the resource's claim.
bool ChangesTheClaim(const api::Request& request) {
  if (request.verb != api::Verb::kPatch) return true;
  return std::any_of(
      request.changed.begin(), request.changed.end(),
      [](const api::FieldPath& path) { return path.Touches("status.activeOperation"); });
}

// Updates the ground truth about which process knows that a marked claim has no Job. A process
// learns this from a rejected create, and can no longer rely on it after an ambiguous write to the
// claim.
void TrackKnownRefusal(const SentWrite& sent, const std::string& process, sim::World& world) {
  if (sent.response.status.ok()) return;
  const api::Request& request = sent.request;
  // From the controller's point of view: a lost response proves nothing.
  const bool nothing_stored =
      sent.rejection != WriteFault::kNone || (sent.refused && sent.fault == WriteFault::kNone) ||
      sent.fault == WriteFault::kRefused || sent.fault == WriteFault::kConflict;
  if (IsJobCreate(request)) {
    const sim::OperationTruth* operation =
        sim::OperationOfJobName(world, request.key.namespace_, request.key.name);
    if (operation == nullptr || !operation->mutating) return;
    world.truth.operations.Edit(operation->id).refused_to =
        nothing_stored && !sent.trace.create_ambiguous ? process : "";
  } else if (request.key == sent.trace.resource && !nothing_stored && ChangesTheClaim(request)) {
    sim::ForgetRefusals(world, process, request.key);
  }
}

using Segments = std::vector<std::shared_ptr<const PassSegment>>;

// The state needed to pause a pass and to resume it.
struct PauseState {
  bool enabled = false;               // The pass may pause, so its responses must be saved.
  std::optional<size_t> after_calls;  // Forces a pause after this many calls.
  sim::PausedPass history;            // Responses and random tokens so far. Replayed when resuming.
  std::optional<sim::World> world;    // Set when the pass pauses.
};

// Executes the calls of one pass against a world.
class PassEnv final : public api::Env {
 public:
  PassEnv(const sim::ApiServer& server, sim::World& world, PassId id, FaultInjector& faults,
          PassRecorder& recorder, PauseState& pause)
      : server_(server),
        world_(world),
        id_(id),
        faults_(faults),
        recorder_(recorder),
        pause_(pause) {}

  api::Response Execute(const api::Call& call) override {
    if (absl::Status denial = Authorize(call.body, *process().configuration); !denial.ok()) {
      recorder_.AddDenial(denial.message(), call.site);
      api::Response response;
      response.status = std::move(denial);
      return response;
    }
    const auto handle = [&](const auto& body) { return Handle(body, call.site); };
    // Events, counters and log lines do not change the world, so they are not saved.
    if (std::holds_alternative<api::JournalCall>(call.body) ||
        std::holds_alternative<api::CountCall>(call.body) ||
        std::holds_alternative<api::EventCall>(call.body)) {
      return std::visit(handle, call.body);
    }
    if (pause_.after_calls == calls_) Pause(world_, pause_.history, recorder_.record().trace);
    if (IsReplaying()) {
      const api::Response& saved = pause_.history.responses[calls_++];
      if (const auto* request = std::get_if<api::Request>(&call.body)) {
        recorder_.AddReplayedWrite(*request, saved);
      }
      const bool is_clock = std::holds_alternative<api::WallClockCall>(call.body);
      if (is_clock && saved.time_ms != WallMs()) recorder_.AddStaleClockRead();
      return saved;
    }
    // A pause before the first call of this step would be the same as a later step.
    if (pause_.enabled && has_called_ && faults_.ChoosePauseBefore(call)) {
      Pause(world_, pause_.history, recorder_.record().trace);
      --pause_.world->person.Edit(sim::Act::kPreempt);
    }
    has_called_ = true;
    api::Response response = std::visit(handle, call.body);
    ++calls_;
    if (pause_.enabled) pause_.history.responses.push_back(response);
    return response;
  }

 private:
  const sim::Process& process() const { return world_.processes[id_.process]; }
  int64_t WallMs() const { return world_.now_ms + process().wall_offset_ms; }
  bool IsReplaying() const { return calls_ < pause_.history.responses.size(); }

  // Cached reads may be stale, but never fail.
  api::Response Handle(const api::ReadCall& call, api::Site site) {
    const bool direct = call.freshness == api::Freshness::kDirect;
    const auto label = [&] { return "read " + api::ShortName(call.key); };
    if (const auto failure = direct ? faults_.ChooseReadFailure(label) : std::nullopt) {
      recorder_.AddFailedRead(call.key.kind, site);
      return *failure;
    }
    api::Response response = direct || process().cache == nullptr
                                 ? server_.Read(world_, call)
                                 : server_.Read(sim::ShownBy(world_, process()), call);
    if (direct && call.key.kind == api::Kind::kJob && response.status.ok()) {
      sim::ObserveJobRead(world_, *world_.Find(call.key));
      snapshot_ = nullptr;
    }
    recorder_.AddRead(call, response, site);
    return response;
  }
  api::Response Handle(const api::ListCall& call, api::Site site) {
    const bool direct = call.freshness == api::Freshness::kDirect;
    const auto label = [&] { return absl::StrCat("list ", api::KindName(call.kind)); };
    if (const auto failure = direct ? faults_.ChooseReadFailure(label) : std::nullopt) {
      recorder_.AddFailedRead(call.kind, site);
      return *failure;
    }
    api::Response response = direct || process().cache == nullptr
                                 ? server_.List(world_, call)
                                 : server_.List(sim::ShownBy(world_, process()), call);
    recorder_.AddList(call, response, site);
    return response;
  }
  api::Response Handle(const api::LogCall& call, api::Site) {
    const auto failure = faults_.ChooseReadFailure([&] { return "read the log of " + call.pod; });
    recorder_.AddLogRead(call, failure.has_value());
    return failure ? *failure : server_.Log(world_, call);
  }
  api::Response Handle(const api::WallClockCall&, api::Site) {
    api::Response response;
    response.time_ms = WallMs();
    return response;
  }
  api::Response Handle(const api::MonotonicClockCall&, api::Site) {
    api::Response response;
    response.time_ms = world_.now_ms - process().started_ms;
    if (pause_.enabled) pause_.history.monotonic_readings.push_back(calls_);
    return response;
  }
  api::Response Handle(const api::RandomCall& call, api::Site) {
    api::Response response;
    response.bytes =
        sim::NextToken(world_, process().name, call.resource, call.purpose, pause_.history.tokens);
    pause_.history.tokens.push_back(response.bytes);
    return response;
  }
  api::Response Handle(const api::EventCall& call, api::Site site) {
    recorder_.AddEvent(call, site);
    return {};
  }
  api::Response Handle(const api::CountCall& call, api::Site) {
    if (!IsReplaying()) recorder_.AddCount(call);
    return {};
  }

  api::Response Handle(const api::JournalCall& call, api::Site site) {
    if (!IsReplaying()) recorder_.AddRule(call, site);
    return {};
  }

  api::Response Handle(const api::Request& request, api::Site site) {
    SentWrite write;
    write.request = request;
    faults_.ChooseWriteFault(world_, write);
    if (write.fault == WriteFault::kForbidden || write.fault == WriteFault::kThrottled) {
      sim::BeginRejection(world_, request, /*everything=*/write.fault == WriteFault::kThrottled,
                          write.refusal);
      snapshot_ = nullptr;
    }
    write.world_before =
        snapshot_ ? std::move(snapshot_) : std::make_shared<const sim::World>(world_);
    ExecuteWrite(server_, world_, write);
    if (pause_.world) return write.response;

    const PassTrace trace_before = pause_.enabled ? recorder_.record().trace : PassTrace();
    SentWrite& sent = recorder_.AddWrite(std::move(write), site);
    TrackKnownRefusal(sent, process().name, world_);
    sent.world_after = snapshot_ = std::make_shared<const sim::World>(world_);
    if (sent.stored && sent.fault == WriteFault::kNone) {
      faults_.OfferCrashes(sent);
      if (pause_.enabled) OfferPause(sent, trace_before);
    }
    return sent.response;
  }

  void OfferPause(const SentWrite& sent, const PassTrace& trace_before) {
    const PausePoint point = faults_.ChoosePause(sent);
    if (point == PausePoint::kNone) return;
    const bool after = point == PausePoint::kAfterWrite;
    sim::PausedPass history = pause_.history;
    if (after) {
      history.responses.push_back(sent.response);
      Pause(*sent.world_after, std::move(history), sent.trace);
    } else {
      Pause(*sent.world_before, std::move(history), trace_before).writes.pop_back();
    }
    --pause_.world->person.Edit(sim::Act::kPreempt);
  }

  // Reconcile cannot be interrupted. It runs to its end, and its remaining effects are discarded.
  // Returns the record that is kept for the resumed pass.
  PassRecord& Pause(const sim::World& world, sim::PausedPass history, const PassTrace& trace) {
    auto segment = std::make_shared<PassSegment>(PassSegment{*trace.start, recorder_.record()});
    PassRecord& kept = segment->record;
    kept.end = world;
    kept.trace = trace;
    kept.trace.start = &segment->start;
    for (SentWrite& write : kept.writes) write.trace.start = &segment->start;
    Segments segments = std::exchange(kept.earlier, {});
    segments.push_back(segment);
    history.progress = std::move(segments);

    pause_.world = world;
    pause_.world->processes[id_.process].work[id_.work].paused =
        std::make_shared<const sim::PausedPass>(std::move(history));
    recorder_.Detach();
    return kept;
  }

  const sim::ApiServer& server_;
  sim::World& world_;
  const PassId id_;
  FaultInjector& faults_;
  PassRecorder& recorder_;
  PauseState& pause_;
  size_t calls_ = 0;
  bool has_called_ = false;  // Replayed calls do not count.
  // A copy of `world_` shared by consecutive writes. Must be reset whenever `world_` changes.
  std::shared_ptr<const sim::World> snapshot_;
};

// Forwards every call except log lines.
class SilentEnv final : public api::Env {
 public:
  explicit SilentEnv(api::Env& env) : env_(env) {}
  api::Response Execute(const api::Call& call) override {
    if (std::holds_alternative<api::JournalCall>(call.body)) return {};
    return env_.Execute(call);
  }

 private:
  api::Env& env_;
};

// Returns when the resource is next due after a pass that returned `result`. `now` is its due time
// at the end of the pass; `faulted` means that a retry may get different responses.
//
// A watch event or resync can always shorten the delay of a poll or an error retry, so these are
// due immediately. Advancing the clock instead would create new states for every retry. A pass that
// changed nothing would do the same again, so it waits for the world to change
// (docs/internals/design.md#a-requeue-is-a-lower-bound).
sim::Due NextDue(const sim::World& before, const sim::World& after, const sim::Due& now,
                 const api::PassResult& result, bool faulted) {
  // A watch fired while the pass ran: it runs again at once.
  if (now.when == sim::Due::When::kNow) return now;
  if (result.status.ok()) {
    if (!result.requeue_after_ms) return {.when = sim::Due::When::kNever};
    const int64_t after_ms = *result.requeue_after_ms;
    if (after_ms == 0) return {.when = sim::Due::When::kNow};
    if (after_ms > kPollMaxMs) {
      return {.when = sim::Due::When::kAt, .at_ms = after.now_ms + after_ms};
    }
  }
  const base::Hash128 left = sim::ContentDigest(after);
  if (faulted || left != sim::ContentDigest(before)) return {.when = sim::Due::When::kNow};
  return {.when = sim::Due::When::kParked, .seen = left};
}

// A sender that has given up gets no reply.
void SendReply(sim::Reply reply, FaultInjector& faults, PassRecord& record) {
  sim::Exchange* exchange = sim::ExchangeAwaiting(record.end, *record.trace.request);
  if (exchange == nullptr) return;
  if (faults.ChooseLostReply()) {
    record.trace.faulted = record.trace.lost_reply = true;
  } else {
    exchange->reply = reply;
  }
}

}  // namespace

api::PassResult Controller::Run(api::Env& env, api::Memory& memory) const {
  api::Client client(env, configuration.user);
  return entry.run({client, memory, configuration, timing, design}, input);
}

[[gnu::weak]] api::PassResult CallController(const Controller& controller, api::Env& env,
                                             api::Memory& memory) {
  return controller.Run(env, memory);
}

PassRecord PassRunner::Execute(const sim::World& world, PassId id, engine::StepRun<sim::World>* run,
                               std::optional<size_t> pause_after) const {
  PassRecord record;
  record.end = world;
  sim::Process& process = record.end.processes[id.process];
  sim::Work& work = process.work[id.work];
  PassTrace& trace = record.trace;
  trace.id = id;
  trace.concessions = &concessions_;
  trace.timing = &timing_;
  trace.runner = this;
  trace.resource = work.resource;
  trace.start = &world;
  trace.entry = work.entry;
  trace.resumed = work.paused != nullptr;
  if (work.AwaitsRequests()) {
    if (!trace.resumed) work.request = sim::RequestFor(world, work);
    trace.request = work.request;
    if (trace.request == nullptr) {  // Some checks run every entry point, due or not.
      record.result = api::PassResult::Done();
      return record;
    }
  }

  PauseState pause;
  pause.enabled = pause_after || (run != nullptr && world.person.Left(sim::Act::kPreempt) > 0);
  pause.after_calls = pause_after;
  if (trace.resumed) {
    pause.history = *std::exchange(work.paused, nullptr);
  } else {
    work.due = sim::Due{.when = sim::Due::When::kNever};
  }

  const bool is_followed = world.truth.replanning != sim::Replanning::kNotFollowed;
  FaultInjector faults(is_followed ? nullptr : run, faults_, tag_of, digest_);
  PassRecorder recorder(record, run);
  if (trace.resumed) {
    record.earlier = std::any_cast<const Segments&>(pause.history.progress);
    recorder.Resume(record.earlier.back()->record.trace);
  }
  PassEnv env(server_, record.end, id, faults, recorder, pause);
  const PassMemo::Code code = [&](api::Env& target, api::Memory& memory) {
    SilentEnv silent(target);
    const api::Input input = trace.request ? trace.request->input : api::Input{trace.resource};
    return CallController({*trace.entry, input, *process.configuration, timing_, design_},
                          journal_ ? target : silent, memory);
  };
  // Replays and resumed passes always run the real controller.
  const bool describing = run != nullptr && run->Describing();
  PassEnd ended;
  if (memo_ != nullptr && !trace.resumed && !pause_after && !describing) {
    ended = memo_->Run({trace.resource, *process.configuration, process.MemoryOf(trace.id.work),
                        trace.entry, trace.request ? trace.request->digest : base::Hash128()},
                       env, code);
  } else {
    api::Memory memory = *process.MemoryOf(trace.id.work);
    ended.result = code(env, memory);
    ended.memory = sim::Cow<api::Memory>(std::move(memory));
  }
  if (pause.world) {
    record.end = *std::move(pause.world);
    return record;
  }

  if (!(process.MemoryOf(trace.id.work) == ended.memory))
    process.MemoryOf(trace.id.work) = ended.memory;
  // The pass has had its chance to repair a tampered copy, unless it met a fault or only released a
  // Lease (release-what-is-owed-first).
  const sim::Entry* began = world.Find(trace.resource);
  const bool had_its_chance = trace.Reconciles() && !trace.faulted && !trace.resumed &&
                              ended.result.status.ok() && began != nullptr &&
                              ViewOf(began->object).release == nullptr;
  if (had_its_chance)
    std::erase(record.end.truth.tampered_copies, ViewOf(began->object).meta->uid());
  // A resumed pass may have decided on stale reads, so its next poll need not do the same.
  const bool retry = faults.injected_transient_fault() || trace.resumed;
  const sim::Reply reply = trace.request ? sim::ReplyOf(ended.result.status) : sim::Reply::kNone;
  if (reply == sim::Reply::kNone) {
    work.due = NextDue(world, record.end, work.due, ended.result, retry);
  } else {
    work.due = sim::Due{.when = sim::Due::When::kNow};  // For the next request.
    SendReply(reply, faults, record);
  }
  work.request = nullptr;
  recorder.SetResult(std::move(ended.result));
  return record;
}

PassRecord PassRunner::Record(const sim::World& world, PassId id,
                              engine::StepRun<sim::World>* run) const {
  return Execute(world, id, run, std::nullopt);
}

sim::World PassRunner::NextState(PassRecord record) const {
  record.end.processes[record.trace.id.process].is_down = false;
  sim::EndStep(record.end, digest_);
  return std::move(record.end);
}

std::optional<sim::World> PassRunner::PauseAfter(const sim::World& world, PassId id,
                                                 size_t calls) const {
  PassRecord record = Execute(world, id, nullptr, calls);
  if (record.result) return std::nullopt;
  return NextState(std::move(record));
}

}  // namespace model
