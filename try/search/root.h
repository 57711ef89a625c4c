// Traces the differences of a run to the write at which it departs from the reference run.
// See: docs/internals/try.md#findings

#ifndef TRY_SEARCH_ROOT_H_
#define TRY_SEARCH_ROOT_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

// Histories with a common root have one cause. No member depends on the seed.
struct Root {
  enum class Type : uint8_t {
    kWrong,    // The first wrong write or event is about `subject`.
    kOmitted,  // The first write that the run lacks is.
    // These only connect histories, each of which also has one of the types above.
    kDamagedAtWrite,  // A fault at `write` damages `subject`.
    // A failed `write` leaves its own object missing or extra, or an edit misses `subject`.
    kNeverRepeated,
  };
  Type type = Type::kWrong;
  // Equal for all resources of one kind, and for their corresponding children. A command is the
  // same in any Pod.
  Subject subject = {};
  std::string path = {};                // Of a field.
  std::optional<CheckKind> check = {};  // Set if the other members do not imply the problem.
  std::string value = {};               // The wrong value in a status, or a message.
  std::string write = {};               // Equal for alike writes; see GroupOf.
  // The functions on the stack of the harmful write, if it has one. It omits lines, which move.
  std::string calls = {};
  std::string fault = {};  // Set only if no write tells the causes of this harm apart.
  std::string harm = {};   // HarmKeyOf the difference that gives the title. Empty in a link.

  // Whether a resource also ends without its evidence of success. Accepting a milder effect of a
  // cause must not accept this one.
  bool loses_success = false;
  // Whether it only connects histories, whatever its type. It is not a part of the id.
  bool only_connects = false;

  bool is_link() const { return only_connects || type > Type::kOmitted; }
  friend auto operator<=>(const Root&, const Root&) = default;
};
using Roots = std::set<Root>;

// Returns at least one root, unless there is no difference. `differences` are those of a Verdict.
Roots RootsOf(const RunRecord& run, const Differences& differences, const RunRecord& reference,
              SnapshotStore& snapshots);

// Returns `root`, and its forms for graver harm to the kind and field of its leading difference.
// A rule for a graver effect of a cause also accepts the milder one.
Roots WithGraverEffects(const Root& root, const Difference& lead);

struct HarmfulWrite {
  const RunRecord* run;  // The failing run, or the reference run if `is_omitted`.
  size_t index;
  bool is_omitted;

  const WriteRecord& record() const { return run->writes[index]; }
};

// Returns the controller's write that has caused a difference of `run`, or the write of
// `reference` whose absence has. There is none for a crash loop, or for a Pod of a Deployment.
std::optional<HarmfulWrite> HarmfulWriteOf(const Difference& difference, const RunRecord& run,
                                           const RunRecord& reference, SnapshotStore& snapshots);

// Returns a name such as "job-1f0c2a9b": the subject's kind and a digest of all members.
std::string IdOf(const Root& root);

// The same after `redact` has removed the secret values from the members.
std::string IdOf(Root root, absl::FunctionRef<std::string(const std::string&)> redact);

}  // namespace try_

#endif  // TRY_SEARCH_ROOT_H_
