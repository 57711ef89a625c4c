// Requests from simulated actors to the entry points of the managers.
//
// A request waits until any running manager replies. So a crash, a lost reply or an error leaves it
// waiting, which stands for the sender's retries. The sender decides when to give up.
//
// See: lifecycle/api/entry.h.

#ifndef SIM_STATE_REQUESTS_H_
#define SIM_STATE_REQUESTS_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/hash.h"
#include "lifecycle/api/entry.h"

namespace sim {

struct Work;
struct World;

struct SentRequest {
  std::string sender;  // Such as the UID of a Pod. A sender has one request at a time.
  std::string entry;   // EntryPoint::name.
  lifecycle::api::Input input;
  std::string json;      // Of `input.request`.
  base::Hash128 digest;  // Of all the above.
};

enum class Reply : uint8_t { kNone, kAccepted, kRefused };

// Returns what the result of a handler tells the sender. kNone lets it retry.
Reply ReplyOf(const absl::Status& result);

struct Exchange {
  std::shared_ptr<const SentRequest> request;
  Reply reply = Reply::kNone;
};

// Sends a request, in place of the sender's previous one.
void SendRequest(World& world, const std::string& sender, absl::string_view entry,
                 lifecycle::api::Input input);

// Returns the sender's request and its reply, or null.
const Exchange* ExchangeOf(const World& world, const std::string& sender);

// Makes the sender stop listening. A handler that is paused still goes on with the request.
void EndExchange(World& world, const std::string& sender);

// Returns the oldest request that waits for `work`, or null.
std::shared_ptr<const SentRequest> RequestFor(const World& world, const Work& work);

// Returns the exchange in which the sender still waits for a reply to `request`, or null.
Exchange* ExchangeAwaiting(World& world, const SentRequest& request);

}  // namespace sim

#endif  // SIM_STATE_REQUESTS_H_
