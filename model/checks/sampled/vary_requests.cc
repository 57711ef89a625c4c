#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/time_fields.h"
#include "lifecycle/rules/variations.h"
#include "model/catalog/objects.h"
#include "model/checks/sampled/vary.h"

namespace model::sampled {
namespace {

// Fails the get or list with index `failing`.
class FailingReader final : public api::DirectReader {
 public:
  FailingReader(const sim::World& world, int failing) : world_(world), reads_left_(failing) {}

  api::AnyStored Read(const api::Key& key) const override {
    return reads_left_-- == 0 ? api::AnyStored() : world_.Read(key);
  }
  std::vector<api::AnyStored> List(api::Kind kind, const std::string& namespace_) const override {
    return reads_left_-- == 0 ? std::vector<api::AnyStored>() : world_.List(kind, namespace_);
  }
  int64_t WallMs() const override { return world_.WallMs(); }
  absl::Status status() const override {
    return reads_left_ < 0 ? absl::UnavailableError("timeout") : absl::OkStatus();
  }

 private:
  const sim::ClusterReader world_;
  mutable int reads_left_;
};

class Forger {
 public:
  Forger(const api::Admission& webhook, const sim::World& world,
         const api::AdmissionRequest& request)
      : webhook_(webhook), world_(world), request_(request) {}

  std::vector<std::string> Run(absl::string_view claim) {
    const Overlay reader(world_);
    if (!webhook_.Review(request_, reader).status.ok())
      return {"(no forgery can be tried, because the unchanged request is now rejected)"};
    const bool create = request_.before == nullptr;
    for (const auto& row : create ? CreatePreconditions() : CleanupPreconditions()) {
      if (row.action != request_.key.kind || (!row.claim.empty() && row.claim != claim)) continue;
      if (row.input == Input::kRequest) VarySubmitted(request_, row.fields);
      if (row.input == Input::kJob && !create) VaryCleanedJob(row.fields);
      for (const api::Key& key : reader.seen()) {
        if (IsInput(row.input, *world_.Find(key)->object)) VaryStored(key, row.fields);
      }
    }
    FailEachRead();
    if (api::IsCustom(request_.key.kind)) EditAfterwards();
    if (request_.key.kind == api::Kind::kPtahMigrationPlan) ForgeAuthors();
    return admitted_;
  }

 private:
  void Try(const api::AdmissionRequest& request, const Overlay& reader, absl::string_view where,
           absl::string_view path) {
    if (webhook_.Review(request, reader).status.ok())
      admitted_.push_back(absl::StrCat(where, " ", path));
  }

  void FailEachRead() {
    for (int at = 0;; ++at) {
      const FailingReader reader(world_, at);
      const bool admitted = webhook_.Review(request_, reader).status.ok();
      if (reader.status().ok()) return;
      if (admitted) admitted_.push_back(absl::StrCat("a timeout of the webhook's read ", at + 1));
    }
  }

  void VarySubmitted(api::AdmissionRequest request, absl::string_view fields) {
    Vary(*request_.after, fields, [&](const std::string& path, const api::MessagePtr& varied) {
      request.after = varied;
      Try(request, Overlay(world_), request.before == nullptr ? "its" : "an update's", path);
    });
  }

  void VaryStored(const api::Key& key, absl::string_view fields) {
    Vary(*world_.Find(key)->object->message, fields,
         [&](const std::string& path, const api::MessagePtr& varied) {
           Overlay reader(world_);
           reader.Put(key, varied);
           Try(request_, reader, api::KindName(key.kind), path);
         });
  }

  void VaryCleanedJob(absl::string_view fields) {
    const int32_t ttl =
        static_cast<const api::Job&>(*request_.after).spec().ttl_seconds_after_finished();
    Vary(*request_.before, fields, [&](const std::string& path, const api::MessagePtr& varied) {
      const auto after = std::make_shared<api::Job>(static_cast<const api::Job&>(*varied));
      after->mutable_spec()->set_ttl_seconds_after_finished(ttl);
      api::AdmissionRequest request = request_;
      request.before = varied;
      request.after = after;
      Try(request, Overlay(world_), "Job", path);
    });
  }

