#include "lifecycle/schema/harvest.h"

#include "base/status_macros.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/dispatch/harvest.h"
#include "lifecycle/schema/claim_work.h"
#include "lifecycle/schema/discard.h"
#include "lifecycle/schema/outcome.h"
#include "lifecycle/schema/results.h"

namespace lifecycle::schema {
namespace {

using StoredJob = api::Stored<api::Job>;

class SchemaHarvest final : public dispatch::Harvest {
 public:
  SchemaHarvest(Pass& pass, const ClaimWork& work, StoredJob& job)
      : Harvest(work, job, pass.context()), pass_(pass), job_(job) {}

 private:
  int64_t NowMs() override { return pass_.NowMs(); }
  const dispatch::Conditions& conditions() const override { return pass_.status().conditions(); }

  PassResult UseFrame(const api::FramePayload& frame) override {
    if (pass_.operation().mutating) return AccountForApply(frame);
    if ((!end().succeeded || frame.has_error()) && !IsAccountedRefusal(pass_, frame)) {
      return HandleFault(rules::HarvestFault::kJobNotSucceeded, dispatch::CauseOf(frame));
    }
    if (frame.truncation().stdout()) {
      return HandleFault(rules::HarvestFault::kUnreadableResult, "the result was truncated");
    }
    return AcceptReading(pass_, job_, frame);
  }

  // read-a-schema-run.
  PassResult AccountForApply(const api::FramePayload& frame) {
    pass_.client().Journal("read-a-schema-run");
    if (!end().succeeded || frame.has_error() || frame.uncertain()) {
      pass_.client().Journal("unknown-if-schema-run-failed");
      if (frame.has_error()) return Unaccounted(dispatch::CauseOf(frame));
      return HandleFault(rules::HarvestFault::kUnreadableResult,
                         "the run failed or reported an uncertain result");
    }
    const api::ActiveOperation& claim = *pass_.claim();
    if (frame.coordination_digest() != claim.coordination_digest() ||
        frame.target_identity_digest() != claim.target_identity_digest()) {
      pass_.client().Journal("unknown-if-database-differs");
      return HandleFault(rules::HarvestFault::kUnreadableResult,
                         "the run connected to a different database");
    }
    return RecordApplied(pass_, job_, *evidence());
  }

  PassResult Unaccounted(absl::string_view why) override {
    return RecordUnknownOutcome(pass_, {.job = &job_, .evidence = evidence(), .why = why});
  }
  PassResult Fail(absl::string_view why) override { return FailReading(pass_, &job_, why); }
  PassResult Discard(absl::string_view why) override {
    RETURN_IF_ERROR(SetCleanupTtl(pass_, job_));
    return DiscardReading(pass_, why);
  }

  Pass& pass_;
  StoredJob& job_;
};

}  // namespace

PassResult Harvest(Pass& pass, StoredJob job, bool inputs_hold) {
  const ClaimWork work(pass);
  SchemaHarvest harvest(pass, work, job);
  return inputs_hold ? harvest.Read() : harvest.SettleMovedInputs();
}

}  // namespace lifecycle::schema
