#include "try/oracles/rules/injected_fault.h"

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "base/check.h"
#include "try/faults/selection.h"
#include "try/state/text.h"

namespace try_ {
namespace {

// The next four functions return the values of the keys `kind`, `at`, `by` and `object`.

std::string BroadestKindOf(const InjectedFault& injected) {
  if (injected.is_upgrade) return kUpgrade;
  return ActionOf(injected.fault).stops_controller ? kCrash.name : injected.fault.action();
}

std::string PointNameOf(const Fault& fault) {
  if (!ActionOf(fault).stops_controller || fault.trigger().has_write()) return "";
  return fault.trigger().moment() == Trigger::START ? "start" : "idle";
}

std::string WriterNameOf(const WriteTarget& write) {
  STOPGAP_CHECK(write.by() != WriteRecord::CLUSTER,
                "a fault is named after a write of a built-in controller");
  if (write.by() == WriteRecord::CONTROLLER) return "controller";
  return write.by() == WriteRecord::USER ? "user" : "external";
}

std::optional<Subject> ObjectOf(const Fault& fault) {
  if (!fault.group_kind().empty()) return Subject{.kind = TargetKindOf(fault)};
  const WriteTarget& write = fault.trigger().write();
  if (write.kind().empty()) return std::nullopt;
  return ObjectNamed(write.kind(), write.namespace_(), write.name());
}

bool NamesAction(const config::FaultMatch& match, const FaultAction& action) {
  return absl::c_any_of(match.kind(),
                        [&](const std::string& name) { return NamesAction(name, action); });
}

bool FitsKind(const config::FaultMatch& match, const InjectedFault& injected) {
  if (absl::c_linear_search(match.kind(), BroadestKindOf(injected))) return true;
  return !injected.is_upgrade && NamesAction(match, ActionOf(injected.fault));
}

bool NamesWrite(const config::FaultMatch& match) {
  return match.has_verb() || match.has_by() || match.has_subresource() || match.has_sets() ||
         match.has_occurrence();
}

bool FitsWrite(const config::FaultMatch& match, const InjectedFault& injected) {
  if (!NamesWrite(match)) return true;
  if (!injected.fault.trigger().has_write()) return false;
  const WriteTarget& write = injected.fault.trigger().write();
  if (match.has_verb() && match.verb() != write.verb()) return false;
  // A verb alone means the controller's write to the object itself.
  const bool checks_writer = match.has_by() || match.has_verb();
  const bool checks_subresource = match.has_subresource() || match.has_verb();
  const std::string writer = match.has_by() ? match.by() : WriterNameOf({});
  if (checks_writer && writer != WriterNameOf(write)) return false;
  if (checks_subresource && !MatchesGlob(match.subresource(), write.subresource())) return false;
  if (match.has_sets() && !MatchesGlob(match.sets(), injected.sets)) return false;
  return !match.has_occurrence() || match.occurrence() == write.occurrence();
}

bool FitsFault(const config::FaultMatch& match, const InjectedFault& injected) {
  const std::optional<Subject> object = ObjectOf(injected.fault);
  if (match.has_at() && match.at() != PointNameOf(injected.fault)) return false;
  if (match.has_object() && !(object && Selects(match.object(), *object))) return false;
  if (match.has_in_step() && !MatchesGlob(match.in_step(), injected.in_step)) return false;
  if (match.has_code() && match.code() != injected.fault.code()) return false;
  return FitsKind(match, injected) && FitsWrite(match, injected);
}

bool FitsFirstFaults(const config::FaultMatch& match, absl::Span<const InjectedFault> faults) {
  if (faults.empty() || !FitsFault(match, faults.front())) return false;
  return !match.has_then() || FitsFirstFaults(match.then(), faults.subspan(1));
}

}  // namespace

bool HasMatch(const config::FaultMatch& match, const InjectedFaults& faults) {
  for (size_t first = 0; first < faults.size(); ++first) {
    if (FitsFirstFaults(match, absl::MakeSpan(faults).subspan(first))) return true;
  }
  return false;
}

std::optional<std::string> ContradictionIn(const config::FaultMatch& match) {
  if (match.has_at() && NamesWrite(match)) return "a fault with `at` has no write";
  const bool may_have_code = absl::c_any_of(kFaultActions, [&](const FaultAction* action) {
    return action->has_code && NamesAction(match, *action);
  });
  if (match.has_code() && !may_have_code) return "no fault of this `kind` has a `code`";
  return match.has_then() ? ContradictionIn(match.then()) : std::nullopt;
}

config::FaultMatch MatchFor(const InjectedFault& injected) {
  const WriteTarget& write = injected.fault.trigger().write();
  config::FaultMatch match;
  match.add_kind(BroadestKindOf(injected));
  if (const std::string at = PointNameOf(injected.fault); !at.empty()) match.set_at(at);
  if (!write.verb().empty()) match.set_verb(write.verb());
  if (write.by() != WriteRecord::CONTROLLER) match.set_by(WriterNameOf(write));
  if (const auto object = ObjectOf(injected.fault)) match.set_object(SelectorOf(*object));
  if (!write.subresource().empty()) match.set_subresource(write.subresource());
  if (!injected.sets.empty()) match.set_sets(injected.sets);
  match.set_in_step(injected.in_step);
  STOPGAP_CHECK(FitsFault(match, injected), "a fault does not fit its own match");
  return match;
}

}  // namespace try_
