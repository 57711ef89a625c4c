// Computes the hashes, timestamps and identifiers of an API object in one traversal.
//
// Timestamps are separated from content as in lifecycle/api/time_fields.h, but without serializing
// the message, because every new object passes through here. Display-only counters
// (lifecycle/api/time.proto) are treated as timestamps.

#ifndef SIM_APISERVER_MESSAGE_WALK_H_
#define SIM_APISERVER_MESSAGE_WALK_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/hash.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/patch.h"
#include "sim/apiserver/interner.h"

namespace sim {

struct Walked {
  base::Hash128 content;  // Hash of all fields except timestamp values.
  base::Hash128 exact;    // Hash of all fields.
  std::vector<TimeValue> times;
  std::vector<uint64_t> mentions;  // Identifier hashes, sorted and unique.
};

// Traverses `object`. Aborts unless it is a top-level API object.
Walked Walk(const google::protobuf::Message& object);

// The recent traversals of top-level parts, such as a spec, by their addresses.
struct WalkedPart {
  base::Hasher values;
  std::vector<TimeValue> times;
  std::vector<uint64_t> words;
};
using WalkedParts =
    absl::flat_hash_map<const google::protobuf::Message*, std::unique_ptr<WalkedPart>>;

// Returns Walk(object), with `parts` as a cache for what it shares with `base`. That must be
// immutable, and must live as long as `parts` is used.
Walked Walk(const google::protobuf::Message& object, const google::protobuf::Message& base,
            WalkedParts& parts);

// Remembers Walk() of immutable objects, and keeps them alive.
class WalkCache {
 public:
  const Walked& Of(const lifecycle::api::MessagePtr& object);

 private:
  std::map<lifecycle::api::MessagePtr, Walked> walked_;  // Never iterated.
};

// Returns the hash of a submessage of an API object, such as its spec.
base::Hash128 HashOfPart(const google::protobuf::Message& part);

// Adds a patch to `hasher`: each path with its value in `values` (including timestamps) or its
// absence.
void AbsorbPatch(const std::vector<lifecycle::api::FieldPath>& paths,
                 const google::protobuf::Message& values, base::Hasher& hasher);

}  // namespace sim

#endif  // SIM_APISERVER_MESSAGE_WALK_H_
