#include "model/passes/memo.h"

#include <google/protobuf/message.h>

#include <deque>
#include <string>
#include <utility>
#include <variant>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/container/node_hash_set.h"
#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"
#include "lifecycle/api/patch.h"
#include "sim/apiserver/request_bodies.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Every Nth pass is verified against the real controller if it was a cache hit.
constexpr uint64_t kSampleEvery = 64;

// To bound memory, the trees are discarded when they hold this many edges, or when one scenario
// has added this many distinct calls. Most are writes, each with an object of several kilobytes.
constexpr size_t kEdgesMax = 1'000'000;
constexpr size_t kCallsMax = 15'000;

// HashOfResponse and HashOfCall depend on addresses, so they are never part of a key or an output.
struct HashOfResponse {
  size_t operator()(const api::Response& response) const {
    const auto& [status, stored, list, bytes, time_ms] = response;
    // NOLINT(hash): see above.
    size_t hash = absl::HashOf(status.message(), stored.object, stored.version, bytes, time_ms);
    // NOLINT(hash): likewise.
    for (const api::AnyStored& one : list) hash = absl::HashOf(hash, one.object, one.version);
    return hash;
  }
};

struct EqualResponses {
  bool operator()(const api::Response& a, const api::Response& b) const {
    return SameResponse(a, b);
  }
};

// Hashes the site, and what usually differs between two calls from it.
struct HashOfCall {
  size_t operator()(const api::Call& call) const {
    const auto with = [&](const auto&... values) {
      return absl::HashOf(call.site.line, values...);  // NOLINT(hash): see above.
    };
    if (const auto* write = std::get_if<api::Request>(&call.body))
      return with(write->body, write->version, write->uid);
    if (const auto* read = std::get_if<api::ReadCall>(&call.body)) return with(read->key.name);
    if (const auto* log = std::get_if<api::LogCall>(&call.body)) return with(log->pod);
    if (const auto* event = std::get_if<api::EventCall>(&call.body)) return with(event->message);
    if (const auto* entry = std::get_if<api::JournalCall>(&call.body)) return with(entry->rule);
    return with();
  }
};

struct EqualCallsAndSites {
  bool operator()(const api::Call& a, const api::Call& b) const {
    return a.site.line == b.site.line && a.site.file == b.site.file &&
           a.site.function == b.site.function && SameCall(a, b);
  }
};

bool SameStored(const api::AnyStored& a, const api::AnyStored& b) {
  return a.object == b.object && a.version == b.version;
}

bool SameBody(const api::MessagePtr& a, const api::MessagePtr& b) {
  if (a == b) return true;
  return a != nullptr && b != nullptr && a->GetDescriptor() == b->GetDescriptor() &&
         api::Equal(*a, *b);
}

bool Same(const api::ReadCall& a, const api::ReadCall& b) {
  return a.key == b.key && a.freshness == b.freshness;
}
bool Same(const api::ListCall& a, const api::ListCall& b) {
  return a.kind == b.kind && a.namespace_ == b.namespace_ && a.freshness == b.freshness;
}
bool Same(const api::Request& a, const api::Request& b) {
  return a.verb == b.verb && a.key == b.key && a.subresource == b.subresource &&
         a.version == b.version && a.uid == b.uid && a.sender == b.sender &&
         a.propagation == b.propagation && a.changed == b.changed && SameBody(a.body, b.body);
}
bool Same(const api::LogCall& a, const api::LogCall& b) {
  return a.namespace_ == b.namespace_ && a.pod == b.pod && a.container == b.container;
}
bool Same(const api::WallClockCall&, const api::WallClockCall&) { return true; }
bool Same(const api::MonotonicClockCall&, const api::MonotonicClockCall&) { return true; }
bool Same(const api::RandomCall& a, const api::RandomCall& b) {
  return a.resource == b.resource && a.purpose == b.purpose;
}
bool Same(const api::EventCall& a, const api::EventCall& b) {
  return a.about == b.about && a.warning == b.warning && a.reason == b.reason &&
         a.message == b.message;
}
bool Same(const api::CountCall& a, const api::CountCall& b) {
  return a.counter == b.counter && a.family == b.family && a.operation == b.operation;
}
bool Same(const api::JournalCall& a, const api::JournalCall& b) { return a.rule == b.rule; }

