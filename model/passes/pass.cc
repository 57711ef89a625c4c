#include "model/passes/pass.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/api/time_fields.h"
#include "lifecycle/migration/reconciler.h"
#include "lifecycle/schema/schema_reconciler.h"
#include "model/passes/check_context.h"
#include "model/passes/objects.h"
#include "sim/actors.h"
#include "sim/kube/informers.h"
#include "sim/state/actor.h"
#include "sim/state/lease_watch.h"
#include "sim/state/names.h"
#include "sim/users/external_edits.h"
#include "sim/users/rejections.h"
#include "sim/users/users.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Where a pass may be left standing: around the steps of a dispatch that cross the boundary, each
// of which relies on what an earlier one wrote or read.
constexpr Write kStandBefore[] = {Write::kApprovalSpent, Write::kDispatchMark, Write::kJobCreated,
                                  Write::kJobRecorded};
constexpr Write kStandAfter = Write::kJobCreated;

// Whether the write leaves a claim that says that it dispatched.
bool IsMarked(const api::Request& request) {
  if (request.key.kind == api::Kind::kPtahSchema) {
    const auto& schema = static_cast<const api::PtahSchema&>(*request.body);
    return schema.status().active_operation().dispatch_started();
  }
  if (request.key.kind != api::Kind::kPtahMigration) return false;
  const auto& migration = static_cast<const api::PtahMigration&>(*request.body);
  return migration.status().active_operation().dispatch_started();
}

// Whether what the resource says of its claim may be another afterwards.
bool ChangesTheClaim(const api::Request& request) {
  if (request.verb != api::Verb::kPatch) return true;
  return std::any_of(
      request.changed.begin(), request.changed.end(),
      [](const api::FieldPath& path) { return path.Touches("status.activeOperation"); });
}

// Whether the write only keeps a realm that was held before: that takes nothing from anybody, and
// is what a pass does that does not know.
bool IsRenewal(const SentWrite& sent) {
  return sent.writes == Write::kLeaseHeld && sent.before != nullptr &&
         sim::EpochOf(sent.before->As<api::Lease>()) == sim::EpochOf(sent.after->As<api::Lease>());
}

// Whether somebody could come between two calls of a pass: another manager, or a person. Where
// nobody can, a pass that waits shows nothing new. A claim that only reads has but the Job to lose,
// and nothing that another manager would do to it.
bool SomebodyMayComeBetween(const sim::World& world, bool mutating) {
  const auto running = std::count_if(world.processes.begin(), world.processes.end(),
                                     [](const sim::Process& process) { return process.running; });
  return (mutating && running > 1) ||
         std::any_of(world.person.begin(), world.person.end(), [&](const auto& act) {
           return act.second > 0 && act.first != sim::act::kPreempt &&
                  (mutating || sim::IsExternalEdit(act.first));
         });
}

// Whether the write is of an operation that changes a database.
bool IsOfMutating(const sim::World& world, const SentWrite& sent) {
  const api::Key& key = sent.request->key;
  const ResourceView resource = ViewOf(sent.after);
  const std::string& job = resource.claim == nullptr ? key.name : resource.claim->job_name();
  const sim::OperationTruth* operation = sim::OperationOfJobName(world, key.namespace_, job);
  return operation == nullptr || operation->mutating;  // The approval is an Apply's.
}

absl::string_view VerbName(api::Verb verb) {
  switch (verb) {
    case api::Verb::kCreate:
      return "create";
    case api::Verb::kUpdate:
      return "update";
    case api::Verb::kPatch:
      return "patch";
    case api::Verb::kDelete:
      return "delete";
  }
  return "";
}

std::string RequestText(const api::Request& request) {
  return absl::StrCat(VerbName(request.verb), " ", api::ShortName(request.key),
                      request.subresource == api::Subresource::kStatus ? " status" : "");
}

// Says in an event who asked.
void SetSource(const api::Site& site, Event& event) {
  if (site.file[0] == '\0') return;
  event.set_source(absl::StrCat(site.file, ":", site.line));
  event.set_function(site.function);
}

