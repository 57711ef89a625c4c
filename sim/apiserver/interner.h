// Interning of immutable API objects. Equal objects share one Handle, which is valid for the
// lifetime of the Interner.
//
// This makes copying and comparing simulation states cheap. Handles are addresses, so they must
// never be hashed, used for ordering or serialized.
//
// See: docs/internals/design.md#simulator-state.

#ifndef SIM_APISERVER_INTERNER_H_
#define SIM_APISERVER_INTERNER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/hash.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "sim/apiserver/memo.h"

namespace sim {

// How a timestamp contributes to the state hash (proto option time_role): as the time remaining
// (kDeadline), as the time elapsed (kSince), or not at all (kShown).
enum class TimeRole : uint8_t { kDeadline, kSince, kShown };

struct TimeValue {
  TimeRole role = TimeRole::kShown;
  int64_t at_ms = 0;
  int64_t cap_ms = 0;  // kSince only: elapsed time is clamped to this value.
};

// An immutable API object with precomputed hashes.
struct StoredObject {
  lifecycle::api::Key key;
  lifecycle::api::MessagePtr message;
  base::Hash128 content;         // Covers the presence of timestamps but not their values.
  base::Hash128 exact;           // Covers all fields. Determines the Handle.
  std::vector<TimeValue> times;  // Timestamps and display-only counters, in field order.
  bool times_matter = false;     // Some timestamp has a role other than kShown.
  int64_t created_ms = 0;
  std::vector<uint64_t> mentions;  // Sorted WordHash values of all identifiers in strings.
  // Like `content`, but ignoring the attempt number and Job name of a retried claim. Computed by
  // Interner::AnyAttempt.
  std::optional<base::Hash128> content_of_any_attempt;
  Memo* memo = nullptr;  // That of its Interner, for facts about this object.

  template <class T>
  const T& As() const {
    return static_cast<const T&>(*message);
  }
  // Returns true if any string in the object contains `identifier` as a whole word.
  bool Mentions(absl::string_view identifier) const { return MentionsHash(WordHash(identifier)); }
  bool MentionsHash(uint64_t word) const;

  static uint64_t WordHash(absl::string_view word);

  // Returns `digest(As<T>())`, memoized. `digest` must be a pure function.
  template <class T, base::Hash128 (*digest)(const T&)>
  base::Hash128 Digest() const {
    return memo->Call<DigestOfMessage<T, digest>>(this);
  }

 private:
  template <class T, base::Hash128 (*digest)(const T&)>
  static base::Hash128 DigestOfMessage(const StoredObject* object) {
    return digest(object->As<T>());
  }
};

using Handle = const StoredObject*;

struct Walked;

class Interner {
 public:
  // Returns a content hash that is the same for all retries of the object's claim, or nullopt if
  // there is no such hash.
  using AnyAttempt = std::optional<base::Hash128> (*)(lifecycle::api::Kind,
                                                      const google::protobuf::Message&);

  // If `any_attempt` is null, StoredObject::content_of_any_attempt is never set.
  explicit Interner(AnyAttempt any_attempt = nullptr, Memoization memoization = Memoization::kOn);
  ~Interner();
  Interner(const Interner&) = delete;
  Interner& operator=(const Interner&) = delete;

  // Returns the unique handle for the value of `message`, which must be of `kind` and must not be
  // modified afterwards.
  Handle Intern(lifecycle::api::Kind kind, lifecycle::api::MessagePtr message);

  // Like Intern(), but faster for a message that shares parts with `base` (path_copy.h).
  Handle InternVersionOf(Handle base, lifecycle::api::MessagePtr message);

  // Returns the result of applying the patch `request` to `base` (see PatchedObject). Memoized.
  Handle Patched(Handle base, const lifecycle::api::Request& request);

  Memo& memo();

  // A table for transformations that return an interned object. Unlike memo(), it forgets nothing.
  // `recipe` is a hash of all their inputs. Recall returns nullptr on a miss.
  Handle Recall(const base::Hash128& recipe) const;
  void Remember(const base::Hash128& recipe, Handle result);

  // Returns the number of interned objects.
  size_t size() const;

 private:
  Handle Add(lifecycle::api::Kind kind, lifecycle::api::MessagePtr message, const Walked& walked);

  struct State;
  std::unique_ptr<State> state_;
};

// Adds `times` to `hasher`, relative to `now_ms` according to their roles, or as absolute values if
// `exact`.
void AbsorbTimes(const std::vector<TimeValue>& times, int64_t now_ms, bool exact,
                 base::Hasher& hasher);

// Compute hashes and timestamps, as in StoredObject, for a message that is not interned.
base::Hash128 ContentOf(const google::protobuf::Message& message);
base::Hash128 ExactHashOf(const google::protobuf::Message& message);
std::vector<TimeValue> TimesOf(const google::protobuf::Message& message);
// Returns the sorted hashes of the identifiers in `message`.
std::vector<uint64_t> MentionsOf(const google::protobuf::Message& message);

// Returns true if the kind has metadata.generation: custom kinds and Jobs.
bool HasGeneration(lifecycle::api::Kind kind);

}  // namespace sim

#endif  // SIM_APISERVER_INTERNER_H_
