// Cow<T> is a copy-on-write value with a cached digest.
//
// Every step copies the simulation state and changes little of it, so copies share their data until
// one calls Edit(). Not thread-safe: all copies must stay on one thread.

#ifndef SIM_VALUES_COW_H_
#define SIM_VALUES_COW_H_

#include <cstdint>
#include <utility>

#include "base/hash.h"

namespace sim {

template <class T>
class Cow {
 public:
  Cow() = default;
  Cow(T value) : node_(new Node{std::move(value)}) {}  // NOLINT: implicit by design.
  Cow(const Cow& other) : node_(other.node_) {
    if (node_ != nullptr) ++node_->sharers;
  }
  Cow(Cow&& other) noexcept : node_(std::exchange(other.node_, nullptr)) {}
  Cow& operator=(const Cow& other) {
    Cow copy(other);
    std::swap(node_, copy.node_);
    return *this;
  }
  Cow& operator=(Cow&& other) noexcept {
    std::swap(node_, other.node_);
    return *this;
  }
  ~Cow() {
    if (node_ != nullptr && --node_->sharers == 0) delete node_;
  }

  const T& operator*() const { return node_ == nullptr ? Default() : node_->value; }
  const T* operator->() const { return &**this; }
  operator const T&() const { return **this; }  // NOLINT: implicit by design.

  // Returns a mutable reference, first copying the value if it is shared. Do not use the reference
  // after copying this Cow or calling Digest().
  T& Edit() {
    if (node_ == nullptr) {
      node_ = new Node{T{}};
    } else if (node_->sharers > 1) {
      Node* own = new Node{node_->value};
      --node_->sharers;
      node_ = own;
    }
    node_->has_digest = false;
    return node_->value;
  }

  // Returns `compute(value)`, cached across copies. `compute` must be pure and the same in every
  // call.
  template <class Compute>
  base::Hash128 Digest(Compute compute) const {
    if (node_ == nullptr) return compute(Default());
    if (!node_->has_digest) {
      node_->digest = compute(node_->value);
      node_->has_digest = true;
    }
    return node_->digest;
  }

  friend bool operator==(const Cow& a, const Cow& b) { return a.node_ == b.node_ || *a == *b; }

 private:
  struct Node {
    T value;
    uint32_t sharers = 1;
    bool has_digest = false;
    base::Hash128 digest{};
  };

  static const T& Default() {
    static const T* const value = new T{};
    return *value;
  }

  Node* node_ = nullptr;
};

}  // namespace sim

#endif  // SIM_VALUES_COW_H_