// Describes a call for the nondeterminism error.
struct Describer {
  std::string operator()(const api::ReadCall& q) { return "read " + api::ShortName(q.key); }
  std::string operator()(const api::ListCall& q) {
    return absl::StrCat("list ", api::KindName(q.kind));
  }
  std::string operator()(const api::Request& q) { return "write " + api::ShortName(q.key); }
  std::string operator()(const api::LogCall& q) { return "log " + q.pod; }
  std::string operator()(const api::WallClockCall&) { return "wall clock"; }
  std::string operator()(const api::MonotonicClockCall&) { return "monotonic clock"; }
  std::string operator()(const api::RandomCall& q) { return "random " + q.purpose; }
  std::string operator()(const api::EventCall& q) { return "event " + q.reason; }
  std::string operator()(const api::CountCall& q) { return absl::StrCat("count ", q.counter); }
  std::string operator()(const api::JournalCall& q) { return absl::StrCat("rule ", q.rule); }
};

std::string Describe(const api::Call& call) {
  return absl::StrCat(std::visit(Describer(), call.body), " (", call.site.file, ":", call.site.line,
                      ")");
}

// Describes a departure from an earlier pass. A null call is the end of the pass.
std::string Departure(const api::Key& resource, const api::Call* before, const api::Call* now) {
  const auto text = [](const api::Call* call) {
    return call == nullptr ? "its end" : Describe(*call);
  };
  return absl::StrCat(
      api::ShortName(resource),
      ": a pass depends on state that would survive a crash; the same responses led to ",
      text(before), " before, and to ", text(now), " now");
}

// The response to each call after a departure. It makes the pass end soon.
api::Response ResponseAfterDeparture() {
  api::Response response;
  response.status = absl::AbortedError("the pass is not deterministic");
  response.bytes = std::string(16, '\0');  // For a RandomCall, which cannot fail.
  return response;
}

bool SameResult(const api::PassResult& a, const api::PassResult& b) {
  return a.status == b.status && a.requeue_after_ms == b.requeue_after_ms;
}

base::Hash128 HashOf(const api::Memory& memory) {
  base::Hasher hasher;
  for (const auto& [name, seen] : memory.leases) {
    hasher.Text(name).Text(seen.holder).Int(static_cast<uint64_t>(seen.version));
    hasher.Int(static_cast<uint64_t>(seen.first_seen_ms));
  }
  for (const auto& [pod, failure] : memory.log_failures) {
    hasher.Text(pod).Int(static_cast<uint64_t>(failure.first_failed_ms));
  }
  for (const auto& [resource, absent] : memory.absent_jobs) {
    hasher.Text(resource).Text(absent.operation_id).Bool(absent.refused);
    hasher.Int(static_cast<uint64_t>(absent.first_missed_ms));
  }
  return hasher.Finish();
}

}  // namespace

// A tree node holds either the controller's next call or its result.
struct PassMemo::Node {
  const api::Call* call = nullptr;
  std::unique_ptr<const PassEnd> end;
  Edge* first = nullptr;  // Most calls only ever get one response. Roots has the later ones.
};

struct PassMemo::Edge {
  const Node* from = nullptr;
  const api::Response* response = nullptr;
  Node to = {};
};

