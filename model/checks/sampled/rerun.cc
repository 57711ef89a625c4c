#include "model/checks/sampled/rerun.h"

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/patch.h"
#include "model/passes/operator_calls.h"
#include "model/passes/result.h"
#include "sim/state/names.h"

namespace model::sampled {
namespace {

api::Response Failure(int code, const char* reason) {
  api::Response response;
  response.status = api::ToStatus({code, reason, reason});
  return response;
}

class RerunEnv final : public api::Env {
 public:
  RerunEnv(const PassTrace& trace, const Change& change, Rerun& rerun)
      : world_(*trace.start),
        process_(world_.processes[trace.id.process]),
        change_(change),
        rerun_(rerun),
        store_(world_) {
    if (change.key) store_.Put(*change.key, change.object);
  }

  api::Response Execute(const api::Call& call) override {
    api::Response response = Respond(call);
    if (change_.log && response.status.ok() && ReadsResult(call.body))
      ReplaceResult(*change_.log, response);
    return response;
  }

  const Overlay& store() const { return store_; }

 private:
  api::Response Respond(const api::Call& call) {
    site_ = call.site;
    if (const auto* read = std::get_if<api::ReadCall>(&call.body)) return Get(read->key);
    if (const auto* list = std::get_if<api::ListCall>(&call.body)) return List(*list);
    if (const auto* write = std::get_if<api::Request>(&call.body)) return Store(*write);
    if (const auto* log = std::get_if<api::LogCall>(&call.body)) return ReadLog(world_, *log);
    if (const auto* event = std::get_if<api::EventCall>(&call.body))
      rerun_.events.push_back(*event);
    api::Response response;
    if (const auto* random = std::get_if<api::RandomCall>(&call.body)) {
      response.bytes = sim::NextToken(world_, process_.name, random->resource, random->purpose, {});
    }
    const bool wall = std::holds_alternative<api::WallClockCall>(call.body);
    response.time_ms =
        world_.now_ms + (wall ? process_.wall_offset_ms + change_.later_ms : -process_.started_ms);
    return response;
  }

  // Records the request and returns whether it fails.
  bool Send(Request request) {
    request.site = site_;
    rerun_.requests.push_back(request);
    return change_.failing == rerun_.requests.size() - 1;
  }

  // The same for a get, or a list if `key` has no name.
  bool SendRead(const api::Key& key) {
    constexpr int kRetriesMax = 10;
    if (failed_read_ == key && change_.failing == rerun_.requests.size() - 1 &&
        ++retries_ <= kRetriesMax)
      return true;
    if (!Send({key.kind})) return false;
    failed_read_ = key;
    return true;
  }

  api::Response FailWrite(const api::Request& request) {
    if (change_.error == Error::kTimeout) return Failure(504, api::kTimeout);
    if (change_.error == Error::kForbidden) return Failure(403, api::kForbidden);
    const api::MessagePtr before = store_.Read(request.key).object;
    const auto taken = std::make_shared<api::Lease>();
    taken->CopyFrom(static_cast<const api::Lease&>(before != nullptr ? *before : *request.body));
    taken->mutable_spec()->set_holder_identity("another holder");
    store_.Put(request.key, taken);
    return Failure(409, before != nullptr ? api::kConflict : api::kAlreadyExists);
  }

  api::Response Get(const api::Key& key) {
    if (SendRead(key)) return Failure(504, api::kTimeout);
    api::Response response;
    response.stored = store_.Read(key);
    return response.stored.object == nullptr ? Failure(404, api::kNotFound) : response;
  }

  api::Response List(const api::ListCall& call) {
    if (SendRead({call.kind, call.namespace_, ""})) return Failure(504, api::kTimeout);
    api::Response response;
    response.list = store_.List(call.kind, call.namespace_);
    return response;
  }

  api::Response Store(const api::Request& request) {
    const bool create = request.verb == api::Verb::kCreate;
    if (Send({.kind = request.key.kind, .write = true, .create = create}))
      return FailWrite(request);
    const api::MessagePtr before = store_.Read(request.key).object;
    if (create && before != nullptr) return Failure(409, api::kAlreadyExists);
    if (!create && before == nullptr) return Failure(404, api::kNotFound);
    std::shared_ptr<Message> after;
    if (request.verb != api::Verb::kDelete) {
      after = api::NewMessage(request.key.kind);
      after->CopyFrom(request.verb == api::Verb::kPatch ? *before : *request.body);
      api::ApplyPatch(request.changed, *request.body, after.get());
      if (create) api::MutableMetaOf(after.get())->set_uid(sim::NextUid(world_, request.key));
    }
    store_.Put(request.key, after);
    api::Response response;
    response.stored = {rerun_.requests.back().stored = after, 1};
    return response;
  }

  const sim::World& world_;
  const sim::Process& process_;
  const Change& change_;
  Rerun& rerun_;
  Overlay store_;
  api::Site site_;  // Of the current call.
  std::optional<api::Key> failed_read_;
  int retries_ = 0;
};

}  // namespace

api::AnyStored Overlay::Read(const api::Key& key) const {
  api::AnyStored stored = world_.Read(key);
  if (stored.object != nullptr) seen_.insert(key);
  if (const auto found = replaced_.find(key); found != replaced_.end())
    stored.object = found->second;
  return stored;
}

std::vector<api::AnyStored> Overlay::List(api::Kind kind, const std::string& namespace_) const {
  std::vector<api::AnyStored> list = world_.List(kind, namespace_);
  for (api::AnyStored& one : list) one = Read(api::KeyOf(*one.object));
  std::erase_if(list, [](const api::AnyStored& one) { return one.object == nullptr; });
  return list;
}

Rerun OriginalPass::With(const Change& change) const {
  const PassTrace& trace = record.trace;
  const sim::Process& process = trace.start->processes[trace.id.process];
  Rerun rerun;
  RerunEnv env(trace, change, rerun);
  api::Memory memory = *process.MemoryOf(trace.id.work);
  rerun.result = CallController(
      {*trace.entry, {trace.resource}, *process.configuration, timing, design}, env, memory);
  rerun.seen = env.store().seen();
  return rerun;
}

}  // namespace model::sampled
