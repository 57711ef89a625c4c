#include "model/passes/faults.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/errors.h"
#include "model/catalog/objects.h"
#include "model/passes/check_context.h"
#include "sim/actors.h"
#include "sim/apiserver/refusals.h"
#include "sim/state/actor.h"
#include "sim/users/external_edits.h"
#include "sim/users/rejections.h"
#include "sim/users/users.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// A pass may pause around the dispatch steps that rely on an earlier step's read or write.
constexpr Write kPauseBefore[] = {Write::kApprovalSpent, Write::kDispatchMark, Write::kJobCreated,
                                  Write::kJobRecorded};
constexpr Write kPauseAfter = Write::kJobCreated;

// Whether another manager or a user could act during a pause. If not, pausing reaches no new state.
// Only external edits and deletion can affect a read-only operation.
bool HasConcurrentActor(const sim::World& world, bool mutating) {
  const auto running = std::count_if(world.processes.begin(), world.processes.end(),
                                     [](const sim::Process& process) { return process.running; });
  return (mutating && running > 1) ||
         std::any_of(world.person.begin(), world.person.end(), [&](const auto& act) {
           return act.second > 0 && act.first.act != sim::Act::kPreempt &&
                  (mutating || act.first.act == sim::Act::kDelete ||
                   sim::GroupOf(act.first.act) == sim::ActGroup::kExternalEdit);
         });
}

// Whether the write belongs to an operation that changes a database.
bool IsForMutatingOperation(const sim::World& world, const SentWrite& sent) {
  const api::Key& key = sent.request.key;
  const ResourceView resource = ViewOf(sent.after);
  const std::string& job = resource.claim == nullptr ? key.name : resource.claim->job_name();
  const sim::OperationTruth* operation = sim::OperationOfJobName(world, key.namespace_, job);
  return operation == nullptr || operation->mutating;  // Only an Apply spends an approval.
}

api::Response ErrorResponse(int code, const char* reason, std::string message) {
  api::Response response;
  response.status = api::ToStatus(api::ApiError{code, reason, std::move(message)});
  return response;
}

// All ambiguous responses share one message, so copying it into a status creates no extra states.
constexpr char kTimeoutMessage[] = "request did not complete within the allowed duration";

struct Answer {
  const char* name;
  int code;
  const char* reason;
};

// The answers to a write that may have been stored.
constexpr Answer kUnclearAnswers[] = {{"times out", 504, api::kTimeout},
                                      {"loses its connection", 0, ""},
                                      {"gets a 500", 500, api::kInternalError},
                                      {"gets a proxy's 429", 429, ""},
                                      {"gets a proxy's 503", 503, ""}};

// The answers to a read that say nothing about the object.
constexpr Answer kReadFailures[] = {
    {"times out", 504, api::kTimeout},     {"is not sent", 0, api::kNotSent},
    {"gets a 403", 403, api::kForbidden},  {"gets a proxy's 404", 404, ""},
    {"gets a 429", 429, api::kRetryLater}, {"gets a 500", 500, api::kInternalError}};

api::Response ResponseWith(const Answer& answer) {
  return ErrorResponse(answer.code, answer.reason, kTimeoutMessage);
}

// Rejects a Job create before storage: with an unreachable webhook for a schema, and with
// throttling for a migration (docs/lifecycle/overview.md#retry-a-rejected-create).
uint8_t RefusalOfJob(const api::Request& request) {
  const auto& owners = static_cast<const api::Job&>(*request.body).metadata().owner_references();
  const bool schema = !owners.empty() && owners[0].kind() == api::KindName(api::Kind::kPtahSchema);
  return sim::RefusalNamed(schema ? "webhook-down" : "throttled");
}

// Returns the answer for a fault that names none.
uint8_t UsualRefusal(WriteFault fault, const api::Request& request) {
  if (fault == WriteFault::kRefused) return RefusalOfJob(request);
  if (fault == WriteFault::kForbidden) return sim::RefusalNamed("rbac");
  return fault == WriteFault::kThrottled ? sim::RefusalNamed("throttled") : 0;
}

