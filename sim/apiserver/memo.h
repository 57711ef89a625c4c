// Memoization of pure functions of immutable objects.
//
// The search meets one object in thousands of states, so a fact about it is worth keeping:
//
//   std::string ImageOf(Handle pod, int container);
//   const std::string image = pod->memo->Call<ImageOf>(pod, 0);
//
// The key is made from all arguments, and a plain function captures nothing. A caller therefore
// cannot leave an input out of the key.
//
// See: docs/internals/design.md#memoization.

#ifndef SIM_APISERVER_MEMO_H_
#define SIM_APISERVER_MEMO_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "lifecycle/api/env.h"

namespace sim {

struct StoredObject;

// These add the value of one argument to a key. Another type of argument needs an overload in its
// own namespace.
void AddToKey(const StoredObject* object_or_null, base::Hasher& key);
void AddToKey(const std::string& text, base::Hasher& key);
// Covers only those fields of a patch's body that the patch changes.
void AddToKey(const lifecycle::api::Request& request, base::Hasher& key);

template <class Number>
  requires std::is_integral_v<Number> || std::is_enum_v<Number>
void AddToKey(Number number, base::Hasher& key) {
  key.Int(static_cast<uint64_t>(number));
}

template <class Element>
void AddToKey(const std::vector<Element>& elements, base::Hasher& key) {
  key.Int(elements.size());
  for (const Element& element : elements) AddToKey(element, key);
}

enum class Memoization : uint8_t { kOff, kOn };

// Keeps recent results of each function in a direct-mapped table. Not thread-safe.
class Memo {
 public:
  static constexpr size_t kResultsPerFunction = 4096;

  explicit Memo(Memoization memoization) : is_on_(memoization == Memoization::kOn) {}

  bool is_on() const { return is_on_; }

  // Returns `function(arguments...)`, which must depend on nothing but its arguments.
  template <auto function, class... Arguments>
  auto Call(const Arguments&... arguments) {
    if (!is_on_) return function(arguments...);
    base::Hasher hasher;
    (AddToKey(arguments, hasher), ...);
    const base::Hash128 key = hasher.Finish();

    using Result = decltype(function(arguments...));
    auto& slot = Find<Table<function, Result>>().slots[key.lo % kResultsPerFunction];
    if (!slot || slot->first != key) slot.emplace(key, function(arguments...));
    return slot->second;
  }

 private:
  template <auto function, class Result>
  struct Table {
    static inline char identity = 0;  // Only its address is used.
    std::array<std::optional<std::pair<base::Hash128, Result>>, kResultsPerFunction> slots;
  };

  // Returns the one table of this type, which is empty at first.
  template <class OneTable>
  OneTable& Find() {
    for (const auto& [identity, table] : tables_) {
      if (identity == &OneTable::identity) return *static_cast<OneTable*>(table.get());
    }
    const auto table = std::make_shared<OneTable>();
    tables_.emplace_back(&OneTable::identity, table);
    return *table;
  }

  const bool is_on_;
  std::vector<std::pair<const void*, std::shared_ptr<void>>> tables_;
};

}  // namespace sim

#endif  // SIM_APISERVER_MEMO_H_
