#include "sim/state/requests.h"

#include <utility>
#include <vector>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/json.h"
#include "sim/state/world.h"

namespace sim {

namespace api = lifecycle::api;

Reply ReplyOf(const absl::Status& result) {
  if (result.ok()) return Reply::kAccepted;
  // An error of the API server is not the handler's own refusal, whatever its code.
  const bool is_final = absl::IsFailedPrecondition(result) && !api::ApiErrorOf(result);
  return is_final ? Reply::kRefused : Reply::kNone;
}

void SendRequest(World& world, const std::string& sender, absl::string_view entry,
                 api::Input input) {
  EndExchange(world, sender);
  std::string json = api::ToJson(*input.request);
  base::Hasher hasher;
  hasher.Text(sender).Text(entry).Text(json);
  hasher.Text(input.resource.namespace_).Text(api::ShortName(input.resource));
  world.exchanges.push_back({std::make_shared<const SentRequest>(SentRequest{
      sender, std::string(entry), std::move(input), std::move(json), hasher.Finish()})});
}

const Exchange* ExchangeOf(const World& world, const std::string& sender) {
  for (const Exchange& exchange : world.exchanges) {
    if (exchange.request->sender == sender) return &exchange;
  }
  return nullptr;
}

void EndExchange(World& world, const std::string& sender) {
  std::erase_if(world.exchanges,
                [&](const Exchange& exchange) { return exchange.request->sender == sender; });
}

std::shared_ptr<const SentRequest> RequestFor(const World& world, const Work& work) {
  for (const auto& [request, reply] : world.exchanges) {
    const bool is_for_it =
        request->entry == work.entry->name && request->input.resource == work.resource;
    if (is_for_it && reply == Reply::kNone) return request;
  }
  return nullptr;
}

Exchange* ExchangeAwaiting(World& world, const SentRequest& request) {
  for (Exchange& exchange : world.exchanges) {
    if (exchange.request->digest == request.digest && exchange.reply == Reply::kNone)
      return &exchange;
  }
  return nullptr;
}

}  // namespace sim
