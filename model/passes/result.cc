#include "model/passes/result.h"

#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/upload.h"
#include "model/passes/check_context.h"

namespace model {
namespace {

namespace api = lifecycle::api;

Result ResultInLog(const sim::World& world, const std::string& pod_uid) {
  using enum Result::State;
  const sim::PodLog* log = world.logs.Get(pod_uid);
  if (log == nullptr) return {};
  Result result = {.state = kPending, .is_damaged = log->faulted};
  if (log->lost) {
    result.state = kLost;
  } else if (log->text != nullptr) {
    result.state = kReadable;
    result.text = *log->text;
  }
  if (log->unreadable) result.state = kUnreadable;
  return result;
}

// Returns the record of this type whose Job or Pod has this UID, or null.
const api::PtahResultRecord* ResultRecordOf(const sim::World& world, absl::string_view type,
                                            const std::string& uid) {
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind != api::Kind::kPtahResultRecord) continue;
    const auto& record = entry.object->As<api::PtahResultRecord>();
    const api::PtahResultRecordSpec& spec = record.spec();
    if (spec.type() == type && (spec.pod_uid() == uid || spec.job_uid() == uid)) return &record;
  }
  return nullptr;
}

std::shared_ptr<api::PtahResultRecord> WithFrameText(const api::PtahResultRecord& record,
                                                     std::string text) {
  auto changed = std::make_shared<api::PtahResultRecord>(record);
  changed->mutable_spec()->set_data(std::move(text));
  return changed;
}

// Returns the UID of the Pod whose result is the Job's, or null.
const std::string* ExecutorOf(const sim::World& world, const std::string& job_uid) {
  const std::vector<const api::Pod*> pods = PodsOf(world, job_uid);
  if (!pods.empty()) return pods.size() == 1 ? &pods[0]->metadata().uid() : nullptr;
  const api::PtahResultRecord* uploaded = ResultRecordOf(world, api::upload::kResult, job_uid);
  return uploaded == nullptr ? nullptr : &uploaded->spec().pod_uid();
}

void RequireDeliveredResults(const sim::World& world, const std::string& job_uid) {
  for (const auto& [id, operation] : world.truth.operations) {
    if (!sim::Contains(operation.job_uids, job_uid)) continue;
    for (const std::string& pod_uid : operation.results) {
      if (sim::ExchangeOf(world, pod_uid) != nullptr) continue;  // It is still on its way.
      const Result result = ResultOfExecutor(world, pod_uid);
      STOPGAP_CHECK(
          result.text.has_value(),
          absl::StrCat("an executor of ", api::ShortName(operation.resource),
                       " has delivered a result that the checks cannot find; teach "
                       "model/passes/result.cc where it is, or call sim::NoteResultLoss"));
    }
  }
}

}  // namespace

Result ResultOfExecutor(const sim::World& world, const std::string& pod_uid) {
  const api::PtahResultRecord* uploaded = ResultRecordOf(world, api::upload::kResult, pod_uid);
  if (uploaded == nullptr) return ResultInLog(world, pod_uid);
  return {.state = Result::State::kReadable,
          .text = uploaded->spec().data(),
          .is_sealed = ResultRecordOf(world, api::upload::kSeal, pod_uid) != nullptr};
}

Result ResultOf(const sim::World& world, const std::string& job_uid) {
  RequireDeliveredResults(world, job_uid);
  const std::string* pod_uid = ExecutorOf(world, job_uid);
  return pod_uid == nullptr ? Result() : ResultOfExecutor(world, *pod_uid);
}

sim::World WithResult(sim::World world, const std::string& job_uid, std::string text,
                      sim::Interner& interner) {
  STOPGAP_CHECK(ResultOf(world, job_uid).text.has_value(), "the Job has no result to replace");
  const std::string pod_uid = *ExecutorOf(world, job_uid);
  if (const auto* uploaded = ResultRecordOf(world, api::upload::kResult, pod_uid)) {
    world.Find(api::KeyOf(*uploaded))->object =
        interner.Intern(api::Kind::kPtahResultRecord, WithFrameText(*uploaded, std::move(text)));
  } else {
    world.logs.Edit(pod_uid).text = std::make_shared<const std::string>(std::move(text));
  }
  return world;
}

bool ReadsResult(const api::ReadCall& call) {
  return call.key.kind == api::Kind::kPtahResultRecord &&
         absl::EndsWith(call.key.name, api::upload::kResult);
}

bool ReadsResult(const api::LogCall& /*call*/) { return true; }

bool ReadsResult(const api::CallBody& call) {
  const auto* read = std::get_if<api::ReadCall>(&call);
  const auto* log = std::get_if<api::LogCall>(&call);
  return (read != nullptr && ReadsResult(*read)) || (log != nullptr && ReadsResult(*log));
}

void ReplaceResult(const std::string& text, api::Response& response) {
  if (response.stored.object == nullptr) {
    response.bytes = text;
  } else {
    response.stored.object =
        WithFrameText(static_cast<const api::PtahResultRecord&>(*response.stored.object), text);
  }
}

api::Response ReadLog(const sim::World& world, const api::LogCall& call) {
  using enum Result::State;
  const auto* pod = world.Get<api::Pod>(call.namespace_, call.pod);
  const Result log = pod == nullptr ? Result() : ResultInLog(world, pod->metadata().uid());
  api::Response response;
  if (log.state == kAbsent || log.state == kLost) {
    response.status = api::ToStatus({404, api::kNotFound, api::kNotFound});
  } else if (log.state == kUnreadable) {
    response.status = api::ToStatus({500, api::kInternalError, api::kInternalError});
  } else {
    response.bytes = std::string(log.text.value_or(""));
  }
  return response;
}

}  // namespace model
