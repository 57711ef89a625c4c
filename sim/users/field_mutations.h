// Generic fault injection in which a user changes one field of a stored object.
//
// Mutations are enumerated by reflection and go through normal admission. Only those that affect a
// scenario's reference run are explored (model/scenarios/relevant_mutations.h). If a spec change
// blocks a resource, the user can revert it at no cost.
//
// See: docs/internals/design.md#field-mutations.

#ifndef SIM_USERS_FIELD_MUTATIONS_H_
#define SIM_USERS_FIELD_MUTATIONS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/hash.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/patch.h"
#include "sim/state/actor.h"

namespace sim {

// A change to one field, applicable to any object of `kind`.
struct FieldMutation {
  enum class To : uint8_t {
    kGone,     // Clears the field.
    kAnother,  // Changes a string, doubles a number, negates a bool or extends a list.
    kLess,     // Halves a number or removes a list's last element.
    kEarlier,  // Restores an earlier value from the reference run.
  };
  lifecycle::api::Kind kind = lifecycle::api::Kind::kPtahSchema;
  lifecycle::api::FieldPath path;
  To to = To::kGone;
  // The object that supplies the field's value for kEarlier and Act::kPutBack. May be null
  // otherwise.
  lifecycle::api::MessagePtr before = nullptr;
};

// For sim/apiserver/memo.h. Covers what Altered() and Describe() read.
void AddToKey(const FieldMutation& mutation, base::Hasher& key);

// Returns all mutations of `object` except kEarlier, in field order. Skips server-owned metadata
// and the status subresource.
std::vector<FieldMutation> FieldMutationsOf(const lifecycle::api::Key& key,
                                            const google::protobuf::Message& object);

// Returns a mutated copy of `object`, or nullptr if the mutation has no effect or would set
// both `coordinationKey` and `realmRef`.
std::shared_ptr<google::protobuf::Message> Altered(const google::protobuf::Message& object,
                                                   const FieldMutation& mutation);

// Returns a description such as "spec.suspend: another". Map keys appear in brackets.
std::string Describe(const FieldMutation& mutation);

// Applies the mutation to the existing object `key` as a user. Returns false and leaves `world`
// unchanged if the write is rejected or has no effect.
bool Alter(const ApiServer& server, World& world, const lifecycle::api::Key& key,
           const FieldMutation& mutation);

// Appends the enabled actions of ActGroup::kFieldMutation. UserStep::mutation is an index into
// `mutations`.
void OfferFieldMutations(const std::vector<FieldMutation>& mutations, const World& world,
                         std::vector<WorldStep>& steps);
// Applies one such step. Returns true if it was a successful Act::kAlter, which the caller must
// charge to the budget.
bool TakeFieldMutation(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                       World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_FIELD_MUTATIONS_H_
