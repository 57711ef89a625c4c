#include "operator/manager/manager.h"

#include <signal.h>

#include <cstdlib>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/fence.h"
#include "operator/manager/cluster_env.h"
#include "operator/manager/controllers.h"
#include "operator/manager/definitions.h"
#include "operator/manager/endpoints.h"
#include "operator/runtime/system.h"

namespace ptah::manager {
namespace {

constexpr char kLeaderLease[] = "ptah-operator-leader";

std::shared_ptr<kube::Latch> LatchOnTermination() {
  signal(SIGPIPE, SIG_IGN);
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  auto latch = std::make_shared<kube::Latch>();
  std::thread([signals, latch] {
    int received = 0;
    sigwait(&signals, &received);
    latch->Set();
  }).detach();
  return latch;
}

// Ignores ~/.kube/config, so that a local run cannot reach a production cluster by accident.
absl::StatusOr<kube::Credentials> FindCredentials(const Options& options) {
  if (!options.kubeconfig.empty()) return kube::LoadKubeconfig(options.kubeconfig);
  const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host != nullptr && port != nullptr) return kube::LoadInCluster({.host = host, .port = port});
  return absl::InvalidArgumentError("not running in a Pod; pass --kubeconfig or set KUBECONFIG");
}

// Returns the names of the served resources of the operator's group, and their subresources.
absl::StatusOr<std::set<std::string>> ServedResources(const Process& process) {
  kube::ApiClient client(process.credentials, process.stop);
  const absl::StatusOr<std::set<std::string>> versions = client.VersionsOf(api::kGroup);
  if (!versions.ok()) {
    return absl::UnavailableError(absl::StrCat("cannot use the API server at ",
                                               process.credentials.server, ": ",
                                               versions.status().message()));
  }
  if (versions->empty()) return std::set<std::string>();
  if (versions->contains(api::kGroupVersion)) return client.Discover(api::kGroupVersion);
  return absl::FailedPreconditionError(
      absl::StrCat("the cluster serves ", absl::StrJoin(*versions, ", "),
                   ", but this manager reads only ", api::kGroupVersion));
}

absl::Status CheckDefinitions(const std::set<std::string>& served) {
  std::vector<std::string> missing;
  for (const api::Kind kind : api::DefaultKinds()) {
    const std::string needed =
        kube::PluralOf(kind) + (api::HasStatusSubresource(kind) ? "/status" : "");
    if (api::IsCustom(kind) && !served.contains(needed)) missing.push_back(api::KindName(kind));
  }
  if (missing.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("missing CRDs in ", api::kGroupVersion, ": ", absl::StrJoin(missing, ", "),
                   "; run `kubectl apply -k operator/config/crd`"));
}

absl::Status CheckFields(const Process& process) {
  kube::ApiClient client(process.credentials, process.stop);
  for (const api::Kind kind : api::DefaultKinds()) {
    if (!api::IsCustom(kind)) continue;
    const absl::StatusOr<kube::Json> definition = client.ReadDefinition(kind);
    if (!definition.ok()) {
      return absl::UnavailableError(
          absl::StrCat("cannot read the CRD of ", api::KindName(kind),
                       ", which operator/config/rbac allows: ", definition.status().message()));
    }
    const std::vector<std::string> dropped = DroppedFields(kind, *definition);
    if (dropped.empty()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the CRD of ", api::KindName(kind), " would drop ",
                     absl::StrJoin(dropped, ", "), "; run `kubectl apply -k operator/config/crd`"));
  }
  return absl::OkStatus();
}

// The check alone runs before this release's CRDs are installed, so it accepts missing ones.
absl::Status CheckCluster(Process& process) {
  ASSIGN_OR_RETURN(const std::set<std::string> served, ServedResources(process));
  if (!process.options.check_only) {
    RETURN_IF_ERROR(CheckDefinitions(served));
    RETURN_IF_ERROR(CheckFields(process));
  }
  std::set<api::Kind> undefined;
  for (const api::Kind kind : api::DefaultKinds()) {
    if (api::IsCustom(kind) && !served.contains(kube::PluralOf(kind))) undefined.insert(kind);
  }
  const api::Configuration& configuration = process.options.configuration;
  ClusterEnv env(process, process.stop);
  api::Client client(env, configuration.user);
  return lifecycle::dispatch::CheckStoredState(client, configuration.controller_state_version,
                                               undefined);
}

absl::Status RunAsLeader(Process& process) {
  const api::Key lease{api::Kind::kLease, process.options.configuration.coordination_namespace,
                       kLeaderLease};
  runtime::LeaderElection& election = process.election.emplace(process.credentials, lease);
  if (!election.Acquire(process.stop)) return absl::OkStatus();
  kube::Latch drained;
  std::jthread controllers([&] {
    RunControllers(process);
    drained.Set();
  });
  const absl::Status held = election.Hold(drained);
  if (!held.ok()) {
    process.abort.Set();
    process.stop.Set();
  }
  // An aborted write may still be stored, so the successor has to wait as it does after a crash.
  if (!process.abort.IsSet()) election.Release();
  return held;
}

absl::Status Run(const Options& options, const lifecycle::dispatch::Design& design) {
  RETURN_IF_ERROR(CheckEntries(options.configuration));
  const std::shared_ptr<kube::Latch> stop = LatchOnTermination();
  ASSIGN_OR_RETURN(const kube::Credentials credentials, FindCredentials(options));
  Process process{options, credentials, design, *stop};
  const absl::Status checked = CheckCluster(process);
  if (options.check_only) return checked;
  if (stop->IsSet()) return absl::OkStatus();
  RETURN_IF_ERROR(checked);
  process.metrics.SetLeader(false);
  // The webhooks start before the readiness endpoint. They outlive the passes, which call them.
  ASSIGN_OR_RETURN(const auto webhooks, runtime::HttpServer::Start(WebhookEndpoints(process)));
  ASSIGN_OR_RETURN(const auto monitoring, runtime::HttpServer::Start(MonitoringEndpoints(process)));
  if (options.leader_election) return RunAsLeader(process);
  RunControllers(process);
  return absl::OkStatus();
}

}  // namespace

int Main(int argc, char** argv, const lifecycle::dispatch::Design& design) {
  const std::variant<Options, int> parsed = ParseOptions(argc, argv);
  if (const int* exit_code = std::get_if<int>(&parsed)) return *exit_code;
  const absl::Status ended = Run(std::get<Options>(parsed), design);
  if (ended.ok()) return 0;
  runtime::LogError(ended.message());
  return absl::IsInvalidArgument(ended) ? 2 : 1;
}

}  // namespace ptah::manager
