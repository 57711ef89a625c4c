// Checks controller-and-webhook-agree when a Job is created and when it may get its cleanup TTL.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "lifecycle/dispatch/job_match.h"
#include "lifecycle/rules/admission_snapshot.h"
#include "lifecycle/rules/job_claim.h"
#include "lifecycle/rules/variations.h"
#include "model/checks/compare.h"
#include "model/checks/queries.h"
#include "model/passes/check_context.h"
#include "sim/apiserver/cluster_reader.h"
#include "sim/apiserver/object_rules.h"
#include "sim/state/names.h"

namespace model {
namespace {

namespace api = lifecycle::api;

lifecycle::dispatch::ClaimContext ContextOf(const ResourceView& view) {
  const bool schema = view.schema != nullptr;
  return {
      .family = schema ? lifecycle::rules::Family::kSchema : lifecycle::rules::Family::kMigration,
      .owner = *view.meta,
      .claim = *view.claim,
      .binding = BindingOf(view),
      .plan = schema && IsApply(*view.claim) ? &view.schema->status().plan() : nullptr};
}

std::string Disagreement(bool webhook, const std::string& what, const absl::Status& refusal) {
  return absl::StrCat("the webhook ", webhook ? "admits" : "refuses", " a Job that the controller ",
                      webhook ? "refuses" : "accepts", ", with ",
                      what.empty() ? "nothing changed" : what, ": ", refusal.message());
}

// Visits the Job and, if `vary` is set, each single-field variation with the same name and
// namespace.
void ForEachJob(const api::Job& job, bool vary,
                absl::FunctionRef<void(const std::string& path, const api::Job& variation)> visit) {
  visit("", job);
  if (!vary) return;
  lifecycle::rules::ForEachVariation(
      job, [&](const std::string& path, const google::protobuf::Message& variation) {
        const api::Job& one = static_cast<const api::Job&>(variation);
        if (one.metadata().name() == job.metadata().name() &&
            one.metadata().namespace_() == job.metadata().namespace_()) {
          visit(path, one);
        }
      });
}

// Reports the results of one comparison, and remembers it if all its Jobs agreed.
class Agreement {
 public:
  // `inputs` holds everything that the comparison reads, apart from the objects and the time of
  // `world`. If `known` is null, nothing is recalled or remembered.
  Agreement(AgreedVariations* known, base::Hasher inputs, const sim::World& world,
            Findings& findings)
      : known_(known), findings_(findings.For("controller-and-webhook-agree")) {
    inputs.Hash(sim::EntriesDigest(world.objects, world.now_ms, {.exact = true}));
    key_ = inputs.Int(base::Bits(world.now_ms)).Finish();
  }

  // If the comparison is known to pass, counts its premises and returns true.
  bool Recall() {
    if (known_ == nullptr || !known_->contains(key_)) return false;
    for (uint64_t left = known_->at(key_); left > 0; --left) findings_.Premise();
    return true;
  }
  void Expect(bool agree, engine::TextFn text) {
    findings_.Expect(agree, text);
    ++jobs_;
    if (!agree) known_ = nullptr;
  }
  void Remember() {
    if (known_ != nullptr) known_->emplace(key_, jobs_);
  }

 private:
  AgreedVariations* known_;
  Findings findings_;
  base::Hash128 key_;
  uint64_t jobs_ = 0;
};

// Returns a non-owning pointer. The callee must not retain it.
api::MessagePtr Lent(const google::protobuf::Message& message) {
  return {std::shared_ptr<void>(), &message};
}

// Reads from a world with one Job replaced.
class OverlayReader final : public api::DirectReader {
 public:
  OverlayReader(const sim::World& world, const api::Key& key, api::AnyStored job)
      : world_(world), key_(key), job_(std::move(job)) {}

  api::AnyStored Read(const api::Key& key) const override {
    return key == key_ ? job_ : world_.Read(key);
  }
  std::vector<api::AnyStored> List(api::Kind kind, const std::string& namespace_) const override {
    std::vector<api::AnyStored> list = world_.List(kind, namespace_);
    for (api::AnyStored& one : list) {
      if (kind == key_.kind && api::KeyOf(*one.object) == key_) one = job_;
    }
    return list;
  }
  int64_t WallMs() const override { return world_.WallMs(); }

