// Conformance check of the simulated API server against a recording of a real one.
//
// A recording is a tab-separated table of random writes to a custom resource, each with the real
// server's response and the resulting object.
//
// See: docs/internals/design.md#conformance-tests.

#ifndef SIM_APISERVER_RECORDING_RECORDING_H_
#define SIM_APISERVER_RECORDING_RECORDING_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sim {

// The recorded fields of an object, as unparsed column values.
struct RecordedObject {
  std::string generation;
  std::string label;
  std::string finalizers;
  std::string owners;
  std::string interval;
  std::string suspend;
  std::string phase;
  std::string deleting;
  friend bool operator==(const RecordedObject&, const RecordedObject&) = default;
};

// The result of one request. `moved` is true if the object was created, changed or removed.
struct RecordedOutcome {
  std::string code;
  std::string reason;
  std::string message;
  bool moved = false;
  std::optional<RecordedObject> after;  // nullopt if the object does not exist afterwards.
};

struct RecordedWrite {
  int line = 0;          // 1-based line number in the recording.
  std::string sequence;  // Consecutive writes with the same value form one test case.
  std::string verb;
  std::string subresource;
  std::string name;
  RecordedObject sent;  // `generation` and `deleting` are unused.
  std::string version;  // The precondition: "none", "current", or else a mismatching one.
  std::string uid;      // The UID precondition, encoded like `version`.
  std::string special;  // Metadata to alter: "generation", "creation", "name" or "deletion".
  RecordedOutcome real;
};

// Parses a recording. Errors: InvalidArgument, with the line number.
absl::StatusOr<std::vector<RecordedWrite>> ReadRecording(absl::string_view text);

struct RecordingVerdict {
  int requests = 0;
  int sequences = 0;
  int differing = 0;  // The number of sequences with a mismatch.
  // Describes the first mismatch: the request and both results. Empty if there is none.
  std::string first;
};

// Replays `writes` on an ApiServer and compares codes, reasons and stored objects, but not
// messages. Each sequence stops at its first mismatch.
RecordingVerdict CheckRecording(const std::vector<RecordedWrite>& writes);

}  // namespace sim

#endif  // SIM_APISERVER_RECORDING_RECORDING_H_
