#include "tests/releases/stored_cluster.h"

#include <fstream>
#include <tuple>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/dispatch/context.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/entries.h"
#include "lifecycle/testing/cluster_samples.h"

namespace lifecycle::testing {
namespace {

void AddLog(const std::string& pod, const std::string& escaped, StoredCluster& cluster) {
  STOPGAP_CHECK(absl::CUnescape(escaped, &cluster.logs[pod]), "a log has C escapes");
  const api::FramePayload frame = FrameIn(cluster.logs[pod]);
  if (!cluster.frames->empty() || frame.operation().ends_with(api::runner_operation::kApply))
    cluster.frames->emplace(frame.operation(), frame);
}

// Returns the Pod of `job`, or null.
const api::Pod* StoredPodOf(const MemoryEnv& env, const std::string& job) {
  for (const api::AnyStored& stored : env.List(api::Kind::kPod, "")) {
    const auto& pod = static_cast<const api::Pod&>(*stored.object);
    if (pod.metadata().owner_references(0).name() == job) return &pod;
  }
  return nullptr;
}

}  // namespace

std::vector<StoredCluster> ReadClusters(const std::filesystem::path& path) {
  std::ifstream file(path);
  std::vector<StoredCluster> all;
  StoredCluster cluster;
  int number = 0;
  for (std::string line; std::getline(file, line);) {
    cluster.title = absl::StrCat(path.string(), ":", ++number);
    const std::vector<std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 2));
    if (words.at(0) == "history") {
      cluster = {};
      cluster.history = words.at(1);
      cluster.frames = std::make_shared<std::map<std::string, api::FramePayload>>();
    } else if (words.at(0) == "object") {
      cluster.objects.emplace_back(api::KindByName(words.at(1)).value(), words.at(2));
    } else if (words.at(0) == "log") {
      AddLog(words.at(1), words.at(2), cluster);
    } else {
      cluster.wall_ms = std::stoll(words.at(1));
      std::tie(cluster.phase, cluster.next_phase) =
          std::pair<std::string, std::string>(absl::StrSplit(words.at(2), ' '));
      all.push_back(cluster);
    }
  }
  STOPGAP_CHECK(!all.empty(), "a release has stored a cluster");
  return all;
}

api::FramePayload FrameIn(const std::string& log) {
  const std::vector<std::string> lines = absl::StrSplit(log, '\n');
  api::FramePayload frame;
  STOPGAP_CHECK(api::FromJson(lines.at(1), &frame).ok(), "a stored frame is read");
  return frame;
}

UpgradedManager::UpgradedManager(const StoredCluster& cluster) {
  constexpr int kDrawnMax = 100;  // New UIDs and random numbers must differ from the stored ones.
  for (int drawn = 0; drawn < kDrawnMax; ++drawn) {
    env_.Put(api::ConfigMap());
    api::Client(env_, "test").Random16("", "");
  }
  env_.Erase<api::ConfigMap>("", "");
  for (const auto& [kind, json] : cluster.objects) {
    const std::shared_ptr<google::protobuf::Message> object = api::NewMessage(kind);
    STOPGAP_CHECK(api::FromJson(json, object.get()).ok(), "a stored object is read");
    if (kind == api::Kind::kPtahSchema || kind == api::Kind::kPtahMigration)
      resource_ = api::KeyOf(*object);
    env_.Store(object);
  }
  env_.logs = cluster.logs;
  env_.wall_ms = cluster.wall_ms;
}

absl::Status UpgradedManager::Pass() {
  const api::Configuration configuration = api::DefaultConfiguration();
  api::Client client(env_, configuration.user);
  const api::PassResult result =
      ReconcilerOf(resource_.kind).run({client, memory_, configuration, {}, design}, {resource_});
  env_.Advance(result.requeue_after_ms.value_or(0));
  return result.status;
}

void UpgradedManager::EndJob(api::FramePayload frame) {
  const api::ActiveOperation claim = Claim();
  if (claim.job_uid().empty()) return;
  api::Job job = env_.At<api::Job>(resource_.namespace_, claim.job_name());
  if (dispatch::EndOf(job).terminal) return;
  const bool fails = frame.has_error();
  const api::Pod* stored = StoredPodOf(env_, claim.job_name());
  api::Pod pod = stored != nullptr ? *stored : PodOf(job, claim.job_name() + "-0");
  pod.clear_status();
  pod.mutable_status()->set_phase(fails ? api::pod_phase::kFailed : api::pod_phase::kSucceeded);
  api::ContainerStatus& container = *pod.mutable_status()->add_container_statuses();
  container.set_name(api::kExecutorContainer);
  container.mutable_state()->mutable_terminated()->set_exit_code(fails ? 1 : 0);
  frame.set_operation_id(claim.id());
  env_.logs[pod.metadata().name()] = api::RenderFrame(frame);
  env_.Put(std::move(pod));
  api::JobCondition& condition = *job.mutable_status()->add_conditions();
  condition.set_type(fails ? api::condition::kJobFailed : api::condition::kJobComplete);
  condition.set_status(api::condition_status::kTrue);
  condition.set_last_transition_time_ms(env_.wall_ms);
  env_.Put(std::move(job));
}

api::ActiveOperation UpgradedManager::Claim() const {
  return ReadStatus([](const auto& status) { return status.active_operation(); });
}

std::map<std::string, std::string> UpgradedManager::Jobs() const {
  std::map<std::string, std::string> operations;
  for (const api::AnyStored& stored : env_.List(api::Kind::kJob, "")) {
    const auto& job = static_cast<const api::Job&>(*stored.object);
    for (const api::EnvVar& variable : job.spec().template_().spec().containers(0).env()) {
      if (variable.name() == api::kEnvOperation)
        operations[job.metadata().name()] = variable.value();
    }
  }
  return operations;
}

api::FramePayload UpgradedManager::FrameOfClaim() const {
  const api::Pod* pod = StoredPodOf(env_, Claim().job_name());
  STOPGAP_CHECK(pod != nullptr, "the claim's Job has a Pod");
  return FrameIn(env_.logs.at(pod->metadata().name()));
}

}  // namespace lifecycle::testing
