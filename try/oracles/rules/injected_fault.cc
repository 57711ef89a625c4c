#include "try/oracles/rules/injected_fault.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "try/faults/selection.h"
#include "try/state/write_selector.h"

namespace try_ {
namespace {

std::string BroadestKindOf(const InjectedFault& injected) {
  return injected.fault.action() == kShutdown.name ? kCrash.name : injected.fault.action();
}

// Tells the stops that follow no write apart.
std::string PointNameOf(const Fault& fault) {
  if (!ActionOf(fault).stops_controller || fault.trigger().has_write()) return "";
  return fault.trigger().moment() == Trigger::START ? "start" : "idle";
}

std::optional<Subject> ObjectOf(const Fault& fault) {
  if (!fault.group_kind().empty()) return Subject{.kind = TargetKindOf(fault)};
  const WriteTarget& write = fault.trigger().write();
  if (write.kind().empty()) return std::nullopt;
  return ObjectNamed(write.kind(), write.namespace_(), write.name());
}

bool FitsKind(const config::FaultMatch& match, const InjectedFault& injected) {
  return absl::c_any_of(match.kind(), [&](const std::string& name) {
    return name == BroadestKindOf(injected) || (injected.fault.action() != kUpgrade.name &&
                                                NamesAction(name, ActionOf(injected.fault)));
  });
}

bool FitsVerb(const config::FaultMatch& match, const Fault& fault) {
  const WriteTarget& write = fault.trigger().write();
  return !match.has_verb() || (match.verb() == write.verb() && write.by() != WriteRecord::USER);
}

bool FitsObject(const config::FaultMatch& match, const Fault& fault) {
  const std::optional<Subject> object = ObjectOf(fault);
  return !match.has_object() || (object && Selects(match.object(), *object));
}

bool FitsName(const config::FaultMatch& match, const Fault& fault) {
  if (!match.has_write()) return true;
  const std::optional<WriteSelector> selector = ParseSelector(match.write());
  return selector && Selects(*selector, fault.trigger().write());
}

}  // namespace

bool HasMatch(const config::FaultMatch& match, const InjectedFaults& faults) {
  return absl::c_any_of(faults, [&](const InjectedFault& injected) {
    const auto fits = [&](const Fault& fault) {
      return FitsVerb(match, fault) && FitsObject(match, fault) && FitsName(match, fault);
    };
    const auto fits_write = [&](const WriteTarget& write) {
      Fault at_write = injected.fault;
      *at_write.mutable_trigger()->mutable_write() = write;
      return fits(at_write);
    };
    return FitsKind(match, injected) &&
           (fits(injected.fault) || absl::c_any_of(injected.failed_writes, fits_write));
  });
}

std::string PlaceKeyOf(const InjectedFault& injected) {
  const WriteTarget& write = injected.fault.trigger().write();
  const std::optional<Subject> object = ObjectOf(injected.fault);
  const std::vector<std::string> parts = {BroadestKindOf(injected),
                                          PointNameOf(injected.fault),
                                          WriteRecord::Writer_Name(write.by()),
                                          write.verb(),
                                          object ? SelectorOf(*object) : "",
                                          write.subresource() + injected.fault.call(),
                                          injected.sets,
                                          injected.in_step};
  return absl::StrJoin(parts, "\n");
}

}  // namespace try_
