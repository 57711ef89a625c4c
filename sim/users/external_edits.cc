#include "sim/users/external_edits.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/names.h"
#include "sim/apiserver/pod_admission.h"
#include "sim/users/act_handler.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

// Mounting this keeps a Pod pending forever.
constexpr char kNoSuchConfigMap[] = "no-such-configmap";

const api::Job& JobAt(const World& world, const api::Key& key) {
  return world.Find(key)->object->As<api::Job>();
}

api::Key PlantedPodOf(const api::Job& job) {
  return {api::Kind::kPod, job.metadata().namespace_(),
          absl::StrCat(job.metadata().name(), "-planted")};
}

// Whether the Job is suspended or scaled to zero.
bool IsPaused(const api::Job& job) {
  return job.spec().suspend() || (job.spec().has_parallelism() && job.spec().parallelism() == 0);
}

bool IsStripped(const api::Pod& pod) {
  return pod.metadata().annotations().count(api::annotation::kAdmissionSnapshotDigest) == 0;
}

// An external edit exempts the operation from the properties of fault-free runs.
void NoteDisturbance(World& world, const api::Key& job) {
  const OperationTruth* operation = OperationOfJobName(world, job.namespace_, job.name);
  if (operation == nullptr) return;
  world.truth.operations.Edit(operation->id).disturbed = true;
}

class ExternalEditOffers {
 public:
  ExternalEditOffers(const World& world, std::vector<WorldStep>& steps)
      : world_(world), steps_(steps) {}

  void Offer() {
    for (const api::Kind kind : {api::Kind::kPtahSchema, api::Kind::kPtahMigration}) {
      ForEachOfKind(world_, kind, [this](const Entry& entry) {
        const api::ActiveOperation& claim = ClaimOf(entry);
        if (!claim.job_name().empty()) OfferOn(entry.object->key.namespace_, claim);
        return true;
      });
    }
  }

 private:
  void OfferOn(const std::string& namespace_, const api::ActiveOperation& claim) {
    const api::Key key{api::Kind::kJob, namespace_, claim.job_name()};
    const Entry* entry = world_.Find(key);
    if (entry == nullptr) return Add(Act::kSquatJob, key);
    const api::Job& job = entry->object->As<api::Job>();
    if (job.metadata().deletion_timestamp_ms() != 0) return;
    if (job.metadata().uid() == claim.job_uid()) Add(Act::kReplaceJob, key);
    if (!job.metadata().owner_references().empty()) Add(Act::kDisownJob, key);
    if (job.metadata().annotations().count(kNote) == 0) Add(Act::kAnnotateJob, key);
    if (!IsFinished(job, nullptr)) {
      if (world_.Find(PlantedPodOf(job)) == nullptr) Add(Act::kPlantPod, key);
      OfferPauses(key, job);
    }
    for (const api::Pod* pod : PodsOf(world_, job)) {
      if (!IsStripped(*pod)) Add(Act::kStripPod, api::KeyOf(*pod));
    }
  }

  void OfferPauses(const api::Key& key, const api::Job& job) {
    if (IsPaused(job)) {
      // The Job of squat-job has no executor, and stays suspended.
      if (ExecutorOf(job.spec().template_().spec()) != nullptr)
        Add(Act::kResumeJob, key, /*cost=*/0);
      return;
    }
    Add(Act::kSuspendJob, key);
    Add(Act::kScaleJobDown, key);
  }

  void Add(Act act, const api::Key& key, int32_t cost = 1) {
    if (world_.person.Left(act, key) == 0) return;
    OfferAct(steps_, act, key, cost);
  }

  const World& world_;
  std::vector<WorldStep>& steps_;
};

// Preserves the ground truth, because the manager did not create this Job.
void Squat(const ApiServer& server, World& world, const api::Key& key) {
  auto job = std::make_shared<api::Job>();
  job->mutable_metadata()->set_namespace_(key.namespace_);
  job->mutable_metadata()->set_name(key.name);
  job->mutable_spec()->set_suspend(true);
  api::PodSpec* pod = job->mutable_spec()->mutable_template_()->mutable_spec();
  pod->set_restart_policy(api::job_shape::kRestartNever);
  api::Container* container = pod->add_containers();
  container->set_name(kSomething);
  container->set_image(kSomething);
  const Truth before = world.truth;
  CheckSucceeded(Create(server, world, kPersonUser, std::move(job)));
  world.truth = before;
}

// Returns a copy without server-generated fields.
std::shared_ptr<api::Job> CopyOf(const api::Job& job) {
  auto copy = std::make_shared<api::Job>(job);
  copy->mutable_metadata()->clear_uid();
  copy->mutable_metadata()->clear_generation();
  copy->mutable_spec()->clear_selector();
  auto& labels = *copy->mutable_spec()->mutable_template_()->mutable_metadata()->mutable_labels();
  for (const char* generated : {api::label::kLegacyJobName, api::label::kJobName,
                                api::label::kLegacyControllerUid, api::label::kControllerUid}) {
    labels.erase(generated);
  }
  return copy;
}

// The copy belongs to the same operation, but does not count as a second create by the manager.
void Replace(const ApiServer& server, World& world, const api::Key& key) {
  std::shared_ptr<api::Job> copy = CopyOf(JobAt(world, key));
  const OperationTruth* operation = OperationOfJobName(world, key.namespace_, key.name);
  const std::string id = operation == nullptr ? "" : operation->id;
  const Count created = operation == nullptr ? Count::kNone : operation->created;
  Delete(server, world, kPersonUser, key);
  if (world.Find(key) != nullptr) return;  // Admission or a finalizer keeps the Job.
  // An earlier edit may have made the copy invalid. Then the Job is gone, as with kubectl.
  if (!Create(server, world, kPersonUser, std::move(copy)).status.ok()) return;
  if (OperationTruth* known = EditOperation(world, id)) known->created = created;
}