std::string EndText(const api::PassResult& result) {
  if (!result.status.ok()) return absl::StrCat("ends with error: ", result.status.message());
  if (!result.requeue_after_ms) return "ends, waits to be woken";
  return absl::StrCat("ends, again after ", *result.requeue_after_ms, " ms");
}

api::Response ErrorResponse(int code, const char* reason, std::string message) {
  api::Response response;
  response.status = api::ToStatus(api::ApiError{code, reason, std::move(message)});
  return response;
}

// In every answer that leaves a write in doubt, so that what a manager writes of it is one state.
constexpr char kInDoubt[] = "request did not complete within the allowed duration";

api::Response TimeoutResponse() { return ErrorResponse(504, api::kTimeout, kInDoubt); }

// A create that is refused before anything is stored: a schema's by a webhook that cannot be
// called, a migration's by a server that sheds load
// (docs/internals/decisions.md#retry-a-rejected-create).
api::Response RefusalOf(const api::Request& request) {
  const auto& owners = static_cast<const api::Job&>(*request.body).metadata().owner_references();
  const bool schema = !owners.empty() && owners[0].kind() == api::KindName(api::Kind::kPtahSchema);
  return schema ? ErrorResponse(500, api::kInternalError,
                                "Internal error occurred: failed calling webhook "
                                "\"controller-writes.operator.ptah.run\": connection refused")
                : ErrorResponse(429, api::kTooManyRequests,
                                "too many requests, please try again later");
}

// The answer that a fate gives instead of the server's.
api::Response ResponseOf(WriteFault write_fault, const api::Request& request) {
  switch (write_fault) {
    case WriteFault::kLands:
    case WriteFault::kForbidden:  // The ban answers.
    case WriteFault::kShed:
      return {};
    case WriteFault::kConflict:
      return ErrorResponse(409, api::kConflict,
                           absl::StrCat("Operation cannot be fulfilled on \"", request.key.name,
                                        "\": the object has been modified"));
    case WriteFault::kFails:
    case WriteFault::kLostStored:
    case WriteFault::kLate:
      return TimeoutResponse();
    case WriteFault::kRefused:
      return RefusalOf(request);
    case WriteFault::kBroke:
      return ErrorResponse(500, api::kInternalError, kInDoubt);
  }
  return {};
}

// Stands between the code of one pass and the world.
class PassEnv final : public api::Env {
 public:
  PassEnv(const sim::ApiServer& server, sim::World& world, PassTrace& trace,
          StepRun<sim::World>* run, PassObserver* observer, const PassRunner::TagOf& tag_of,
          const sim::DigestOptions& digest)
      : server_(server),
        world_(world),
        trace_(trace),
        run_(run),
        observer_(observer),
        tag_of_(tag_of),
        digest_(digest) {}

  // Answers that the pass has had already, and whether it is to be left standing after `calls`.
  void Resume(const sim::PausedPass* paused) {
    if (paused == nullptr) return;
    recorded_ = paused->responses;
    tokens_ = paused->tokens;
    replay_to_ = recorded_.size();
  }
  void PauseAfter(size_t calls) {
    pause_after_ = calls;
    recording_ = true;
  }
  // From now on the run may choose where the pass is left standing.
  void OfferPauses() {
    offers_pauses_ = true;
    recording_ = true;
    pause_after_ = SIZE_MAX;
  }
  // From now on the run may choose reads that go unanswered, and creates that are stored late.
  void OfferFailingReads() { failing_reads_ = true; }
  void CountPauses(uint32_t faults) { pause_faults_ = faults; }
  void OfferLateCreates() { late_creates_ = true; }
  // From now on the run may choose refusals that last.
  void OfferRejections() { rejections_ = true; }
  // Whether an answer was a fault's that this pass met first, and says nothing of the next answer.
  bool transient_write_faults() const { return transient_write_faults_; }
  const std::optional<sim::World>& paused_world() const { return paused_world_; }
  const sim::PausedPass& paused() const { return paused_; }