 private:
  const sim::ClusterReader world_;
  const api::Key& key_;
  const api::AnyStored job_;
};

// The controller's validation of a Job, both at creation and when reading it back.
absl::Status MatchOfCreate(const lifecycle::dispatch::ClaimContext& context, const api::Job& stored,
                           const api::Job& expected) {
  absl::Status match = lifecycle::dispatch::MatchRebuiltJob(
      lifecycle::rules::JobMatchCaller::kWebhookCreate, context, stored, expected);
  return match.ok() ? lifecycle::dispatch::MatchRebuiltJob(
                          lifecycle::rules::JobMatchCaller::kReadBack, context, stored, expected)
                    : match;
}

// The controller's validation of an active or retired Job before setting its TTL.
absl::Status MatchOfCleanup(const ResourceView& view, const api::Job& job) {
  const bool retired =
      view.schema != nullptr &&
      api::RetirementOf(view.schema->status()).job().name() == job.metadata().name();
  const bool ended = IsTerminal(job);
  const absl::Status running = absl::FailedPreconditionError("the Job is still running");
  if (retired) {
    if (!ended) return running;
    return view.claim != nullptr
               ? lifecycle::dispatch::MatchRetiredReading(
                     lifecycle::rules::JobMatchCaller::kWebhookTtlRetiredReading, *view.schema, job)
               : lifecycle::dispatch::MatchRetiredApply(
                     lifecycle::rules::JobMatchCaller::kWebhookTtlRetiredApply, *view.schema, job);
  }
  if (!ended && !(view.schema != nullptr && IsApply(*view.claim))) return running;
  return lifecycle::dispatch::MatchJobEnvelope(lifecycle::rules::JobMatchCaller::kWebhookTtl,
                                               ContextOf(view), job);
}

// Returns a key shared by Jobs that differ only in names and timestamps. Varying one of them is
// enough.
std::string ShapeOf(const ResourceView& view, const std::string& what, const api::Job& job) {
  const auto& annotations = job.metadata().annotations();
  const auto image = annotations.find(api::annotation::kControllerImage);
  return absl::StrCat(what, " ", view.meta->name(), " ", view.meta->generation(), " ",
                      BindingOf(view).epoch(), " ",
                      image == annotations.end() ? "" : image->second);
}

// Returns the Job's operation, such as "Plan" or "a retired Plan".
std::string KindOf(const ResourceView& view, const api::Job& job) {
  if (view.schema != nullptr) {
    const api::RetiredJob retired = api::RetirementOf(view.schema->status()).job();
    if (retired.name() == job.metadata().name())
      return absl::StrCat("a retired ", retired.operation());
  }
  return view.claim == nullptr ? "no operation" : view.claim->type();
}

// Whether a record of the resource names this Job, UID included.
bool IsNamed(const ResourceView& view, const api::Job& job) {
  const std::string& uid = job.metadata().uid();
  if (view.claim != nullptr && view.claim->job_uid() == uid) return true;
  return view.schema != nullptr && api::RetirementOf(view.schema->status()).job().uid() == uid;
}

}  // namespace

bool Comparer::MayVary(const std::string& shape) {
  return vary_jobs_ && (all_ || (vary_in_search_ && varied_.insert(shape).second));
}

// Calling only the webhook is much cheaper than full admission. On a disagreement, built-in
// admission runs too, to exclude Jobs that the API server would reject anyway.
void Comparer::Create(const SentWrite& write, Findings& findings) {
  // A resumed pass may send an outdated create, provided that it is not stored (create-the-job).
  if (!IsJobCreate(write.request) || (write.trace.resumed && !write.stored)) return;
  const sim::World& world = *write.world_before;
  const api::Key& key = write.request.key;
  const sim::Entry* entry = world.Find(write.trace.resource);
  const ResourceView view = ViewOf(entry == nullptr ? nullptr : entry->object);
  if (view.key == nullptr || view.claim == nullptr || world.Find(key) != nullptr ||
      view.claim->job_name() != key.name) {
    return;
  }
  const api::Job& sent = static_cast<const api::Job&>(*write.request.body);
  if (IsApply(*view.claim)) {
    const std::string digest =
        lifecycle::rules::TemplateDigest(sent.spec().template_(), view.claim->started_at_ms());
    CheckDispatchedTemplate(view, sent, digest, findings);
  }
  if (!created_.insert(key.name).second && !all_) return;
  compared_.insert(absl::StrCat("create ", view.claim->type()));
  const bool vary = MayVary(ShapeOf(view, view.claim->type(), sent));
  const std::string uid = sim::NextUid(world, key);
  const sim::ClusterReader reader(world);
  base::Hasher inputs;
  inputs.Text("create").Bool(vary).Hash(entry->object->exact).Hash(sim::ExactHashOf(sent));
  Agreement agreement(agreed_, inputs.Text(uid).Text(write.request.sender), world, findings);
  if (agreement.Recall()) return;
  ForEachJob(sent, vary, [&](const std::string& what, const api::Job& one) {
    api::AdmissionRequest review;
    review.verb = api::Verb::kCreate;
    review.key = key;
    review.after = sim::CreatedObject(key.kind, one, uid, world.now_ms);
    review.sender = write.request.sender;
    const bool admitted = webhook_.Review(review, reader).status.ok();
    const absl::Status match =
        MatchOfCreate(ContextOf(view), static_cast<const api::Job&>(*review.after), sent);
    if (admitted != match.ok()) {
      api::Request request = write.request;
      request.body = std::make_shared<api::Job>(one);
      if (!bare_.Admit(world, request).ok()) return;
    }
    agreement.Expect(admitted == match.ok(), [&] {
      return absl::StrCat(api::ShortName(write.trace.resource), ": at the create, ",
                          Disagreement(admitted, what, match));
    });
  });
  agreement.Remember();
}

void Comparer::CleanupTtl(const Cleanup& cleanup, Findings& findings) {
  const sim::World& world = cleanup.world;
  const sim::Entry& stored = cleanup.job;
  const api::Key& key = stored.object->key;
  const ResourceView view = ViewOf(cleanup.resource.object);
  base::Hasher inputs;
  inputs.Text("cleanup").Bool(cleanup.vary).Hash(cleanup.resource.object->exact);
  Agreement agreement(agreed_, inputs.Hash(stored.object->exact).Text(cleanup.sender), world,
                      findings);
  if (agreement.Recall()) return;
  ForEachJob(
      stored.object->As<api::Job>(), cleanup.vary,
      [&](const std::string& what, const api::Job& job) {
        if (job.spec().has_ttl_seconds_after_finished() ||
            !job.metadata().resource_version().empty()) {
          return;  // It already has a TTL, or could not be stored.
        }
        auto next = std::make_shared<api::Job>(job);
        next->mutable_spec()->set_ttl_seconds_after_finished(lifecycle::rules::kCleanupTtlSeconds);
        api::AdmissionRequest review;
        review.verb = api::Verb::kUpdate;
        review.key = key;
        review.before = Lent(job);
        review.after = next;
        review.sender = cleanup.sender;
        const OverlayReader reader(world, key, {review.before, stored.version});
        const bool admitted = webhook_.Review(review, reader).status.ok();
        const absl::Status match = MatchOfCleanup(view, job);
        if (admitted != match.ok()) {
          api::Request request;
          request.verb = api::Verb::kUpdate;
          request.key = key;
          request.sender = cleanup.sender;
          request.body = std::move(next);
          sim::World around = world;
          around.Put({.object = interner_.Intern(api::Kind::kJob, std::make_shared<api::Job>(job)),
                      .version = stored.version});
          if (!bare_.Admit(around, request).ok()) return;
        }
        agreement.Expect(admitted == match.ok(), [&] {
          return absl::StrCat(api::ShortName(*view.key), ": at its cleanup, ",
                              Disagreement(admitted, what, match));
        });
      });
  agreement.Remember();
}

void Comparer::CleanupTtls(const sim::World& world, Findings& findings) {
  for (const sim::Process& process : world.processes) {
    for (const sim::Work& work : process.work) {
      const sim::Entry* entry = world.Find(work.resource);
      if (entry == nullptr) continue;
      const ResourceView view = ViewOf(entry->object);
      for (const sim::Entry& stored : world.objects) {
        if (stored.object->key.kind != api::Kind::kJob) continue;
        const api::Job& job = stored.object->As<api::Job>();
        if (!IsNamed(view, job) || job.spec().has_ttl_seconds_after_finished()) continue;
        const std::string kind = KindOf(view, job);
        const std::string name =
            absl::StrCat(kind, " ", job.metadata().name(), IsTerminal(job) ? " ended " : " ",
                         view.claim == nullptr ? "" : view.claim->id());
        if (!cleaned_.insert(name).second && !all_) continue;
        compared_.insert(absl::StrCat("cleanup of ", kind));
        const std::string shape =
            ShapeOf(view, absl::StrCat(kind, IsTerminal(job) ? " ended" : " runs"), job);
        CleanupTtl({world, *entry, stored, process.configuration->user, MayVary(shape)}, findings);
      }
    }
  }
}

std::vector<PropertyInfo> WebhookInvariants() {
  return {
      {.name = "controller-and-webhook-agree",
       .level = Level::kInvariant,
       .kind = PropertyKind::kComparison,
       .risk = Risk::kUnauthorized,
       .definition = "In the same state, the webhook admits a Job exactly when the controller "
                     "would accept it for the claim.",
       .check = "Both validate each Job at creation and cleanup. In scenarios with `vary_inputs`, "
                "and in all with `--exhaustive`, they also validate single-field variations of "
                "one Job of each kind."},
  };
}

bool MatchesSnapshot(const api::Job& job, const api::ActiveOperation& claim) {
  return lifecycle::rules::TemplateDigest(job.spec().template_(), claim.started_at_ms()) ==
         claim.admission_snapshot().template_digest();
}

}  // namespace model
