#include "try/oracles/ignore.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

// `objects` is KIND, KIND/NAME or KIND/NAMESPACE/NAME.
bool Selects(const std::string& objects, const std::string& title) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(objects, absl::MaxSplits('/', 1));
  return MatchesGlob(absl::AsciiStrToLower(parts.first),
                     absl::AsciiStrToLower(KindInTitle(title))) &&
         (parts.second.empty() || MatchesGlob("* " + parts.second, title) ||
          MatchesGlob("*/" + parts.second, title));
}

}  // namespace

absl::StatusOr<IgnoreRule> ParseIgnoreRule(const std::string& text) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits(':', 1));
  IgnoreRule rule = {std::string(absl::StripAsciiWhitespace(parts.first)),
                     std::string(absl::StripPrefix(absl::StripAsciiWhitespace(parts.second), "."))};
  if (rule.kind.empty() || rule.path.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(text, ": expected KIND:PATH, such as Database:status.lastSync"));
  }
  return rule;
}

bool Ignores(const IgnoreRule& rule, const Difference& difference) {
  using enum Difference::Kind;
  for (const auto kind : {kDenied, kExited, kNeverIdle, kDeposed, kInvariant, kStepBlocked}) {
    if (difference.kind == kind) return false;
  }
  const std::string path = absl::StrReplaceAll(rule.path, {{"[]", "[*]"}});
  const auto covers = [&](const std::string& title, const std::string& field) {
    return Selects(rule.kind, title) &&
           (MatchesGlob(path, field) || MatchesGlob(path + ".*", field) ||
            MatchesGlob(path + "[*", field));
  };
  const std::string& copy = difference.expected;  // "Secret default/a data.password".
  return covers(difference.object, difference.field) ||
         (difference.kind == kValueMismatch && covers(copy, copy.substr(copy.rfind(' ') + 1)));
}

}  // namespace try_
