// Determines which external field edits (sim/users/field_mutations.h) can affect a scenario.
//
// The scenario is run once without faults. In each state, every mutation is applied before and
// after each enabled step. If the order matters, some component reads the field, and the search
// includes the mutation. A field that a controller starts to read is thus covered automatically.
// One mutation with no effect is also included for each object kind.

#ifndef MODEL_SCENARIOS_RELEVANT_MUTATIONS_H_
#define MODEL_SCENARIOS_RELEVANT_MUTATIONS_H_

#include <set>
#include <string>
#include <vector>

#include "lifecycle/api/kind.h"
#include "model/judge/checker.h"
#include "model/passes/pass.h"
#include "sim/actors.h"
#include "sim/state/world.h"
#include "sim/users/field_mutations.h"

namespace model {

// Returns the relevant mutations of objects of `kinds`, in order of discovery. The fault-free run
// starts at `initial` and covers `operations` Applies. If `seed` is not 0, returns a random sample
// of the mutations in that run instead, whether or not they are relevant.
//
// A new field changes what a seed draws. So the result also has the mutations that occur in
// `replayed_steps`, the labels of a schedule.
std::vector<sim::FieldMutation> RelevantFieldMutations(
    const sim::World& initial, const std::set<lifecycle::api::Kind>& kinds, int operations,
    const sim::ApiServer& server, const PassRunner& runner, const sim::Actors& actors,
    const sim::DigestOptions& digest, uint32_t seed = 0,
    const std::vector<std::string>& replayed_steps = {});

}  // namespace model

#endif  // MODEL_SCENARIOS_RELEVANT_MUTATIONS_H_
