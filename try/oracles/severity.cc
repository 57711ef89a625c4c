#include "try/oracles/severity.h"

#include <utility>

#include "absl/strings/match.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

// Removes the names of list items, which say nothing about a field's role.
std::string WithoutItems(std::string path) {
  for (size_t at; (at = path.find('[')) != std::string::npos;)
    path.erase(at, path.find(']', at) - at + 1);
  return path;
}

// A controller that has seen an error or a wait may keep a condition such as Degraded=False.
bool IsInClearedCondition(const std::string& path, const Fields& fields) {
  if (!path.starts_with("status.conditions[")) return false;
  const std::string condition = path.substr(0, path.find(']') + 1);
  const auto status = fields.find(condition + ".status");
  return status != fields.end() && status->second.text == "False" &&
         HasWord(condition, {"degraded", "error", "failed", "failure", "stalled", "retrying",
                             "progressing", "reconciling", "waiting", "pending"});
}

}  // namespace

Role RoleOf(const std::string& path, const std::string& value) {
  if (path.ends_with(kOrder)) {
    return HasWord(LastName(path), {"args", "arguments", "command", "commands", "init"})
               ? Role::kState
               : Role::kOrder;
  }
  if (value == kTime && absl::StrContains(path, "metadata.annotations.")) return Role::kTime;
  const bool in_status = path.starts_with("status.");
  if (!in_status && !path.starts_with("metadata.annotations.")) return Role::kState;
  const std::string name = LastName(path);
  if (HasWord(in_status ? WithoutItems(path) : name, {"history", "events"})) return Role::kHistory;
  if (value.starts_with(kTime) || HasWord(name, {"duration", "elapsed", "timestamp", "uptime"})) {
    return Role::kTime;
  }
  if (!IsNumber(value)) {
    if (in_status && HasWord(WithoutItems(path), {"attempts", "transitions"}))
      return Role::kHistory;
    const bool is_message =
        HasWord(name, {"message", "messages", "msg", "reason"}) || name == "lastError";
    return is_message ? Role::kMessage : Role::kState;
  }
  if (HasWord(name, {"generation", "replicas", "max", "limit", "pending", "remaining",
                     "outstanding", "active", "required", "desired"}))
    return Role::kState;
  return HasWord(name,
                 {"attempt",         "attempts", "counter",     "errors",     "failures",
                  "heartbeats",      "passes",   "reconcile",   "reconciles", "reconciliation",
                  "reconciliations", "restart",  "restarts",    "retries",    "retry",
                  "starts",          "syncs",    "transitions", "tries",      "updates"}) ||
                 (HasWord(name, {"count"}) &&
                  HasWord(name, {"error", "failure", "start", "sync", "update"}))
             ? Role::kCounter
             : Role::kState;
}

Severity SeverityOfField(const std::string& path, const Fields& expected, const Fields& found) {
  const auto a = expected.find(path), b = found.find(path);
  const bool cosmetic = (a == expected.end() || RoleOf(path, a->second.text) != Role::kState) &&
                        (b == found.end() || RoleOf(path, b->second.text) != Role::kState);
  // Clients wait for these times to be set, and clean-up depends on them.
  if (cosmetic && b == found.end() && a->second.text == kTime &&
      RoleOf(path, kTime) == Role::kTime &&
      HasWord(LastName(path), {"completion", "completed", "finished", "expires", "expiry",
                               "expiration", "deadline"}) &&
      !HasWord(LastName(path), {"last"})) {
    return Severity::kError;
  }
  if (cosmetic) return Severity::kWarning;
  if (b == found.end()) {
    const std::string type = path.substr(0, path.find(']') + 1) + ".type";
    return IsInClearedCondition(path, expected) && !found.contains(type) ? Severity::kWarning
                                                                         : Severity::kError;
  }
  if (a == expected.end())
    return IsInClearedCondition(path, found) ? Severity::kWarning : Severity::kError;
  // A revision that is ahead only counts additional writes. One that is behind is stale.
  const std::string &old_text = a->second.text, &text = b->second.text;
  const bool is_ahead =
      text == "current" || (IsNumber(old_text) && IsNumber(text) &&
                            std::pair(text.size(), text) > std::pair(old_text.size(), old_text));
  const bool is_revision = (IsWithin(path, "status") || IsWithin(path, "metadata")) &&
                           HasWord(LastName(path), {"revision", "generation"});
  return is_ahead && is_revision ? Severity::kWarning : Severity::kError;
}

}  // namespace try_
