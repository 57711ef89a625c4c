// One walk over a message that gives all that the world needs to know of it.
//
// Content and times are told apart as lifecycle/api/time_fields.h tells them apart, but hashed here
// directly and not by way of bytes, since every new object a run makes is walked once. A count that
// is only shown (lifecycle/api/time.proto) goes with the times.

#ifndef SIM_APISERVER_MESSAGE_WALK_H_
#define SIM_APISERVER_MESSAGE_WALK_H_

#include <cstdint>
#include <vector>

#include "base/hash.h"
#include "lifecycle/api/patch.h"
#include "sim/apiserver/interner.h"

namespace sim {

struct Walked {
  base::Hash128 content;  // Everything but the values of times.
  base::Hash128 exact;    // Everything.
  std::vector<TimeValue> times;
  std::vector<uint64_t> mentions;  // Sorted, without repeats.
};

// Walks an API object.
Walked Walk(const google::protobuf::Message& object);

// Returns the hash of all that a part of an API object says, such as its spec. Equal parts of one
// type have equal hashes.
base::Hash128 HashOfPart(const google::protobuf::Message& part);

// Absorbs what a patch with these paths and values does: each path, and the value it sets there,
// times included, or that it deletes.
void AbsorbPatch(const std::vector<lifecycle::api::FieldPath>& paths,
                 const google::protobuf::Message& values, base::Hasher& hasher);

}  // namespace sim

#endif  // SIM_APISERVER_MESSAGE_WALK_H_
