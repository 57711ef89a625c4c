// What people do to what stands: they suspend, edit and delete a resource, replace its verification
// policy, grant and withdraw a realm, delete a Job or a Lease, restore a backup, tamper with status
// or with the copy of an unresolved run, occupy the name of a plan's projection, misspell a spec,
// or point the URL at another database.
//
// Resuming, granting, sharing, freeing, correcting and pointing back help, and cost nothing;
// everything else is a disturbance. As everywhere, an act is offered while World.person has it left
// and where it would change something.
//
// See: notice-a-moved-policy, stage-the-plan, hold-copy-and-record-together, follow-a-grant,
// projection-is-exactly-its-plan, people-write-no-status, docs/lifecycle/deletion.md,
// docs/gate/properties.md.

#ifndef SIM_USERS_EDITS_H_
#define SIM_USERS_EDITS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"
#include "sim/state/injection.h"

namespace sim {

namespace act {
inline constexpr char kSuspend[] = "suspend";
inline constexpr char kResume[] = "resume";
// The lock timeout moves: the generation with it, and an input of every fingerprint.
inline constexpr char kEditSpec[] = "edit-spec";
// The same by somebody else, who may not approve the plan of it then.
inline constexpr char kEditAsAnother[] = "edit-as-another";
// The spec asks for another artifact from now on; what that one holds is the same.
inline constexpr char kEditReference[] = "edit-reference";
// The stamp that says who wrote a spec is made to name somebody else: admission has to undo it.
inline constexpr char kForgeAuthor[] = "forge-author";
inline constexpr char kDelete[] = "delete";
// The verification policy's ConfigMap says something else and is the same object still, as one that
// nobody made immutable can; or it comes back under another UID, and says the same.
inline constexpr char kMovePolicy[] = "move-policy";
inline constexpr char kRecreatePolicy[] = "recreate-policy";
// The PtahRealm that a resource names no longer lists its namespace, or lists it again; one that is
// not there is made.
inline constexpr char kWithdrawGrant[] = "withdraw-grant";
inline constexpr char kGrant[] = "grant";
// The resource declares that it manages only part of the database.
inline constexpr char kShare[] = "share";
// An operation's Job is deleted while it runs.
inline constexpr char kDeleteJob[] = "delete-job";
// The Pod of a lost node is deleted by force: nobody waits for its kubelet.
inline constexpr char kForceDeletePod[] = "force-delete-pod";
// The Lease of a realm is deleted while it is held: its next holder gets another epoch.
inline constexpr char kDeleteLease[] = "delete-lease";
// The Lease of a realm loses its duration and its times while it is held: nobody but its holder can
// tell any more when it lapses.
inline constexpr char kBlankLease[] = "blank-lease";
// The Lease of a realm is emptied by hand once nothing can write to any database: whoever waits for
// the realm takes it.
inline constexpr char kEmptyLease[] = "empty-lease";
// The annotation that copies an unresolved run is removed, or made unreadable.
inline constexpr char kDropCopy[] = "drop-copy";
inline constexpr char kGarbleCopy[] = "garble-copy";
// That of another run comes back from a backup.
inline constexpr char kRestoreCopy[] = "restore-copy";
// A schema's exclude list, the engine, or a migration's artifact becomes one that nobody can work
// with, and right again: the artifact lacks the last file that was applied, or its first one, which
// was applied, says something else.
inline constexpr char kMisspellExclude[] = "misspell-exclude";
inline constexpr char kMisspellEngine[] = "misspell-engine";
inline constexpr char kInstallOlder[] = "install-older";
inline constexpr char kInstallRewritten[] = "install-rewritten";
inline constexpr char kCorrectSpec[] = "correct-spec";
// A ConfigMap that is nobody's plan takes the name of a projection that is not staged yet, and
// goes.
inline constexpr char kOccupyProjection[] = "occupy-projection";
inline constexpr char kFreeProjection[] = "free-projection";
// A person writes a resource's status, or takes the manager's word off an approval or an
// acknowledgment: admission has to refuse it.
inline constexpr char kTamperStatus[] = "tamper-status";
// A backup is restored without status: under another UID, as tools do, or in place.
inline constexpr char kRestore[] = "restore-without-status";
inline constexpr char kDropStatus[] = "drop-status";
// A backup of a newer release is restored in part: what a schema stored last, its proof, its plan
// or what it applied, is of the next version. Whoever has such a backup has the release too, and
// may upgrade to it (kUpgradeState) from then on.
inline constexpr char kRestoreNewer[] = "restore-newer";
// The spec names another Secret, which opens the other database; or another coordination key, which
// is another realm.
inline constexpr char kEditUrl[] = "edit-url";
inline constexpr char kEditKey[] = "edit-key";
// The Secret's URL opens another database from now on, or the first one again.
inline constexpr char kRepoint[] = "repoint";
// The artifact is built again, with the same files in it, and pushed under the same tag. The
// registry drops what the tag meant before.
inline constexpr char kPushTag[] = "push-tag";
// The verification policy's ConfigMap goes, and comes back under another UID.
inline constexpr char kDeletePolicy[] = "delete-policy";
inline constexpr char kRestorePolicy[] = "restore-policy";
// The spec lets go of what it holds back: Never becomes Always, a schema's plan may be destructive,
// and no table is protected any more. Offered where status shows that something waits for it.
inline constexpr char kPermit[] = "permit";
// The artifact is signed: for as long as somebody has this left, no policy is satisfied by it.
inline constexpr char kSign[] = "sign";
// The webhook goes that puts a container of its own into every Pod: it is there for as long as
// somebody has this left (sim/apiserver/pod_admission.h).
using sim::kStopInjection;
// The last statement of a schema that is in force is undone by hand.
inline constexpr char kDrift[] = "drift";
}  // namespace act

bool IsEdit(absl::string_view what);

// Notes in the truth what goes with the copy of an unresolved run when somebody changes an object.
void NoteEdit(World& world, const Entry& before, const google::protobuf::Message& after);

// Offers and takes kPerson of these acts.
void OfferEdits(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeEdit(const ActorContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_EDITS_H_
