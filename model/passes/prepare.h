// One-time initialization shared by all explorations in a process.

#ifndef MODEL_PASSES_PREPARE_H_
#define MODEL_PASSES_PREPARE_H_

namespace model {

// Loads the protobuf descriptors of the API types, which otherwise happens on first use and costs
// as much as a few hundred states. Call it before forking workers so that they share the result.
void PrepareTypes();

}  // namespace model

#endif  // MODEL_PASSES_PREPARE_H_