  api::Response Execute(const api::Call& call) override {
    // Events and the journal tell people something and change nothing: they are no boundary.
    if (const auto* journal = std::get_if<api::JournalCall>(&call.body)) {
      if (trace_.calls < replay_to_) return {};  // Said before the pass was left standing.
      Note([&] {
        Event event;
        event.set_kind(Event::RULE);
        event.set_text(std::string(journal->rule));
        SetSource(call.site, event);
        return event;
      });
      if (observer_ != nullptr) observer_->Followed(journal->rule, trace_);
      return {};
    }
    if (std::holds_alternative<api::EventCall>(call.body)) {
      const auto& told = std::get<api::EventCall>(call.body);
      if (told.warning) trace_.warnings.push_back(told.message);
      Note([&] {
        Event event;
        event.set_text(absl::StrCat("tells ", told.reason, ": ", told.message));
        SetSource(call.site, event);
        return event;
      });
      return {};
    }
    if (recording_ && trace_.calls == pause_after_ && !paused_world_) {
      paused_world_ = world_;
      paused_.responses = recorded_;
      paused_.tokens = tokens_;
    }
    const size_t index = trace_.calls++;
    if (index < replay_to_) {
      if (const auto* request = std::get_if<api::Request>(&call.body)) {
        Remember(*request, recorded_[index]);
      }
      return recorded_[index];
    }
    api::Response response =
        std::visit([&](const auto& body) { return Ask(body, call.site); }, call.body);
    if (recording_) recorded_.push_back(response);
    return response;
  }

 private:
  sim::Process& process() { return world_.processes[trace_.id.process]; }

  // What the trace has to know of a write that was made before the pass was left standing. No pass
  // is left standing after an answer that was a fault's.
  void Remember(const api::Request& request, const api::Response& response) {
    if (IsJobCreate(request)) {
      trace_.create_sent = true;
      trace_.create_stored |= response.status.ok();
    }
    trace_.marked_before |= response.status.ok() && IsMarked(request);
  }

  void Note(EventFn event) {
    if (run_ != nullptr && run_->Describing()) run_->Note(event);
  }

  // Whether a read goes unanswered, where the scenario has that.
  bool Fails(absl::string_view verb, const std::string& what) {
    if (run_ == nullptr || !failing_reads_) return false;
    const uint32_t picked = run_->Choose(2, 1, [&](uint32_t option) {
      return ChoiceText{absl::StrCat(verb, " ", what),
                        option == 0 ? "is answered" : "is not answered"};
    });
    trace_.faulted |= picked != 0;
    transient_write_faults_ |= picked != 0;
    return picked != 0;
  }

  // What a cached read is answered from: a cache is in the process's own memory, so it may be old,
  // but it answers.
  const sim::World& Shown(api::Kind kind) {
    trace_.cached = true;
    trace_.cached_wrongly |= !sim::MayBeCached(kind);
    if (process().cache == nullptr) return world_;
    shown_ = sim::ShownBy(world_, process());
    return shown_;
  }

  // The first read of the Job, and of its Pods where it stands, are for the account. What is asked
  // of them after that is whether its executor may still write
  // (docs/lifecycle/tables.md#may-a-migration-still-write).
  void NoteUnanswered(api::Kind kind) {
    trace_.unanswered = true;
    const bool whether = (kind == api::Kind::kJob && asked_for_job_) ||
                         (kind == api::Kind::kPod && (asked_for_pods_ || !job_stands_));
    trace_.evidence_unanswered |= !whether;
  }

  void NoteDecision(api::Kind kind, const api::AnyStored& stored) {
    if (!api::CreationOrderMatters(kind)) return;
    trace_.decisions.push_back(api::MetaOf(*stored.object).uid());
  }

