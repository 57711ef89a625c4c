// Creates objects in the simulated API server, for tests/gate/objects_test.py.
//
// Each input line is a kind, a space and an object as JSON. Each output line is a JSON object with
// `stored` or an error `code`. For a Pod, `within` is whether the lifecycle accepts it as a Pod
// of the preceding Job, and `tolerated` lists the single-field changes that it accepts too.

#include <cstdio>
#include <iostream>
#include <memory>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/dispatch/envelope.h"
#include "lifecycle/rules/variations.h"
#include "sim/apiserver/api_server.h"

namespace model {
namespace {

namespace api = lifecycle::api;

class SimulatedServer final : public api::Env {
 public:
  api::Response Execute(const api::Call& call) override {
    if (auto* read = std::get_if<api::ReadCall>(&call.body)) return server_.Read(cluster_, *read);
    if (auto* list = std::get_if<api::ListCall>(&call.body)) return server_.List(cluster_, *list);
    return server_.Write(cluster_, std::get<api::Request>(call.body));
  }

 private:
  sim::Interner interner_;
  sim::StoreHooks hooks_;
  sim::ApiServer server_{interner_, {}, hooks_};
  sim::Cluster cluster_;
};

api::Request ParseCreate(const std::string& line) {
  const size_t space = line.find(' ');
  auto object = api::NewMessage(api::KindByName(line.substr(0, space)).value());
  STOPGAP_CHECK(api::FromJson(line.substr(space), object.get()).ok(), line);
  api::Request request;
  request.verb = api::Verb::kCreate;
  request.key = api::KeyOf(*object);
  request.body = std::move(object);
  return request;
}

// Returns the members `within` and `tolerated`.
std::string MatchPod(const api::Job& job, const api::Pod& pod, api::Env& env) {
  api::Client client(env, "manager");
  const auto snapshot = lifecycle::dispatch::ResolveSnapshot(job, {}, client).value();
  const auto within = [&](const google::protobuf::Message& spec) {
    return lifecycle::dispatch::IsWithin(snapshot, job.spec().template_().spec(),
                                         static_cast<const api::PodSpec&>(spec));
  };
  std::string tolerated;
  lifecycle::rules::ForEachVariation(pod.spec(), [&](const std::string& path, const auto& spec) {
    if (within(spec)) absl::StrAppend(&tolerated, tolerated.empty() ? "\"" : ",\"", path, "\"");
  });
  return absl::StrCat(",\"within\":", within(pod.spec()) ? "true" : "false", ",\"tolerated\":[",
                      tolerated, "]");
}

void CreateAll() {
  SimulatedServer server;
  api::Job job;
  for (std::string line; std::getline(std::cin, line);) {
    const api::Request request = ParseCreate(line);
    const api::Response response = server.Execute({request, {}});
    std::string members;
    if (response.status.ok()) {
      const google::protobuf::Message& stored = *response.stored.object;
      members = "\"stored\":" + api::ToJson(stored);
      if (request.key.kind == api::Kind::kJob) job = static_cast<const api::Job&>(stored);
      if (request.key.kind == api::Kind::kPod) {
        members += MatchPod(job, static_cast<const api::Pod&>(stored), server);
      }
    } else {
      members = absl::StrCat("\"code\":", api::ApiErrorOf(response.status)->code);
    }
    std::fputs(absl::StrCat("{", members, "}\n").c_str(), stdout);
  }
}

}  // namespace
}  // namespace model

int main() { model::CreateAll(); }
