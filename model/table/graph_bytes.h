// Converts a Graph to bytes and back, so that a forked worker can return it.
//
// The bytes are valid only within one binary and must not be stored.

#ifndef MODEL_TABLE_GRAPH_BYTES_H_
#define MODEL_TABLE_GRAPH_BYTES_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "model/table/graph.h"

namespace model::table {

// Encodes a result of ExploreGraph(), which may be an error.
std::string GraphToBytes(absl::StatusOr<Graph> graph);

// Returns the argument of GraphToBytes(). Aborts if `bytes` are not its whole result.
absl::StatusOr<Graph> GraphFromBytes(absl::string_view bytes);

}  // namespace model::table

#endif  // MODEL_TABLE_GRAPH_BYTES_H_
