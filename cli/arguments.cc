#include "cli/arguments.h"

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/common/nearest.h"
#include "model/engine/text_errors.h"

namespace cli {

absl::StatusOr<Arguments> Arguments::Parse(const std::vector<std::string>& words,
                                           const OptionNames& names) {
  Arguments arguments;
  for (const std::string& word : words) {
    if (model::FirstNotUtf8(word)) {
      return absl::InvalidArgumentError(absl::StrCat("expected UTF-8, got \"", word, "\""));
    }
  }
  for (size_t at = 0; at < words.size(); ++at) {
    const std::string word = words[at] == "-h" ? "--help" : words[at];
    if (!absl::StartsWith(word, "-") || word == "-") {
      arguments.rest_.push_back(word);
      continue;
    }
    const size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    std::string value;
    if (names.with_value.count(name) > 0) {
      if (equals != std::string::npos) {
        value = word.substr(equals + 1);
      } else if (at + 1 < words.size()) {
        value = words[++at];
      } else {
        return absl::InvalidArgumentError(absl::StrCat("expected a value after ", name));
      }
      if (value.empty()) {
        return absl::InvalidArgumentError(absl::StrCat("expected a value after ", name));
      }
      if (equals == std::string::npos && absl::StartsWith(value, "--")) {
        return absl::InvalidArgumentError(
            absl::StrCat("expected a value after ", name, ", got the option ", value));
      }
    } else if (names.without_value.count(name) == 0) {
      std::vector<std::string> known(names.with_value.begin(), names.with_value.end());
      known.insert(known.end(), names.without_value.begin(), names.without_value.end());
      return absl::InvalidArgumentError(
          absl::StrCat("unknown option ", name, DidYouMean(name, known), "; try --help"));
    } else if (equals != std::string::npos) {
      return absl::InvalidArgumentError(absl::StrCat(name, " takes no value"));
    }
    std::vector<std::string>& values = arguments.values_[name];
    values.push_back(value);
    arguments.given_.emplace_back(name, value);
    if (values.size() > 1 && names.repeated.count(name) == 0) {
      return absl::InvalidArgumentError(absl::StrCat(name, " is given twice"));
    }
  }
  return arguments;
}

std::optional<std::string> Arguments::Get(const std::string& name) const {
  const auto found = values_.find(name);
  if (found == values_.end()) return std::nullopt;
  return found->second.front();
}

std::vector<std::string> Arguments::All(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::vector<std::string>() : found->second;
}

std::vector<std::pair<std::string, std::string>> Arguments::InOrder(
    const std::set<std::string>& names) const {
  std::vector<std::pair<std::string, std::string>> given;
  for (const auto& option : given_) {
    if (names.count(option.first) > 0) given.push_back(option);
  }
  return given;
}

absl::StatusOr<std::optional<uint64_t>> Arguments::From(uint64_t min, const std::string& name,
                                                        uint64_t max) const {
  const std::optional<std::string> text = Get(name);
  if (!text) return std::optional<uint64_t>();
  uint64_t value = 0;
  const bool digits = text->find_first_not_of("0123456789") == std::string::npos;
  if (!digits || !absl::SimpleAtoi(*text, &value) || value < min || value > max) {
    return absl::InvalidArgumentError(absl::StrCat("expected ", name, " to be a whole number from ",
                                                   min, " to ", max, ", got ", *text));
  }
  return std::optional<uint64_t>(value);
}

}  // namespace cli