// Returns the response that replaces the server's.
api::Response ResponseOf(const SentWrite& sent) {
  const api::Request& request = sent.request;
  switch (sent.fault) {
    case WriteFault::kNone:
    case WriteFault::kForbidden:
    case WriteFault::kThrottled:
      return {};
    case WriteFault::kConflict:
      return ErrorResponse(409, api::kConflict,
                           absl::StrCat("Operation cannot be fulfilled on \"", request.key.name,
                                        "\": the object has been modified"));
    case WriteFault::kLostNotStored:
    case WriteFault::kLostStored:
    case WriteFault::kLate:
      return ResponseWith(kUnclearAnswers[sent.unclear_answer]);
    case WriteFault::kRefused: {
      api::Response response;
      response.status = sim::RefusalError(sent.refusal, request);
      return response;
    }
    case WriteFault::kErrorStored:
      return ErrorResponse(500, api::kInternalError, kTimeoutMessage);
  }
  return {};
}

// Admits the request now. A later simulation step stores or drops it.
void LeaveInFlight(const sim::ApiServer& server, sim::World& world, const api::Request& request) {
  const absl::StatusOr<sim::Admitted> admitted = server.Admit(world, request);
  if (!admitted.ok()) return;
  world.in_flight.push_back({.request = admitted->request, .admitted = true, .sender_gone = true});
  sim::CountInFlightCreates(world);
}

sim::Handle StoredAt(const sim::World& world, const api::Key& key) {
  const sim::Entry* entry = world.Find(key);
  return entry == nullptr ? nullptr : entry->object;
}

}  // namespace

absl::string_view WriteFaultName(WriteFault write_fault) {
  switch (write_fault) {
    case WriteFault::kNone:
      return "no fault";
    case WriteFault::kConflict:
      return "conflict";
    case WriteFault::kLostNotStored:
      return "response lost, not stored";
    case WriteFault::kLostStored:
      return "response lost, stored";
    case WriteFault::kRefused:
      return "refused before storage";
    case WriteFault::kErrorStored:
      return "server error, stored";
    case WriteFault::kLate:
      return "response lost, still in flight";
    case WriteFault::kForbidden:
      return "refused from now on";
    case WriteFault::kThrottled:
      return "all writes refused from now on";
  }
  return "";
}

std::vector<WriteFault> WriteFaultsOf(const api::Request& request) {
  if (IsJobCreate(request)) {
    return {WriteFault::kNone, WriteFault::kRefused, WriteFault::kLostNotStored,
            WriteFault::kLostStored, WriteFault::kErrorStored};
  }
  if (request.verb == api::Verb::kCreate) {
    return {WriteFault::kNone, WriteFault::kLostNotStored, WriteFault::kLostStored};
  }
  return {WriteFault::kNone, WriteFault::kConflict, WriteFault::kLostNotStored,
          WriteFault::kLostStored};
}

std::string RequestText(const api::Request& request) {
  return absl::StrCat(api::VerbName(request.verb), " ", api::ShortName(request.key),
                      request.subresource == api::Subresource::kStatus ? " status" : "");
}

sim::World Stopped(const sim::World& world, size_t index, const sim::DigestOptions& digest) {
  sim::World stopped = world;
  sim::Process& process = stopped.processes[index];
  process.RestartWorkers();
  process.cache = nullptr;
  sim::ForgetRefusals(stopped, process.name);
  process.started_ms = stopped.now_ms;
  process.is_down = process.restarts_slowly;
  sim::EndStep(stopped, digest);
  return stopped;
}

std::optional<api::Response> FaultInjector::ChooseReadFailure(engine::TextFn label) {
  if (run_ == nullptr || !options_.failing_reads) return std::nullopt;
  const uint32_t failures = options_.recorded_refusals ? std::size(kReadFailures) : 1;
  const uint32_t picked = run_->Choose(1 + failures, 1, [&](uint32_t option) {
    return engine::ChoiceText{label(), option == 0 ? "succeeds" : kReadFailures[option - 1].name};
  });
  if (picked == 0) return std::nullopt;
  injected_transient_fault_ = true;
  return ResponseWith(kReadFailures[picked - 1]);
}

