#include "sim/kube/upload.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/upload.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

bool IsToldToUpload(const api::Pod& pod) {
  for (const api::Container& container : pod.spec().containers()) {
    for (const api::EnvVar& variable : container.env()) {
      if (variable.name() == api::upload::kEnvUploadResult) return variable.value() == "true";
    }
  }
  return false;
}

// The request of an executor whose operation no claim has ever had reaches no manager.
void SendAsExecutor(World& world, const PodRun& run, const char* entry, std::string data) {
  const OperationTruth* operation = OperationOf(world, run.operation_id);
  if (operation == nullptr) return;
  const auto request = std::make_shared<api::ExecutorRequest>();
  request->set_operation_id(run.operation_id);
  request->set_job_uid(run.job_uid);
  request->set_pod_uid(run.pod_uid);
  request->set_data(std::move(data));
  SendRequest(world, run.pod_uid, entry, {operation->resource, request});
}

bool HasStoredResult(const World& world, const std::string& pod_uid) {
  return std::ranges::any_of(world.objects, [&](const Entry& entry) {
    if (entry.object->key.kind != api::Kind::kPtahResultRecord) return false;
    const api::PtahResultRecordSpec& spec = entry.object->As<api::PtahResultRecord>().spec();
    return spec.type() == api::upload::kResult && spec.pod_uid() == pod_uid;
  });
}

}  // namespace

void AskForClearance(World& world, const std::string& pod_uid) {
  if (!IsToldToUpload(RunOf(world, pod_uid)->pod->As<api::Pod>())) return;
  PodRun& run = *EditRun(world, pod_uid);
  run.upload = Upload{.give_up_at_ms = world.now_ms + api::upload::kRetryWindowMs};
  SendAsExecutor(world, run, api::upload::kClearanceEntry, "");
}

Reply ReplyTo(const World& world, const PodRun& run) {
  const Exchange* exchange = ExchangeOf(world, run.pod_uid);
  return exchange == nullptr ? Reply::kNone : exchange->reply;
}

bool IsInRequest(const World& world, const PodRun& run) {
  return run.upload && (run.upload->is_sending || ReplyTo(world, run) != Reply::kAccepted);
}

std::optional<int64_t> GiveUpTimeOf(const World& world, const PodRun& run) {
  if (!run.upload || ReplyTo(world, run) != Reply::kNone) return std::nullopt;
  return run.upload->give_up_at_ms;
}

void BeginUpload(World& world, const std::string& pod_uid, ProcessExit exit) {
  PodRun& run = *EditRun(world, pod_uid);
  run.upload = Upload{.give_up_at_ms = world.now_ms + api::upload::kRetryWindowMs,
                      .is_sending = true,
                      .exit_code = exit.code,
                      .termination_message = std::move(exit.termination_message)};
  SendAsExecutor(world, run, api::upload::kUploadEntry, std::move(exit.log));
}

void EndRequests(World& world, const std::string& pod_uid) {
  EditRun(world, pod_uid)->upload.reset();
  EndExchange(world, pod_uid);
  if (!HasStoredResult(world, pod_uid)) NoteResultLoss(world, pod_uid);
}

}  // namespace sim
