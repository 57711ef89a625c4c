#include "model/passes/recorder.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/time_fields.h"
#include "model/passes/check_context.h"
#include "model/passes/faults.h"
#include "model/passes/result.h"
#include "sim/kube/informers.h"
#include "sim/state/lease_watch.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether the request body holds a claim with the dispatch mark.
bool IsMarked(const api::Request& request) {
  if (request.body == nullptr) return false;
  if (request.key.kind == api::Kind::kPtahSchema) {
    const auto& schema = static_cast<const api::PtahSchema&>(*request.body);
    return schema.status().active_operation().dispatch_started();
  }
  if (request.key.kind != api::Kind::kPtahMigration) return false;
  const auto& migration = static_cast<const api::PtahMigration&>(*request.body);
  return migration.status().active_operation().dispatch_started();
}

// Whether the write only renews a Lease.
bool IsRenewal(const SentWrite& sent) {
  return sent.writes == Write::kLeaseHeld && sent.before != nullptr &&
         sim::EpochOf(sent.before->As<api::Lease>()) == sim::EpochOf(sent.after->As<api::Lease>());
}

// Whether the resource is a deleted migration whose Apply may have a Job. If a pass cannot tell
// whether that Job has stopped, it must hold the Lease (wait-for-a-deleted-migrations-run).
bool DeletionAwaitsAnApply(const sim::World& world, const api::Key& resource) {
  const sim::Entry* entry = world.Find(resource);
  const ResourceView view = ViewOf(entry == nullptr ? nullptr : entry->object);
  if (view.migration == nullptr || !IsDeleting(view)) return false;
  if (view.claim == nullptr || !IsApply(*view.claim)) return false;
  return MayHaveDispatched(*view.claim) ||
         world.Get<api::Job>(resource.namespace_, view.claim->job_name()) != nullptr;
}

// Whether the write takes the Lease, or stores in a migration what later reads have shown.
bool IsPartOfWaiting(const SentWrite& sent, const PassTrace& trace) {
  if (sent.writes == Write::kLeaseHeld || sent.writes == Write::kLeaseEvicted) return true;
  const ResourceView before = ViewOf(sent.before), after = ViewOf(sent.after);
  if (before.claim == nullptr || after.claim == nullptr) return false;
  if (before.claim->lease_epoch() != after.claim->lease_epoch()) return true;
  const auto waits_for_lease = [](const ResourceView& view) {
    return IsTrue(view.migration->status().conditions(), api::condition::kWaitingForLease);
  };
  const bool has_news = trace.listed_pods || waits_for_lease(before) != waits_for_lease(after);
  return sent.writes == Write::kWaitingShown && has_news;
}

bool IsSafeAfterAFailedRead(const SentWrite& sent, const PassTrace& trace) {
  if (IsRenewal(sent) || sent.writes == Write::kFailedReleaseRecorded) return true;
  return DeletionAwaitsAnApply(*sent.world_before, trace.resource) && IsPartOfWaiting(sent, trace);
}

std::string ReplyText(const absl::Status& result) {
  if (result.ok()) return "accepts the request";
  const bool is_final = sim::ReplyOf(result) == sim::Reply::kRefused;
  return absl::StrCat(is_final ? "refuses the request: " : "asks for a retry: ", result.message());
}

std::string EndText(const api::PassResult& result) {
  if (!result.status.ok()) return absl::StrCat("returns an error: ", result.status.message());
  if (!result.requeue_after_ms) return "returns without requeue";
  return absl::StrCat("requeues after ", *result.requeue_after_ms, " ms");
}

engine::Event EventOf(const SentWrite& sent, api::Site site) {
  engine::Event event;
  event.set_kind(engine::Event::REQUEST);
  event.set_text(RequestText(sent.request));
  if (sent.stored) DescribeStoredWrite(sent.writes, sent.before, sent.after, event);
  if (!sent.response.status.ok()) event.set_response(std::string(sent.response.status.message()));
  SetSource(site, event);
  return event;
}

}  // namespace

