#include "try/oracles/values.h"

#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "try/oracles/digests.h"
#include "try/oracles/severity.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

// Shorter values must match whole, or they would match by chance.
constexpr size_t kEmbeddedBytesMin = 6;

// Returns `value` and the decoding of each long base64 token in it.
std::vector<std::string> DecodingsOf(const std::string& value) {
  std::vector<std::string> forms = {value};
  if (value.starts_with("-----BEGIN ")) return forms;  // Unrelated certificates share lines.
  WithTokens(value, "+/", [&](const std::string& token) {
    std::string decoded;
    if (absl::Base64Unescape(token, &decoded) && decoded.size() >= kEmbeddedBytesMin)
      forms.push_back(decoded);
    return "";
  });
  return forms;
}

bool IsCopiedIn(const std::string& value, const std::vector<std::string>& texts) {
  return absl::c_any_of(texts, [&](const std::string& text) {
    return value.size() < kEmbeddedBytesMin ? text == value : text.find(value) != std::string::npos;
  });
}

bool IsSecretData(const Slot& slot) {
  return KindInTitle(slot.family) == "Secret" && IsWithin(slot.path, "data");
}

// Returns whether a field identifies a lasting thing, as opposed to a process or an attempt.
bool IsLastingId(const std::string& name) {
  return HasWord(name, {"id", "uuid", "guid"}) &&
         !HasWord(name, {"agent", "attempt", "boot", "controller", "correlation", "instance",
                         "last", "manager", "operation", "owner", "reconcile", "reconciler",
                         "request", "run", "sync", "worker"});
}

bool IsInformational(const Slot& slot) {
  if (IsSecretData(slot)) return false;
  return RoleOf(slot.path, kRandom) != Role::kState ||
         HasWord(LastName(slot.path),
                 {"by", "holder", "leader", "operator", "pid", "process", "session", "trace"});
}

Severity SeverityOfChanging(const Slot& slot) {
  const bool is_report = IsWithin(slot.path, "status") || IsWithin(slot.path, "metadata");
  const bool is_credential = HasWord(LastName(slot.path), {"password", "secret", "token", "key"});
  const bool must_stay = !is_report || is_credential || IsLastingId(LastName(slot.path));
  return IsInformational(slot) || !must_stay ? Severity::kWarning : Severity::kError;
}

// An upgrade may issue new certificates, but clients and stored data depend on other credentials.
Outcomes OutcomesForValue(const Object& object, const std::string& path, Outcomes outcomes) {
  if (object.kind == "Secret" && IsWithin(path, "data") &&
      !object.symbols.at(path).begin()->starts_with("-----BEGIN ")) {
    std::erase_if(outcomes, [](const Outcome& one) { return one.origin == Origin::kUpgrade; });
  }
  return outcomes;
}

// Returns whether the slot has values, and each is a current resourceVersion or its digest.
bool HoldsCurrentVersions(const Slot& slot, const Snapshot& state) {
  const std::set<std::string> values = state.SymbolsAt(slot.family, slot.path);
  const auto is_current = [&](const std::string& value) {
    const auto starts_value = [&](const std::string& prefix) { return value.starts_with(prefix); };
    return state.versions.contains(value) ||
           absl::c_any_of(state.versions, [&](const std::string& version) {
             return absl::c_any_of(DigestPrefixesOf(version), starts_value);
           });
  };
  return !values.empty() && absl::c_all_of(values, is_current);
}

// A copy of a resourceVersion has to change with its source. It may lag until convergence.
bool FollowsVersion(const Slot& slot, const Stage& stage, const Outcomes& outcomes) {
  return HoldsCurrentVersions(slot, *outcomes[0].state) &&
         (stage.converged == nullptr || HoldsCurrentVersions(slot, *stage.state));
}

void CheckStability(const Object& object, const std::string& path, const Stage& stage,
                    const Outcomes& outcomes, Differences& differences) {
  const Effect loss = {Effect::Type::kValueLoss, object.family, path};
  const Tally lost = stage.Count(loss), most = Most(outcomes, loss);
  // A Pod can read a Secret as soon as it is stored. Other unfinished work may be redone.
  const bool is_published = object.kind == "Secret" && !absl::StrContains(object.family, '*') &&
                            !stage.is_coalesced() && outcomes.back().origin < Origin::kOldVersion;
  Difference difference = {.object = object.family,
                           .field = path,
                           .owner = object.owner,
                           .severity = SeverityOfChanging({object.family, path})};
  if ((lost.established > 0 && most.established == 0) ||
      (is_published && lost.all > 0 && most.all == 0)) {
    difference.kind = Difference::Kind::kValueLost;
    if (!FollowsVersion({object.family, path}, stage, outcomes)) differences.push_back(difference);
  } else if (stage.converged != nullptr && lost.all == 0 &&
             Fewest(outcomes, loss).established > 0 &&
             !stage.before->SymbolsAt(object.family, path).empty()) {
    difference.kind = Difference::Kind::kValueKept;
    differences.push_back(difference);
  }
}

// Returns 0 if the slot holds no value.
size_t ShortestAt(const Slot& slot, const Snapshot& state) {
  size_t shortest = 0;
  for (const std::string& value : state.SymbolsAt(slot.family, slot.path)) {
    if (shortest == 0 || value.size() < shortest) shortest = value.size();
  }
  return shortest;
}

