// Runs the simulated API server and its garbage collector for try/sandbox/conformance/garbagetest.
//
// Each input line is an action, a kind and an object as JSON, separated by spaces. The test defines
// the actions. The program takes the action, collects all garbage, and prints one JSON line with
// the error `code`, or 0, and all stored objects as `items`.

#include <cstdio>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/json.h"
#include "sim/apiserver/api_server.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

struct OneNamespace final : StoreHooks {
  bool IsTerminating(const Cluster&, const std::string&) const override { return is_deleted; }
  bool is_deleted = false;
};

api::Request RequestOf(const std::string& action, const api::MessagePtr& object,
                       const Cluster& cluster) {
  api::Request request;
  request.key = api::KeyOf(*object);
  if (action == "create" || action == "release") {
    request.verb = action == "create" ? api::Verb::kCreate : api::Verb::kUpdate;
    request.body = object;
    if (action == "release") request.version = cluster.Find(request.key)->version;
    return request;
  }
  const std::map<std::string, api::Propagation> policies = {
      {"Background", api::Propagation::kBackground},
      {"Foreground", api::Propagation::kForeground},
      {"Orphan", api::Propagation::kOrphan},
      {"stop", api::Propagation::kBackground}};
  request.verb = api::Verb::kDelete;
  request.propagation = policies.at(action);
  if (action == "stop") request.sender = kKubelet;
  return request;
}

void Print(const absl::Status& status, const Cluster& cluster) {
  std::vector<std::string> items;
  for (const Entry& entry : cluster.objects) items.push_back(api::ToJson(*entry.object->message));
  const std::string line =
      absl::StrCat("{\"code\":", status.ok() ? 0 : api::ApiErrorOf(status)->code, ",\"items\":[",
                   absl::StrJoin(items, ","), "]}\n");
  std::fputs(line.c_str(), stdout);
  std::fflush(stdout);
}

void TakeActions() {
  Interner interner;
  OneNamespace hooks;
  const ApiServer server(interner, {}, hooks);
  Cluster cluster;
  cluster.now_ms = 1000;  // A timestamp of 0 is absent.
  for (std::string action, kind, json; std::getline(std::cin >> action >> kind, json);) {
    absl::Status status;
    if (kind == "Namespace") {
      hooks.is_deleted = action != "create";
    } else {
      auto object = api::NewMessage(api::KindByName(kind).value());
      STOPGAP_CHECK(api::FromJson(json, object.get()).ok(), json);
      status = server.Write(cluster, RequestOf(action, std::move(object), cluster)).status;
    }
    server.CollectGarbage(cluster);
    Print(status, cluster);
  }
}

}  // namespace
}  // namespace sim

int main() { sim::TakeActions(); }
