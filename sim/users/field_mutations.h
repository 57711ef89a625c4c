// Anybody changes one field of an object that stands, as whoever has the rights can in a cluster.
//
// Nobody lists what may be changed. Every field that an object has, and every one that it could
// have beside those, can go, say something else, say less, or say what it said earlier; the API
// server and its webhooks refuse what they refuse. Which of these make a difference to anybody is
// found out in the scenario's own quiet run (model/scenarios/relevant_mutations.h), and a run
// offers those.
//
// Whoever changed a spec so that nothing comes of it any more can put it back. That is help, and
// costs nothing.
//
// See: docs/internals/design.md#anybody-may-change-any-field.

#ifndef SIM_USERS_FIELD_MUTATIONS_H_
#define SIM_USERS_FIELD_MUTATIONS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/patch.h"
#include "sim/state/actor.h"

namespace sim {

// One change of one field of any object of a kind.
struct FieldMutation {
  enum class To : uint8_t {
    kGone,     // The field is left out, or the list or map is empty.
    kAnother,  // Another text of the same form, twice the number, the other truth value; a list
               // with one element more.
    kLess,     // Half the number; a list without its last element.
    kEarlier,  // What an object of the kind said there earlier in the quiet run.
  };
  lifecycle::api::Kind kind = lifecycle::api::Kind::kPtahSchema;
  lifecycle::api::FieldPath path;
  To to = To::kGone;
  // An object that says there what is put back; for kEarlier, one that says the earlier value.
  lifecycle::api::MessagePtr before = nullptr;
};

// Returns what can be changed in the object by who may write it, but for earlier values: fields in
// their order, and of each first that it goes. What only a server sets, and a status that is a
// resource of its own, is left out.
std::vector<FieldMutation> FieldMutationsOf(const lifecycle::api::Key& key,
                                            const google::protobuf::Message& object);

// Returns the object with the change made, or nullptr where that changes nothing.
std::shared_ptr<google::protobuf::Message> Altered(const google::protobuf::Message& object,
                                                   const FieldMutation& mutation);

// Returns the change in words, such as "spec.suspend: another". A map's key stands in brackets.
std::string Describe(const FieldMutation& mutation);

// Writes the change as a person does. Returns false, and leaves the world as it was, where it is
// refused or changes nothing.
bool Alter(const ApiServer& server, World& world, const lifecycle::api::Key& key,
           const FieldMutation& mutation);

// Offers and takes kPerson of these acts, and of putting back: `option` is the number of the
// alteration among those that the actors were given.
void OfferFieldMutations(const std::vector<FieldMutation>& mutations, const World& world,
                         std::vector<WorldStep>& steps);
// Returns whether anything was changed.
bool TakeFieldMutation(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                       World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_FIELD_MUTATIONS_H_
