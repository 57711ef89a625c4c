#include "sim/kube/expansion.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"

namespace sim {

namespace api = lifecycle::api;

std::string Expand(absl::string_view text,
                   absl::FunctionRef<const std::string*(absl::string_view)> value_of) {
  std::string expanded;
  size_t at = 0;
  while (at < text.size()) {
    const absl::string_view rest = text.substr(at);
    if (rest.size() < 2 || rest[0] != '$') {
      expanded += rest[0];
      ++at;
      continue;
    }
    const size_t closed = rest[1] == '(' ? rest.find(')') : absl::string_view::npos;
    if (closed != absl::string_view::npos) {
      const std::string* value = value_of(rest.substr(2, closed - 2));
      absl::StrAppend(&expanded, value == nullptr ? rest.substr(0, closed + 1) : *value);
      at += closed + 1;
      continue;
    }
    absl::StrAppend(&expanded, rest[1] == '$' ? "$" : rest.substr(0, 2));
    at += 2;
  }
  return expanded;
}

api::Container AsStarted(const api::Container& container) {
  api::Container started = container;
  std::map<std::string, std::string, std::less<>> known;
  const auto expand = [&](std::string& text) {
    text = Expand(text, [&](absl::string_view name) -> const std::string* {
      const auto found = known.find(std::string_view(name.data(), name.size()));
      return found == known.end() ? nullptr : &found->second;
    });
  };
  for (api::EnvVar& variable : *started.mutable_env()) {
    expand(*variable.mutable_value());
    const api::SecretKeySelector& secret = variable.value_from().secret_key_ref();
    known[variable.name()] =
        secret.name().empty() ? variable.value() : absl::StrCat(secret.name(), "/", secret.key());
  }
  for (std::string& text : *started.mutable_command()) expand(text);
  for (std::string& text : *started.mutable_args()) expand(text);
  return started;
}

bool HoldsReferences(const api::Container& container) {
  const auto holds = [](const std::string& text) { return text.find('$') != std::string::npos; };
  return std::any_of(container.env().begin(), container.env().end(),
                     [&](const api::EnvVar& variable) { return holds(variable.value()); }) ||
         std::any_of(container.command().begin(), container.command().end(), holds) ||
         std::any_of(container.args().begin(), container.args().end(), holds);
}

}  // namespace sim
