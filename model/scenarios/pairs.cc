#include "model/scenarios/pairs.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "lifecycle/api/digest.h"
#include "model/scenarios/goals.h"
#include "model/scenarios/scenario.pb.h"
#include "sim/users/administrator.h"
#include "sim/users/edits.h"
#include "sim/users/users.h"

namespace model {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// Allows one fault from each scenario.
constexpr int32_t kFaults = 2;
// Most pairs are too large to explore completely.
constexpr int64_t kStatesMax = 20'000;

// User actions that unblock the controller. Two faults may require each of them several times.
constexpr sim::Act kRecoveryActs[] = {sim::Act::kApprove, sim::Act::kRepair, sim::Act::kAcknowledge,
                                      sim::Act::kPermit, sim::Act::kUpgradeState};
constexpr int32_t kRecoveryActTimes = 4;

// User actions that block a resource until another undoes them.
constexpr struct {
  sim::Act damage;
  sim::Act repair;
} kRepairs[] = {{sim::Act::kMisspellEngine, sim::Act::kCorrectSpec},
                {sim::Act::kMisspellExclude, sim::Act::kCorrectSpec},
                {sim::Act::kInstallOlder, sim::Act::kCorrectSpec},
                {sim::Act::kInstallRewritten, sim::Act::kCorrectSpec},
                {sim::Act::kDeletePolicy, sim::Act::kRestorePolicy},
                {sim::Act::kDeleteServiceAccount, sim::Act::kRestoreServiceAccount},
                {sim::Act::kDeleteRuntimeClass, sim::Act::kRestoreRuntimeClass},
                {sim::Act::kOccupyProjection, sim::Act::kFreeProjection}};

// Recursively copies the fields of `from` that are unset in `into`.
void FillIn(const Message& from, Message& into) {
  const Reflection* fields = from.GetReflection();
  std::vector<const FieldDescriptor*> present;
  fields->ListFields(from, &present);
  const std::unique_ptr<Message> taken(from.New());
  taken->CopyFrom(from);
  for (const FieldDescriptor* field : present) {
    const bool is_open =
        field->is_repeated() ? fields->FieldSize(into, field) == 0 : !fields->HasField(into, field);
    if (is_open) continue;
    if (!field->is_repeated() && field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      FillIn(fields->GetMessage(from, field), *fields->MutableMessage(&into, field));
    }
    fields->ClearField(taken.get(), field);
  }
  into.MergeFrom(*taken);
}

bool IsSameAct(const Scenario::Act& one, const Scenario::Act& other) {
  return one.what() == other.what() && one.resource() == other.resource() &&
         one.by() == other.by() && one.field() == other.field();
}

// Merges the user actions. An action listed in both scenarios gets the larger count.
void AddPeople(const Scenario& from, Scenario& into) {
  for (const Scenario::Act& act : from.person()) {
    const auto known =
        std::find_if(into.mutable_person()->begin(), into.mutable_person()->end(),
                     [&](const Scenario::Act& other) { return IsSameAct(act, other); });
    if (known == into.mutable_person()->end()) {
      *into.add_person() = act;
    } else {
      known->set_times(std::max(known->times(), act.times()));
    }
  }
}

// Supplies the user actions that recovery needs. Any crash can leave a migration with a run that
// only a user can settle, even if each scenario alone ends before that matters.
void AddRecoveryActs(Scenario& into) {
  Scenario help;
  if (FamiliesOf(into).migration)
    help.add_person()->set_what(std::string(sim::ActName(sim::Act::kAcknowledge)));
  for (const Scenario::Act& act : into.person()) {
    for (const auto& [damage, repair] : kRepairs) {
      if (act.what() != sim::ActName(damage)) continue;
      Scenario::Act& added = *help.add_person();
      added.set_what(std::string(sim::ActName(repair)));
      added.set_times(kFaults);
    }
  }
  AddPeople(help, into);
  for (Scenario::Act& act : *into.mutable_person()) {
    const bool helps = std::any_of(std::begin(kRecoveryActs), std::end(kRecoveryActs),
                                   [&](sim::Act name) { return act.what() == sim::ActName(name); });
    if (helps) act.set_times(std::max(act.times(), kRecoveryActTimes));
  }
}

}  // namespace

absl::StatusOr<LoadedScenario> CombineScenarios(const LoadedScenario& first,
                                                const LoadedScenario& second) {
  LoadedScenario combined;
  combined.name = absl::StrCat(first.name, std::string(1, kPairSeparator), second.name);
  combined.path = absl::StrCat("scenarios/", combined.name, ".textproto");
  if (first.scenario->family() != second.scenario->family()) {
    return absl::InvalidArgumentError(
        absl::StrCat(combined.name, ": expected two scenarios of schemas or two of migrations"));
  }
  Scenario scenario = *first.scenario;
  AddPeople(*second.scenario, scenario);
  FillIn(*second.scenario, scenario);
  AddRecoveryActs(scenario);
  // Without its realm, a resource never gets as far as a reading.
  if (scenario.realm().absent()) scenario.clear_from_last_reading();
  // A resource in another namespace and `other_database` would both use the second database.
  const bool has_its_own =
      std::any_of(scenario.others().begin(), scenario.others().end(),
                  [](const auto& other) { return !other.namespace_().empty(); });
  if (has_its_own && scenario.world().other_database()) {
    return absl::InvalidArgumentError(
        absl::StrCat(combined.name, ": expected one use of the second database, got two"));
  }
  scenario.set_about(absl::StrCat(first.name, ", combined with the faults and user actions of ",
                                  second.name, "."));
  scenario.clear_rules();
  scenario.clear_writes();
  scenario.clear_reaches();
  // User actions assume the typical settings, and varied inputs must start out valid.
  scenario.clear_settings();
  scenario.clear_vary_inputs();
  scenario.clear_compare_ends();
  scenario.clear_what_if();
  scenario.clear_what_if_designs();
  scenario.clear_shorthand();
  scenario.set_faults_max(kFaults);
  scenario.set_combine(Scenario::EVERYWHERE);
  scenario.set_states_max(kStatesMax);
  const std::string text = FormatScenario(scenario);
  // Parse the text again to validate it like a file.
  ASSIGN_OR_RETURN(combined.scenario, ParseScenario(text, combined.name));
  combined.sha256 = base::Sha256Hex(text);
  return combined;
}

}  // namespace model
