#include "model/passes/contract.h"

#include <algorithm>

namespace model {

const AdmittedWindowInfo& InfoOf(AdmittedWindow window) {
  // In the order of enum AdmittedWindow.
  static constexpr AdmittedWindowInfo kWindows[kAdmittedWindowCount] = {
      {"missing-job-is-unknown",
       "A marked Apply without a Job is recorded as unknown while its create could still arrive.",
       {"migration-always", "schema-always"}},
      {"unclear-create-is-unknown",
       "An Apply is recorded as unknown at once if its create fails with an ambiguous error.",
       {"migration-always", "schema-always"}},
      {"refused-create-is-unknown",
       "An Apply whose create was rejected is recorded as unknown although it cannot have run.",
       {"migration-always", "schema-always"}},
      {"uncertain-release-is-unrecorded",
       "A stop just after a migration's run is retired as uncertain leaves its Lease to expire.",
       {"migration-pod-killed"},
       true},
      {"ordinary-release-is-unrecorded",
       "A stop just after a migration's Apply is accounted or discarded leaves its Lease to "
       "expire.",
       {"migration-always"},
       true},
  };
  return kWindows[static_cast<size_t>(window)];
}

bool Contract::Admits(AdmittedWindow window) const {
  return std::find(windows.begin(), windows.end(), window) != windows.end();
}

const Contract& ContractOf(absl::string_view design) {
  using enum AdmittedWindow;
  static const Contract& current = *new Contract;
  static const Contract& newer =
      *new Contract{.windows = {kMissingJob, kUnclearCreate}, .keeps_run_across_rotation = false};
  static const Contract& guarantees =
      *new Contract{.windows = {kMissingJob, kUnclearCreate, kUncertainRelease},
                    .has_proof_settlement = false,
                    .keeps_run_across_rotation = false};
  static const Contract& older = *new Contract{
      .windows = {kMissingJob, kUnclearCreate, kRefusedCreate, kUncertainRelease, kOrdinaryRelease},
      .has_copy = false,
      .has_acknowledgment = false,
      .has_proof_settlement = false,
      .keeps_run_across_rotation = false};
  static const Contract& patched = *new Contract{.windows = older.windows,
                                                 .has_copy = false,
                                                 .has_proof_settlement = false,
                                                 .keeps_run_across_rotation = false};
  if (design == "older-patched") return patched;
  if (design == "newer") return newer;
  if (design == "guarantees") return guarantees;
  return design == "older" ? older : current;
}

}  // namespace model
