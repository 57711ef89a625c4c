#include "model/passes/memo.h"

#include <google/protobuf/message.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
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

// To bound memory, the trees are discarded when they hold this many calls.
constexpr size_t kCallsMax = 700'000;

// Equal responses have equal fingerprints. These depend on addresses, so they serve only for
// lookup.
size_t FingerprintOf(const api::Response& response) {
  // NOLINT(hash): never part of a key or an output.
  size_t hash = absl::HashOf(response.stored.object.get(), response.time_ms);
  // NOLINT(hash): likewise.
  for (const api::AnyStored& one : response.list) hash = absl::HashOf(hash, one.object.get());
  return hash;
}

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
         a.changed == b.changed && SameBody(a.body, b.body);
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
  std::optional<api::Call> call;
  std::optional<PassEnd> end;
  // Most calls only ever get one response. Later ones are indexed by FingerprintOf().
  std::unique_ptr<Edge> first;
  std::multimap<size_t, std::unique_ptr<Edge>> others;

  Edge* Find(const api::Response& response) const;
  Edge* Add(api::Response response);
};

struct PassMemo::Edge {
  const Node* from = nullptr;
  api::Response response;
  Node to = {};
};

PassMemo::Edge* PassMemo::Node::Find(const api::Response& response) const {
  if (first != nullptr && SameResponse(first->response, response)) return first.get();
  for (auto [at, last] = others.equal_range(FingerprintOf(response)); at != last; ++at) {
    if (SameResponse(at->second->response, response)) return at->second.get();
  }
  return nullptr;
}

PassMemo::Edge* PassMemo::Node::Add(api::Response response) {
  std::unique_ptr<Edge>& edge =
      first == nullptr ? first : others.emplace(FingerprintOf(response), nullptr)->second;
  edge = std::make_unique<Edge>();
  edge->from = this;
  edge->response = std::move(response);
  return edge.get();
}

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
  size_t calls = 0;                                             // In all trees.
  absl::flat_hash_set<base::Hash128, base::HashOfHash> routes;  // Sequences of call sites so far.
};

// Replays the responses along a known path, without side effects.
class PassMemo::Rerun final : public api::Env {
 public:
  Rerun(const api::Key& resource, const std::vector<const Edge*>& path)
      : resource_(resource), path_(path) {}

  api::Response Execute(const api::Call& call) override {
    if (departure_.empty() && (IsAtEnd() || !SameCall(call, *Expected())))
      departure_ = Departure(resource_, Expected(), &call);
    return departure_.empty() ? path_[next_++]->response : ResponseAfterDeparture();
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
    return next_ == path_.size() ? nullptr : &*path_[next_]->from->call;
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
    at_->call = call;
    ++roots_.calls;
    if (auto* request = std::get_if<api::Request>(&at_->call->body)) roots_.bodies.Intern(*request);
    Edge* edge = at_->Add(live_.Execute(*at_->call));
    added_.push_back(edge);
    at_ = &edge->to;
    return edge->response;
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
  if (roots_->calls >= kCallsMax) roots_ = std::make_unique<Roots>();
  std::vector<const Edge*> path;
  path.reserve(64);  // Enough for most passes.
  Node* at = &RootOf(key);
  while (at->call.has_value()) {
    api::Response response = env.Execute(*at->call);
    Edge* edge = at->Find(response);
    if (edge == nullptr) edge = at->Add(std::move(response));
    path.push_back(edge);
    at = &edge->to;
  }
  if (at->end.has_value()) {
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
  recorder.at().end = end;
  path.insert(path.end(), recorder.added().begin(), recorder.added().end());
  // A hidden cache shows when code runs for the second time, so each new route is repeated at once.
  base::Hasher route;
  for (const Edge* edge : path) route.Int(static_cast<uint64_t>(edge->from->call->site.line));
  const bool is_new_route = roots_->routes.insert(route.Finish()).second;
  if (is_new_route || verifies_every_pass_) CheckSample(key, path, recorder.at(), code);
  return end;
}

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