struct PassMemo::Roots {
  struct Root {
    api::Key resource;
    const api::EntryPoint* entry = nullptr;
    base::Hash128 request;
    api::Configuration configuration;
    sim::Cow<api::Memory> memory;
    Node node;
  };
  // Keyed by a hash of the process memory. Never iterated.
  absl::flat_hash_map<base::Hash128, std::vector<std::unique_ptr<Root>>, base::HashOfHash>
      by_memory;
  sim::RequestBodies bodies;
  // Few calls and responses are distinct, so the trees share them. None of these is iterated.
  absl::node_hash_set<api::Call, HashOfCall, EqualCallsAndSites> calls;
  absl::node_hash_set<api::Response, HashOfResponse, EqualResponses> responses;
  std::deque<Edge> edges;
  absl::flat_hash_map<std::pair<const Node*, const api::Response*>, Edge*> later_edges;
  absl::flat_hash_set<base::Hash128, base::HashOfHash> routes;  // Sequences of call sites so far.
  size_t earlier_calls = 0;  // The size of `calls` when the current scenario began.

  const api::Call* Intern(const api::Call& call) {
    if (!std::holds_alternative<api::Request>(call.body)) return &*calls.insert(call).first;
    api::Call write = call;
    bodies.Intern(std::get<api::Request>(write.body));
    return &*calls.insert(std::move(write)).first;
  }

  // Returns the edge of `response`, which is added if `from` has none.
  Edge& Follow(Node& from, api::Response response) {
    if (from.first != nullptr && SameResponse(*from.first->response, response)) return *from.first;
    const api::Response* interned = &*responses.insert(std::move(response)).first;
    Edge*& edge = from.first == nullptr ? from.first : later_edges[{&from, interned}];
    if (edge == nullptr) edge = &edges.emplace_back(Edge{&from, interned});
    return *edge;
  }
};

// Replays the responses along a known path, without side effects.
class PassMemo::Rerun final : public api::Env {
 public:
  Rerun(const api::Key& resource, const std::vector<const Edge*>& path)
      : resource_(resource), path_(path) {}

  api::Response Execute(const api::Call& call) override {
    if (departure_.empty() && (IsAtEnd() || !SameCall(call, *Expected())))
      departure_ = Departure(resource_, Expected(), &call);
    return departure_.empty() ? *path_[next_++]->response : ResponseAfterDeparture();
  }

  // Whether the pass has followed the whole path.
  bool IsAtEnd() const { return departure_.empty() && next_ == path_.size(); }

  // Call after the pass. Returns how it departed from the path, or an empty string.
  std::string DepartureFromPath() const {
    if (!departure_.empty() || IsAtEnd()) return departure_;
    return Departure(resource_, Expected(), nullptr);
  }

 private:
  const api::Call* Expected() const {
    return next_ == path_.size() ? nullptr : path_[next_]->from->call;
  }

  const api::Key& resource_;
  const std::vector<const Edge*>& path_;
  size_t next_ = 0;
  std::string departure_;
};

// Reruns a known path, then forwards calls and extends the tree.
class PassMemo::Recorder final : public api::Env {
 public:
  Recorder(api::Env& live, Rerun& known, Node& at, Roots& roots)
      : roots_(roots), live_(live), known_(known), at_(&at) {}

  api::Response Execute(const api::Call& call) override {
    if (!known_.IsAtEnd()) return known_.Execute(call);
    at_->call = roots_.Intern(call);
    Edge& edge = roots_.Follow(*at_, live_.Execute(*at_->call));
    added_.push_back(&edge);
    at_ = &edge.to;
    return *edge.response;
  }

  // Returns the current node, and the new edges that lead to it.
  Node& at() { return *at_; }
  const std::vector<const Edge*>& added() const { return added_; }

 private:
  Roots& roots_;
  api::Env& live_;
  Rerun& known_;
  Node* at_;
  std::vector<const Edge*> added_;
};

bool SameResponse(const api::Response& a, const api::Response& b) {
  if (a.time_ms != b.time_ms || !SameStored(a.stored, b.stored) || a.list.size() != b.list.size() ||
      a.bytes != b.bytes || a.status != b.status) {
    return false;
  }
  for (size_t i = 0; i < a.list.size(); ++i) {
    if (!SameStored(a.list[i], b.list[i])) return false;
  }
  return true;
}