bool FaultInjector::ChooseLostReply() {
  if (run_ == nullptr) return false;
  const uint32_t picked = run_->Choose(2, 1, [](uint32_t option) {
    return engine::ChoiceText{"the reply", option == 0 ? "arrives" : "is lost"};
  });
  return picked != 0;
}

void FaultInjector::ChooseWriteFault(const sim::World& world, SentWrite& write) {
  const api::Request& request = write.request;
  if (run_ == nullptr || sim::RejectionOf(world, request) != nullptr) return;
  std::vector<WriteFault> faults = WriteFaultsOf(request);
  // Allowing only one request in flight keeps the state space finite.
  if (options_.late_creates && IsJobCreate(request) && world.in_flight.empty()) {
    faults.push_back(WriteFault::kLate);
  }
  const size_t first_persistent = faults.size();
  if (options_.rejections) {
    faults.insert(faults.end(), {WriteFault::kForbidden, WriteFault::kThrottled});
  }
  const uint32_t picked =
      run_->Choose(static_cast<uint32_t>(faults.size()), 1, [&](uint32_t option) {
        return engine::ChoiceText{RequestText(request),
                                  std::string(WriteFaultName(faults[option]))};
      });
  injected_transient_fault_ |= picked != 0 && picked < first_persistent;
  write.fault = faults[picked];
  write.refusal = UsualRefusal(write.fault, request);
  if (!options_.recorded_refusals) return;
  if (picked == 0) ChooseRefusal(write);
  if (write.fault == WriteFault::kLostNotStored || write.fault == WriteFault::kLostStored)
    ChooseUnclearAnswer(write);
}

// The fault has been counted already.
void FaultInjector::ChooseUnclearAnswer(SentWrite& write) {
  const uint32_t picked = run_->Choose(std::size(kUnclearAnswers), 0, [&](uint32_t option) {
    return engine::ChoiceText{RequestText(write.request), kUnclearAnswers[option].name};
  });
  write.unclear_answer = static_cast<uint8_t>(picked);
}

void FaultInjector::ChooseRefusal(SentWrite& write) {
  const std::vector<sim::RecordedRefusal>& rows = sim::RecordedRefusals();
  std::vector<std::pair<WriteFault, uint8_t>> options = {{WriteFault::kNone, 0}};
  for (size_t row = 0; row < rows.size(); ++row) {
    if (rows[row].only_of_creates && write.request.verb != api::Verb::kCreate) continue;
    for (const WriteFault fault : {WriteFault::kRefused, WriteFault::kForbidden})
      options.emplace_back(fault, static_cast<uint8_t>(row));
  }
  const uint32_t picked =
      run_->Choose(static_cast<uint32_t>(options.size()), 1, [&](uint32_t option) {
        const auto [fault, row] = options[option];
        const char* how_long = fault == WriteFault::kRefused ? "once" : "from now on";
        return engine::ChoiceText{
            RequestText(write.request),
            option == 0 ? "admitted" : absl::StrCat("is refused ", how_long, ": ", rows[row].name)};
      });
  std::tie(write.fault, write.refusal) = options[picked];
  injected_transient_fault_ |= write.fault == WriteFault::kRefused;
}

void FaultInjector::OfferCrashes(SentWrite& sent) {
  if (run_ == nullptr) return;
  const size_t process = sent.trace.id.process;
  const api::Key& resource = sent.trace.resource;
  const ClaimKind claim = ClaimKindAt(*sent.world_before, *sent.world_after, resource);
  const std::string source = HasUnrecognized(sent.writes) ? sent.source() : "";
  for (const bool after : {false, true}) {
    const sim::World& world = after ? *sent.world_after : *sent.world_before;
    const uint32_t tag =
        tag_of_ ? tag_of_({process, resource, sent.writes, after, claim, source}) : 0;
    run_->CrashPoint(
        {.faults = 1, .tag = tag}, [&] { return Stopped(world, process, digest_); },
        [&] {
          return absl::StrCat("stop ", after ? "after " : "before ", WriteNames(sent.writes), " ",
                              api::ShortName(sent.request.key));
        });
    if (!after) sent.position.fresh = run_->Fresh();
  }
}

