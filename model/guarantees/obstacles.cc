#include "model/guarantees/obstacles.h"

#include <algorithm>
#include <optional>
#include <string>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "sim/state/old_crd.h"
#include "sim/users/artifacts.h"
#include "sim/users/rejections.h"

namespace model::guarantees {
namespace {

namespace api = lifecycle::api;

// A condition's message is cut, and begins with the name of the request.
constexpr size_t kObstacleBytesMax = 500;

// For how long a claim need not show a failure of its Job's create that usually passes.
constexpr int64_t kNewClaimMs = 10'000;

bool MetAPassingFault(const PassContext& pass) {
  return pass.trace.read_failed || pass.trace.resumed ||
         std::ranges::any_of(pass.record.writes, [](const SentWrite& write) {
           return write.fault != WriteFault::kNone && write.rejection == WriteFault::kNone;
         });
}

bool UsuallyPasses(int code) { return code == 0 || code == 409 || code == 429 || code >= 500; }

bool IsRejectedPartOfAPlan(const SentWrite& write) {
  using enum api::Kind;
  const api::Kind kind = write.request.key.kind;
  return write.rejection != WriteFault::kNone &&
         (kind == kPtahSchemaPlan || kind == kPtahSchemaPlanChunk || kind == kPtahMigrationPlan);
}

bool IsRejectedUpdateOfAnApproval(const SentWrite& write) {
  return write.rejection != WriteFault::kNone &&
         write.request.key.kind == api::Kind::kPtahSchemaApproval;
}

std::string ObstacleOf(const PassContext& pass) {
  const absl::Status& result = pass.result.status;
  if (result.ok()) {
    const auto rejected = std::ranges::find_if(pass.record.writes, IsRejectedPartOfAPlan);
    const bool has_one = rejected != pass.record.writes.end();
    return has_one ? std::string(rejected->response.status.message()) : "";
  }
  const std::optional<api::ApiError> error = api::ApiErrorOf(result);
  if (!error) return std::string(result.message());
  const bool is_new_claim =
      pass.now.claim != nullptr && pass.WallMs() - pass.now.claim->started_at_ms() < kNewClaimMs;
  if (pass.trace.create_refused && is_new_claim && UsuallyPasses(error->code)) return "";
  const bool is_denial = error->code != 404 && !UsuallyPasses(error->code);
  return is_denial || error->message == pass.trace.forbidden ? error->message : "";
}

bool CanWriteStatus(const PassContext& pass) {
  api::Request patch;
  patch.verb = api::Verb::kPatch;
  patch.key = pass.trace.resource;
  patch.subresource = api::Subresource::kStatus;
  const auto has_failed = [&](const SentWrite& write) {
    return write.request.key == patch.key && write.request.subresource == patch.subresource &&
           !write.response.status.ok();
  };
  return sim::RejectionOf(pass.end, patch) == nullptr && sim::PrunedFields(pass.end).empty() &&
         pass.trace.denied.empty() && std::ranges::none_of(pass.record.writes, has_failed);
}

}  // namespace

Stop ObserveStop(const PassContext& pass, bool is_newer) {
  const bool is_unhindered = pass.result.status.ok() && pass.trace.forbidden.empty();
  if (is_unhindered || pass.now.key == nullptr || MetAPassingFault(pass)) return {};
  Stop stop{.obstacle = ObstacleOf(pass).substr(0, kObstacleBytesMax),
            .can_write_status = !is_newer && !IsUnknownType(pass.now) && CanWriteStatus(pass)};
  stop.status_names_obstacle = sim::StatusShowsError(*pass.now.object, stop.obstacle);
  stop.plan_is_rejected = std::ranges::any_of(pass.record.writes, IsRejectedPartOfAPlan) ||
                          std::ranges::any_of(pass.record.writes, IsRejectedUpdateOfAnApproval);
  stop.keeps_finished_plan = pass.trace.read_result && pass.now.proof == nullptr &&
                             pass.now.claim != nullptr &&
                             pass.now.claim->type() == api::operation::kPlan;
  return stop;
}

absl::string_view ReadingThatBlocks(const ResourceView& view) {
  for (const api::Condition& condition : ConditionsOf(view)) {
    const bool is_true = condition.status() == api::condition_status::kTrue;
    if (condition.type() != api::condition::kBlocked || !is_true) continue;
    if (condition.reason() == api::error_code::kVerificationRefused) return api::operation::kVerify;
    if (condition.reason().starts_with("History")) return api::operation::kHistory;
  }
  return "";
}

Block ObserveBlock(const SentWrite& write) {
  const ResourceView was = ViewOf(write.before);
  const ResourceView is = ViewOf(write.after);
  const absl::string_view reading = ReadingThatBlocks(was);
  return {.showed_a_finding = !reading.empty(),
          .is_blocked = IsTrue(ConditionsOf(is), api::condition::kBlocked),
          .repeats_the_reading = write.trace.read_result && was.claim != nullptr &&
                                 was.claim->type() == reading && is.claim == nullptr};
}

}  // namespace model::guarantees
