// The end state: what must hold once faults have stopped. The exhaustive search and the random
// walks both use it.
//
// Every resource is in sync, is gone, or tells its users what a person must do. Neither claim is
// taken on trust: "in sync" must be true of the database, and the obstacle must exist. This
// file observes those facts, and HasRecovered in model/guarantees/spec.cc judges them.
//
// See: docs/internals/design.md#recovery.
#ifndef MODEL_JUDGE_END_STATE_H_
#define MODEL_JUDGE_END_STATE_H_

#include <optional>
#include <string>
#include <vector>

#include "engine/run.h"
#include "model/catalog/objects.h"
#include "model/guarantees/exemptions.h"
#include "model/judge/properties.h"
#include "model/passes/pass.h"
#include "sim/actors.h"
#include "sim/state/world.h"

namespace model {

class EndState {
 public:
  // The arguments must outlive this object.
  EndState(const sim::World& world, const sim::Actors& actors, const PassRunner& runner)
      : world_(world), actors_(actors), runner_(runner) {}

  // Returns kSettled if every resource is in sync or gone, kWaiting if the others ask for a person,
  // and otherwise kOpen. If kWaiting rests on an exemption, that is stored in `used`.
  engine::StateStatus Status(const guarantees::Exemption** used = nullptr) const;

  // Describes the first resource that is neither in sync nor asks for a person, such as
  // "schema/a never recovers: it stays in phase Planning with a claim of type Plan".
  // If `loop` says what the resource repeats, it takes the place of the phase.
  std::string DescribeHang(absl::string_view loop = "") const;

  // Returns the resources that are neither in sync nor ask for a person.
  std::vector<ResourceView> StuckResources() const;

 private:
  guarantees::Recovery RecoveryOf(const ResourceView& view) const;
  guarantees::Rest RestOf(const ResourceView& view) const;
  guarantees::LastingFailure FailureOf(const ResourceView& view) const;
  bool OnlyAPersonSettlesRun(const ResourceView& view) const;
  bool WarnsOfObstacleToPass(const ResourceView& view) const;
  bool NextPassWaits(const ResourceView& view) const;
  // Returns the newest manager's next pass over the resource, or nullopt if it has none.
  std::optional<PassRecord> NextPass(const ResourceView& view) const;

  const sim::World& world_;
  const sim::Actors& actors_;
  const PassRunner& runner_;
};

}  // namespace model

#endif  // MODEL_JUDGE_END_STATE_H_
