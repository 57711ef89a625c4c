// A write and its retries are rejected for some time. Or an SQL statement that writes fails, or
// a command in another protocol.

#include <array>
#include <string>
#include <vector>

#include "try/faults/actions.h"

namespace try_ {
namespace {

// This outlasts client-go's retry.DefaultRetry. Without a limit, a controller that reports each
// error in a status that it watches would retry for as long as the rejections last.
constexpr uint32_t kRejectionsMax = 10;

// Most controllers treat these errors of the API server alike, so the codes take turns. A call to
// the application gets each code, because its client has its own handling of errors.
Faults PlanRejections(const PlanInput& input) {
  constexpr std::array kCodes = {403u, 429u, 500u};
  Faults faults;
  size_t turn = 0;
  for (Fault& fault : AtEach(kRejectedWrite, BeforeWrite, FirstOwnWrites(input), input)) {
    const WriteTarget& target = fault.trigger().write();
    std::vector<uint32_t> codes(kCodes.begin(), kCodes.end());
    if (target.verb() == "exec") {
      codes = {500};
    } else if (!input.options.thorough && target.group() != kCallGroup) {
      codes = {kCodes[turn++ % kCodes.size()]};
    }
    fault.set_max_rejections(kRejectionsMax);
    fault.set_outlasts_pods(true);
    for (const uint32_t code : codes) faults.emplace_back(fault).set_code(code);
  }
  if (!IsFocused(input.reference))
    faults.append_range(AtCalls(kRejectedWrite, AtStart(), /*writes=*/true, input));
  return faults;
}

std::string DescribeRejection(const Fault& fault) {
  return fault.call().empty() ? "$write is temporarily rejected$code"
                              : "the call \"$call\" fails once";
}

std::string OmittedRejections(const PlanInput& input) {
  if (std::string calls = OmissionOfCalls(true, input); !calls.empty())
    return calls + ", and with each status code at each write";
  return SampledOwnWrites(input).empty() ? "" : "with each status code at each write";
}

}  // namespace

const FaultAction kRejectedWrite = {
    .name = "rejected-write",
    .family = Family::kApi,
    .describe = DescribeRejection,
    .plan = Each<PlanRejections>,
    .omission = OmittedRejections,
    .turns = 4,
    .fails_write = true,
};

}  // namespace try_