// Any text is masked in a random field, so only its length reveals a default such as "changeme".
void CheckLength(const Slot& slot, const Stage& stage, const Outcomes& outcomes,
                 Differences& differences) {
  const size_t found = ShortestAt(slot, *stage.state);
  const auto is_alike = [&](const Outcome& outcome) {
    const size_t expected = ShortestAt(slot, *outcome.state);
    return expected > 0 && 3 * found > 2 * expected;
  };
  if (!IsSecretData(slot) || found == 0 || absl::c_any_of(outcomes, is_alike)) return;
  differences.push_back(
      {.kind = Difference::Kind::kField,
       .object = slot.family,
       .field = slot.path,
       .expected = absl::StrCat(ShortestAt(slot, *outcomes[0].state), " random bytes"),
       .found = absl::StrCat("only ", found, " bytes long")});
}

// A number or digest, such as that of a resourceVersion, is masked too. A word cannot be one.
void CheckPlaceholder(const Slot& slot, const Stage& stage, const Outcomes& outcomes,
                      Differences& differences) {
  constexpr size_t kDigestBytesMin = 16;
  const auto is_numeric = [](const std::string& value) {
    return IsNumber(value) || (value.size() >= kDigestBytesMin && HasDigit(value) &&
                               absl::c_all_of(value, absl::ascii_isxdigit));
  };
  const auto has_only_numbers = [&](const Outcome& outcome) {
    const std::set<std::string> values = outcome.state->SymbolsAt(slot.family, slot.path);
    return !values.empty() && absl::c_all_of(values, is_numeric);
  };
  if (IsSecretData(slot) || IsInformational(slot) || !absl::c_all_of(outcomes, has_only_numbers))
    return;
  for (const std::string& value : stage.state->SymbolsAt(slot.family, slot.path)) {
    if (HasDigit(value)) continue;
    return differences.push_back({.kind = Difference::Kind::kField,
                                  .object = slot.family,
                                  .field = slot.path,
                                  .expected = "a number or digest",
                                  .found = absl::StrCat("\"", value, "\"")});
  }
}

void CheckCopies(const Stage& stage, const Outcomes& outcomes, Differences& differences) {
  Copies found = CopiesIn(*stage.state);
  std::set<std::pair<Slot, Slot>> reported;
  for (const auto& entry : CopiesIn(*outcomes[0].state)) {
    const Slot &source = entry.first.first, &copy = entry.first.second;
    const auto lacks_a_slot = [&](const Snapshot& state) {
      return state.SymbolsAt(source.family, source.path).empty() ||
             state.SymbolsAt(copy.family, copy.path).empty();
    };
    const auto permits = [&](const Outcome& outcome) {
      return !lacks_a_slot(*outcome.state) &&
             CopiesIn(*outcome.state)[entry.first] <= found[entry.first];
    };
    if (found[entry.first] >= entry.second || lacks_a_slot(*stage.state) ||
        reported.contains({copy, source}) || absl::c_any_of(outcomes, permits)) {
      continue;
    }
    reported.insert(entry.first);
    // Work that a deletion cut short may leave outdated copies behind.
    const bool is_login = (IsSecretData(source) && copy.family == kExternalState) ||
                          (IsSecretData(copy) && source.family == kExternalState);
    const bool is_minor = (!is_login && (IsInformational(source) || IsInformational(copy))) ||
                          stage.after_early_deletion;
    differences.push_back(
        {.kind = Difference::Kind::kValueMismatch,
         .object = source.family,
         .field = source.path,
         .expected = absl::StrCat(copy.family, copy.path.empty() ? "" : " ", copy.path),
         .severity = is_minor ? Severity::kWarning : Severity::kError});
  }
}

}  // namespace

Copies CopiesIn(const Snapshot& state) {
  std::map<Slot, std::set<std::string>> values;
  std::map<Slot, std::vector<std::string>> texts;
  for (const auto& [title, object] : state.objects) {
    for (const auto& [path, symbols] : object->symbols) {
      for (const std::string& value : symbols) {
        values[{object->family, path}].insert(value);
        absl::c_move(DecodingsOf(value), std::back_inserter(texts[{object->family, path}]));
      }
    }
  }
  Copies copies;
  for (const auto& [source, originals] : values) {
    for (const std::string& value : originals) {
      std::vector<std::string> derived = DigestPrefixesOf(value);
      derived.push_back(value);
      for (const auto& entry : texts) {
        const Slot& copy = entry.first;
        // Sequence numbers within the dependency coincide without being copies.
        const bool is_internal = source.family == kExternalState && copy.family == kExternalState;
        const auto is_copied = [&](const std::string& one) {
          return IsCopiedIn(one, entry.second);
        };
        if (source != copy && !(is_internal && IsNumber(value)) &&
            absl::c_any_of(derived, is_copied))
          ++copies[{source, copy}];
      }
    }
  }
  return copies;
}

Differences CheckValues(const Stage& stage, const Outcomes& outcomes) {
  Differences differences;
  for (const auto& [title, object] : outcomes[0].state->objects) {
    for (const auto& [path, values] : object->symbols) {
      CheckStability(*object, path, stage, OutcomesForValue(*object, path, outcomes), differences);
      if (stage.converged == nullptr) continue;
      CheckLength({object->family, path}, stage, outcomes, differences);
      CheckPlaceholder({object->family, path}, stage, outcomes, differences);
    }
  }
  if (stage.converged != nullptr) CheckCopies(stage, outcomes, differences);
  return differences;
}

}  // namespace try_
