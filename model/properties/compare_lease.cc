// A takeover, and the same pass on a Lease that its holder has just renewed (lapse-by-own-watch).

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/kind.h"
#include "model/passes/objects.h"
#include "model/properties/compare.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Of one scenario; a takeover is rare, and each is much like the others.
constexpr size_t kTakeoversMax = 200;

bool TakesOver(const SentWrite& write) {
  if (!write.stored || write.request.key.kind != api::Kind::kLease || write.before == nullptr) {
    return false;
  }
  const std::string& foreign = write.before->As<api::Lease>().spec().holder_identity();
  const std::string& holder = write.after->As<api::Lease>().spec().holder_identity();
  return !foreign.empty() && !holder.empty() && foreign != holder;
}

// The world with the Lease as its holder would have renewed it. By a clock that is behind it has
// the same times then, and nothing but another version.
sim::World Renewed(const sim::World& world, const api::Key& key) {
  sim::World renewed = world;
  ++renewed.Find(key)->version;
  return renewed;
}

}  // namespace

void Comparer::Takeover(const SentWrite& write, Findings& findings) {
  if (!TakesOver(write) || write.trace.start->Find(write.request.key) == nullptr) return;
  if (!all_ && takeovers_ >= kTakeoversMax) return;
  ++takeovers_;
  const sim::World renewed = Renewed(*write.trace.start, write.request.key);
  const bool taken =
      ConclusionOf(runner_, renewed, write.trace.id).verdicts.Has(Verdict::kTakeOver);
  findings.Expect(Property::kLapseByOwnWatch, !taken, [&] {
    return absl::StrCat(api::ShortName(write.trace.resource),
                        ": takes the Lease over also when its holder has just renewed it");
  });
}

}  // namespace model
