// The in-process API server against a recording of a real one.
//
// A recording is a table of random writes on a custom resource, each with what a real server
// answered and what it then had stored. Every request is sent to an ApiServer as well, and both
// have to agree.
//
// See: docs/internals/api-server.md#held-to-a-real-server.

#ifndef SIM_APISERVER_RECORDING_RECORDING_H_
#define SIM_APISERVER_RECORDING_RECORDING_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sim {

// An object as far as a recording tells of it. Every value is the column's own text.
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

// What came of one request.
struct RecordedOutcome {
  std::string code;
  std::string reason;
  std::string message;
  bool moved = false;
  std::optional<RecordedObject> after;  // Nullopt: there is no such object then.
};

struct RecordedWrite {
  int line = 0;  // In the file, from 1.
  std::string sequence;
  std::string verb;
  std::string subresource;
  std::string name;
  RecordedObject sent;  // Without generation and deleting.
  std::string version;
  std::string uid;
  std::string special;
  RecordedOutcome real;
};

// Reads a recording. Errors: InvalidArgument says in which line what is wrong.
absl::StatusOr<std::vector<RecordedWrite>> ReadRecording(absl::string_view text);

struct RecordingVerdict {
  int requests = 0;
  int sequences = 0;
  int differing = 0;  // Sequences; each is followed up to its first difference.
  // The first difference of all in words: which request, what a real server made of it, and what
  // this one did. Empty when there is none.
  std::string first;
};

// Sends every request to an ApiServer and compares code, reason and what is stored. Messages are
// shown and not compared.
RecordingVerdict CheckRecording(const std::vector<RecordedWrite>& writes);

}  // namespace sim

#endif  // SIM_APISERVER_RECORDING_RECORDING_H_
