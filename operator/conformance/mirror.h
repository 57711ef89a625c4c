// Keeps track of which live objects stand for which simulated ones. It compares the two sets, and
// repeats the requests of simulated users against kube-apiserver.
//
// Errors: Aborted for a divergence, with one line per difference; otherwise those of Cluster.

#ifndef OPERATOR_CONFORMANCE_MIRROR_H_
#define OPERATOR_CONFORMANCE_MIRROR_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "operator/conformance/cluster.h"
#include "operator/conformance/compare.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/world.h"

namespace conformance {

// Returns the error for a divergence.
absl::Status Diverged(const std::vector<Difference>& differences);

// Returns a request's method and path, such as "PATCH /api/v1/namespaces/a/pods/b/status".
std::string RequestLine(const lifecycle::api::Request& request);

// Returns the path of an object.
std::string PathOf(const lifecycle::api::Key& key);

// Checks that a live response has the code and reason of a simulated one.
absl::Status CompareResponse(const absl::Status& simulated, const HttpMessage& live);

class Mirror {
 public:
  // `cluster` must be open and outlive the mirror. Its present objects are never compared.
  // `offset_ms` is live time minus simulated time, in whole seconds.
  Mirror(Cluster& cluster, int64_t offset_ms);

  // Makes the webhooks skip sim::kRestoreUser, as the simulator does.
  absl::Status ExemptRestores();

  // Creates an object that exists only in the live cluster and that no controller may touch, unless
  // it exists already. `path` is that of its collection.
  absl::Status AddFixture(const std::string& path, const Json& object);

  // Sends a request as sim::kRestoreUser. It must succeed.
  absl::Status Administer(const std::string& method, const std::string& path, const Json& body);

  // Sends the live equivalent of a simulated write, and compares the responses. `end` is the
  // simulated world after the step that it belongs to.
  absl::Status Repeat(const sim::LoggedWrite& write, const sim::World& end);

  // Treats the error message in each live Pod's result as equal to that of the simulated Pod. The
  // runner words it freely, and the manager copies it into a status.
  void PairErrorMessages(const sim::World& world);

  // Compares all stored objects.
  absl::Status Compare(const sim::World& world);

  // Stops comparing the objects that the simulator has dropped between `end` and `after`. They stay
  // in the live cluster, where they must not influence the manager.
  void IgnoreDropped(const sim::World& end, const sim::World& after);

  // Returns the live UID of a simulated object.
  std::string UidOf(const google::protobuf::Message& object);

  const std::set<std::string>& fixtures() const { return fixtures_; }
  Renaming& renaming() { return comparison_.renaming(); }

 private:
  absl::StatusOr<HttpMessage> Send(const std::string& user, const std::string& method,
                                   const std::string& path, const Json& body);

  Cluster& cluster_;
  Comparison comparison_;
  std::set<std::string> fixtures_, dropped_;  // UIDs.
};

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_MIRROR_H_
