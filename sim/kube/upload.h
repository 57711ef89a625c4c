// The requests of an executor that uploads its result: one for clearance before its work, and one
// with its frame afterwards. It retries each until it has a reply or its time is up.
//
// See: lifecycle/api/upload.h, sim/state/requests.h.

#ifndef SIM_KUBE_UPLOAD_H_
#define SIM_KUBE_UPLOAD_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sim/kube/container_process.h"

namespace sim {

// Does nothing unless the Pod of this new run is told to upload its result.
void AskForClearance(World& world, const std::string& pod_uid);

// Returns the reply to the run's current request.
Reply ReplyTo(const World& world, const PodRun& run);

// Whether the run may do no work, because it lacks its clearance or is sending its result.
bool IsInRequest(const World& world, const PodRun& run);

// Returns when the run stops waiting for a reply, or nullopt if it waits for none.
std::optional<int64_t> GiveUpTimeOf(const World& world, const PodRun& run);

// Sends the frame in `exit.log`. The container is to end with the rest of `exit`.
void BeginUpload(World& world, const std::string& pod_uid, ProcessExit exit);

// Ends the run's requests, and records the loss of its result unless that is stored.
void EndRequests(World& world, const std::string& pod_uid);

}  // namespace sim

#endif  // SIM_KUBE_UPLOAD_H_
