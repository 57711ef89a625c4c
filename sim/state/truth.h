// The truth: what really happened, kept beside the world and never shown to the code under test.
//
// It is bounded: one saturating summary per operation, forgotten when the operation is settled and
// nothing stored, in flight or remembered mentions it. Verdicts are judged against it
// (docs/gate/properties.md#verdicts).
//
// See: docs/gate/properties.md, docs/gate/properties.md#verdicts, docs/internals/design.md.

#ifndef SIM_STATE_TRUTH_H_
#define SIM_STATE_TRUTH_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "sim/apiserver/interner.h"
#include "sim/values/cow.h"
#include "sim/values/cow_map.h"

namespace lifecycle::api {
class Job;
class PtahMigrationSpec;
class PtahSchemaSpec;
}  // namespace lifecycle::api

namespace sim {

struct DigestOptions;
struct Entry;
struct World;

enum class Family { kSchema, kMigration };

// Counts that saturate: none, one, more than one.
enum class Count : uint8_t { kNone, kOne, kMore };
Count Increment(Count count);

// Whether the list holds the value.
bool Contains(const std::vector<std::string>& list, const std::string& value);

// What one operation did to one file of a migration. A schema's plan is one file.
struct FileEffect {
  std::string version;    // The file's, empty for a schema's plan.
  int32_t committed = 0;  // Statements of the file this operation committed.
  bool recorded = false;  // This operation recorded the file as applied.
  friend auto operator<=>(const FileEffect&, const FileEffect&) = default;
};

// What a read-only Job saw in the database at the instant it read it.
struct Reading {
  std::string database;               // The identity of the one it read.
  bool declared = false;              // Schema: the database was the declared one.
  std::vector<std::string> recorded;  // Migration: versions recorded applied.
  bool dirty = false;
  bool ahead = false;      // The last file applied is none of the artifact's.
  bool rewritten = false;  // An applied file says something else in the artifact.
  friend auto operator<=>(const Reading&, const Reading&) = default;
};

// The type of a rival's operation.
inline constexpr char kRivalType[] = "Rival";

// How long the API server works on one request at most.
inline constexpr int64_t kRequestLifeMs = 34'000;

struct OperationTruth {
  std::string id;  // The claim's operation id.
  Family family = Family::kSchema;
  lifecycle::api::Key resource;
  std::string resource_uid;
  std::string type;  // Resolve, Verify, Observe, Plan, History, Apply; "Rival" for a rival's.
  bool mutating = false;
  uint32_t nonce = 0;  // The k its id was drawn with; no other living operation has it.
  std::string holder;
  std::string coordination_digest;
  std::string plan_uid;
  std::string approval_uid;  // Empty when none was required.
  int64_t dispatch_not_after_ms = 0;
  int64_t execution_not_after_ms = 0;
  int64_t grace_ms = 0;

  Count created = Count::kNone;  // Jobs ever stored for it; of a reading, for this attempt.
  Count creates_in_flight = Count::kNone;  // Creates sent that may still be stored.
  // The name that each attempt reserved, in order. A reading begins anew with each, and of its
  // earlier ones only the names and UIDs are kept that somebody could still use.
  std::vector<std::string> job_names;
  bool repeated = false;                  // A reading that was tried before.
  std::vector<std::string> job_uids;      // Of Jobs ever stored, sorted; of an Apply at most two.
  std::vector<base::Hash128> job_orders;  // OrderOf each of them as it was stored, in their order.
  std::vector<std::string> read_back;  // Job UIDs some process read after they were stored, sorted.
  Count executions = Count::kNone;     // Executors ever started for it, in however many Pods.
  bool marked = false;                 // dispatchStarted was stored at some time.
  int64_t marked_at_ms = 0;            // The last time. It counts until a Job is stored.
  // The process that sent its create, was told that nothing was stored, and has had an answer to
  // whatever it wrote of the claim since. Empty: nobody who lives knows that it never ran.
  std::string refused_to;
  bool realm_moved = false;        // Its acquisition ended after a Job of it was sent.
  int32_t database = -1;           // The one its first executor opened; -1: none yet.
  std::vector<FileEffect> effect;  // Mutating: per file of what it was to run.
  bool finished_ok = false;        // Mutating: the child ended having done all it was to do.
  bool disturbed = false;  // Killed, cut, or its log lost: no-fault-no-doubt does not speak of it.
  std::optional<Reading> reading;  // Read-only: what it read last.
  bool open = true;                // The account is not settled.
  bool lost = false;               // A restore lost the status that held it, and all evidence.
  bool rewritten = false;          // A restore changed the plan that its record names.

