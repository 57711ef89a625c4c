// Values that are derived from a Campaign (campaign.proto).

#ifndef TRY_CONFIG_CAMPAIGN_H_
#define TRY_CONFIG_CAMPAIGN_H_

#include <cstdint>
#include <string>
#include <vector>

#include "try/config/campaign.pb.h"

namespace try_::config {

// Converts the value of a duration field, such as "1m30s". Returns 0 for an unset one.
int64_t Milliseconds(const std::string& duration);

// Returns the controller's program and arguments; empty if there is no process.
std::vector<std::string> CommandOf(const Campaign& campaign);

// Returns the steps other than `expect`. The sandbox and the reports number these from 1.
std::vector<Step> ChangesOf(const Campaign& campaign);

// Returns whether no run skips idle polls or predicts the results of SQL.
inline bool HasWholeRuns(const Campaign& campaign) {
  return campaign.whole_runs() || campaign.thorough();
}

// Returns a text such as "apply changed.yaml".
std::string LabelOf(const Step& step);

// Returns the names of the steps by the number of steps applied: "initial", and then one for each
// of ChangesOf. They are distinct, and only an equal step before it changes that of a step.
std::vector<std::string> StepNamesOf(const Campaign& campaign);

// Returns whether the workload starts with the old version, and upgrades it in a step.
bool HasUpgradeStep(const Campaign& campaign);

}  // namespace try_::config

#endif  // TRY_CONFIG_CAMPAIGN_H_
