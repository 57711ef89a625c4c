#include "model/scenarios/scenario_check.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/nearest.h"
#include "base/status_macros.h"
#include "engine/text_errors.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/dispatch/design.h"
#include "model/catalog/rules.h"
#include "model/checks/sampled/script.h"
#include "model/scenarios/goals.h"
#include "model/scenarios/scenario.pb.h"
#include "sim/state/lasting_failure.h"
#include "sim/state/old_crd.h"
#include "sim/state/step.h"
#include "sim/users/administrator.h"
#include "sim/users/cluster_objects.h"
#include "sim/users/edits.h"
#include "sim/users/users.h"

namespace model {
namespace {

namespace api = lifecycle::api;

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;
using ParseInfoTree = google::protobuf::TextFormat::ParseInfoTree;

constexpr int kNamespaceBytesMax = 63;
constexpr int kWindowSecondsMin = 30;

// A parsed message and its location in the file.
class Part {
 public:
  Part(const Message& message, const ParseInfoTree* places, int line)
      : message_(message), places_(places), line_(line) {}

  // Returns the line of a field (element `index` if repeated), or of the message if it is unset.
  int LineOf(const char* field, int index = -1) const {
    if (places_ == nullptr) return line_;
    const int line = places_->GetLocation(Field(field), index).line;
    return line < 0 ? line_ : line + 1;
  }

  Part Inside(const char* field, const Message& message, int index = -1) const {
    const ParseInfoTree* places =
        places_ == nullptr ? nullptr : places_->GetTreeForNested(Field(field), index);
    return Part(message, places, LineOf(field, index));
  }

 private:
  const FieldDescriptor* Field(const char* name) const {
    return message_.GetDescriptor()->FindFieldByName(name);
  }

  const Message& message_;
  const ParseInfoTree* places_;
  const int line_;
};

// Returns whether `name` is a valid Kubernetes namespace name.
bool IsNamespace(const std::string& name) {
  if (name.empty() || name.size() > kNamespaceBytesMax) return false;
  if (name.front() == '-' || name.back() == '-') return false;
  return std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-';
  });
}

class Validator {
 public:
  Validator(const Scenario& scenario, const ParseInfoTree& places, absl::string_view file)
      : scenario_(scenario), whole_(scenario, &places, 1), file_(file) {}

  absl::Status Check() const {
    RETURN_IF_ERROR(CheckEnumerators(scenario_, whole_));
    for (absl::Status (Validator::*check)() const :
         {&Validator::CheckNames, &Validator::CheckClaimants, &Validator::CheckDatabase,
          &Validator::CheckNumbers, &Validator::CheckFiles, &Validator::CheckPeople,
          &Validator::CheckArtifacts, &Validator::CheckCorrections, &Validator::CheckGoals,
          &Validator::CheckRulesAndWrites, &Validator::CheckWhatIfs}) {
      RETURN_IF_ERROR((this->*check)());
    }
    return absl::OkStatus();
  }

 private:
  absl::Status Expected(int line, absl::string_view what) const {
    return absl::InvalidArgumentError(absl::StrCat(file_, ":", line, ": expected ", what));
  }

  absl::Status InRange(const Part& part, const char* field, int64_t value, int64_t max,
                       int64_t min = 0) const {
    if (value >= min && value <= max) return absl::OkStatus();
    return Expected(part.LineOf(field),
                    absl::StrCat(field, " from ", min, " to ", max, ", got ", value));
  }

  // The proto3 parser accepts any number for an enum. Rejects undefined values, recursively.
  absl::Status CheckEnumerators(const Message& message, const Part& part) const {
    const Reflection* fields = message.GetReflection();
    std::vector<const FieldDescriptor*> present;
    fields->ListFields(message, &present);
    for (const FieldDescriptor* field : present) {
      const int count = field->is_repeated() ? fields->FieldSize(message, field) : 1;
      for (int i = 0; i < count; ++i) {
        RETURN_IF_ERROR(CheckEnumerator(message, part, field, i));
      }
    }
    return absl::OkStatus();
  }

