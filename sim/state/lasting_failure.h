// The table of lasting failures: each operation of each family, and each way in which it can fail
// for good.
//
// A failure affects the Pods of one resource, and sticks to the inputs with which it began. It
// lasts until a user changes one of those: the release, the Pod settings in the spec, or the
// database's Secret. A user can also remove its cause, for example by repairing the database. A
// controller that retries with an old input therefore fails for ever.
//
// The scenarios in scenarios/failures/ are generated from the table, and random walks draw from it.
//
// See: model/scenarios/failure_table.h.

#ifndef SIM_STATE_LASTING_FAILURE_H_
#define SIM_STATE_LASTING_FAILURE_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"
#include "sim/state/world.h"

namespace sim {

// A row of the table.
struct FailingOperation {
  Family family;
  absl::string_view name;              // Such as "proof-plan".
  absl::string_view runner_operation;  // As in lifecycle/api/runner_contract.h.
  absl::string_view known_code;        // An error of that header which the operation can report.
  bool opens_database = true;
  bool is_apply = false;
  bool follows_an_apply = false;  // It fails only once an Apply has been claimed.
};

// A column of the table.
enum class FailureMode : uint8_t {
  kNeverStarts,    // The kubelet cannot create the container.
  kKnownError,     // The executor reports FailingOperation::known_code.
  kUnknownError,   // The executor reports a code that the manager has never seen.
  kNoResult,       // The executor runs out of memory, or hangs until its Job's deadline.
  kLogUnreadable,  // The executor does its work, but the API server cannot fetch its log.
  kNoEffect,       // The Apply succeeds, but no reading shows its last statement or file.
};

struct FailureCell {
  const FailingOperation* operation;
  FailureMode mode;

  // Returns a name such as "schema-proof-plan-never-starts".
  std::string Name() const;
  // Returns why the operation cannot fail in this way, or an empty string if it can.
  absl::string_view WhyImpossible() const;
};

// Returns all cells, row by row. LastingFailure::cell is an index into this list.
std::span<const FailureCell> FailureCells();

// Returns the index of the possible cell with this name, or nullopt.
std::optional<int32_t> FailureCellNamed(absl::string_view name);

// Returns the name of a column, such as "never-starts".
absl::string_view FailureModeName(FailureMode mode);

// What the kubelet, the executor and the API server say about a failure.
inline constexpr char kCannotCreateMessage[] = "the runtime cannot create the container";
inline constexpr char kLastingErrorMessage[] = "the operation keeps failing for this input";
inline constexpr char kUnknownErrorCode[] = "NewKindOfError";
inline constexpr char kKubeletUnreachableMessage[] = "i/o timeout";
inline constexpr char kOutOfMemoryReason[] = "OOMKilled";

// Returns the texts of which a status must show one in order to name the failure's cause.
std::vector<std::string> CausesOf(FailureMode mode);

// The memory limit with which a user corrects the Pod settings.
inline constexpr char kCorrectedMemoryLimit[] = "2Gi";

// The inputs of one attempt at an operation.
struct AttemptInputs {
  std::string artifact_digest;
  std::string secret;  // It has the database's URL.
  bool has_corrected_settings = false;
};

// Returns the inputs that the spec and the tag of a PtahSchema or PtahMigration give now.
AttemptInputs CurrentInputsOf(const World& world, const StoredObject& resource);

// Returns the cell of the lasting failure that an attempt of `resource` with `inputs` would meet at
// that cell's operation, or null.
const FailureCell* FailureWith(const World& world, const lifecycle::api::Key& resource,
                               const AttemptInputs& inputs);

// Returns the cell of the lasting failure that affects the Pod, or null.
const FailureCell* FailureOfPod(const World& world, const lifecycle::api::Pod& pod);
// Returns true if that failure has this mode.
bool FailsBy(FailureMode mode, const World& world, const lifecycle::api::Pod& pod);

// Updates Truth::unseen after an object was stored. `before` is null for a create.
void ObserveUnseenSql(World& world, Handle before, const StoredObject& after);

}  // namespace sim

#endif  // SIM_STATE_LASTING_FAILURE_H_