void SetSource(const api::Site& site, engine::Event& event) {
  if (site.file[0] == '\0') return;
  event.set_source(absl::StrCat(site.file, ":", site.line));
  event.set_function(site.function);
}

void DescribeStoredWrite(const WriteSet& writes, sim::Handle before, sim::Handle after,
                         engine::Event& event) {
  event.set_does(DescribeWrite(writes, before, after));
  for (const Write write : writes) event.add_writes(std::string(InfoOf(write).name));
  if (before == nullptr || after == nullptr) return;
  for (const std::string& change : api::DescribeChange(*before->message, *after->message))
    event.add_changes(change);
}

void PassRecorder::AddRule(const api::JournalCall& call, api::Site site) {
  if (run_ != nullptr && run_->Fresh()) record_.rules.push_back(call.rule);
  Note([&] {
    engine::Event event;
    event.set_kind(engine::Event::RULE);
    event.set_text(std::string(call.rule));
    SetSource(site, event);
    return event;
  });
}

void PassRecorder::AddCount(const api::CountCall& call) {
  record_.counts.push_back({call, record_.writes.size()});
}

void PassRecorder::AddEvent(const api::EventCall& call, api::Site site) {
  if (call.warning) {
    (call.reason == api::event::kRequestFailed ? trace_.retries : trace_.warnings)
        .push_back(call.message);
  }
  Note([&] {
    engine::Event event;
    if (call.warning) event.set_kind(engine::Event::WARNING);
    event.set_text(absl::StrCat(call.warning ? "Warning " : "emits Event ", call.reason, ": ",
                                api::WithShortDigests(call.message)));
    SetSource(site, event);
    return event;
  });
}

void PassRecorder::AddRead(const api::ReadCall& call, const api::Response& response,
                           api::Site site) {
  const api::Kind kind = call.key.kind;
  if (call.freshness == api::Freshness::kCached) {
    // Approvals and acknowledgments may be listed from the cache, but must be fetched directly.
    return AddCachedRead(kind, sim::MayBeCached(kind) && !api::CreationOrderMatters(kind), site);
  }
  trace_.read_job |= kind == api::Kind::kJob;
  trace_.read_result |= ReadsResult(call);
  if (!response.status.ok()) return;
  trace_.found_job |= kind == api::Kind::kJob;
  AddDecision(kind, response.stored);
}

void PassRecorder::AddList(const api::ListCall& call, const api::Response& response,
                           api::Site site) {
  if (call.freshness == api::Freshness::kCached)
    return AddCachedRead(call.kind, sim::MayBeCached(call.kind), site);
  trace_.listed_pods |= call.kind == api::Kind::kPod;
  for (const api::AnyStored& one : response.list) AddDecision(call.kind, one);
}

// The first read of the Job, and of its Pods if it exists, is evidence for the outcome. Later ones
// only check whether the executor may still write.
void PassRecorder::AddFailedRead(api::Kind kind, api::Site site) {
  trace_.read_failed_at = NoteRead(kind, "fails to read", site);
  trace_.faulted = true;
  trace_.read_failed = true;
  const bool checks_executor =
      (kind == api::Kind::kJob && trace_.read_job) ||
      (kind == api::Kind::kPod && (trace_.listed_pods || !trace_.found_job));
  trace_.evidence_read_failed |= !checks_executor;
}

void PassRecorder::AddLogRead(const api::LogCall& call, bool failed) {
  trace_.faulted |= failed;
  trace_.read_result |= !failed && ReadsResult(call);
}

void PassRecorder::AddDenial(absl::string_view message, api::Site site) {
  Note([&] {
    engine::Event event;
    event.set_kind(engine::Event::READ);
    event.set_text(absl::StrCat("is denied a request: ", message));
    SetSource(site, event);
    return event;
  });
  if (!trace_.denied.empty()) return;
  trace_.denied = absl::StrCat(message, ", at ", site.file, ":", site.line);
  trace_.denied_at = run_ == nullptr ? 0 : run_->position().events;
}

