// Run-time switches for mutants. tools/mutation/mutant_build.py pastes this file into each
// instrumented source, so that the lifecycle's targets need no new dependency.
//
// See: Untch, Offutt and Harrold, "Mutation analysis using mutant schemata" (1993).

#ifndef TOOLS_MUTATION_SWITCHES_H_
#define TOOLS_MUTATION_SWITCHES_H_

#include <cstdlib>
#include <memory>
#include <type_traits>

namespace mutation {

// Returns the number in $STOPGAP_MUTANT, or 0.
inline int SelectedNumber() {
  // NOLINT(environment): the gate and the tests must not have a flag for this.
  static const char* const text = std::getenv("STOPGAP_MUTANT");
  static const int number = text == nullptr ? 0 : std::atoi(text);
  return number;
}

// Returns whether the listed mutant `number`, from 1, is on. A constexpr function may call
// this, but evaluating it at compile time is an error, because the switch would have no effect.
constexpr bool Selected(int number) { return number > 0 && number == SelectedNumber(); }

// Records that mutant `number` would change a value here, and returns whether it is enabled. A
// negative number marks code shared with the simulator, which is mutated only for the operator.
bool Infects(int number);

constexpr bool On(int number) { return !std::is_constant_evaluated() && Infects(number); }

constexpr bool Negate(int number, bool value) { return value != On(number); }

constexpr bool Force(int number, bool forced, bool value) {
  return value != forced && On(number) ? forced : value;
}

// Returns a default value. Pointers refer to an empty object, as after an unchecked Get in Go.
template <class T>
T Empty() {
  T value{};
  if constexpr (requires { typename T::element_type; }) {
    value = std::make_shared<typename T::element_type>();
  } else if constexpr (requires { value.object->metadata(); }) {
    value.object = Empty<decltype(value.object)>();
  }
  return value;
}

// Replaces an error in an absl::Status or absl::StatusOr with success.
template <class Result>
Result Ignore(int number, Result result) {
  if (result.ok() || !On(number)) return result;
  if constexpr (requires { typename Result::value_type; }) {
    return Empty<typename Result::value_type>();
  } else {
    return Result();
  }
}

}  // namespace mutation

#endif  // TOOLS_MUTATION_SWITCHES_H_
