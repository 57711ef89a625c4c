#include "model/search/swarm/pairs.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "model/scenarios/scenario.pb.h"
#include "sim/state/act.h"

namespace model {
namespace {

PairScenario PairOf(Scenario::Family family, const std::string& fault, sim::Act act) {
  const std::string& family_name = Scenario::Family_Name(family);
  std::string text = absl::StrCat("family: ", family_name, "\npolicy: 'Always'\n",
                                  "from_start: true\nfaults_max: 2\ncombine: EVERYWHERE\n");
  // An artifact that is still to be signed has no earlier release.
  if (act != sim::Act::kSign) text += "earlier_releases: 1\n";
  if (act == sim::Act::kShipCorrection || act == sim::Act::kRevertRelease)
    text += "artifacts: [GOOD, FIRST_STATEMENT_FAILS]\n";
  if (family == Scenario::MIGRATION)
    text += "files { version: 1 statements: 1 transactional: true }\n";

  std::set<std::string> faults = {fault};
  if (act == sim::Act::kEditUrl || act == sim::Act::kRepoint) faults.insert("other_database");
  text += "world {";
  for (const std::string& name : faults) absl::StrAppend(&text, " ", name, ": true");
  if (absl::StartsWith(fault, "rival_")) text += " rival_rounds: 1";
  text += " }\n";
  if (absl::StrContains(fault, "pauses")) text += "preemptions: 1\n";

  absl::StrAppend(&text, "person { what: '", sim::ActName(act), "'");
  // The assumption crds-keep-the-records rules out the other fields.
  if (act == sim::Act::kInstallCrds) text += " field: 'status.activeOperation.dispatchStarted'";
  text += " }\n";
  return {absl::StrCat(absl::AsciiStrToLower(family_name), "-", fault, "-", sim::ActName(act)),
          std::move(text)};
}

}  // namespace

std::vector<PairScenario> AllPairs() {
  std::vector<PairScenario> pairs;
  const google::protobuf::Descriptor& world = *Scenario::World::descriptor();
  for (int at = 0; at < world.field_count(); ++at) {
    if (world.field(at)->type() != google::protobuf::FieldDescriptor::TYPE_BOOL) continue;
    for (const sim::Act act : sim::ListableActs()) {
      for (const Scenario::Family family : {Scenario::SCHEMA, Scenario::MIGRATION})
        pairs.push_back(PairOf(family, world.field(at)->name(), act));
    }
  }
  base::Random random(/*seed=*/1);
  for (size_t left = pairs.size(); left > 1; --left)
    std::swap(pairs[left - 1], pairs[random.Below(left)]);
  return pairs;
}

std::vector<PairScenario> PartOfPairs(uint64_t part, size_t count) {
  std::vector<PairScenario> pairs = AllPairs();
  count = std::min(count, pairs.size());
  const auto first = static_cast<std::ptrdiff_t>((part % pairs.size()) * count % pairs.size());
  std::ranges::rotate(pairs, pairs.begin() + first);
  pairs.resize(count);
  return pairs;
}

}  // namespace model