  api::Response Ask(const api::ReadCall& call, api::Site) {
    if (call.freshness == api::Freshness::kCached) {
      // Of decisions only a list may be old: it says whom to ask.
      trace_.cached_wrongly |= api::CreationOrderMatters(call.key.kind);
      return server_.Read(Shown(call.key.kind), call);
    }
    if (Fails("read", api::ShortName(call.key))) {
      NoteUnanswered(call.key.kind);
      return TimeoutResponse();
    }
    api::Response response = server_.Read(world_, call);
    asked_for_job_ |= call.key.kind == api::Kind::kJob;
    job_stands_ |= call.key.kind == api::Kind::kJob && response.status.ok();
    if (call.key.kind == api::Kind::kJob && response.status.ok()) {
      sim::ObserveJobRead(world_, *world_.Find(call.key));
    }
    if (response.status.ok()) NoteDecision(call.key.kind, response.stored);
    return response;
  }
  api::Response Ask(const api::ListCall& call, api::Site) {
    if (call.freshness == api::Freshness::kCached) {
      return server_.List(Shown(call.kind), call);
    }
    if (Fails("list", std::string(api::KindName(call.kind)))) {
      NoteUnanswered(call.kind);
      return TimeoutResponse();
    }
    asked_for_pods_ |= call.kind == api::Kind::kPod;
    api::Response response = server_.List(world_, call);
    for (const api::AnyStored& one : response.list) NoteDecision(call.kind, one);
    return response;
  }
  api::Response Ask(const api::LogCall& call, api::Site) {
    if (Fails("read the log of", call.pod)) return TimeoutResponse();
    trace_.read_log = true;
    return server_.Log(world_, call);
  }
  api::Response Ask(const api::WallClockCall&, api::Site) {
    api::Response response;
    response.time_ms = world_.now_ms + process().wall_offset_ms;
    return response;
  }
  api::Response Ask(const api::MonotonicClockCall&, api::Site) {
    api::Response response;
    response.time_ms = world_.now_ms - process().started_ms;
    return response;
  }
  api::Response Ask(const api::RandomCall& call, api::Site) {
    api::Response response;
    response.bytes = sim::NextToken(world_, process().name, call.resource, call.purpose, tokens_);
    tokens_.push_back(response.bytes);
    return response;
  }
  api::Response Ask(const api::EventCall&, api::Site) { return {}; }
  api::Response Ask(const api::JournalCall&, api::Site) { return {}; }

