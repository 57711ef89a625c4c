#include "try/oracles/injected_fault.h"

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "base/check.h"
#include "try/state/text.h"

namespace try_ {
namespace {

// The next three functions return the values of the keys `kind`, `at` and `by`.

std::string BroadestKindOf(const InjectedFault& fault) {
  if (fault.is_upgrade) return "upgrade";
  const bool is_shutdown = fault.kind == Fault::Kind::kTermination;
  return DefinitionOf(is_shutdown ? Fault::Kind::kNone : fault.kind).key;
}

std::string PointNameOf(const InjectedFault& fault) {
  switch (fault.point) {
    case InjectedFault::Point::kStart:
      return "start";
    case InjectedFault::Point::kIdle:
      return "idle";
    case InjectedFault::Point::kWrite:
    case InjectedFault::Point::kUnspecific:
      return "";
  }
  STOPGAP_UNREACHABLE("a fault has an unknown point");
}

std::string WriterNameOf(const InjectedFault& fault) {
  STOPGAP_CHECK(fault.by != protocol::WriteRecord::CLUSTER,
                "a fault is named after a write of a built-in controller");
  if (fault.by == protocol::WriteRecord::CONTROLLER) return "controller";
  return fault.by == protocol::WriteRecord::USER ? "user" : "external";
}

bool FitsKind(const config::FaultMatch& match, const InjectedFault& fault) {
  const bool is_shutdown = fault.kind == Fault::Kind::kTermination;
  return absl::c_linear_search(match.kind(), BroadestKindOf(fault)) ||
         (is_shutdown && absl::c_linear_search(match.kind(), DefinitionOf(fault.kind).key));
}

bool NamesWrite(const config::FaultMatch& match) {
  return match.has_verb() || match.has_by() || match.has_subresource() || match.has_sets() ||
         match.has_occurrence();
}

bool FitsWrite(const config::FaultMatch& match, const InjectedFault& fault) {
  if (!NamesWrite(match)) return true;
  if (fault.point != InjectedFault::Point::kWrite) return false;
  if (match.has_verb() && match.verb() != fault.verb) return false;
  // A verb alone means the controller's write to the object itself.
  const bool checks_writer = match.has_by() || match.has_verb();
  const bool checks_subresource = match.has_subresource() || match.has_verb();
  const std::string writer = match.has_by() ? match.by() : WriterNameOf({});
  if (checks_writer && writer != WriterNameOf(fault)) return false;
  if (checks_subresource && !MatchesGlob(match.subresource(), fault.subresource)) return false;
  if (match.has_sets() && !MatchesGlob(match.sets(), fault.sets)) return false;
  return !match.has_occurrence() || match.occurrence() == fault.occurrence;
}

bool FitsFault(const config::FaultMatch& match, const InjectedFault& fault) {
  if (match.has_at() && match.at() != PointNameOf(fault)) return false;
  if (match.has_object() && !(fault.object && Selects(match.object(), *fault.object))) return false;
  if (match.has_in_step() && !MatchesGlob(match.in_step(), fault.in_step)) return false;
  if (match.has_code() && match.code() != fault.code) return false;
  return FitsKind(match, fault) && FitsWrite(match, fault);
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
  const bool may_have_code =
      absl::c_linear_search(match.kind(), DefinitionOf(Fault::Kind::kRejectedWrite).key) ||
      absl::c_linear_search(match.kind(), DefinitionOf(Fault::Kind::kFailedRead).key);
  if (match.has_code() && !may_have_code)
    return "only a rejected-write or a failed-read has a `code`";
  return match.has_then() ? ContradictionIn(match.then()) : std::nullopt;
}

config::FaultMatch MatchFor(const InjectedFault& fault) {
  config::FaultMatch match;
  match.add_kind(BroadestKindOf(fault));
  if (const std::string at = PointNameOf(fault); !at.empty()) match.set_at(at);
  if (!fault.verb.empty()) match.set_verb(fault.verb);
  if (fault.by != protocol::WriteRecord::CONTROLLER) match.set_by(WriterNameOf(fault));
  if (fault.object) match.set_object(SelectorOf(*fault.object));
  if (!fault.subresource.empty()) match.set_subresource(fault.subresource);
  if (!fault.sets.empty()) match.set_sets(fault.sets);
  match.set_in_step(fault.in_step);
  STOPGAP_CHECK(FitsFault(match, fault), "a fault does not fit its own match");
  return match;
}

}  // namespace try_