template <class Object, class Change>
void ChangeMetadata(const ApiServer& server, World& world, const api::Key& key, Change change) {
  auto next = std::make_shared<Object>(world.Find(key)->object->As<Object>());
  change(*next->mutable_metadata());
  CheckSucceeded(Update(server, world, kPersonUser, std::move(next), api::Subresource::kMain));
}

template <class Change>
void ChangeJobSpec(const ActContext& at, Change change) {
  auto next = std::make_shared<api::Job>(JobAt(at.world, at.step.target));
  change(*next->mutable_spec());
  CheckSucceeded(
      Update(at.server, at.world, kPersonUser, std::move(next), api::Subresource::kMain));
}

void Plant(const ApiServer& server, World& world, const api::Key& key) {
  const api::Job& job = JobAt(world, key);
  const api::Key pod_key = PlantedPodOf(job);
  auto pod = std::make_shared<api::Pod>();
  api::ObjectMeta* meta = pod->mutable_metadata();
  meta->set_namespace_(pod_key.namespace_);
  meta->set_name(pod_key.name);
  *meta->mutable_labels() = job.spec().template_().metadata().labels();
  api::OwnerReference* owner = meta->add_owner_references();
  owner->set_api_version(api::ApiVersionOf(api::Kind::kJob));
  owner->set_kind(api::KindName(api::Kind::kJob));
  owner->set_name(key.name);
  owner->set_uid(job.metadata().uid());
  owner->set_controller(true);
  owner->set_block_owner_deletion(true);
  api::Container* container = pod->mutable_spec()->add_containers();
  container->set_name(kSomething);
  container->set_image(kSomething);
  api::Volume* volume = pod->mutable_spec()->add_volumes();
  volume->set_name(kSomething);
  volume->mutable_config_map()->set_name(kNoSuchConfigMap);
  // The Pod bypasses the operator's webhook, but not the built-in admission plugins.
  pod->mutable_spec()->set_service_account_name(
      job.spec().template_().spec().service_account_name());
  api::Request create;
  create.key = pod_key;
  create.body = pod;
  const absl::StatusOr<std::shared_ptr<api::Pod>> admitted = AdmitPod(world, create);
  if (!admitted.ok()) return;
  pod = *admitted;
  auto counted = std::make_shared<api::Job>(job);
  counted->mutable_status()->set_active(job.status().active() + 1);
  if (job.status().start_time_ms() == 0) {
    counted->mutable_status()->set_start_time_ms(world.now_ms);
  }
  CheckSucceeded(Restore(server, world, std::move(pod)));
  CheckSucceeded(
      Update(server, world, kJobControllerUser, std::move(counted), api::Subresource::kStatus));
}

constexpr ActHandler kExternalEdits[] = {
    {Act::kSquatJob, [](const ActContext& at) { Squat(at.server, at.world, at.step.target); }},
    {Act::kReplaceJob, [](const ActContext& at) { Replace(at.server, at.world, at.step.target); }},
    {Act::kPlantPod, [](const ActContext& at) { Plant(at.server, at.world, at.step.target); }},
    {Act::kSuspendJob,
     [](const ActContext& at) {
       ChangeJobSpec(at, [](api::JobSpec& spec) { spec.set_suspend(true); });
     }},
    {Act::kScaleJobDown,
     [](const ActContext& at) {
       ChangeJobSpec(at, [](api::JobSpec& spec) { spec.set_parallelism(0); });
     }},
    {Act::kResumeJob,
     [](const ActContext& at) {
       ChangeJobSpec(at, [](api::JobSpec& spec) {
         spec.set_suspend(false);
         spec.set_parallelism(1);
       });
     }},
    {Act::kDisownJob,
     [](const ActContext& at) {
       ChangeMetadata<api::Job>(at.server, at.world, at.step.target,
                                [](api::ObjectMeta& meta) { meta.clear_owner_references(); });
     }},
    {Act::kAnnotateJob,
     [](const ActContext& at) {
       ChangeMetadata<api::Job>(at.server, at.world, at.step.target, [](api::ObjectMeta& meta) {
         (*meta.mutable_annotations())[kNote] = kSomething;
       });
     }},
    {Act::kStripPod,
     [](const ActContext& at) {
       ChangeMetadata<api::Pod>(at.server, at.world, at.step.target, [](api::ObjectMeta& meta) {
         meta.mutable_annotations()->erase(api::annotation::kAdmissionSnapshotDigest);
       });
     }},
};

}  // namespace

void MarkOperationDisturbed(World& world, const api::Key& target) {
  if (target.kind == api::Kind::kJob) return NoteDisturbance(world, target);
  const api::Job* job = JobOf(world, world.Find(target)->object->As<api::Pod>());
  if (job != nullptr) NoteDisturbance(world, api::KeyOf(*job));
}

void OfferExternalEdits(const ActorContext&, const World& world, std::vector<WorldStep>& steps) {
  ExternalEditOffers(world, steps).Offer();
}

void TakeExternalEdit(const ActorContext& context, World& world, const WorldStep& step) {
  MarkOperationDisturbed(world, step.target);
  TakeAct(kExternalEdits, context.server, world, step);
}

}  // namespace sim