  // Checks element `at` of a field.
  absl::Status CheckEnumerator(const Message& message, const Part& part,
                               const FieldDescriptor* field, int at) const {
    const Reflection* fields = message.GetReflection();
    const char* name = field->name().c_str();
    const int index = field->is_repeated() ? at : -1;
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      const Message& inner = field->is_repeated() ? fields->GetRepeatedMessage(message, field, at)
                                                  : fields->GetMessage(message, field);
      return CheckEnumerators(inner, part.Inside(name, inner, index));
    }
    if (field->cpp_type() != FieldDescriptor::CPPTYPE_ENUM) return absl::OkStatus();
    const int value = field->is_repeated() ? fields->GetRepeatedEnumValue(message, field, at)
                                           : fields->GetEnumValue(message, field);
    if (field->enum_type()->FindValueByNumber(value) != nullptr) return absl::OkStatus();
    return Expected(part.LineOf(name, index),
                    absl::StrCat(name, " to be one of ", engine::ValuesOf(field->enum_type()),
                                 ", got ", value));
  }

  absl::Status CheckNames() const {
    if (scenario_.family() == Scenario::FAMILY_UNSPECIFIED) {
      return Expected(whole_.LineOf("family"), "family: SCHEMA or MIGRATION");
    }
    const std::string& policy = scenario_.policy();
    if (!policy.empty() && policy != "OnApproval" && policy != "Always" && policy != "Never") {
      return Expected(whole_.LineOf("policy"),
                      absl::StrCat("policy OnApproval, Always or Never, got ", policy));
    }
    const Part realm = whole_.Inside("realm", scenario_.realm());
    const std::string& sharing = scenario_.realm().sharing();
    if (!sharing.empty() && sharing != "Exclusive" && sharing != "Shared") {
      return Expected(realm.LineOf("sharing"),
                      absl::StrCat("sharing Exclusive or Shared, got ", sharing));
    }
    RETURN_IF_ERROR(CheckEngine(realm, scenario_.realm().engine()));
    RETURN_IF_ERROR(CheckLastingFailure());
    if (engine::FirstNotUtf8(scenario_.about()))
      return Expected(whole_.LineOf("about"), "UTF-8 text");
    return absl::OkStatus();
  }

  absl::Status CheckLastingFailure() const {
    const std::string& name = scenario_.lasting_failure();
    if (name.empty()) return absl::OkStatus();
    const std::optional<int32_t> cell = sim::FailureCellNamed(name);
    const sim::Family family =
        scenario_.family() == Scenario::SCHEMA ? sim::Family::kSchema : sim::Family::kMigration;
    if (cell && sim::FailureCells()[*cell].operation->family == family) return absl::OkStatus();
    return Expected(
        whole_.LineOf("lasting_failure"),
        absl::StrCat("the name of a scenario of this family in scenarios/failures/, got ", name));
  }

  absl::Status CheckEngine(const Part& part, const std::string& engine) const {
    if (engine.empty() || !api::DialectOfEngine(engine).empty()) return absl::OkStatus();
    return Expected(part.LineOf("engine"),
                    absl::StrCat("an engine, such as postgres or mysql, got ", engine));
  }

  absl::Status CheckClaimants() const {
    constexpr int kOthersMax = 3;
    if (scenario_.others_size() > kOthersMax) {
      return Expected(
          whole_.LineOf("others", kOthersMax),
          absl::StrCat("others from 0 to ", kOthersMax, ", got ", scenario_.others_size()));
    }
    for (int i = 0; i < scenario_.others_size(); ++i) {
      const Scenario::Claimant& other = scenario_.others(i);
      const Part part = whole_.Inside("others", other, i);
      if (other.family() == Scenario::FAMILY_UNSPECIFIED) {
        return Expected(part.LineOf("family"),
                        "family SCHEMA or MIGRATION of every other resource");
      }
      if (!other.namespace_().empty() && !IsNamespace(other.namespace_())) {
        return Expected(part.LineOf("namespace"),
                        "a namespace of at most 63 lower-case letters, digits and inner \"-\"");
      }
      RETURN_IF_ERROR(CheckEngine(part, other.engine()));
    }
    return absl::OkStatus();
  }

  // `statements` requires a schema among the resources, and `files` a migration.
  absl::Status CheckDatabase() const {
    const GoalFamilies has = Families();
    if (!has.migration && scenario_.files_size() > 0) {
      return Expected(whole_.LineOf("files", 0), "no files: only migrations have files");
    }
    if (has.migration && scenario_.files_size() == 0) {
      return Expected(LineOfMigration(), "files of a migration, such as files { version: 1 }");
    }
    if (!has.schema && scenario_.statements() != 0) {
      return Expected(whole_.LineOf("statements"),
                      "no top-level statements: a migration sets them per file");
    }
    if (scenario_.foreign() == Scenario::STRAY_RETIREMENT &&
        scenario_.family() != Scenario::SCHEMA) {
      return Expected(whole_.LineOf("foreign"), "family SCHEMA with STRAY_RETIREMENT");
    }
    return absl::OkStatus();
  }

  absl::Status CheckNumbers() const {
    const Part world = whole_.Inside("world", scenario_.world());
    for (const absl::Status& status :
         {InRange(whole_, "operations", scenario_.operations(), 8),
          InRange(whole_, "earlier_releases", scenario_.earlier_releases(), 8),
          InRange(whole_, "statements", scenario_.statements(), 64),
          InRange(whole_, "faults_max", scenario_.faults_max(), 1000),
          InRange(whole_, "states_max", scenario_.states_max(), 100'000'000),
          InRange(whole_, "preemptions", scenario_.preemptions(), 16),
          InRange(whole_, "clock_ahead_seconds", scenario_.clock_ahead_seconds(), 3600, -3600),
          // A state's key depends on the slowest clock, which must therefore exist from the start.
          InRange(whole_, "second_clock_ahead_seconds", scenario_.second_clock_ahead_seconds(),
                  3600, std::min(0, scenario_.clock_ahead_seconds())),
          InRange(whole_, "window_seconds", scenario_.window_seconds(), 86'400),
          InRange(whole_, "chunk_bytes", scenario_.chunk_bytes(),
                  lifecycle::api::kPlanChunkBytesMax),
          InRange(whole_, "record_retention_seconds", scenario_.record_retention_seconds(), 86'400),
          InRange(world, "rival_rounds", scenario_.world().rival_rounds(), 8)}) {
      RETURN_IF_ERROR(status);
    }
    // The API server rejects a shorter deadline (lifecycle/api/operation.proto).
    if (scenario_.window_seconds() != 0 && scenario_.window_seconds() < kWindowSecondsMin) {
      return Expected(whole_.LineOf("window_seconds"),
                      absl::StrCat("window_seconds of ", kWindowSecondsMin, " or more, got ",
                                   scenario_.window_seconds()));
    }
    return absl::OkStatus();
  }

  absl::Status CheckFiles() const {
    const auto is_applied = [](const Scenario::File& file) { return file.applied(); };
    const bool has_statements_to_run =
        Families().schema ||
        !std::all_of(scenario_.files().begin(), scenario_.files().end(), is_applied);
    const Scenario::Artifact first =
        scenario_.artifacts().empty() ? Scenario::GOOD : scenario_.artifacts(0);
    if (!has_statements_to_run && first != Scenario::GOOD && first != Scenario::UNPARSABLE)
      return Expected(whole_.LineOf("artifacts", 0), "a file that is not applied, which can fail");
    int64_t last = 0;
    for (int i = 0; i < scenario_.files_size(); ++i) {
      const Scenario::File& file = scenario_.files(i);
      const Part part = whole_.Inside("files", file, i);
      if (file.version() <= last) {
        return Expected(part.LineOf("version"), "positive, increasing versions");
      }
      last = file.version();
      const int32_t statements = file.statements() == 0 ? 2 : file.statements();
      for (const absl::Status& status : {InRange(part, "statements", file.statements(), 64),
                                         InRange(part, "fails_at", file.fails_at(), statements)}) {
        RETURN_IF_ERROR(status);
      }
    }
    return absl::OkStatus();
  }

  // `by` is not allowed on administrator actions, where the user's identity has no effect.
  static bool HasValidOtherUser(const Scenario::Act& act) {
    const sim::ActGroup group = sim::GroupOf(sim::ParseAct(act.what()).value().act);
    return act.by() != sim::kPersonUser && group != sim::ActGroup::kRelease &&
           group != sim::ActGroup::kClusterObject &&
           std::all_of(act.by().begin(), act.by().end(),
                       [](char letter) { return letter >= 'a' && letter <= 'z'; });
  }

  // Returns how many artifacts setup and the users can build. Requires valid action names.
  int ArtifactsBuilt() const {
    int built = 1 + scenario_.earlier_releases();
    for (const std::string& name : scenario_.earlier_acts()) {
      if (sim::BuildsArtifact(sim::ParseAct(name).value().act))
        built += scenario_.earlier_releases();
    }
    for (const Scenario::Act& act : scenario_.person()) {
      if (sim::BuildsArtifact(sim::ParseAct(act.what()).value().act))
        built += std::max(1, act.times());
    }
    return built;
  }

  // A bad artifact that is never built would pass unnoticed. A walk draws its actions at random.
  absl::Status CheckArtifacts() const {
    const int built = ArtifactsBuilt();
    if (!scenario_.endless() && scenario_.artifacts_size() > built) {
      return Expected(
          whole_.LineOf("artifacts", 0),
          absl::StrCat("an action such as push-tag for each of the artifacts: ",
                       scenario_.artifacts_size(), " are listed, and ", built, " can be built"));
    }
    if (!scenario_.earlier_acts().empty()) return absl::OkStatus();
    for (int i = 0; i < std::min(scenario_.earlier_releases(), scenario_.artifacts_size()); ++i) {
      if (scenario_.artifacts(i) != Scenario::GOOD)
        return Expected(whole_.LineOf("artifacts", 0), "GOOD artifacts for the earlier_releases");
    }
    return absl::OkStatus();
  }

  // An action that is never possible would pass unnoticed too.
  absl::Status CheckCorrections() const {
    if (scenario_.endless()) return absl::OkStatus();
    const bool has_bad_release =
        absl::c_any_of(scenario_.artifacts(), [](int one) { return one != Scenario::GOOD; }) ||
        absl::c_any_of(scenario_.files(), [](const auto& file) { return file.fails_at() != 0; });
    const bool has_second_release =
        scenario_.earlier_releases() > 0 ||
        absl::c_any_of(scenario_.person(), [](const Scenario::Act& act) {
          return act.what() == sim::ActName(sim::Act::kShipRelease);
        });
    for (int i = 0; i < scenario_.person_size(); ++i) {
      const std::string& what = scenario_.person(i).what();
      const bool reverts = what == sim::ActName(sim::Act::kRevertRelease);
      const bool corrects = what == sim::ActName(sim::Act::kShipCorrection);
      const auto line = whole_.LineOf("person", i);
      if ((reverts || corrects) && !has_bad_release)
        return Expected(line, absl::StrCat("a bad release in artifacts with ", what));
      if (reverts && !has_second_release)
        return Expected(line, absl::StrCat("earlier_releases or ship-release with ", what));
    }
    return absl::OkStatus();
  }

  absl::Status CheckPeople() const {
    for (int i = 0; i < scenario_.earlier_acts_size(); ++i) {
      const std::string& name = scenario_.earlier_acts(i);
      const auto line = whole_.LineOf("earlier_acts", i);
      if (!sim::ParseAct(name))
        return Expected(line, absl::StrCat("an action such as delete-job, got \"", name, "\""));
      if (scenario_.earlier_releases() == 0)
        return Expected(line, "earlier_releases with earlier_acts");
    }
    for (int i = 0; i < scenario_.person_size(); ++i) {
      const Scenario::Act& act = scenario_.person(i);
      const Part part = whole_.Inside("person", act, i);
      const std::optional<sim::ActKey> key = sim::ParseAct(act.what());
      if (!key) {
        std::vector<std::string> names;
        for (const sim::Act known : sim::ListableActs()) names.emplace_back(sim::ActName(known));
        const std::string hint =
            base::NearestTo(act.what(), names).empty() ? "" : base::DidYouMean(act.what(), names);
        return Expected(part.LineOf("what"),
                        absl::StrCat("a user action, such as approve or suspend, got \"",
                                     act.what(), "\"", hint));
      }
      if (act.what() == sim::ActName(sim::Act::kSign) && !scenario_.from_start()) {
        return Expected(
            part.LineOf("what"),
            "from_start with the sign action: otherwise the artifact is already signed");
      }
      RETURN_IF_ERROR(InRange(part, "times", act.times(), 16));
      if ((act.what() == sim::ActName(sim::Act::kInstallCrds)) != sim::IsStatusField(act.field())) {
        return Expected(part.LineOf("field"),
                        absl::StrCat("a field such as status.phase with install-crds, and none "
                                     "with any other act, got \"",
                                     act.field(), "\""));
      }
      if (!act.by().empty() && !HasValidOtherUser(act)) {
        return Expected(part.LineOf("by"),
                        absl::StrCat("a lower-case user name other than ", sim::kPersonUser,
                                     ", on a non-administrator action, got \"", act.by(), "\""));
      }
      if (act.resource().empty()) continue;
      if (!sim::TargetsResource(key->act)) {
        return Expected(part.LineOf("resource"),
                        absl::StrCat("no resource: ", act.what(), " does not target a resource"));
      }
      if (!IsResource(act.resource())) {
        return Expected(part.LineOf("resource"),
                        absl::StrCat("a resource of this scenario, \"a\" to \"", LastResource(),
                                     "\", got \"", act.resource(), "\""));
      }
    }
    return absl::OkStatus();
  }

  absl::Status CheckGoals() const {
    for (int i = 0; i < scenario_.reaches_size(); ++i) {
      const std::string expected = ExpectedGoal(scenario_.reaches(i), Families());
      if (!expected.empty()) return Expected(whole_.LineOf("reaches", i), expected);
    }
    return absl::OkStatus();
  }

  absl::Status CheckRulesAndWrites() const {
    for (int i = 0; i < scenario_.rules_size(); ++i) {
      if (IsOurs(FindIn(Rules(), scenario_.rules(i)))) continue;
      return Expected(
          whole_.LineOf("rules", i),
          absl::StrCat("a rule of ", FamilyNames(), ", such as compare-the-snapshot, got \"",
                       scenario_.rules(i), "\""));
    }
    for (int i = 0; i < scenario_.writes_size(); ++i) {
      if (IsOurs(FindIn(Writes(), scenario_.writes(i)))) continue;
      return Expected(whole_.LineOf("writes", i), absl::StrCat("a durable write of ", FamilyNames(),
                                                               ", such as snapshot-dropped, got \"",
                                                               scenario_.writes(i), "\""));
    }
    return absl::OkStatus();
  }

  absl::Status CheckDesigns(const Part& part, const char* field,
                            const google::protobuf::RepeatedPtrField<std::string>& names) const {
    for (int i = 0; i < names.size(); ++i) {
      if (lifecycle::dispatch::DesignByName(names[i]).ok()) continue;
      return Expected(part.LineOf(field, i),
                      absl::StrCat("a design, such as current, got \"", names[i], "\""));
    }
    return absl::OkStatus();
  }

  absl::Status CheckWhatIfs() const {
    RETURN_IF_ERROR(CheckDesigns(whole_, "what_if_designs", scenario_.what_if_designs()));
    for (int i = 0; i < scenario_.what_if_size(); ++i) {
      const Scenario::WhatIf& what_if = scenario_.what_if(i);
      const Part part = whole_.Inside("what_if", what_if, i);
      RETURN_IF_ERROR(CheckDesigns(part, "designs", what_if.designs()));
      if (FindIn(Writes(), sampled::SplitOnce(what_if.before()).first) == nullptr) {
        return Expected(
            part.LineOf("before"),
            absl::StrCat("a durable write and its claim, such as \"job-created Apply\", "
                         "got \"",
                         what_if.before(), "\""));
      }
      for (int at = 0; at < what_if.script_size(); ++at) {
        const absl::Status status =
            sampled::ValidateScript(scenario_, what_if.given(), what_if.script(at));
        if (status.ok()) continue;
        return Expected(part.LineOf("script", at),
                        absl::StrCat("a valid script, but at ", status.message()));
      }
    }
    return absl::OkStatus();
  }

  // Returns whether `one` is non-null and applies to a family in this scenario.
  bool IsOurs(const Named* one) const {
    const GoalFamilies has = Families();
    return one != nullptr && ((has.schema && one->schema) || (has.migration && one->migration));
  }
  std::string FamilyNames() const {
    const GoalFamilies has = Families();
    return has.schema && has.migration ? "a schema or a migration"
           : has.schema                ? "a schema"
                                       : "a migration";
  }

  GoalFamilies Families() const { return FamiliesOf(scenario_); }

  // Returns the line that declares the first migration.
  int LineOfMigration() const {
    if (scenario_.family() == Scenario::MIGRATION) return whole_.LineOf("family");
    for (int i = 0; i < scenario_.others_size(); ++i) {
      if (scenario_.others(i).family() != Scenario::MIGRATION) continue;
      return whole_.Inside("others", scenario_.others(i), i).LineOf("family");
    }
    return 1;
  }

  // Resources are named a, b, c, ...
  std::string LastResource() const {
    return std::string(1, static_cast<char>('a' + scenario_.others_size()));
  }
  bool IsResource(const std::string& name) const {
    return name.size() == 1 && name >= "a" && name <= LastResource();
  }

  const Scenario& scenario_;
  const Part whole_;
  const absl::string_view file_;
};

}  // namespace

std::vector<std::vector<std::string>> SourcesOfScripts(const Scenario& scenario,
                                                       const ParseInfoTree& places,
                                                       absl::string_view file) {
  std::vector<std::vector<std::string>> sources(scenario.what_if_size());
  for (int i = 0; i < scenario.what_if_size(); ++i) {
    const Part part = Part(scenario, &places, 1).Inside("what_if", scenario.what_if(i), i);
    for (int at = 0; at < scenario.what_if(i).script_size(); ++at)
      sources[i].push_back(absl::StrCat(file, ":", part.LineOf("script", at)));
  }
  return sources;
}

absl::Status CheckScenario(const Scenario& scenario, const ParseInfoTree& places,
                           absl::string_view file) {
  return Validator(scenario, places, file).Check();
}

}  // namespace model
