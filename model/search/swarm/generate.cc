#include "model/search/swarm/generate.h"

#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/scenarios/scenario.pb.h"
#include "sim/state/act.h"
#include "sim/state/lasting_failure.h"

namespace model {
namespace {

using lifecycle::api::Kind;
using sim::Act;

// Actions that remove an obstacle, and are offered only while it exists. Every scenario has them,
// so that the quiet phase also checks the recovery after the help.
constexpr Act kHelp[] = {Act::kApprove,    Act::kAcknowledge,   Act::kResume,
                         Act::kGrant,      Act::kRestorePolicy, Act::kFreeProjection,
                         Act::kResumeJob,  Act::kCorrectSpec,   Act::kForceDeletePod,
                         Act::kEndSession, Act::kRestoreSecret};

// Everyday disruptions, which are drawn more often.
constexpr Act kEveryday[] = {Act::kDelete,  Act::kDeleteForeground, Act::kSuspend, Act::kEditSpec,
                             Act::kUpgrade, Act::kTightenPolicy,    Act::kReboot,  Act::kDeleteJob,
                             Act::kDrift,   Act::kRepair,           Act::kUndo};

constexpr Act kCorrections[] = {Act::kPushTag, Act::kShipCorrection, Act::kRevertRelease,
                                Act::kUndo};

// Besides correct-spec, which is always available.
constexpr Act kRemedies[] = {Act::kPushTag, Act::kShipCorrection, Act::kRenameSecret,
                             Act::kRemoveCause, Act::kSettleProof};

constexpr char kEarlierRelease[] = "earlier_releases: 1";

class ScenarioDraw {
 public:
  ScenarioDraw(base::Random& random, std::vector<std::string>& lines)
      : random_(random), lines_(lines) {}

  void DrawInstallation() {
    DrawResources();
    DrawDatabase();
    DrawSettings();
    const bool has_earlier_release = can_apply_unaided_ && random_.Percent(30);
    DrawArtifacts(has_earlier_release);
    if (!has_earlier_release) return;
    Add(kEarlierRelease);
    if (has_schema_) {
      Maybe(40, {"earlier_acts: 'delete-job'", "earlier_acts: 'settle-proof'"});
    } else {
      Maybe(40, {"earlier_acts: ['delete-job', 'repair']",
                 "earlier_acts: ['delete-job', 'acknowledge']"});
    }
  }

  void DrawFaults() {
    DrawActs();
    DrawLastingFailure();
    DrawStart();
    DrawWorld();
    DrawFieldMutations();
    AddActs();
  }

 private:
  template <class... Pieces>
  void Add(const Pieces&... pieces) {
    lines_.push_back(absl::StrCat(pieces...));
  }

  // Adds one of `lines` with this probability, and returns whether it did.
  bool Maybe(int percent, std::initializer_list<const char*> lines) {
    if (!random_.Percent(percent)) return false;
    Add(random_.OneOf(lines));
    return true;
  }

  // A correction can be bad too, and so can a release that the walk ships.
  void DrawArtifacts(bool has_earlier_release) {
    if (!random_.Percent(20)) return;
    if (has_earlier_release || random_.Percent(25)) Add("artifacts: GOOD");
    do {
      Add("artifacts: ",
          random_.OneOf({"UNPARSABLE", "FIRST_STATEMENT_FAILS", "LAST_STATEMENT_FAILS"}));
    } while (random_.Percent(25));
  }

  bool HasBadArtifact() const {
    return absl::c_any_of(lines_, [](const std::string& line) {
      return absl::StartsWith(line, "artifacts:") || absl::StrContains(line, "fails_at");
    });
  }

  // In some walks, nobody corrects the release.
  void DrawCorrections() {
    for (const Act act : kCorrections) {
      if (random_.Percent(50)) acts_[act] = random_.Between(1, 2);
    }
  }