  api::Response Ask(const api::Request& request, api::Site site) {
    const WriteFault write_fault = sim::RejectionOf(world_, request) != nullptr
                                       ? WriteFault::kLands
                                       : ChooseWriteFault(request);
    if (write_fault == WriteFault::kForbidden || write_fault == WriteFault::kShed) {
      sim::BeginRejection(world_, request, /*everything=*/write_fault == WriteFault::kShed);
    }
    const sim::PersistentRejection* rejection = sim::RejectionOf(world_, request);
    const bool job_create = IsJobCreate(request);
    if (job_create) trace_.create_sent = true;
    SentWrite sent;
    sent.request = &request;
    sent.write_fault = write_fault;
    sent.site = site;
    const sim::World before = world_;
    const sim::Entry* stored_before = before.Find(request.key);
    sent.before = stored_before == nullptr ? nullptr : stored_before->object;
    api::Response response;
    if (rejection != nullptr) {
      response = sim::ResponseOf(*rejection, request);
      sent.refused = true;
      trace_.faulted = true;
      if (!rejection->everything) trace_.forbidden = api::ApiErrorOf(response.status)->message;
    } else if (write_fault == WriteFault::kLands || write_fault == WriteFault::kLostStored ||
               write_fault == WriteFault::kBroke) {
      response = server_.Write(world_, request);
      const sim::Entry* now = world_.Find(request.key);
      const bool changed = request.subresource != api::Subresource::kStatus ||
                           (now == nullptr ? nullptr : now->object) != sent.before;
      // A server that knows no field of a patch answers OK and changes nothing.
      sent.stored = response.status.ok() && changed;
      sent.refused = !response.status.ok();
    }
    if (write_fault == WriteFault::kLate) LeaveInFlight(request);
    if (rejection == nullptr && write_fault != WriteFault::kLands) {
      trace_.faulted = true;
      transient_write_faults_ = true;
      response = ResponseOf(write_fault, request);
    }
    if (job_create) {
      trace_.create_stored |= sent.stored;
      // Of a name that is taken nobody can say by whose create
      // (docs/lifecycle/tables.md#response-to-a-create).
      const bool exists = api::IsAlreadyExists(response.status);
      trace_.create_refused |= write_fault == WriteFault::kRefused || (sent.refused && !exists);
      trace_.create_ambiguous |=
          exists || (rejection == nullptr && write_fault != WriteFault::kLands &&
                     write_fault != WriteFault::kRefused);
    }
    // As the process is told: an answer that is lost says nothing, whatever it was.
    const bool nothing_stored =
        rejection != nullptr || (sent.refused && write_fault == WriteFault::kLands) ||
        write_fault == WriteFault::kRefused || write_fault == WriteFault::kConflict;
    if (!response.status.ok()) NoteWhoKnows(request, nothing_stored);
    const sim::Entry* stored_after = world_.Find(request.key);
    sent.after = stored_after == nullptr ? nullptr : stored_after->object;
    if (sent.stored) {
      sent.writes = WritesOf(request, sent.before, sent.after,
                             {.created_in_this_pass = trace_.create_stored});
      trace_.writes |= sent.writes;
      trace_.changed_unanswered |= trace_.unanswered && !IsRenewal(sent);
      if (run_ != nullptr) run_->Wrote();
    }
    sent.world_before = &before;
    sent.world_after = &world_;
    NoteWrite(sent, response);
    if (observer_ != nullptr) observer_->Sent(sent, trace_);
    if (write_fault == WriteFault::kLands && sent.stored && run_ != nullptr) {
      const ClaimKind claim = ClaimKindAt(before, world_, trace_.resource);
      OfferStop(before, sent, claim, false);
      OfferStop(world_, sent, claim, true);
      OfferPauseBefore(before, sent);
      OfferPauseAfter(sent, response);
    }
    return response;
  }

  // Who knows that a marked claim never got its Job: whoever was told so of its create, until an
  // answer about the claim leaves open what was stored.
  void NoteWhoKnows(const api::Request& request, bool nothing_stored) {
    if (IsJobCreate(request)) {
      const sim::OperationTruth* operation =
          sim::OperationOfJobName(world_, request.key.namespace_, request.key.name);
      if (operation == nullptr || !operation->mutating) return;
      world_.truth.operations.Edit(operation->id).refused_to =
          nothing_stored && !trace_.create_ambiguous ? process().name : "";
    } else if (request.key == trace_.resource && !nothing_stored && ChangesTheClaim(request)) {
      sim::ForgetRefusals(world_, process().name);
    }
  }

  // Whatever happens meanwhile, admission has let it through.
  void LeaveInFlight(const api::Request& request) {
    const absl::StatusOr<sim::Admitted> admitted = server_.Admit(world_, request);
    if (!admitted.ok()) return;
    world_.in_flight.push_back(
        {.request = admitted->request, .admitted = true, .sender_gone = true});
    sim::CountFlying(world_);
  }

  WriteFault ChooseWriteFault(const api::Request& request) {
    if (run_ == nullptr) return WriteFault::kLands;
    std::vector<WriteFault> write_faults = WriteFaultsOf(request);
    // One at a time: each that nobody decides on would be one more, without an end.
    if (late_creates_ && IsJobCreate(request) && world_.in_flight.empty()) {
      write_faults.push_back(WriteFault::kLate);
    }
    if (rejections_)
      write_faults.insert(write_faults.end(), {WriteFault::kForbidden, WriteFault::kShed});
    const uint32_t picked =
        run_->Choose(static_cast<uint32_t>(write_faults.size()), 1, [&](uint32_t option) {
          return ChoiceText{RequestText(request),
                            std::string(WriteFaultName(write_faults[option]))};
        });
    return write_faults[picked];
  }

