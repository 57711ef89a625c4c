#include "sim/users/rejections.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/apiserver/refusals.h"
#include "sim/state/actor.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

PersistentRejection RejectionLike(const api::Request& request, bool everything) {
  if (everything) return {.everything = true};
  return {.verb = request.verb, .kind = request.key.kind, .subresource = request.subresource};
}

}  // namespace

void BeginRejection(World& world, const api::Request& request, bool everything, uint8_t refusal) {
  world.truth.rejections.push_back(RejectionLike(request, everything));
  world.truth.rejections.back().refusal = refusal;
}

const PersistentRejection* RejectionOf(const World& world, const api::Request& request) {
  const std::vector<PersistentRejection>& rejections = world.truth.rejections;
  const auto found =
      std::find_if(rejections.begin(), rejections.end(), [&](const PersistentRejection& rejection) {
        return rejection.everything ||
               (rejection.verb == request.verb && rejection.kind == request.key.kind &&
                rejection.subresource == request.subresource);
      });
  return found == rejections.end() ? nullptr : &*found;
}

std::string DescribeRejection(const PersistentRejection& rejection) {
  if (rejection.everything) return "every write";
  return absl::StrCat(VerbName(rejection.verb), " ", api::KindName(rejection.kind),
                      rejection.subresource == api::Subresource::kStatus ? "/status" : "");
}

api::Response ResponseOf(const PersistentRejection& rejection, const api::Request& request) {
  api::Response response;
  response.status = RefusalError(rejection.refusal, request);
  return response;
}

void OfferLift(const World& world, std::vector<WorldStep>& steps) {
  if (world.truth.rejections.empty()) return;
  OfferStep(steps, {.action = UserStep{Act::kLift}, .may_be_delayed = true},
            "lift what is forbidden");
}

void TakeLift(World& world) {
  world.truth.rejections.clear();
  // The store is unchanged, so wake the rejected passes explicitly, as a retry with backoff would.
  WakeParked(world);
}

}  // namespace sim
