// Explores one scenario for tools/mutation/mutation_score.py and prints one fact per line.

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "base/check.h"
#include "model/judge/properties.h"
#include "model/passes/prepare.h"
#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/explore.h"
#include "tools/mutation/observer.h"

namespace {

constexpr char kUsage[] =
    "usage: run_mutant SCENARIO_FILE observe [MUTANT...] [--extra-crash]\n"
    "       run_mutant SCENARIO_FILE enable MUTANT STATES_MAX [--no-what-if] [--extra-crash]\n";

// Ends a mutant that loops or allocates forever.
void LimitResources(rlim_t cpu_seconds) {
  constexpr rlim_t kBytesMax = rlim_t{6} << 30;
  const rlimit cpu{cpu_seconds, cpu_seconds}, memory{kBytesMax, kBytesMax}, core{0, 0};
  setrlimit(RLIMIT_CPU, &cpu);
  setrlimit(RLIMIT_AS, &memory);
  setrlimit(RLIMIT_CORE, &core);
}

void PrintResult(const absl::StatusOr<model::CheckResult>& result) {
  if (!result.ok()) {
    std::cout << "setup " << result.status().message() << "\n";
    return;
  }
  std::cout << "states " << result->statistics.states << "\n";
  std::cout << "passes " << result->statistics.passes << "\n";
  for (const model::Violation& violation : result->violations) {
    std::cout << "violated " << model::InfoOf(violation.property).name << "\n";
    std::cout << "because " << violation.text << "\n";
  }
  for (const auto& [property, deviation] : result->deviations) {
    std::cout << "violated " << model::InfoOf(property).name << "\n";
    std::cout << "because " << deviation.subject << " changed\n";
  }
  if (!result->failed_scripts.empty()) {
    std::cout << "violated " << model::kEditedStatesFollowTheRules << "\n";
    std::cout << "because " << result->failed_scripts.front().subject << " fails\n";
  }
  if (!engine::IsComplete(result->ended)) return;
  for (const std::string& goal : result->unreached) std::cout << "unreached " << goal << "\n";
}

void PrintEffects(int mutant) {
  std::cout << "infected " << mutant << std::endl;
  const auto print = [&](uint64_t shape) {
    std::cout << "effect " << mutant << " " << shape << std::endl;
  };
  const pid_t child = fork();
  STOPGAP_CHECK(child >= 0, "cannot fork");
  if (child == 0) {
    LimitResources(/*cpu_seconds=*/1);
    mutation::ForEachEffect(mutant, print);
    _exit(0);
  }
  int status = 0;
  if (waitpid(child, &status, 0) != child || status != 0) print(0);
}

}  // namespace

int main(int argc, char** argv) {
  const bool extra_crash = std::string(argv[argc - 1]) == "--extra-crash";
  if (extra_crash) --argc;
  const bool no_what_if = std::string(argv[argc - 1]) == "--no-what-if";
  if (no_what_if) --argc;
  const std::string mode = argc > 2 ? argv[2] : "";
  bool valid = mode == "observe" || (mode == "enable" && argc == 5);
  std::vector<int> numbers;
  for (int at = 3; at < argc; ++at) {
    valid &= absl::SimpleAtoi(argv[at], &numbers.emplace_back()) && numbers.back() > 0;
  }
  auto scenario = valid ? model::LoadScenario(argv[1]) : absl::InvalidArgumentError(kUsage);
  if (!scenario.ok()) {
    std::cerr << scenario.status().message() << "\n";
    return 2;
  }
  if (no_what_if) {
    const auto plain = std::make_shared<model::Scenario>(*scenario->scenario);
    plain->clear_what_if();
    scenario->scenario = plain;
  }
  model::PrepareTypes();
  model::CheckOptions options;
  options.stop_at_level = model::Level::kConvention;
  options.follow_replanning = true;
  options.extra_crash = extra_crash;
  options.caches = model::MakeCaches();  // The recorded passes refer to its objects.
  if (mode == "enable") {
    options.states_max = numbers[1];
    LimitResources(/*cpu_seconds=*/5 + numbers[1] / 200);
    mutation::Enable(numbers[0]);
  } else {
    mutation::Observe(numbers);
  }
  PrintResult(model::Check(*scenario, options));
  for (const int mutant : numbers) {
    if (mode == "observe" && mutation::WasInfected(mutant)) PrintEffects(mutant);
  }
  std::cout.flush();
  _exit(0);
}
