#include "operator/runtime/informer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "operator/runtime/system.h"

namespace ptah::runtime {
namespace {

constexpr int64_t kReconnectMinMs = 200;
constexpr int64_t kReconnectMaxMs = 30'000;

}  // namespace

Informer::Informer(const kube::Credentials& credentials, const kube::Latch& stop,
                   kube::Collection collection, Cache& cache, Handler handler)
    : client_(credentials, stop),
      stop_(stop),
      collection_(std::move(collection)),
      cache_(cache),
      handler_(std::move(handler)),
      thread_([this] { Run(); }) {}

void Informer::Run() {
  int64_t delay_ms = 0;
  while (!stop_.WaitFor(delay_ms)) {
    const int64_t started_ms = MonotonicMs();
    const absl::Status ended = ListAndWatch();
    const bool was_stable = MonotonicMs() - started_ms > kReconnectMaxMs;
    delay_ms = was_stable ? 0 : std::clamp(2 * delay_ms, kReconnectMinMs, kReconnectMaxMs);
    if (ended.ok() || stop_.IsSet()) continue;
    const auto error = api::ApiErrorOf(ended);
    // A list is far more work for a busy server than a watch. 504 means that the version is too
    // new.
    const bool may_resume = error && (error->code == 0 || error->code == 429 || error->code == 503);
    if (!may_resume) version_.clear();
    delay_ms = std::max(delay_ms, std::min(client_.TakeRetryAfterMs(), kReconnectMaxMs));
    LogWarning(absl::StrCat("watching ", kube::PluralOf(collection_.kind), ": ", ended.message()));
  }
  synced_.Set();
}

absl::Status Informer::ListAndWatch() {
  if (version_.empty()) {
    ASSIGN_OR_RETURN(const kube::Listing listing, client_.ReadCollection(collection_));
    for (const Change& change : cache_.Replace(collection_.kind, listing.objects)) handler_(change);
    version_ = listing.version;
    synced_.Set();
  }
  return client_.Watch(collection_, version_, [this](const api::Key& key, kube::Decoded object) {
    handler_(cache_.Put(key, std::move(object)));
  });
}

}  // namespace ptah::runtime