SentWrite& PassRecorder::AddWrite(SentWrite sent, api::Site site) {
  sent.site = site;
  const bool rejected = sent.rejection != WriteFault::kNone;
  trace_.faulted |= rejected || sent.fault != WriteFault::kNone;
  if (rejected) {
    trace_.forbidden = api::ApiErrorOf(sent.response.status)->message;
  }
  if (IsJobCreate(sent.request)) {
    trace_.create_sent = true;
    trace_.create_stored |= sent.stored;
    // AlreadyExists does not show which request created the Job.
    const bool exists = api::IsAlreadyExists(sent.response.status);
    trace_.create_refused |= sent.fault == WriteFault::kRefused || (sent.refused && !exists);
    trace_.create_ambiguous |= exists || (!rejected && sent.fault != WriteFault::kNone &&
                                          sent.fault != WriteFault::kRefused);
  }
  if (sent.stored) {
    sent.writes = WritesOf(sent.request, sent.before, sent.after,
                           {.created_in_this_pass = trace_.create_stored});
    trace_.writes |= sent.writes;
    trace_.wrote_after_failed_read |= trace_.read_failed && !IsSafeAfterAFailedRead(sent, trace_);
    if (run_ != nullptr) run_->Wrote();
  }
  Note([&] { return EventOf(sent, site); });
  sent.trace = trace_;
  if (run_ != nullptr) sent.position = run_->position();
  if (record_.writes.empty()) record_.writes.reserve(4);  // Enough for most passes.
  return record_.writes.emplace_back(std::move(sent));
}

void PassRecorder::AddReplayedWrite(const api::Request& request, const api::Response& response) {
  trace_.marked_before |= response.status.ok() && IsMarked(request);
}

void PassRecorder::Resume(const PassTrace& paused) {
  const PassTrace fresh = std::exchange(trace_, paused);
  trace_.concessions = fresh.concessions;
  trace_.timing = fresh.timing;
  trace_.runner = fresh.runner;
  trace_.start = fresh.start;
  trace_.resumed = true;
  trace_.writes = fresh.writes;
  trace_.warnings.clear();  // The controller emits them again while it is rerun.
  trace_.retries.clear();
  // The timeline events before the pause belong to another step.
  trace_.read_failed_at = 0;
  trace_.denied_at = 0;
  if (trace_.cached_wrongly_at) trace_.cached_wrongly_at = 0;
}

void PassRecorder::SetResult(api::PassResult result) {
  Note([&] {
    engine::Event event;
    event.set_kind(engine::Event::END);
    event.set_text(trace_.request ? ReplyText(result.status) : EndText(result));
    if (result.site.line != 0) SetSource(result.site, event);
    return event;
  });
  record_.result = std::move(result);
}

void PassRecorder::AddCachedRead(api::Kind kind, bool allowed, api::Site site) {
  trace_.cached = true;
  if (!allowed && !trace_.cached_wrongly_at) {
    trace_.cached_wrongly_at = NoteRead(kind, "uses the cache to read", site);
  }
}

size_t PassRecorder::NoteRead(api::Kind kind, absl::string_view how, api::Site site) {
  Note([&] {
    engine::Event event;
    event.set_kind(engine::Event::READ);
    event.set_text(absl::StrCat(how, " ", "a ", api::KindName(kind)));
    SetSource(site, event);
    return event;
  });
  return run_ == nullptr ? 0 : run_->position().events;
}

void PassRecorder::AddDecision(api::Kind kind, const api::AnyStored& stored) {
  if (!api::CreationOrderMatters(kind)) return;
  trace_.decisions.push_back(api::MetaOf(*stored.object).uid());
}

void PassRecorder::Note(engine::EventFn event) {
  if (run_ != nullptr && run_->Describing()) run_->Note(event);
}

}  // namespace model