  void DrawActs() {
    const std::vector<Act> all = sim::ListableActs();
    for (int count = random_.Between(0, 8); count > 0; --count) {
      const Act act =
          random_.Percent(25) ? kEveryday[random_.Below(std::size(kEveryday))] : random_.OneOf(all);
      acts_[act] = random_.OneOf({1, 1, 2});
    }
    if (random_.Percent(35)) acts_[random_.OneOf({Act::kOverlap, Act::kRollOut})] = 1;
    // A walk has up to three releases.
    const int later_releases_max = absl::c_linear_search(lines_, kEarlierRelease) ? 1 : 2;
    if (random_.Percent(25)) {
      const Act release = random_.OneOf({Act::kShipRelease, Act::kShipRelease, Act::kPushRelease});
      acts_[release] = random_.Between(1, later_releases_max);
    }
    if (HasBadArtifact()) DrawCorrections();
  }

  // The failure is one of the first resource.
  void DrawLastingFailure() {
    if (!random_.Percent(20)) return;
    const sim::Family family = absl::c_linear_search(lines_, "family: SCHEMA")
                                   ? sim::Family::kSchema
                                   : sim::Family::kMigration;
    std::vector<std::string> names;
    for (const sim::FailureCell& cell : sim::FailureCells()) {
      if (cell.operation->family != family || !cell.WhyImpossible().empty()) continue;
      // Only this column can make SQL run twice, and it has the fewest cells.
      names.insert(names.end(), cell.mode == sim::FailureMode::kNoEffect ? 6 : 1, cell.Name());
    }
    Add("lasting_failure: '", random_.OneOf(names), "'");
    for (const Act act : kRemedies) {
      if (random_.Percent(40)) acts_[act] = 1;
    }
  }

  const char* DrawFamily() {
    const bool is_schema = random_.Percent(50);
    (is_schema ? has_schema_ : has_migration_) = true;
    return is_schema ? "SCHEMA" : "MIGRATION";
  }

  void DrawResources() {
    Add("family: ", DrawFamily());
    if (has_schema_ && random_.Percent(1)) {
      Add("foreign: STRAY_RETIREMENT");
    } else {
      Maybe(3, {"foreign: UNKNOWN_CLAIM", "foreign: DISPATCHED_UNKNOWN_CLAIM",
                "foreign: NEWER_VERSION"});
    }
    const int others = random_.OneOf({0, 0, 0, 0, 0, 0, 0, 1, 1, 2});
    if (others > 0) Maybe(95, {"shared_realm: true"});
    for (int other = 0; other < others; ++other) {
      std::string fields = absl::StrCat("family: ", DrawFamily());
      if (random_.Percent(90)) fields += " shared_realm: true";
      if (random_.Percent(20)) fields += " later: true";
      if (random_.Percent(15)) fields += " namespace: 'other'";
      Add("others { ", fields, " }");
    }
    const bool has_realm =
        Maybe(15, {"realm { sharing: 'Shared' }", "realm { sharing: 'Shared' }",
                   "realm { sharing: 'Exclusive' }", "realm { sharing: 'Shared' denied: true }",
                   "realm { absent: true }"});
    can_apply_unaided_ = others == 0 && !has_realm;
  }

  void DrawDatabase() {
    if (has_schema_ && random_.Percent(20)) {
      Add("statements: ", random_.Between(1, 6));
      can_apply_unaided_ = false;
    }
    const int files = has_migration_ ? random_.OneOf({1, 1, 2, 2, 3}) : 0;
    for (int version = 1; version <= files; ++version) {
      std::string fields = absl::StrCat("version: ", version);
      if (random_.Percent(50)) fields += " transactional: true";
      if (random_.Percent(4)) {
        fields += " fails_at: 2";
        can_apply_unaided_ = false;
      }
      if (version < files && random_.Percent(10)) {
        fields += " applied: true";
        can_apply_unaided_ = false;
      }
      Add("files { ", fields, " }");
    }
  }

