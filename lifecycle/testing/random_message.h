// Generates random API objects for property-based tests. Results depend only on the arguments.

#ifndef LIFECYCLE_TESTING_RANDOM_MESSAGE_H_
#define LIFECYCLE_TESTING_RANDOM_MESSAGE_H_

#include <cstdint>
#include <memory>

#include "lifecycle/api/kind.h"

namespace google::protobuf {
class Message;
}

namespace lifecycle::api {

// Sets about `per_cent` percent of the fields of `message` to random values. Values come from small
// ranges, so that two random messages often have equal fields.
void Randomize(uint64_t seed, int per_cent, google::protobuf::Message* message);

// Returns a random object of a random built-in kind.
std::unique_ptr<google::protobuf::Message> RandomObject(uint64_t seed);

// Returns a copy of `object` with 0 to 60 percent of its fields randomized.
std::unique_ptr<google::protobuf::Message> RandomVariation(uint64_t seed,
                                                           const google::protobuf::Message& object);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_TESTING_RANDOM_MESSAGE_H_