  friend bool operator==(const OperationTruth&, const OperationTruth&) = default;
};

struct ApprovalTruth {
  std::vector<std::string> spent_by;  // Operations whose stored Jobs it authorized, sorted.
  std::string consumed_by;            // The operation whose claim spent it.
  friend bool operator==(const ApprovalTruth&, const ApprovalTruth&) = default;
};

// One database as it really is. A realm has one.
struct Database {
  std::string coordination_digest;
  std::string identity_digest;  // What a runner that opens it reports.
  // The Secret whose URL opens it. Empty: the coordination digest a Pod was told finds it.
  std::string secret;
  // Schema: statements of the declared state's plan that are in force; equal to `statements` means
  // that the database is the declared one.
  int32_t statements = 0;
  int32_t in_force = 0;
  // Migration: per file of the artifact, in order.
  struct File {
    std::string version;
    int32_t statements = 0;
    bool transactional = true;
    int32_t fails_at = -1;  // The statement that fails, by index; -1: none.
    int32_t committed = 0;
    bool recorded = false;
    bool dirty = false;
    bool run_again = false;  // An executor ran a statement of it after it was recorded.
    friend bool operator==(const File&, const File&) = default;
  };
  std::vector<File> files;
  std::string last_changed_by;  // The operation, "rival" or "person"; empty: nobody yet.
  // The schema's plan that an executor carried out last, of which resource, and the statement that
  // it begins with. Whoever carries out the same plan again begins there again.
  std::string plan;
  int32_t plan_begins_at = 0;
  // The operation that ran a statement of its plan although it had been run: what is done twice may
  // do harm twice, which no later reading shows. Empty: nobody.
  std::string repeated_by;
  friend bool operator==(const Database&, const Database&) = default;
};

// The plan that a resource's status names, and what its spec asked for when it began to.
struct PlannedSpec {
  std::string resource_uid;
  std::string plan_uid;
  base::Hash128 desired_spec;  // DesiredSpecOf.
  friend bool operator==(const PlannedSpec&, const PlannedSpec&) = default;
};

// The person who created every resource, and who acts where nobody else is named.
inline constexpr char kPersonUser[] = "alice";

// Who wrote a part of a spec last, among what is asked to be done to the database. The part without
// a name stands for all that no other names: nobody's, where that was in place before.
struct PartAuthor {
  std::string resource_uid;
  std::string part;  // As "policy.lockTimeout".
  std::string user;
  friend auto operator<=>(const PartAuthor&, const PartAuthor&) = default;
};

// Requests that the API server takes from no manager until somebody lifts that
// (sim/users/rejections.h).
struct PersistentRejection {
  // Of every write, as by a server that sheds load; else of one verb, kind and subresource.
  bool everything = false;
  lifecycle::api::Verb verb = lifecycle::api::Verb::kCreate;
  lifecycle::api::Kind kind = lifecycle::api::Kind::kJob;
  lifecycle::api::Subresource subresource = lifecycle::api::Subresource::kMain;
  friend bool operator==(const PersistentRejection&, const PersistentRejection&) = default;
};

// Reads as plain values; change one through Edit (cow.h, cow_map.h).
struct Truth {
  CowMap<OperationTruth> operations;            // By operation id.
  CowMap<ApprovalTruth> approvals;              // By approval UID.
  std::vector<PersistentRejection> rejections;  // In the order in which they began.
  std::vector<Cow<Database>> databases;
  // A Job's Pod may be started twice, so that a Job that has one may still start another.
  bool second_pods = false;
  // Digests of the verification policies under which a runner found the artifact in order. Sorted.
  std::vector<std::string> verified_under;
  std::vector<PlannedSpec> planned;  // Ordered by resource UID.
  // How often every tag was pushed anew. The registry keeps only what the last push brought.
  int32_t pushes = 0;
  // Who wrote what, where that is not kPersonUser, who created it all. Sorted.
  std::vector<PartAuthor> authors;
  // Somebody who is not the manager wrote a status that is its word, or tried to
  // (people-write-no-status).
  bool status_tampering_tried = false;
  bool status_tampered = false;
  // A person changed the copy of an unresolved run, and no pass has looked at it since.
  bool copy_tampered = false;
  // A person took a Lease from whoever may still write under it. From then on nobody excludes
  // anybody.
  bool exclusion_ended = false;
  int32_t apply_claims = 0;      // Apply claims stored so far, counted up to `apply_claims_max`.
  int32_t apply_claims_max = 2;  // One more than the Applies a run follows.
};

// The process forgets which creates it was told were refused: it stopped, or an answer that it got
// since leaves open what was stored.
void ForgetRefusals(World& world, const std::string& process);

// Keeps the truth of one change of the store; `before` or `after` is null for a create or a
// removal. Called by the API server at every change.
//
//  - A claim not known yet is an operation; a new attempt adds its job name; dispatchStarted marks.
//  - A Job stored under a name that an operation reserved is created for it, and the approval its
//    claim names has been spent by it.
//  - An approval that becomes Consumed was consumed by the operation whose claim names it.
//  - A Lease that changes its holder or its epoch, or goes, moves the realm under its holder's Job.
//  - A plan that a resource's status begins to name is for what the spec asks at that moment.
//  - An account is settled when neither claim nor record of it is left.
void ObserveStore(World& world, Handle before, Handle after);

// Keeps who wrote what of a migration's spec; a schema asks for no distinct approver. Called by the
// API server at every change of a spec, before ObserveStore.
void ObserveAuthor(World& world, Handle before, Handle after, const std::string& user);

// Returns everybody who wrote some of what the resource asks for and what was not in place when
// they did. Sorted.
std::vector<std::string> AuthorsOf(const World& world, const std::string& resource_uid);

// Returns the hash of what a spec asks to be done to its database: of everything in it but what
// only says when work is done, who may let it go on, and how its Pods run.
base::Hash128 DesiredSpecOf(const lifecycle::api::PtahSchemaSpec& spec);
base::Hash128 DesiredSpecOf(const lifecycle::api::PtahMigrationSpec& spec);

// Returns the hash of what a Job orders: of everything in it but what its controller and the API
// server keep there, and its cleanup. It changes when somebody else changes the Job.
base::Hash128 OrderOf(const lifecycle::api::Job& job);

// Notes that some process read this Job after it was stored. `entry` holds anything; only Jobs of
// operations count.
void ObserveJobRead(World& world, const Entry& entry);

// Counts the creates in flight that may still be stored, for every operation (its `flying`).
void CountInFlightCreates(World& world);

// Returns the operation that reserved the Job name, or nullptr.
const OperationTruth* OperationOfJobName(const World& world, absl::string_view namespace_,
                                         absl::string_view name);

// Forgets the summaries of settled operations, and of approvals, that nothing stored, in flight or
// remembered mentions. An operation that an approval was spent on is kept as its name alone, since
// the name must stay taken. Finished Jobs that nothing names go first, with their Pods; not when
// `exact`.
void ForgetSettled(World& world, const DigestOptions& options);

// The instant from which no child of the operation can send SQL any more: the deadline plus the
// share of the grace after which the executor kills it.
int64_t ExecutionHorizonMs(const OperationTruth& operation);

}  // namespace sim

#endif  // SIM_STATE_TRUTH_H_