  void OfferStop(const sim::World& world, const SentWrite& sent, ClaimKind claim, bool after) {
    const uint32_t tag =
        tag_of_ ? tag_of_({trace_.id.process, trace_.resource, sent.writes, after, claim}) : 0;
    run_->CrashPoint(
        {.faults = 1, .tag = tag}, [&] { return Stopped(world, trace_.id.process, digest_); },
        [&] {
          return absl::StrCat("stop ", after ? "after " : "before ", WriteNames(sent.writes), " ",
                              api::ShortName(sent.request->key));
        });
  }

  void OfferPauseBefore(const sim::World& before, const SentWrite& sent) {
    const bool stands = std::any_of(std::begin(kStandBefore), std::end(kStandBefore),
                                    [&](Write write) { return sent.writes.Has(write); });
    if (stands) OfferPause(before, sent, "before ", recorded_);
  }

  void OfferPauseAfter(const SentWrite& sent, const api::Response& response) {
    if (!sent.writes.Has(kStandAfter)) return;
    std::vector<api::Response> responses = recorded_;
    responses.push_back(response);
    OfferPause(world_, sent, "after ", std::move(responses));
  }

  // A pass that stands is over for this run: whatever the code does from here on is heard by
  // nobody, and what it leaves is thrown away.
  void OfferPause(const sim::World& world, const SentWrite& sent, absl::string_view side,
                  std::vector<api::Response> responses) {
    if (!offers_pauses_ || run_ == nullptr || trace_.faulted) return;
    if (!SomebodyMayComeBetween(world, IsOfMutating(world_, sent))) return;
    const uint32_t stands = run_->Choose(2, pause_faults_, [&](uint32_t option) {
      return ChoiceText{
          absl::StrCat(side, WriteNames(sent.writes), " ", api::ShortName(sent.request->key)),
          option == 0 ? "goes on" : "is left standing"};
    });
    if (stands == 0) return;
    paused_world_ = world;
    --paused_world_->person.Edit(sim::act::kPreempt);
    paused_.responses = std::move(responses);
    paused_.tokens = tokens_;
    run_ = nullptr;
    observer_ = nullptr;
  }

  void NoteWrite(const SentWrite& sent, const api::Response& response) {
    Note([&] {
      Event event;
      event.set_kind(Event::REQUEST);
      event.set_text(RequestText(*sent.request));
      if (sent.stored) {
        event.set_does(WhatItDoes(sent.writes, sent.before, sent.after));
        for (const Write write : AllWrites()) {
          if (sent.writes.Has(write)) event.add_writes(std::string(InfoOf(write).name));
        }
        if (event.writes().empty()) event.add_writes(WriteNames({}));
        if (sent.before != nullptr && sent.after != nullptr) {
          for (const std::string& change :
               api::DescribeChange(*sent.before->message, *sent.after->message)) {
            event.add_changes(change);
          }
        }
      }
      if (!response.status.ok()) event.set_response(std::string(response.status.message()));
      SetSource(sent.site, event);
      return event;
    });
  }

  const sim::ApiServer& server_;
  sim::World& world_;
  PassTrace& trace_;
  StepRun<sim::World>* run_;
  PassObserver* observer_;
  const PassRunner::TagOf& tag_of_;
  const sim::DigestOptions digest_;

  std::vector<api::Response> recorded_;
  std::vector<std::string> tokens_;
  size_t replay_to_ = 0;
  bool recording_ = false;
  bool offers_pauses_ = false;
  bool failing_reads_ = false;
  uint32_t pause_faults_ = 0;
  bool late_creates_ = false;
  bool rejections_ = false;
  bool transient_write_faults_ = false;
  bool asked_for_job_ = false;   // And was answered,
  bool job_stands_ = false;      // with a Job;
  bool asked_for_pods_ = false;  // the same of Pods.
  sim::World shown_;             // While a cached read is answered from caches that lag.
  size_t pause_after_ = 0;
  std::optional<sim::World> paused_world_;
  sim::PausedPass paused_;
};