  // The spec of a plan, chunk, approval or acknowledgment is immutable, and users write no status.
  void EditAfterwards() {
    api::AdmissionRequest update = request_;
    update.verb = api::Verb::kUpdate;
    update.before = request_.after;
    update.sender = sim::kPersonUser;
    VarySubmitted(update, "spec");
    update.subresource = api::Subresource::kStatus;
    if (api::HasStatusSubresource(update.key.kind))
      Try(update, Overlay(world_), "a user's", "status write");
  }

  // docs/lifecycle/objects.md#spec-authors. Scenarios create their resources without admission.
  void ForgeAuthors() {
    const auto& plan = static_cast<const api::PtahMigrationPlan&>(*request_.after);
    api::AdmissionRequest edit;
    edit.key = {api::Kind::kPtahMigration, request_.key.namespace_,
                plan.spec().migration_ref().name()};
    edit.sender = "mallory";
    const sim::Entry* stored = world_.Find(edit.key);
    if (stored == nullptr) return;
    const auto expect = [&](const std::string& how, const api::MessagePtr& after, bool author) {
      edit.after = after;
      const api::MessagePtr mutated = webhook_.Review(edit, Overlay(world_)).mutated;
      auto annotations = api::MetaOf(mutated != nullptr ? *mutated : *after).annotations();
      const std::string& authors = annotations[api::kSpecAuthor];
      if (author ? absl::EndsWith(authors, "=mallory")
                 : authors == absl::StrCat("spec=", sim::kPersonUser))
        return;
      admitted_.push_back(absl::StrCat("(its migration has the wrong authors after ", how, ")"));
    };
    expect("its create", stored->object->message, true);
    edit.verb = api::Verb::kUpdate;
    edit.before = stored->object->message;
    const auto counted = PatternsOf(
        "spec{target|artifact|policy.lock_timeout_seconds|policy.transaction_mode|policy "
        "disappears|execution.connect_timeout_seconds|execution disappears}");
    Vary(*edit.before, "spec,-spec disappears,metadata.annotations",
         [&](const std::string& path, const api::MessagePtr& varied) {
           expect(path, varied, Covers(counted, path));
         });
  }

  const api::Admission& webhook_;
  const sim::World& world_;
  const api::AdmissionRequest& request_;
  std::vector<std::string> admitted_;
};

}  // namespace

std::vector<std::string> AdmittedForgeries(const api::Admission& webhook, const sim::World& world,
                                           const api::AdmissionRequest& request,
                                           absl::string_view claim) {
  return Forger(webhook, world, request).Run(claim);
}

void Vary(const Message& message, absl::string_view fields, VisitVariation visit) {
  const std::vector<std::string> patterns = PatternsOf(fields);
  if (Covers(patterns, "gone")) visit("gone", nullptr);
  lifecycle::rules::ForEachVariation(message, [&](const std::string& path, const Message& varied) {
    if (!Covers(patterns, path)) return;
    const std::shared_ptr<Message> copy(varied.New());
    copy->CopyFrom(varied);
    visit(path, copy);
  });
}

bool IsInput(Input input, const sim::StoredObject& object) {
  switch (const api::Kind kind = object.key.kind) {
    case api::Kind::kPtahSchema:
      return input == Input::kResource || input == Input::kSchema;
    case api::Kind::kPtahMigration:
      return input == Input::kResource || input == Input::kMigration;
    case api::Kind::kPtahSchemaPlan:
    case api::Kind::kPtahMigrationPlan:
      return input == Input::kPlan;
    case api::Kind::kPtahSchemaPlanChunk:
      return input == Input::kChunk;
    case api::Kind::kConfigMap:
      if (IsProjection(&object)) return input == Input::kProjection;
      return input == Input::kPolicy && api::MetaOf(*object.message).owner_references().empty();
    case api::Kind::kJob:
      return input == Input::kJob;
    case api::Kind::kPod:
      return input == Input::kPod;
    case api::Kind::kLease:
      return input == Input::kLease;
    default:
      return api::ShapesPods(kind) ? input == Input::kPodSettings
                                   : api::CreationOrderMatters(kind) && input == Input::kDecision;
  }
}

}  // namespace model::sampled