  void DrawSettings() {
    if (Maybe(3, {"policy: 'Never'"})) {
      can_apply_unaided_ = false;
    } else {
      Maybe(54, {"policy: 'Always'"});
    }

    // The most that the assumption clocks-agree allows.
    Maybe(15, {"clock_ahead_seconds: 10", "clock_ahead_seconds: -10"});
    Maybe(10, {"second_clock_ahead_seconds: 10"});
    Maybe(15, {"window_seconds: 30", "window_seconds: 120", "window_seconds: 3600"});
    Maybe(10, {"settings: MINIMAL", "settings: FULL"});
    Maybe(5, {"chunk_bytes: 100"});
  }

  void DrawStart() {
    if (acts_.contains(Act::kSign)) {
      Add("from_start: true");
    } else {
      Maybe(25, {"from_start: true", "from_last_reading: true", "from_last_reading: true"});
    }
    Maybe(2, {"suspended: true"});
  }

  void DrawWorld() {
    Maybe(75, {"preemptions: 8"});
    std::set<std::string> enabled = {"pauses_anywhere"};
    if (random_.Percent(80)) enabled.insert("slow_runs");
    if (random_.Percent(30)) enabled.insert("late_clock");
    if (random_.Percent(30)) enabled.insert("long_pauses");
    if (acts_.contains(Act::kEditUrl) || acts_.contains(Act::kRepoint))
      enabled.insert("other_database");
    const google::protobuf::Descriptor& world = *Scenario::World::descriptor();
    for (int count = random_.Between(0, 8); count > 0; --count) {
      const auto& field = *world.field(random_.Between(0, world.field_count() - 1));
      if (field.type() == google::protobuf::FieldDescriptor::TYPE_BOOL)
        enabled.insert(field.name());
    }
    Add("world {");
    for (const std::string& name : enabled) Add("  ", name, ": true");
    Maybe(20, {"  rival_rounds: 2"});
    Add("}");
  }

  void DrawFieldMutations() {
    if (!random_.Percent(10)) return;
    const std::vector<Kind> kinds = lifecycle::api::DefaultKinds();
    // Half of the edits go to the objects that hold the operator's records.
    const Kind kind = random_.Percent(50)
                          ? random_.OneOf({Kind::kPtahSchema, Kind::kPtahMigration, Kind::kLease})
                          : kinds[random_.Below(std::size(kinds))];
    Add("person { what: '", sim::AlterActName(kind), "' }");
    Add("mutation_seed: ", random_.Between(1, 1'000'000));
  }

  void AddActs() {
    for (const Act act : kHelp) acts_[act] = 4;
    // Listing one of these changes the resources' settings, so not every scenario has them.
    if (acts_.contains(Act::kDeleteServiceAccount)) acts_[Act::kRestoreServiceAccount] = 2;
    if (acts_.contains(Act::kDeleteRuntimeClass)) acts_[Act::kRestoreRuntimeClass] = 2;
    for (const auto& [act, times] : acts_) {
      std::string fields = absl::StrCat("what: '", sim::ActName(act), "'");
      if (times > 1) absl::StrAppend(&fields, " times: ", times);
      // The assumption crds-keep-the-records rules out the other fields.
      if (act == Act::kInstallCrds) fields += " field: 'status.activeOperation.dispatchStarted'";
      Add("person { ", fields, " }");
    }
  }

  base::Random& random_;
  std::vector<std::string>& lines_;
  std::map<Act, int> acts_;         // How often each may happen.
  bool can_apply_unaided_ = false;  // Nothing drawn so far can keep setup from applying a release.
  bool has_schema_ = false;
  bool has_migration_ = false;
};

}  // namespace

std::vector<std::string> DrawScenario(base::Random& installation, base::Random& random) {
  std::vector<std::string> lines = {"endless: true"};
  ScenarioDraw(installation, lines).DrawInstallation();
  ScenarioDraw(random, lines).DrawFaults();
  return lines;
}

}  // namespace model