// Lets everything through but the journal, which it drops.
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

std::unique_ptr<api::Reconciler> MakeReconciler(const api::Key& resource, api::Client& client,
                                                api::Memory& memory,
                                                const api::Configuration& configuration,
                                                const api::Timing& timing,
                                                const lifecycle::dispatch::Design& design) {
  if (resource.kind == api::Kind::kPtahSchema) {
    return std::make_unique<lifecycle::schema::SchemaReconciler>(client, memory, configuration,
                                                                 timing, design);
  }
  STOPGAP_CHECK(resource.kind == api::Kind::kPtahMigration, "no controller for this kind");
  return std::make_unique<lifecycle::migration::MigrationReconciler>(client, memory, configuration,
                                                                     timing, design);
}

// Requeues up to this are polls: the pass looks again at something that may not have changed.
constexpr int64_t kPollMaxMs = 60'000;

// When the resource is due after a pass that answered `result`; `now` is what the pass left, and
// `harmed` says that an answer was that of a fault.
//
// A poll, or an error, is retried after a few seconds, which a watch or a resync may always cut
// short. So it is due at once: otherwise each fault that makes a pass look again would bring every
// deadline nearer by that time, in states without an end. A pass that left everything as it was
// would do so again, and waits (docs/internals/design.md#a-requeue-is-a-lower-bound). What a fault
// answered says nothing of the next answer.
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

}  // namespace

absl::string_view WriteFaultName(WriteFault write_fault) {
  switch (write_fault) {
    case WriteFault::kLands:
      return "lands";
    case WriteFault::kConflict:
      return "conflict";
    case WriteFault::kFails:
      return "answer lost, not stored";
    case WriteFault::kLostStored:
      return "answer lost, stored";
    case WriteFault::kRefused:
      return "refused before storage";
    case WriteFault::kBroke:
      return "server error, stored";
    case WriteFault::kLate:
      return "answer lost, still in flight";
    case WriteFault::kForbidden:
      return "refused from now on";
    case WriteFault::kShed:
      return "refused, as every write from now on";
  }
  return "";
}

std::vector<WriteFault> WriteFaultsOf(const api::Request& request) {
  if (IsJobCreate(request)) {
    return {WriteFault::kLands, WriteFault::kRefused, WriteFault::kFails, WriteFault::kLostStored,
            WriteFault::kBroke};
  }
  if (request.verb == api::Verb::kCreate) {
    return {WriteFault::kLands, WriteFault::kFails, WriteFault::kLostStored};
  }
  return {WriteFault::kLands, WriteFault::kConflict, WriteFault::kFails, WriteFault::kLostStored};
}

