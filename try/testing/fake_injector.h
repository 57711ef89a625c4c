// Follows the list of faults of a run in the fake sandbox: which one is armed, and when it begins.

#ifndef TRY_TESTING_FAKE_INJECTOR_H_
#define TRY_TESTING_FAKE_INJECTOR_H_

#include <fnmatch.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "try/sandbox/sandbox.pb.h"

namespace try_::protocol {

// The functions that return a fault have begun it. They return null if its trigger is another one.
class FakeInjector {
 public:
  // A fault for which `may_begin` is false misses its trigger. `request` must outlive the injector.
  FakeInjector(const RunRequest& request, std::function<bool(const Fault&)> may_begin)
      : request_(request), may_begin_(std::move(may_begin)) {}

  const Position& position() const { return position_; }

  // For a moment without a write of its own. `step` does not matter at a start.
  const Fault* At(Trigger::Moment moment, int32_t step) {
    const bool is_start = moment == Trigger::START || moment == Trigger::AT_RESTART;
    return IsArmed(moment) && (is_start || armed().trigger().step() == step) ? Begin() : nullptr;
  }

  const Fault* BeforeWrite(const WriteRecord& write) {
    return IsArmed(Trigger::BEFORE_WRITE) && IsTarget(write) ? Begin() : nullptr;
  }

  // Also counts the write.
  const Fault* AfterWrite(const WriteRecord& write) {
    const bool is_due = IsArmed(Trigger::AFTER_WRITE) && IsTarget(write);
    position_.set_writes(position_.writes() + 1);
    if (write.changed()) changes_.push_back(write);
    return is_due ? Begin() : nullptr;
  }

  void CountPoint() { position_.set_converged(position_.converged() + 1); }

  // Occurrences count from here.
  void CountStart() { changes_.clear(); }

  // `obstacle` is that of the faults that have not begun.
  void Describe(const std::string& obstacle, Ended& ended) const {
    ended.mutable_injections()->Assign(begun_.begin(), begun_.end());
    while (ended.injections_size() < request_.faults_size())
      ended.add_injections()->set_obstacle(obstacle);
  }

 private:
  const Fault& armed() const { return request_.faults(static_cast<int>(begun_.size())); }

  bool IsArmed(Trigger::Moment moment) const {
    return std::ssize(begun_) < request_.faults_size() && armed().trigger().moment() == moment;
  }

  bool IsTarget(const WriteRecord& write) const {
    const WriteTarget& target = armed().trigger().write();
    const auto matches = [&](const WriteRecord& one) {
      return one.by() == target.by() && one.verb() == target.verb() &&
             one.kind() == target.kind() && one.step() == target.step() &&
             fnmatch(target.name().c_str(), one.name().c_str(), 0) == 0;
    };
    if (!matches(write)) return false;
    return target.occurrence() == 0 ||
           (write.changed() && std::ranges::count_if(changes_, matches) + 1 == target.occurrence());
  }

  const Fault* Begin() {
    const Fault& fault = armed();
    if (!may_begin_(fault)) return nullptr;
    Injection& injection = begun_.emplace_back();
    *injection.mutable_position() = position_;
    injection.set_fired(true);
    injection.set_writes_before_effect(position_.writes());
    return &fault;
  }

  const RunRequest& request_;
  const std::function<bool(const Fault&)> may_begin_;
  std::vector<Injection> begun_;
  std::vector<WriteRecord> changes_;  // Since the latest start.
  Position position_;
};

}  // namespace try_::protocol

#endif  // TRY_TESTING_FAKE_INJECTOR_H_