bool SameCall(const api::Call& a, const api::Call& b) {
  if (a.body.index() != b.body.index()) return false;
  return std::visit(
      [&](const auto& body) { return Same(body, std::get<std::decay_t<decltype(body)>>(b.body)); },
      a.body);
}

PassMemo::PassMemo() : roots_(std::make_unique<Roots>()) {}
PassMemo::~PassMemo() = default;

PassMemo::Node& PassMemo::RootOf(const Key& key) {
  auto& roots = roots_->by_memory[key.memory.Digest(HashOf)];
  for (const std::unique_ptr<Roots::Root>& root : roots) {
    if (root->resource == key.resource && root->configuration == key.configuration &&
        root->memory == key.memory && root->entry == key.entry && root->request == key.request) {
      return root->node;
    }
  }
  roots.push_back(std::make_unique<Roots::Root>());
  Roots::Root& root = *roots.back();
  root.resource = key.resource;
  root.configuration = key.configuration;
  root.memory = key.memory;
  root.entry = key.entry;
  root.request = key.request;
  return root.node;
}

PassEnd PassMemo::Run(const Key& key, api::Env& env, const Code& code) {
  ++passes_;
  if (roots_->edges.size() >= kEdgesMax ||
      roots_->calls.size() >= roots_->earlier_calls + kCallsMax)
    roots_ = std::make_unique<Roots>();
  std::vector<const Edge*> path;
  path.reserve(64);  // Enough for most passes.
  Node* at = &RootOf(key);
  while (at->call != nullptr) {
    Edge& edge = roots_->Follow(*at, env.Execute(*at->call));
    path.push_back(&edge);
    at = &edge.to;
  }
  if (at->end != nullptr) {
    if (verifies_every_pass_ || passes_ % kSampleEvery == 0) CheckSample(key, path, *at, code);
    return *at->end;
  }
  ++executed_;
  Rerun known(key.resource, path);
  Recorder recorder(env, known, *at, *roots_);
  api::Memory memory = *key.memory;
  PassEnd end;
  end.result = code(recorder, memory);
  end.memory = memory == *key.memory ? key.memory : sim::Cow<api::Memory>(std::move(memory));
  if (!known.IsAtEnd()) {
    if (nondeterminism_.empty()) nondeterminism_ = known.DepartureFromPath();
    return end;
  }
  recorder.at().end = std::make_unique<PassEnd>(end);
  path.insert(path.end(), recorder.added().begin(), recorder.added().end());
  // A hidden cache shows when code runs for the second time, so each new route is repeated at once.
  base::Hasher route;
  for (const Edge* edge : path) route.Int(static_cast<uint64_t>(edge->from->call->site.line));
  const bool is_new_route = roots_->routes.insert(route.Finish()).second;
  if (is_new_route || verifies_every_pass_) CheckSample(key, path, recorder.at(), code);
  return end;
}

void PassMemo::BeginScenario() { roots_->earlier_calls = roots_->calls.size(); }

std::string PassMemo::TakeNondeterminism() {
  if (!nondeterminism_.empty()) roots_ = std::make_unique<Roots>();
  return std::exchange(nondeterminism_, "");
}

void PassMemo::CheckSample(const Key& key, const std::vector<const Edge*>& path, const Node& end,
                           const Code& code) {
  if (!nondeterminism_.empty()) return;
  Rerun rerun(key.resource, path);
  api::Memory memory = *key.memory;
  const api::PassResult result = code(rerun, memory);
  nondeterminism_ = rerun.DepartureFromPath();
  if (!rerun.IsAtEnd() || (SameResult(result, end.end->result) && memory == *end.end->memory))
    return;
  nondeterminism_ = absl::StrCat(api::ShortName(key.resource),
                                 ": a pass depends on state that would survive a crash; it ended "
                                 "differently after the same responses");
}

}  // namespace model