PausePoint FaultInjector::ChoosePause(const SentWrite& sent) {
  if (run_ == nullptr || sent.trace.faulted || options_.pauses_anywhere) return PausePoint::kNone;
  // The reconciler runs beside any other entry point, so each write of that one is a race.
  const bool before =
      !sent.trace.Reconciles() || std::any_of(std::begin(kPauseBefore), std::end(kPauseBefore),
                                              [&](Write write) { return sent.writes.Has(write); });
  if (before && PausesAt(*sent.world_before, sent, "before ")) return PausePoint::kBeforeWrite;
  if (sent.writes.Has(kPauseAfter) && PausesAt(*sent.world_after, sent, "after ")) {
    return PausePoint::kAfterWrite;
  }
  return PausePoint::kNone;
}

bool FaultInjector::ChoosePauseBefore(const api::Call& call) {
  if (run_ == nullptr || !options_.pauses_anywhere) return false;
  const auto* request = std::get_if<api::Request>(&call.body);
  const auto* read = std::get_if<api::ReadCall>(&call.body);
  const auto* list = std::get_if<api::ListCall>(&call.body);
  const auto* log = std::get_if<api::LogCall>(&call.body);
  const bool is_api_call =
      request != nullptr || read != nullptr || list != nullptr || log != nullptr;
  if (!is_api_call) return false;
  const auto label = [&]() -> std::string {
    if (request != nullptr) return RequestText(*request);
    if (read != nullptr) return "read " + api::ShortName(read->key);
    if (list != nullptr) return absl::StrCat("list ", api::KindName(list->kind));
    return "read the log of " + log->pod;
  };
  const uint32_t picked = run_->Choose(2, options_.pause_cost, [&](uint32_t option) {
    return engine::ChoiceText{"before " + label(),
                              option == 0 ? "continues" : "is where the process pauses"};
  });
  if (picked != 0) run_ = nullptr;
  return picked != 0;
}

bool FaultInjector::PausesAt(const sim::World& world, const SentWrite& sent,
                             absl::string_view side) {
  if (sent.trace.Reconciles() &&
      !HasConcurrentActor(world, IsForMutatingOperation(*sent.world_after, sent)))
    return false;
  const uint32_t picked = run_->Choose(2, options_.pause_cost, [&](uint32_t option) {
    return engine::ChoiceText{
        absl::StrCat(side, WriteNames(sent.writes), " ", api::ShortName(sent.request.key)),
        option == 0 ? "continues" : "is where the process pauses"};
  });
  if (picked != 0) run_ = nullptr;
  return picked != 0;
}

void ExecuteWrite(const sim::ApiServer& server, sim::World& world, SentWrite& sent) {
  const api::Request& request = sent.request;
  sent.before = sent.after = StoredAt(world, request.key);
  if (const sim::PersistentRejection* rejection = sim::RejectionOf(world, request)) {
    sent.response = sim::ResponseOf(*rejection, request);
    sent.refused = true;
    sent.rejection = rejection->everything ? WriteFault::kThrottled : WriteFault::kForbidden;
    return;
  }
  if (sent.fault == WriteFault::kNone || sent.fault == WriteFault::kLostStored ||
      sent.fault == WriteFault::kErrorStored) {
    sent.response = server.Write(world, request);
    sent.after = StoredAt(world, request.key);
    // If the CRD prunes every field of a status patch, the server returns OK and changes nothing.
    const bool changed =
        request.subresource != api::Subresource::kStatus || sent.after != sent.before;
    sent.refused = !sent.response.status.ok();
    sent.stored = !sent.refused && changed;
  }
  if (sent.fault == WriteFault::kLate) LeaveInFlight(server, world, request);
  if (sent.fault != WriteFault::kNone) sent.response = ResponseOf(sent);
}

}  // namespace model