sim::World PassRunner::Run(const sim::World& world, PassId id, bool probe, StepRun<sim::World>* run,
                           PassObserver* observer) const {
  sim::World end = world;
  sim::Process& process = end.processes[id.process];
  sim::Work& work = process.work[id.work];
  PassTrace trace;
  trace.id = id;
  trace.resource = work.resource;
  trace.due =
      sim::IsDue(world, world.processes[id.process], world.processes[id.process].work[id.work]);
  trace.probe = probe;
  trace.start = &world;
  trace.resumed = work.paused != nullptr;
  const std::shared_ptr<const sim::PausedPass> paused = std::move(work.paused);
  work.paused = nullptr;
  if (paused == nullptr) work.due = sim::Due{.when = sim::Due::When::kNever};

  PassEnv env(server_, end, trace, run, observer, tag_of, digest_);
  env.Resume(paused.get());
  if (run != nullptr && sim::PersonHasLeft(world, sim::act::kPreempt) > 0) env.OfferPauses();
  if (failing_reads_) env.OfferFailingReads();
  env.CountPauses(pause_faults_);
  if (late_creates_) env.OfferLateCreates();
  if (rejections_) env.OfferRejections();
  const PassMemo::Code code = [&](api::Env& way_out, api::Memory& memory) {
    SilentEnv silent(way_out);
    api::Client client(journal_ ? way_out : silent, process.configuration->user);
    return MakeReconciler(trace.resource, client, memory, *process.configuration, timing_, design_)
        ->Reconcile(trace.resource.namespace_, trace.resource.name);
  };
  // What is told in words, and a pass that was left standing, is always real code.
  const bool told = run != nullptr && run->Describing();
  PassEnd ended;
  if (memo_ != nullptr && paused == nullptr && !told) {
    ended = memo_->Run({trace.resource, *process.configuration, process.memory}, env, code);
  } else {
    api::Memory memory = *process.memory;
    ended.result = code(env, memory);
    ended.memory = sim::Cow<api::Memory>(std::move(memory));
  }
  if (env.paused_world()) return Standing(*env.paused_world(), id, env.paused());
  const api::PassResult& result = ended.result;
  if (!(process.memory == ended.memory)) process.memory = ended.memory;
  // A pass that only hands back a realm (release-what-is-owed-first, release-what-is-owed-first)
  // looks at nothing else.
  const sim::Entry* began = world.Find(trace.resource);
  if (!trace.faulted && (began == nullptr || ViewOf(began->object).release == nullptr)) {
    end.truth.copy_tampered = false;
  }
  // What a pass that stood had read may be old, so one that fails is tried again.
  const bool again = env.transient_write_faults() || (trace.resumed && !result.status.ok());
  work.due = NextDue(world, end, work.due, result, again);
  if (run != nullptr && run->Describing()) {
    run->Note([&] {
      Event event;
      event.set_kind(Event::END);
      event.set_text(EndText(result));
      return event;
    });
  }
  if (observer != nullptr) observer->Ended(result, trace, end);
  sim::EndStep(end, digest_);
  return end;
}

std::optional<sim::World> PassRunner::PauseAfter(const sim::World& world, PassId id,
                                                 size_t calls) const {
  sim::World scratch = world;
  sim::Process& process = scratch.processes[id.process];
  sim::Work& work = process.work[id.work];
  PassTrace trace;
  trace.id = id;
  trace.resource = work.resource;
  trace.start = &world;
  const std::shared_ptr<const sim::PausedPass> paused = std::move(work.paused);
  work.paused = nullptr;
  work.due = sim::Due{.when = sim::Due::When::kNever};

  PassEnv env(server_, scratch, trace, nullptr, nullptr, tag_of, digest_);
  env.Resume(paused.get());
  env.PauseAfter(calls);
  api::Client client(env, process.configuration->user);
  api::Memory memory = *process.memory;
  MakeReconciler(work.resource, client, memory, *process.configuration, timing_, design_)
      ->Reconcile(trace.resource.namespace_, trace.resource.name);
  if (!env.paused_world()) return std::nullopt;
  return Standing(*env.paused_world(), id, env.paused());
}

sim::World PassRunner::Standing(sim::World world, PassId id, sim::PausedPass paused) const {
  world.processes[id.process].work[id.work].paused =
      std::make_shared<const sim::PausedPass>(std::move(paused));
  sim::EndStep(world, digest_);
  return world;
}

sim::World Stopped(const sim::World& world, size_t index, const sim::DigestOptions& digest) {
  sim::World stopped = world;
  sim::Process& process = stopped.processes[index];
  process.memory = {};
  process.cache = nullptr;
  sim::ForgetRefusals(stopped, process.name);
  process.started_ms = stopped.now_ms;
  for (sim::Work& work : process.work) {
    work.due = sim::Due{.when = sim::Due::When::kNow};
    work.paused = nullptr;
  }
  sim::EndStep(stopped, digest);
  return stopped;
}

}  // namespace model
