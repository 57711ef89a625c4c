#include "model/catalog/rules.h"

#include <algorithm>

#include "model/catalog/writes.h"

namespace model {
namespace {

constexpr Named kPassesRules[] = {
    {.name = "fence-first",
     .definition = "Before any write, check that no newer operator release has written to the "
                   "resource. Repeat the check whenever the resource is reread.",
     .notes = "An older manager could destroy records that it does not understand."},
    {.name = "keep-one-claim",
     .definition =
         "Never write a claim while another exists. A resource performs one operation at a time.",
     .exempt = "defensive; continue-the-claim handles every existing claim"},
    {.name = "record-before-acting",
     .definition = "Record the intent in the resource before any external side effect, so that the "
                   "next pass can recover from a crash.",
     .exempt = "principle checked by finalizer-before-claim, snapshot-before-job and "
               "all-before-the-mark"},
    {.name = "retry-readings-record-runs",
     .definition = "If the outcome of a claim's Job is uncertain, retry a reading but never an "
                   "Apply. Record the Apply as unknown.",
     .notes = "A repeated reading costs time, whereas repeated SQL can destroy data. An Apply that "
              "may have been dispatched is never discarded or dispatched again, unless the create "
              "was provably rejected.",
     .exempt = "principle checked by claim-or-record; cases counted under "
               "record-an-unknown-outcome and retry-the-reading"},
    {.name = "decide-without-phases",
     .definition = "Base safety decisions only on records in status, never on a schema's or "
                   "migration's phase or conditions.",
     .notes = "The phase only selects the next ordinary claim, delays a retry, and controls "
              "whether admission accepts approvals. Conditions on other objects can be records: an "
              "approval's `Consumed`, a plan's `Ready`, and a Job's terminal condition.",
     .exempt = "principle checked by phases-decide-nothing"},
    {.name = "report-after-writing",
     .definition =
         "Emit an Event or telemetry after the write that it describes. Never read either.",
     .notes = "A crash in between loses only the message. The exception is announce-the-loss, "
              "which comes first because the write deletes the resource.",
     .exempt = "passes never read Events"},
    {.name = "report-a-refusal",
     .definition = "If a request fails a pass, emit a Warning Event that names the request and has "
                   "the server's message.",
     .notes = "Users rarely read the manager's log. The reason is `RequestRefused` if a policy, a "
              "permission check, a quota or a webhook has said no, and otherwise `RequestFailed`. "
              "A conflict with another writer is not reported. If the request is the creation of "
              "a Job, the status shows the message too, with the reason `JobRejected`: a refusal "
              "at once, and any other failure once the claim is 10 seconds old."},
    {.name = "report-a-failed-pass",
     .definition = "If a pass fails because of what it read, emit the Warning Event "
                   "`ReconcileFailed` with the error.",
     .notes = "Examples are a Lease without a duration, a claim of an unknown type, and a field "
              "that an outdated CRD drops. Each retry fails in the same way until a user acts."},
    {.name = "show-a-stall",
     .definition = "If a pass fails on a rejected request or on what it read, set the condition "
                   "`Stalled` with the error.",
     .notes = "The next change to the status removes the condition, and so does a pass that "
              "succeeds and leaves no work. It is not written if the status is what the server "
              "rejects or prunes, or if a newer manager has written the resource or its claim, "
              "whose fields a write could prune. A rejected Job has the reason `JobRejected` "
              "instead."},
    {.name = "meet-six-obligations",
     .definition = "Every Apply has six obligations: authorize the work, persist the claim, mark "
                   "the dispatch, account for the outcome, resolve uncertainty through evidence, "
                   "and release the realm only when that is safe.",
     .exempt = "its six rules are counted individually"},
    {.name = "read-the-resource",
     .definition = "Read the resource directly from the API server, never from a cache. End the "
                   "pass if it is gone.",
     .notes = "A stale cache could show a dispatched claim as undispatched and cause a second "
              "dispatch. For the same reason, every write is conditional on the version read. Any "
              "other read error fails the pass."},
    {.name = "refuse-newer-state",
     .definition = "If the resource contains state from a newer operator release, fail the pass "
                   "without writing anything.",
     .notes = "The controller does not even renew or release a Lease. A running Job ends at its "
              "own deadline, and its Lease then expires. The same check covers all schemas, "
              "migrations and plans at manager startup and before a CRD update."},
    {.name = "release-what-is-owed-first",
     .definition = "Complete a pending realm release before any other work, including deletion."},
    {.name = "delete-before-working",
     .definition = "If the resource is being deleted, start no new work. Finish its outstanding "
                   "obligations, then remove the finalizer."},
    {.name = "check-the-copy-first",
     .schema = false,
     .definition = "Compare a migration's unresolved run with its copy in the annotation before "
                   "deciding anything from status.",
     .notes = "A migration restored without status looks as if it had never run, and could run the "
              "same SQL again."},
    {.name = "follow-the-binding",
     .definition = "If the software that runs SQL has changed, retire the work planned or started "
                   "under the old execution binding before continuing."},
    {.name = "keep-the-finalizer",
     .definition =
         "Restore the finalizer if it was removed while a claim or record still needs it.",
     .notes = "Any client that can edit the resource can remove it, for example by replacing the "
              "object from a file. A deletion would then lose the claim or the record of a run. An "
              "unresolved run that exists only as a copy needs the finalizer too."},
    {.name = "continue-the-claim",
     .definition = "While a claim exists, work only on that operation."},
    {.name = "drop-a-spare-finalizer",
     .definition = "Remove the finalizer when no record needs it."},
    {.name = "wait-for-an-unrecorded-run",
     .definition = "List the resource's Jobs before removing the finalizer. Keep it, and emit a "
                   "Warning Event, while an Apply's Job is unfinished and within its deadline.",
     .notes = "Such a Job has no record only if the status was lost."},
    {.name = "prove-before-ordinary-work",
     .migration = false,
     .definition = "After an Apply, complete the schema's proof before any ordinary work.",
     .notes = "An unsupported engine, a policy change, a realm conflict or a spec edit does not "
              "interrupt the proof. Neither does a suspension, since the proof holds the realm."},
    {.name = "read-acknowledgments-early",
     .schema = false,
     .definition = "Process acknowledgments of a migration's unresolved run before checking the "
                   "engine, the realm or spec edits. Skip this while the migration is suspended.",
     .notes =
         "A suspended migration could not take the reading that must follow an acknowledgment."},
    {.name = "refuse-an-unsupported-engine",
     .definition = "Create no Job for an unsupported database engine. Show the resource as "
                   "`Blocked` until the spec changes."},
    {.name = "refuse-an-invalid-exclude",
     .migration = false,
     .definition = "Create no Job for a schema with an invalid `policy.exclude` entry. Set the "
                   "phase to `Failed`.",
     .notes = "Ignoring the entry could let an Apply drop an object that the user meant to "
              "exclude. An entry is invalid if it is empty, contains a space or control character, "
              "or has an unterminated bracket or escape. This check takes precedence over "
              "suspension, and repeats after the failure retry interval or a spec edit."},
    {.name = "rotate-with-the-plan",
     .migration = false,
     .definition = "If a schema's plan has a different execution binding, rotate the binding, "
                   "which drops the plan.",
     .exempt = "rotation retires the plan in the same patch"},
    {.name = "notice-a-moved-policy",
     .migration = false,
     .definition = "If the verification policy changed after a schema's artifact was verified, "
                   "verify the artifact again.",
     .notes = "If the spec names another artifact by now, that one is resolved and verified "
              "instead."},
    {.name = "stay-idle-when-suspended",
     .definition = "Start no work while `spec.suspend` is set. Set the phase to `Suspended`."},
    {.name = "wait-in-a-refused-realm",
     .definition = "Before a new claim, check whether the resource may use its realm. If not, set "
                   "the phase to `Blocked` and recheck within a minute."},
    {.name = "resolve-a-new-generation",
     .definition = "After a spec edit, restart the readings with a Resolve.",
     .notes = "An edit is pending while `status.observedGeneration` differs from "
              "`metadata.generation`. An ordinary claim records the current generation. A proof's "
              "claim records the Apply's, so an edit during the proof is detected afterward. "
              "The write that records a new generation also sets `Ready` to False, until a reading "
              "has found the release in the database."},
    {.name = "claim-by-phase",
     .definition = "If the resource has no outstanding obligation and is not blocked by an earlier "
                   "rule, select the next claim from its phase.",
     .notes = "A refresh repeats all readings. It is due when `status.nextReconciliationTime` is "
              "set and has passed. No claim continues from a source that was resolved for another "
              "reference than the spec's: a Resolve comes first."},
    {.name = "work-on-a-claim",
     .definition = "Determine the claim's progress and take the next step: create its Job, watch "
                   "it, or read its result."},
    {.name = "account-first-for-a-lost-lease",
     .part_of = "work-on-a-claim",
     .definition = "If the Lease was lost while the claim's Job may have been running, retire the "
                   "claim before any other step and ignore the Job's result."},
    {.name = "keep-the-proofs-realm",
     .migration = false,
     .part_of = "work-on-a-claim",
     .definition = "If a schema's claim serves a proof, first renew the Lease and then check "
                   "whether an Apply Pod may still be running."},
    {.name = "retire-a-claim-of-another-plan",
     .migration = false,
     .part_of = "work-on-a-claim",
     .definition = "If an undispatched Apply has a plan from another execution binding, rotate the "
                   "schema's binding, which drops the claim.",
     .exempt = "follow-the-binding runs first and retires an undispatched Apply"},
    {.name = "pause-after-a-failure",
     .migration = false,
     .part_of = "work-on-a-claim",
     .definition = "While a schema is `Failed`, wait until `nextReconciliationTime` even if an "
                   "event triggers an earlier pass."},
    {.name = "look-up-the-job",
     .part_of = "work-on-a-claim",
     .definition = "Read the Job with the claim's reserved name directly from the API server.",
     .notes = "A failed read does not mean that the Job is absent. It fails the pass."},
    {.name = "drop-a-suspended-reading",
     .part_of = "work-on-a-claim",
     .definition = "If the resource is suspended, drop a reading even though its Job exists. This "
                   "does not apply to a claim that holds the Lease."},
    {.name = "authorize-before-the-realm",
     .schema = false,
     .part_of = "work-on-a-claim",
     .definition = "If a migration's Job has yet to be created, authorize the claim before "
                   "acquiring the Lease."},
    {.name = "hold-the-realm-before-deciding",
     .schema = false,
     .part_of = "work-on-a-claim",
     .definition = "Renew the Lease of a migration's Apply before drawing any conclusion from its "
                   "Job or from the Job's absence."},
    {.name = "act-on-the-jobs-verdict",
     .schema = false,
     .part_of = "work-on-a-claim",
     .definition = "If a migration's Job is missing, replaced or owned by another object, record "
                   "an Apply as unresolved or retry a reading."},
    {.name = "check-the-job-before-adopting",
     .schema = false,
     .part_of = "work-on-a-claim",
     .definition = "Validate a Job against the migration's claim before recording its UID, because "
                   "a name and an owner reference can be copied."},
    {.name = "follow-the-job-to-its-end",
     .part_of = "work-on-a-claim",
     .definition = "Watch the Job until it finishes, then read and record its result."},
    {.name = "leave-unknown-operations-alone",
     .definition = "Do not run or retry a claim whose type this manager does not recognize. If it "
                   "may have a Job, emit a Warning Event and fail the pass without writing, even "
                   "during a rotation or deletion.",
     .notes = "The claim may be mutating, and only a manager that knows the type can account for "
              "it. If it has no mark, no UID and no Job, a rotation or deletion drops it, and a "
              "schema does so at once. That releases no realm, because the manager cannot know "
              "whether the claim held one. Any Lease expires."},
    {.name = "block-on-a-newer-copy",
     .schema = false,
     .definition = "If a newer manager wrote a copy of an unresolved run that this manager cannot "
                   "parse, block the migration and claim nothing.",
     .notes = "After a restore without status, refuse-newer-state has no version to compare, so "
              "block-on-an-unreadable-copy applies. If status still has the record, the copy is "
              "rewritten from it instead."},
};

constexpr Named kClaimsRules[] = {
    {.name = "fingerprint-the-inputs",
     .definition = "Store a digest of the claim's inputs in the claim. If the digest later "
                   "differs, do not dispatch the claim or read its Job's result.",
     .notes = "Every digest covers the operation type, the resource UID, `metadata.generation` and "
              "the execution binding, but no timestamp. Any spec edit, including suspension, "
              "changes the generation."},
    {.name = "name-the-claim",
     .definition = "Give each claim a unique ID and derive the Job name from it, so that an "
                   "earlier claim's Job is never confused with the current one."},
    {.name = "expect-an-epoch",
     .definition = "Initialize a claim that needs the realm with a placeholder epoch that no Lease "
                   "has. This distinguishes the first acquisition from a lost Lease."},
    {.name = "set-the-apply-deadlines",
     .definition =
         "Give each Apply a time limit, the Apply window. SQL may start only in its first "
         "half, and running SQL is stopped at its end.",
     .notes = "The window starts with the claim and lasts `spec.execution.activeDeadlineSeconds` "
              "(default 15 minutes). The executor enforces both limits, so waiting never leaves "
              "the SQL less than half of the window."},
    {.name = "write-the-claim",
     .definition =
         "Add the finalizer, write the claim, and end the pass. The next pass starts the work."},
    {.name = "decide-on-a-schema-plan",
     .migration = false,
     .definition = "Check whether the schema's published plan may be applied now. The first check "
                   "that fails determines what happens instead.",
     .notes = "A plan is not itself a permission, so all its inputs are reread from the API "
              "server. A failed read fails the pass. If all checks pass, claim-the-apply follows."},
    {.name = "observe-without-a-plan",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "If a schema has no plan, observe its database again.",
     .exempt = "removing the plan always changes the phase too"},
    {.name = "drop-an-outdated-plan",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "Drop a schema's plan if the plan object was deleted or replaced, or if its "
                   "inputs have changed."},
    {.name = "rotate-an-old-plan",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "If a schema's plan has a different execution binding, rotate the binding "
                   "instead of applying the plan.",
     .exempt = "rotate-with-the-plan and retire-a-claim-of-another-plan check the same data first"},
    {.name = "drop-a-plan-of-another-policy",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "If the verification policy changed after a schema's plan was computed, drop "
                   "the plan and verify the artifact again.",
     .exempt =
         "notice-a-moved-policy and drop-an-outdated-plan run first, and scenarios cannot preempt "
         "there; tested by its what-if script"},
    {.name = "hold-back-the-plan",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "Do not apply a plan that the schema's policy forbids, even if it is approved. "
                   "Set the phase to `Blocked`."},
    {.name = "select-an-approval",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "If a schema's plan needs an approval, find one and record it in status. Claim "
                   "the Apply in a later pass."},
    {.name = "check-the-approval-again",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "Reread the recorded approval before claiming a schema's Apply. If it is no "
                   "longer valid, wait for another."},
    {.name = "refresh-before-applying",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "If a refresh is due and the plan has no approval, repeat the readings instead "
                   "of applying the plan.",
     .notes = "A valid approval takes precedence, so a user who approves just before the refresh, "
              "or while the manager is down, need not approve twice (decision-in-time-is-used). A "
              "plan that needs no approval is refreshed first."},
    {.name = "claim-the-apply",
     .migration = false,
     .part_of = "decide-on-a-schema-plan",
     .definition = "Claim the Apply once a schema's plan has passed every check. The Apply window "
                   "starts in this pass.",
     .notes = "The claim copies everything that the proof needs, so a spec edit cannot redirect "
              "the proof."},
    {.name = "decide-on-a-migration-plan",
     .schema = false,
     .definition = "Check that the migration's plan is current and allowed to run. If so, claim "
                   "the Apply in the same pass."},
    {.name = "drop-the-migration-plan",
     .schema = false,
     .part_of = "decide-on-a-migration-plan",
     .definition =
         "Drop a migration's plan if any of its inputs changed, and restart the readings."},
    {.name = "withhold-the-migration-plan",
     .schema = false,
     .part_of = "decide-on-a-migration-plan",
     .definition =
         "Under the policy `Never`, publish a migration's plan for review but do not run it."},
    {.name = "refuse-without-writing",
     .definition = "Validating a plan or claim has no side effects. Any consequence of a refusal "
                   "is a separate write.",
     .exempt = "counted as retire-a-late-apply, discard-the-plan, follow-the-new-policy and "
               "ask-for-another-approval"},
    {.name = "discard-the-plan",
     .migration = false,
     .definition = "Drop a schema's outdated plan together with any undispatched claim, and "
                   "observe the database again."},
    {.name = "follow-the-new-policy",
     .migration = false,
     .definition = "If the verification policy changed, drop the schema's plan and verify the "
                   "artifact under the new policy."},
    {.name = "ask-for-another-approval",
     .migration = false,
     .definition = "If the recorded approval is no longer valid, clear it and wait for another. "
                   "Keep the schema's plan."},
    {.name = "retire-a-late-apply",
     .part_of = "set-the-apply-deadlines",
     .definition =
         "Drop an Apply that was not dispatched in the first third of its window. Keep the plan, "
         "make a refresh due, and emit the Warning Event `DispatchWindowPassed`.",
     .notes = "The time until `dispatchNotAfter` is left for the Pod to start. A later Pod would "
              "run no SQL, but would spend the approval and could end "
              "with an unknown outcome. Without the refresh, an Apply that can never be dispatched "
              "would hide a corrected release."},
    {.name = "retire-approvals-with-their-plan",
     .schema = false,
     .definition =
         "Mark a migration plan's unspent approvals stale before the plan is dropped or replaced.",
     .notes = "This only informs users, since an approval names its plan by UID. The marking comes "
              "first, because dropping the plan loses that UID."},
    {.name = "keep-what-still-fits",
     .migration = false,
     .definition = "When a schema's readings finish, with or without a plan, mark the approvals of "
                   "all other plans stale. Approvals of the resulting plan remain valid.",
     .notes = "Unchanged inputs produce the same plan object and UID again. An approval therefore "
              "survives a refresh, a suspension, an interval edit or a discarded reading."},
};

constexpr Named kDispatchRules[] = {
    {.name = "refuse-a-second-dispatch",
     .definition = "Never dispatch an Apply whose Job may already exist, or a claim of unknown "
                   "type. Fail the pass before the first step.",
     .notes = "This check is defensive: evaluate-the-job sends no Apply here that has "
              "`dispatchStarted` or a `jobUID` (never-dispatched-twice)."},
    {.name = "authorize-the-claim",
     .definition = "Reread all of the claim's inputs from the API server. If any has changed, drop "
                   "the claim without running it.",
     .notes = "Authorization precedes the Lease so that an obsolete claim neither waits for the "
              "realm nor acquires it. A `Consumed` approval is valid here, because this claim may "
              "have spent it."},
    {.name = "take-the-realm",
     .definition = "Acquire or renew the realm's Lease before preparing the Job, so that no other "
                   "operation changes the database. Skip this step if the claim needs no realm."},
    {.name = "take-the-claims-realm",
     .part_of = "take-the-realm",
     .definition = "Acquire the realm with the claim as holder. If the Lease's epoch differs from "
                   "the claim's, store the new epoch and end the pass.",
     .notes = "A crash between the Lease write and the status write can delay other resources. If "
              "the claim loses its authorization at that point, the next pass drops it and stages "
              "a release for the placeholder epoch, which frees nothing. The realm stays locked "
              "for up to one Lease duration. Matching on the holder alone would avoid the delay, "
              "but a release must identify one exact acquisition."},
    {.name = "report-a-wait-for-the-lease",
     .part_of = "take-the-realm",
     .definition = "While a claim or proof waits for another holder, name the Lease in the "
                   "condition `WaitingForLease`.",
     .notes = "The condition is removed when the resource gets the Lease or its claim is retired."},
    {.name = "renew-the-proofs-realm",
     .migration = false,
     .part_of = "take-the-realm",
     .definition = "For a reading that serves a schema's proof, renew the Lease with the Apply as "
                   "holder. Restart the proof if the Lease was lost."},
    {.name = "stage-the-plan",
     .migration = false,
     .definition = "Copy the plan of a schema's Apply into ConfigMaps that its Pod can mount.",
     .notes = "An existing ConfigMap must match in owner, labels, immutability, key and content, "
              "so the step is idempotent. It precedes the mark because it can fail."},
    {.name = "give-up-an-occupied-projection",
     .migration = false,
     .part_of = "stage-the-plan",
     .definition =
         "If a foreign ConfigMap has the name of one of the plan's projections, drop the plan and "
         "the claim. Wait for the failure retry interval before the next readings.",
     .notes = "The name is derived from the plan, so retrying cannot help. The controller marks "
              "the recorded approval stale, stages the release and sets `Failed`. It leaves the "
              "foreign object untouched. The wait prevents a tight loop, since the same inputs "
              "produce the same names."},
    {.name = "take-the-snapshot",
     .definition = "Before creating the Job, record the expected form of its Pods in the claim. "
                   "Later checks compare the Job and its Pods with this snapshot."},
    {.name = "check-the-stored-snapshot",
     .part_of = "take-the-snapshot",
     .definition = "If the claim's stored admission snapshot is malformed or does not match its "
                   "own digest, refuse the claim before building a Job."},
    {.name = "build-the-job",
     .part_of = "take-the-snapshot",
     .definition =
         "Build the claim's Job once per pass. The Job depends only on the resource, claim, plan "
         "and manager configuration, so later passes can rebuild it for comparison."},
    {.name = "store-the-snapshot",
     .part_of = "take-the-snapshot",
     .definition = "If the claim has no admission snapshot, take one from the built Job and the "
                   "objects that affect its Pods. Store it and end the pass."},
    {.name = "refuse-without-a-snapshot",
     .part_of = "store-the-snapshot",
     .definition =
         "Refuse the claim and create no Job if the admission snapshot cannot be resolved."},
    {.name = "compare-the-snapshot",
     .part_of = "take-the-snapshot",
     .definition = "Compare the rebuilt Pod template with the snapshot. On the first mismatch, "
                   "take a new snapshot. On the second, refuse the claim.",
     .notes = "The inputs are unchanged and nothing was dispatched, so a mismatch means that the "
              "manager changed, as in an upgrade. snapshot-dropped sets "
              "`admissionSnapshotRefreshed`, which persists across retries."},
    {.name = "spend-the-approval",
     .definition = "If the plan requires an approval, mark it `Consumed` so that it cannot "
                   "authorize another run.",
     .notes =
         "This write can fail, so it precedes the mark. After the mark, a failure would leave an "
         "unknown outcome for a Job that never existed, with an approval that still looks unused."},
    {.name = "mark-the-dispatch",
     .definition = "Set `dispatchStarted` in the claim to record that its Job may exist. No step "
                   "that can fail comes between this write and the create.",
     .notes =
         "Everything that the Job depends on is already stored. After a crash here, a missing Job "
         "is ambiguous: it was never created, or it ran and was deleted. The next pass validates "
         "and adopts any Job with the reserved name. If there is none, an Apply waits and then "
         "records an unknown outcome. A marked reading is dispatched again under the same name."},
    {.name = "create-the-job",
     .definition = "Send one create request for the Job. The API server's response determines how "
                   "the claim continues.",
     .notes = "An Apply's request is never resent, because that could start a second run. Two "
              "managers can overlap briefly during a leader change. The mark is conditional on "
              "`resourceVersion`, so only one can set it and create the Job. If the other has "
              "dropped the claim in the meantime, the webhook rejects the late create."},
    {.name = "withdraw-the-mark",
     .part_of = "create-the-job",
     .definition =
         "If the API server rejected an Apply's Job before storing it, clear the dispatch mark. "
         "The same claim can then try again instead of ending with an unknown outcome.",
     .notes =
         "Only the process that sent the request may do so: it found the claim unmarked, so no "
         "earlier request can have created a Job. The claim retries under its spent approval until "
         "`dispatchNotAfter`. The withdrawal can itself fail. If the response proves that nothing "
         "was stored, the process withdraws the mark in its next pass. After an ambiguous response "
         "it gives up, because the mark may have been cleared and then set by another manager. A "
         "crash before the withdrawal leads to an unknown outcome."},
    {.name = "look-again-after-an-unclear-create",
     .part_of = "create-the-job",
     .definition = "If the response does not show whether the Job was stored, fail the pass. The "
                   "next pass looks for the Job under the reserved name."},
    {.name = "confirm-the-job",
     .definition = "Read the Job back after creating it, and record it only if it matches the Job "
                   "that was sent."},
    {.name = "record-the-job",
     .definition = "Store the Job's UID in the claim. From then on, the claim refers to that exact "
                   "Job and not just to its name.",
     .notes = "The controller then emits the Event `OperationStarted`, increments the counter "
              "`ptah_operations_started_total{family, operation}` and requeues after two seconds. "
              "The counter is a lower bound: it omits adopted Jobs, and a crash or a lost response "
              "at this write loses the increment."},
    {.name = "dispatch-over-four-passes",
     .definition = "Without faults, dispatching an Apply takes four passes, including the one that "
                   "writes the claim.",
     .exempt = "tested by its what-if scripts"},
};

constexpr Named kOutcomesRules[] = {
    {.name = "evaluate-the-job",
     .definition = "Examine the Job with the claim's reserved name, and decide whether to "
                   "dispatch, adopt, keep watching, retry a reading or record an unknown outcome."},
    {.name = "hold-the-job-to-its-claim",
     .definition = "Verify that the Job with the claim's name is the Job that the claim would "
                   "build. Do so before adopting it and in every pass that watches it.",
     .notes =
         "A Job could have the right name and owner but do different work. If the inputs are "
         "unchanged, the Job is rebuilt and compared. The manager's identity is taken from the "
         "existing Job, so a new manager can adopt its predecessor's Jobs. If the inputs have "
         "changed, the Job is compared with the envelope in the claim, and its result is not read. "
         "A mismatched Job gets no cleanup TTL, because the webhook would reject it."},
    {.name = "adopt-the-job",
     .definition = "Store the UID of a matching Job in the claim. This recovers from a crash "
                   "between creating the Job and recording its UID."},
    {.name = "give-the-create-time",
     .definition = "If an Apply is marked but has no recorded UID and no Job, wait 55 seconds "
                   "before treating the Job as missing. The create request may still be in flight.",
     .notes = "Another manager may be between its mark and its create, or a response may have been "
              "lost. A deposed leader exits within 15 seconds, and the API server spends at most "
              "34 seconds on a request. The wait starts when this process first finds no Job and "
              "uses its monotonic clock, so a restart only prolongs it. The Lease is renewed "
              "meanwhile, and a new Job triggers a pass. There is no wait if the resource is being "
              "deleted, or if this process knows that the create was rejected."},
    {.name = "renew-the-lease",
     .definition = "If the claim holds the realm, renew its Lease before drawing any conclusion "
                   "from the Job."},
    {.name = "wait-for-a-running-job",
     .definition = "While the Job is neither `Complete` nor `Failed`, keep the claim and poll "
                   "every five seconds.",
     .notes = "If the Pod cannot start, for example because its Secret is missing, the status "
              "shows the kubelet's or the scheduler's words under the reason `PodNotStarted`. If "
              "Kubernetes has marked a running Pod as not ready, it names the node under "
              "`NodeNotReady`."},
    {.name = "report-a-lingering-pod",
     .definition =
         "If a proof or deletion is waiting for a Pod that is past its deadline, name the Pod in a "
         "condition. Advise the user to force-delete it if its node is permanently gone.",
     .notes = "The reason is `PodNotStopped`, on `Ready` (schema) or `Progressing` (migration), "
              "until the Pod stops or is deleted. Only a user can distinguish a failed node from "
              "an unreachable one."},
    {.name = "give-up-a-job-that-never-ends",
     .definition = "Stop waiting for a Job that will never finish. A reading has then failed, and "
                   "the outcome of an Apply is unknown.",
     .notes = "Since Kubernetes 1.31, a Job past its deadline has only `FailureTarget` until its "
              "last Pod terminates, which never happens on a lost node. A suspended Job does not "
              "finish either, nor does any while the Job controller is down. A reading waits until "
              "no Pod can still read, and the Job will start no more or is overdue. A Job or a Pod "
              "is overdue a minute after its deadline, which counts from its creation if nobody "
              "has started it, and is the default window if it has none. A Job whose final "
              "condition is decided gets one minute to finish. "
              "An Apply waits until one minute after the executor must have ended. If the "
              "executor was seen to terminate, its result is still readable, so the wait continues "
              "until the Job is overdue."},
    {.name = "account-for-a-run-without-its-job",
     .definition = "If an Apply's Job is missing, replaced or owned by another object, record an "
                   "unknown outcome. Never recreate the Job."},
    {.name = "account-for-a-lost-lease",
     .migration = false,
     .definition = "Retire a schema's claim that lost its Lease after dispatch. Do not read its "
                   "result, because another holder may have changed the database."},
    {.name = "hold-before-harvesting",
     .definition = "Read a finished Job's result only in a pass that has validated the Job, "
                   "adopted it if necessary, and renewed any Lease that the claim holds.",
     .notes = "The Job may have been replaced, or the Lease lost, since the previous pass."},
    {.name = "leave-results-of-moved-inputs-unread",
     .definition =
         "If a claim's inputs have changed, do not read its Job's result, which is obsolete."},
    {.name = "gather-pod-evidence",
     .definition = "List the finished Job's Pods. Read a result only if the Job had exactly one "
                   "Pod and that Pod matches the claim.",
     .notes = "Two Pods may both have run SQL, and one log does not cover the other. Deleted Pods "
              "count through the Job's status, and so does a restarted container. Any change to "
              "the Job's spec other than the cleanup TTL also rejects the evidence: suspending a "
              "Job or scaling it to zero removes its Pod without counting it."},
    {.name = "wait-for-a-pod",
     .definition = "If a finished Job has no visible Pod, poll every two seconds until the claim "
                   "is ten seconds old. Then continue as if the log were empty."},
    {.name = "trust-only-ended-pods",
     .definition = "Read a Pod's log only if its executor container has terminated. Otherwise the "
                   "log may be incomplete, so treat it as empty.",
     .notes = "Termination with the reason `ContainerStatusUnknown` does not count. It means that "
              "the kubelet cannot find the container, which may run until its deadline."},
    {.name = "give-up-a-refused-pod",
     .definition = "If the kubelet failed the Pod without a container status, report its reason "
                   "and do not wait for a result. A reading has failed, and the outcome of an "
                   "Apply is unknown.",
     .notes = "The Pod has the phase `Failed` and a reason such as `OutOfcpu`. Its executor may "
              "still be running, because a restarted kubelet admits its Pods again. So the realm "
              "stays held until the run's deadline."},
    {.name = "read-the-log",
     .definition = "Read the executor's log. On a transient error, emit the Event "
                   "`ResultUnreadable` and retry in five seconds.",
     .notes = "The log is lost if the API server reports that it does not exist, or after two "
              "minutes of errors. A restart resets that timer. A lost log is treated as a log "
              "without a result, and the status shows the API server's error."},
    {.name = "parse-the-frame",
     .definition =
         "Find the result frame for this operation and attempt in the log. If it is missing or "
         "incomplete, reread the log every two seconds until 30 seconds after the Job finished."},
    {.name = "refuse-a-foreign-frame",
     .definition = "If the runner reports in a different protocol version, emit the Event "
                   "`RunnerProtocolRefused` and ignore the result.",
     .notes = "A reading has failed. An Apply is unknown even if the runner reports that it "
              "started nothing, because only a frame in this manager's protocol is an account. A "
              "summary never replaces a rejected frame."},
    {.name = "read-a-schema-run",
     .migration = false,
     .definition = "Accept a schema's Apply only if its Job succeeded and its frame reports no "
                   "error, no uncertainty, and the claim's database."},
    {.name = "read-a-migration-run",
     .schema = false,
     .definition =
         "Take the outcome of a migration's Apply from the run report in its frame, provided that "
         "the report names the plan's database. Ignore the Job's exit status.",
     .notes = "A runner that never started its child, for example because the database was down, "
              "changed nothing. Its run is `Failed`, and the files are planned again."},
    {.name = "fall-back-to-the-summary",
     .schema = false,
     .definition = "If the frame of a migration's Apply never arrives, use the summary in the "
                   "Pod's termination message.",
     .notes = "Pod status can outlast a lost log. The summary is evaluated like a frame, so it "
              "cannot establish more than the frame would. An unusable summary raises the Event "
              "`TerminationSummaryRefused`, and the outcome is unknown."},
    {.name = "account-for-a-schema-run",
     .migration = false,
     .definition =
         "Record that a schema's Apply reported success, retire its claim, and start the proof."},
    {.name = "account-for-a-migration-run",
     .schema = false,
     .definition = "Record the reported outcome of a migration's Apply, retire its claim, and "
                   "release the realm.",
     .notes = "Files that remain pending are planned again and need a new approval."},
    {.name = "wait-after-a-failed-run",
     .definition = "After an Apply has failed, show its error, wait for "
                   "`execution.failureRetryInterval`, and restart with a Resolve.",
     .notes = "The same SQL would fail again, and its correction may be under the same tag. A "
              "migration waits in `VerifyingHistory`, with the error in `Ready`. A schema first "
              "completes its proof, and waits in `Failed` if changes remain. For a schema, every "
              "unknown outcome counts as a failure. An edit of the spec ends the wait. The next "
              "plan needs its own approval, and shows the error. A migration's failed file also "
              "leaves a dirty row (block-a-half-done-history)."},
    {.name = "check-a-reading",
     .definition =
         "Validate a reading's result against its claim, and give it up if they disagree."},
    {.name = "record-a-refused-artifact",
     .part_of = "check-a-reading",
     .definition = "If the verification policy rejects the artifact, record that result and block "
                   "the resource until its next refresh.",
     .notes = "A retry would give the same result. `ArtifactVerified` becomes False with the "
              "reason `VerificationRefused`. All unspent approvals of the resource become stale "
              "first, because a new signature can bring the same plan back."},
    {.name = "record-a-protected-table",
     .migration = false,
     .part_of = "check-a-reading",
     .definition = "If a schema's Plan refuses to change a protected table, record that result, "
                   "drop the plan, and block the schema until its next refresh."},
    {.name = "report-an-occupied-plan-name",
     .part_of = "record-a-reading",
     .definition =
         "If another object has the name of a new plan or of one of its chunks, show `Failed` with "
         "that name and restart with a Resolve after `execution.failureRetryInterval`.",
     .notes = "The usual cause is an equal plan that is being deleted, and that another party's "
              "finalizer holds. The Lease is released meanwhile. A proof is settled without a "
              "plan, and the next Plan reports the name."},
    {.name = "report-a-refused-plan",
     .part_of = "record-a-reading",
     .definition =
         "If the API server rejects a write that publishes a plan, show `Failed` with its "
         "message and restart with a Resolve after `execution.failureRetryInterval`.",
     .notes = "The usual cause is a quota. A schema releases its Lease meanwhile, and settles a "
              "proof without a plan."},
    {.name = "resolve-the-source-again",
     .part_of = "check-a-reading",
     .definition =
         "If a reading ends without a usable result, drop it, show the cause, wait, and restart "
         "with a Resolve.",
     .notes = "The rule is the same for every error code, and for a Pod that never starts or never "
              "reports. The claim pins a digest, so a retry would miss a correction under the same "
              "tag. The resource shows `Failed` with the words of the executor or the kubelet, and "
              "resolves after `execution.failureRetryInterval`. For the reading of a proof, see "
              "report-a-proof-that-cannot-finish."},
    {.name = "record-a-reading",
     .definition = "Set the Job's cleanup TTL, then store the reading's result and retire its "
                   "claim in one status patch."},
    {.name = "discard-the-reading",
     .definition = "Drop the claim of a reading whose result is obsolete, and restart from the "
                   "current state."},
    {.name = "retry-the-reading",
     .definition = "If a reading's Job is lost or changed, run the reading again under a new Job "
                   "name, after a delay. Only operations known to be read-only are retried.",
     .notes = "The delay is `execution.failureRetryInterval` (default 30 seconds). Neither a watch "
              "event nor a restart shortens it."},
    {.name = "retry-over-a-taken-name",
     .part_of = "retry-the-reading",
     .definition = "Retry the reading because creating its Job returned `AlreadyExists`. A Plan "
                   "that would release its Lease first looks at that Job in a later pass, since "
                   "another manager may have created it."},
    {.name = "retry-over-a-mismatched-job",
     .part_of = "retry-the-reading",
     .definition = "Retry the reading because the Job read back after the create differs from the "
                   "Job that was sent."},
    {.name = "retry-over-a-missing-job",
     .part_of = "retry-the-reading",
     .definition = "Retry the reading because its recorded Job is gone. First wait for all of that "
                   "Job's Pods to stop."},
    {.name = "retry-over-a-replaced-job",
     .part_of = "retry-the-reading",
     .definition =
         "Retry the reading because the Job with its name does not have the recorded UID."},
    {.name = "retry-over-a-disowned-job",
     .part_of = "retry-the-reading",
     .definition =
         "Retry the reading because this resource is not the sole owner of the Job with its name."},
    {.name = "retry-a-reading-whose-job-changed",
     .part_of = "retry-the-reading",
     .definition = "Retry the reading because the Job with its name does not match the claim.",
     .notes = "Retrying a schema's Plan releases the realm, so the controller first renews the "
              "Lease every five seconds until the Job can no longer read."},
    {.name = "retry-over-two-pods",
     .part_of = "resolve-the-source-again",
     .definition = "Start again because its Job may have had more than one Pod, which makes "
                   "the result ambiguous."},
    {.name = "retry-over-a-foreign-pod",
     .part_of = "resolve-the-source-again",
     .definition = "Start again because the reading's Pod does not match the claim."},
    {.name = "record-an-unknown-outcome",
     .definition = "If the effect of an Apply cannot be established, replace its claim with a "
                   "record of an unknown outcome. Never repeat or discard the run.",
     .notes = "Exit codes, conditions and missing objects prove nothing about the database."},
    {.name = "leave-a-schema-run-to-its-proof",
     .migration = false,
     .definition = "Retire a schema's Apply with `OutcomeUnknown`. The proof then reads the "
                   "database to determine what remains to be done."},
    {.name = "leave-a-migration-run-unresolved",
     .schema = false,
     .definition = "Retire a migration's Apply with the outcome `Unknown`. Block further Applies "
                   "until a history reading or a user settles the run.",
     .notes = "If the run may still write, the Lease is left to expire, which happens after the "
              "executor ends."},
    {.name = "unknown-if-read-back-differs",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the Job read back after the create differs "
                   "from the Job that was sent. Its Pod may already be running."},
    {.name = "unknown-if-job-is-missing",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because a Job may have been created but none has the "
                   "reserved name.",
     .notes = "A crash between the mark and the create is indistinguishable from a deleted Job. "
              "give-the-create-time applies first."},
    {.name = "unknown-if-job-was-replaced",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the Job with the reserved name does not have "
                   "the recorded UID."},
    {.name = "unknown-if-job-is-not-owned",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because this resource is not the sole owner of the "
                   "Job with the reserved name.",
     .notes = "This applies even to an undispatched claim, since that Job may have run under the "
              "operation's name."},
    {.name = "unknown-if-job-changed",
     .part_of = "record-an-unknown-outcome",
     .definition =
         "Record an unknown outcome because the Job differs from the one rebuilt from the claim. "
         "Either the Job was edited or a new manager release builds it differently."},
    {.name = "unknown-if-rebuild-fails",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the Job cannot be rebuilt for comparison, "
                   "for example after its plan was deleted or replaced."},
    {.name = "unknown-if-snapshot-differs",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the claim's inputs changed and the Job does "
                   "not match the claim's stored envelope either."},
    {.name = "unknown-if-inputs-changed",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the claim's inputs changed during the run. "
                   "The result is not read."},
    {.name = "unknown-if-lease-was-lost",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the realm's Lease was lost during the run."},
    {.name = "unknown-if-executed-twice",
     .part_of = "record-an-unknown-outcome",
     .definition =
         "Record an unknown outcome because the Job may have had more than one Pod, or its "
         "executor started more than once. Each execution may have changed the database."},
    {.name = "unknown-if-pod-differs",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the Job's Pod does not match the claim."},
    {.name = "unknown-if-frame-is-missing",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the log is lost or has no valid frame, and "
                   "there is no usable termination summary."},
    {.name = "unknown-if-schema-run-failed",
     .migration = false,
     .part_of = "record-an-unknown-outcome",
     .definition =
         "Record an unknown outcome for a schema because its Job failed, or its frame reports an "
         "error or uncertainty. A failed Apply may have made some of its changes."},
    {.name = "unknown-if-report-is-missing",
     .schema = false,
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome for a migration because its frame or summary "
                   "contains no run report.",
     .exempt = "defensive; a runner without per-file results reports that it started nothing"},
    {.name = "unknown-if-database-differs",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the run reports a different database than "
                   "the claim's."},
    {.name = "unknown-if-binding-changed",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the execution binding changed during the run "
                   "and this manager cannot interpret its report."},
    {.name = "unknown-if-deleted",
     .part_of = "record-an-unknown-outcome",
     .definition = "Record an unknown outcome because the resource was deleted before the run was "
                   "accounted for. The result is not read."},
};

constexpr Named kProofRules[] = {
    {.name = "renew-for-the-proof",
     .migration = false,
     .definition = "Renew the Apply's Lease at the start of every pass during a proof, so that no "
                   "other operation changes the database before it is read."},
    {.name = "report-a-proof-that-cannot-finish",
     .migration = false,
     .definition = "If a reading of the proof fails, show the cause and what a person can do, keep "
                   "the realm, and read again after `execution.failureRetryInterval`.",
     .notes = "A new release cannot help, because the proof needs the Apply's own artifact. A "
              "person can remove the cause, name another Secret in the spec, or end the proof "
              "(accept-a-users-settlement)."},
    {.name = "prove-through-the-current-secret",
     .migration = false,
     .definition = "If a reading of the proof fails with the Apply's Secrets, let the next one use "
                   "the Secrets and timeouts that the spec names now. If that fails too, go back.",
     .notes = "The old Secret may have been renamed. Such a reading counts only if it reports the "
              "Apply's target identity; otherwise the schema is blocked with `TargetMoved`. That "
              "identity includes the host and the port, because a copy has the same data. The "
              "spec's registry credentials are used only if it still names the Apply's registry. "
              "An Apply never changes its Secret."},
    {.name = "hold-back-a-repeated-apply",
     .definition = "If an Apply has succeeded but the next reading still finds work to do, ask for "
                   "a new approval before applying that artifact again, even under `Always`.",
     .notes =
         "`status.unconfirmedApply` records the success until a reading finds nothing left, "
         "and `Ready` has the reason `ApplyHadNoEffect`. The readings go on. A new release or "
         "another database needs no approval, and an approval from before the Apply does not "
         "count. Drift between the Apply and its first reading looks the same, and also waits."},
    {.name = "watch-the-applys-pods",
     .migration = false,
     .definition = "In every pass of a proof, check whether an Apply Pod may still be running and "
                   "whether there was more than one.",
     .notes = "A reading taken while an executor runs proves nothing. The evidence is merged into "
              "the record because the Job and Pods may be deleted during the proof."},
    {.name = "wait-out-the-apply",
     .migration = false,
     .definition =
         "Do not read the database while an Apply Pod may be running, or before `observeAfter`.",
     .notes =
         "A Pod on an unreachable node can appear finished while its process runs. If the executor "
         "was not seen to terminate, `observeAfter` is the time by which it must have ended. The "
         "pass requeues at that time or in five seconds, whichever is sooner, to renew the Lease."},
    {.name = "claim-the-proof",
     .migration = false,
     .definition = "Claim the proof's next reading: first an Observe, then a Plan."},
    {.name = "accept-the-proofs-reading",
     .migration = false,
     .definition = "Record the result of the proof's Observe and require a Plan next."},
    {.name = "wait-for-the-proofs-database",
     .migration = false,
     .definition = "If the URL opens a different database than the Apply changed, block the schema "
                   "with the reason `TargetMoved` and try again at the interval.",
     .notes = "That database proves nothing about the run, and only a user can restore the URL's "
              "Secret. The reading's claim is dropped, but the realm stays locked until the "
              "original database is read (scenario schema-repointed-for-good). To free it sooner, "
              "settle the proof or delete the schema."},
    {.name = "settle-the-proof",
     .migration = false,
     .definition = "Record the result of the proof's Plan, remove the pending observation, and "
                   "release the realm, whether or not the Plan found changes.",
     .notes = "If changes did not end the proof, a partial run could never be planned again, and a "
              "protected table would hold the realm indefinitely. `status.applied` is set exactly "
              "when there are no changes and the outcome is still `ApplySucceeded`. After any "
              "other outcome, a schema in sync has the reason `ConvergedUnattributed`."},
    {.name = "end-a-proof-without-its-artifact",
     .migration = false,
     .part_of = "settle-the-proof",
     .definition = "If the Apply's artifact is no longer in the registry, end the proof without "
                   "setting `status.applied`, and restart with a Resolve.",
     .notes = "The comparison is impossible, and waiting would hold the realm until the schema is "
              "deleted. Ending the proof is safe: no executor can still run, and the next readings "
              "observe the database before planning."},
    {.name = "announce-an-abandoned-proof",
     .migration = false,
     .definition = "Before a deletion or a missing artifact ends a proof, emit the Warning Event "
                   "`ProofAbandoned` with the Apply's outcome, Job, plan and database."},
    {.name = "accept-a-users-settlement",
     .migration = false,
     .definition =
         "If the annotation `operator.ptah.run/settle-proof` names the proof's Apply, end the "
         "proof without a reading, release the realm, and restart with a Resolve.",
     .notes =
         "Use this for a proof that no reading can finish, for example because its database is "
         "gone. The value is `status.pendingObservation.applyOperationID`. The controller still "
         "waits for the Apply. It does not set `status.applied`."},
    {.name = "drop-a-settled-proofs-reading",
     .migration = false,
     .definition =
         "Discard a proof's reading instead of creating its Job if a user has settled the proof.",
     .notes = "A reading that cannot be dispatched would otherwise keep its claim. A Job that "
              "already exists is followed to its end, and may still finish the proof."},
    {.name = "end-a-proof-no-other-way",
     .migration = false,
     .definition = "Remove a pending observation only when the proof is settled by its Plan or by "
                   "a user, its artifact is gone, or the schema is deleted.",
     .notes = "A spec edit, suspension, restart, rotation or policy change does not end a proof, "
              "because the database may be partially changed. Only the manager can write status.",
     .exempt = "prohibition checked by claim-or-record"},
};

constexpr Named kHistoryRules[] = {
    {.name = "read-history-without-the-realm",
     .schema = false,
     .definition =
         "Read the history without acquiring the realm's Lease, both before and after an Apply.",
     .notes = "Another resource may change the database meanwhile, so the reading can be stale. "
              "That is safe because every Apply acquires the Lease and rechecks the history under "
              "the database's own lock."},
    {.name = "classify-the-history",
     .schema = false,
     .definition =
         "Derive the migration's phase from its history. The first matching condition applies.",
     .notes = "The conditions are its sub-rules, in order. Without one, the migration is `InSync` "
              "or, if files are pending, `Planning`. Only `InSync` settles an unresolved run. "
              "The condition `Blocked` keeps a finding through each refresh, until a History no "
              "longer has it."},
    {.name = "block-a-half-done-history",
     .schema = false,
     .part_of = "classify-the-history",
     .definition =
         "Block the migration if the history shows a file that was started but not finished.",
     .notes = "The executor commits a dirty row before each file, so a rejected statement or a "
              "kill leaves that row even if the file was rolled back. The row does not show which "
              "statements took effect, so a user must check the data and repair the history."},
    {.name = "block-a-modified-file",
     .schema = false,
     .part_of = "classify-the-history",
     .definition = "Block the migration if an applied file has changed in the artifact, which then "
                   "no longer describes the database."},
    {.name = "block-a-file-out-of-order",
     .schema = false,
     .part_of = "classify-the-history",
     .definition = "Block the migration if a pending file has a lower version than the database. "
                   "The file would run against a state that it was not written for."},
    {.name = "keep-the-run-unresolved",
     .schema = false,
     .part_of = "classify-the-history",
     .definition = "Keep a run unresolved, and the migration blocked, unless the reading shows "
                   "nothing pending in the database that the run's record names, and the executor "
                   "can no longer write.",
     .notes = "No reading can show whether part of a pending file took effect. A record that names "
              "no database can be settled only by an acknowledgment."},
    {.name = "block-a-history-that-is-ahead",
     .schema = false,
     .part_of = "classify-the-history",
     .definition =
         "Block the migration if the artifact lacks a file that the history lists as applied.",
     .notes = "The file may be the last one or any other. If it was renumbered, it is also pending "
              "under its new version, and would run again."},
    {.name = "record-the-history",
     .schema = false,
     .definition = "Store the history and the resulting phase, and retire the claim, in one status "
                   "patch. Then publish a plan if files are pending.",
     .notes =
         "The history must be stored first, because the webhook derives the plan from status."},
    {.name = "read-again-at-the-interval",
     .schema = false,
     .definition = "After a reading that produces no plan, read again when `spec.interval` has "
                   "elapsed (default ten minutes).",
     .notes = "The refresh starts with a Resolve, so it detects a moved tag. Blocked migrations "
              "are refreshed too, which detects a repaired database and can settle an unresolved "
              "run (unresolved-run-is-read-again)."},
};

constexpr Named kUnresolvedRules[] = {
    {.name = "write-the-unresolved-record",
     .schema = false,
     .definition = "Store a migration run that ended `Partial` or `Unknown` as "
                   "`status.unresolvedRun`, in the write that retires its claim."},
    {.name = "wait-for-an-unresolved-runs-executor",
     .schema = false,
     .definition = "While the executor of an unresolved run may still write, neither settle the "
                   "run nor remove the finalizer.",
     .notes = "The record and its copy store the run's deadline as `mayWriteUntil`. The wait ends "
              "then, or earlier if the Job has finished and each of its executors was seen to "
              "terminate. Without the finalizer, a deletion would let garbage collection kill the "
              "executor in the middle of a file (operator-stops-no-executor). A deletion or an "
              "acknowledgment that waits polls every five seconds. A history reading leaves the "
              "run unresolved until the next one."},
    {.name = "block-while-unresolved",
     .schema = false,
     .definition = "Claim no Apply while a migration has an unresolved run. Continue the readings, "
                   "which may settle it.",
     .notes =
         "Otherwise the pending files would be planned and run again (unresolved-run-blocks). "
         "Normally there is no plan to claim, but a record can be restored while a claim "
         "exists. An undispatched Apply is then dropped and releases its realm, and the "
         "migration is `Blocked` until the next refresh. The condition `Blocked` stays True in "
         "every phase until the run is settled."},
    {.name = "copy-the-unresolved-record",
     .schema = false,
     .part_of = "write-the-unresolved-record",
     .definition = "Before storing `status.unresolvedRun`, write the same record as JSON to the "
                   "migration's `operator.ptah.run/unresolved-run` annotation."},
    {.name = "announce-a-replaced-run",
     .schema = false,
     .part_of = "copy-the-unresolved-record",
     .definition = "Before overwriting an unresolved run with another, emit the Warning Event "
                   "`UnresolvedRunLost` with the old run's outcome, Job, plan and database.",
     .notes =
         "This happens only if a backup restores an old copy during an Apply (loss-is-announced)."},
    {.name = "hold-copy-and-record-together",
     .schema = false,
     .definition = "At the start of a pass, compare `status.unresolvedRun` with its copy in the "
                   "annotation, and repair whichever is missing or wrong."},
    {.name = "rewrite-the-copy",
     .schema = false,
     .part_of = "hold-copy-and-record-together",
     .definition = "If the copy of an unresolved run is missing, different or unreadable, rewrite "
                   "it from status, even during a deletion."},
    {.name = "finish-removing-the-copy",
     .schema = false,
     .part_of = "hold-copy-and-record-together",
     .definition = "Remove a copy of the run that `status.resolvedRun` names. That run is settled, "
                   "and only the removal was interrupted.",
     .notes = "`resolvedRun` distinguishes a leftover copy from a restored one. It holds only the "
              "latest settled run, so a restored copy of an earlier run must be settled again."},
    {.name = "leave-the-live-claims-copy",
     .schema = false,
     .part_of = "hold-copy-and-record-together",
     .definition = "Keep a copy that names the active claim. The manager crashed between writing "
                   "the copy and storing the record."},
    {.name = "restore-the-record",
     .schema = false,
     .part_of = "hold-copy-and-record-together",
     .definition =
         "If status has no unresolved run and the copy names neither the active claim nor the last "
         "settled run, restore the record from the copy and block the migration."},
    {.name = "block-on-an-unreadable-copy",
     .schema = false,
     .part_of = "hold-copy-and-record-together",
     .definition = "If status has no unresolved run and the copy cannot be parsed, block the "
                   "migration. Leave the annotation unchanged and claim nothing.",
     .notes =
         "The copy may describe an unresolved run, so parsing is strict (copied-record-is-exact). "
         "The controller writes `Blocked` with the reason `ApplyOutcomeUnknown` once, and rechecks "
         "at the interval. It still watches and accounts for an Apply that may have dispatched, "
         "whose record would otherwise be lost. A dispatched reading ends too, but leads to no "
         "plan. Other claims wait. To recover, run the newer "
         "manager that wrote the copy, repair the annotation, or remove it and accept losing the "
         "record. An acknowledgment does not work, because it must name a run in status."},
    {.name = "remove-the-copy",
     .schema = false,
     .definition =
         "Remove the copy after the status write that settles its run. If an active claim with a "
         "copy turns out to have a known outcome, remove the copy before retiring the claim.",
     .notes = "The second case arises when the manager crashes after writing the copy and a later "
              "pass finds the Job and reads its result. If the claim were retired first, another "
              "crash would leave a copy that names neither a claim nor a settled run, and it would "
              "be wrongly restored. An unreadable copy is not removed."},
    {.name = "process-acknowledgments",
     .schema = false,
     .definition = "A user settles an unresolved run by creating a "
                   "`PtahMigrationRunAcknowledgment` that names its operation. The next pass "
                   "without a claim processes it, unless the migration is suspended or the run's "
                   "executor may still write.",
     .notes = "An acknowledgment does not describe the database, so Resolve, Verify and History "
              "run again before any planning. A file that is still partially applied blocks the "
              "migration again."},
};

constexpr Named kReleaseRules[] = {
    {.name = "retire-claims-in-one-place",
     .definition = "Each family retires claims through one function, which removes the claim from "
                   "status and decides whether to release its realm."},
    {.name = "release-after-the-proof",
     .migration = false,
     .definition = "A schema holds its realm from the Apply until the proof ends. Only the write "
                   "that ends the proof stages the release.",
     .notes = "This prevents another resource's change from being attributed to the Apply "
              "(realm-held-through-the-proof). The release names the Apply's operation ID and the "
              "epoch in `status.pendingObservation`."},
    {.name = "release-after-the-run",
     .schema = false,
     .definition = "A migration stages its release in the write that records the Apply's outcome. "
                   "If the run may still write, it lets the Lease expire instead.",
     .notes = "A run that cannot write never becomes able to, so the staged release stays safe. An "
              "unreleased Lease outlasts the executor, even on an unreachable node."},
    {.name = "stage-the-release-with-the-claim",
     .definition = "Record the pending release in the same patch that removes the claim, so that a "
                   "crash cannot lose it.",
     .notes = "A claim that still has its placeholder epoch stages a release that frees nothing."},
    {.name = "write-before-releasing",
     .definition = "Never release the Lease before the status patch that stages the release.",
     .notes = "Otherwise a crash in between would leave an active claim on a realm that another "
              "resource can acquire (release-only-when-owed).",
     .exempt = "prohibition checked by release-only-when-owed"},
    {.name = "account-before-cleanup",
     .definition = "If a migration cannot stage a release, record the run's outcome anyway and let "
                   "the Lease expire. The outcome matters more than a prompt release.",
     .notes = "Staging fails only if another release is pending. A migration then emits the Event "
              "`RealmReleaseNotStaged`, whereas a schema fails the pass without writing. This is "
              "defensive: release-what-is-owed-first runs earlier.",
     .exempt = "needs an incomplete Lease binding, which no pass writes"},
    {.name = "release-the-realm",
     .definition = "Clear the Lease's holder, then remove the pending release from status. Do this "
                   "immediately after staging, or else at the start of the next pass.",
     .notes =
         "A retired operation frees its Lease under any epoch, because a pass can stop between "
         "taking the Lease and recording the epoch. A Plan that is retried keeps its ID, so it "
         "frees only the epoch that the release names."},
    {.name = "fence-the-lease",
     .definition = "A release that finds the Lease free or missing writes a new epoch to it.",
     .notes =
         "A deposed manager may be about to take the Lease for the claim. Every manager reads "
         "the resource again between reading a free Lease and taking it, so it either sees "
         "that the claim is retired, or its write conflicts with this one. A takeover frees "
         "the lapsed Lease first, for the same reason. A repeated release also writes, because it "
         "cannot tell its own earlier write from that of a user who emptied the Lease."},
    {.name = "report-a-lease-left-to-expire",
     .definition = "Before the last record of a Lease is removed without a release, emit the "
                   "Warning Event `LeaseLeftToExpire`.",
     .notes = "This happens if a migration's run may still write, and if a claim has an unknown "
              "type.",
     .exempt =
         "a goal of migration-unknown-job-stays; a schema needs an unknown claim with a Lease "
         "epoch, which its what-if script tests"},
    {.name = "report-a-job-left-behind",
     .definition = "Before status stops naming a Job that may exist and got no cleanup TTL, emit "
                   "the Warning Event `JobLeftBehind`.",
     .notes = "The Job is still running or was changed, so the webhook would refuse its TTL. It "
              "stays until a user deletes it or its owner. The pass does not read the Job for "
              "this, because a delayed create can still store one. The Event may therefore name a "
              "Job that does not exist."},
};

constexpr Named kRotationRules[] = {
    {.name = "notice-a-new-binding",
     .definition = "At the start of a pass, compare the stored execution binding with the "
                   "manager's components. If they differ, give the resource a new epoch.",
     .notes = "A malformed epoch also causes a rotation, as does a schema's claim or plan from "
              "another epoch. Each epoch is random, so a rollback does not revive earlier work."},
    {.name = "finish-a-run-before-the-upgrade",
     .definition = "If an Apply is running and this manager can interpret its report, let it "
                   "finish under its original binding. Rotate afterward.",
     .notes =
         "This requires the same runner protocol and controller state versions, so only the Ptah "
         "version and executor image may differ. The manager rebuilds the Job from the stored "
         "binding and accounts for the run as usual. The next pass rotates, and any proof uses the "
         "new binding. This deliberately differs from the operator's mutation lifecycle page, "
         "where a dispatched Apply always \"becomes an unresolved run first\". That would make a "
         "user investigate a run with a readable report. The epoch only needs to protect later "
         "work (scenarios schema-upgraded-meanwhile and migration-upgraded-meanwhile)."},
    {.name = "record-the-first-binding",
     .migration = false,
     .definition = "Give a new schema its first execution binding. There is nothing to retire."},
    {.name = "finish-one-rotation-first",
     .migration = false,
     .definition = "Start no rotation while a schema has a retirement record, so that the record "
                   "always describes exactly one epoch.",
     .notes = "A further change, including a rollback, waits and gets its own epoch. The wait is "
              "bounded: for a reading by its Job's deadline and grace period, and for an Apply by "
              "the time that the proof would wait anyway. A deleted schema starts no rotation. It "
              "handles a retired reading like any other claim, and a retired Apply's Job while "
              "waiting to abandon the proof."},
    {.name = "rebind-the-schema",
     .migration = false,
     .definition = "Install the schema's new epoch, remove its plan from status, and write the "
                   "retirement record, all in one atomic patch."},
    {.name = "keep-a-run-through-a-rotation",
     .migration = false,
     .definition = "Never drop an Apply that may have been dispatched during a rotation, because "
                   "its changes cannot be undone."},
    {.name = "record-the-run-and-rotate",
     .migration = false,
     .definition = "In one patch, replace a schema's dispatched Apply with a pending observation "
                   "and install the new epoch."},
    {.name = "sweep-the-retired-plan",
     .migration = false,
     .definition = "After a rotation, mark every approval of the retired plan stale, then remove "
                   "the plan from the retirement record. Do this before handling the Job."},
    {.name = "finish-the-retired-job",
     .migration = false,
     .definition = "Track a Job from before a rotation until it can no longer access the database. "
                   "Ignore its result.",
     .notes = "The realm must stay locked while its Pods can run, even if an Apply's Job is stored "
              "late. A retired reading is tracked through its claim, and a retired Apply through "
              "its proof."},
    {.name = "drop-a-stray-retirement",
     .migration = false,
     .part_of = "finish-the-retired-job",
     .definition = "Remove a retirement record whose Job belongs to neither a claim nor a proof. "
                   "Nothing else would clear it, and the schema would wait forever."},
    {.name = "find-the-retired-reading",
     .migration = false,
     .part_of = "finish-the-retired-job",
     .definition = "If a reading from before a rotation has a Job but no recorded UID, store the "
                   "UID in the claim and the retirement record in one patch."},
    {.name = "wait-for-the-retired-reading",
     .migration = false,
     .part_of = "finish-the-retired-job",
     .definition = "While the Job of a reading from before a rotation has not stopped, hold its "
                   "realm and poll every five seconds.",
     .notes = "Its Pod could otherwise read while another claimant writes. The controller waits "
              "for any Job that the record may refer to, even a mismatched or disowned one, and "
              "for the Pods of a deleted Job."},
    {.name = "clean-up-the-retired-reading",
     .migration = false,
     .part_of = "finish-the-retired-job",
     .definition = "When the Job of a reading from before a rotation has stopped, set its cleanup "
                   "TTL before dropping the claim."},
    {.name = "clear-the-retired-reading",
     .migration = false,
     .part_of = "finish-the-retired-job",
     .definition = "Once a reading from before a rotation has stopped, drop its claim, stage its "
                   "release, and remove its Job from the retirement record, in one patch."},
    {.name = "prove-during-a-retirement",
     .migration = false,
     .definition = "If the retirement record contains only an Apply's Job, continue to that "
                   "Apply's proof, which tracks the Job.",
     .notes = "Other retirement steps end the pass, but the proof must keep renewing the Lease. It "
              "watches the Pods even during suspension or deletion, and claims no reading while "
              "the record names the Job."},
    {.name = "find-the-retired-apply",
     .migration = false,
     .part_of = "finish-the-retired-job",
     .definition = "If an Apply from before a rotation has no recorded Job UID, look for its Job "
                   "by name until `observeAfter`."},
    {.name = "clear-the-retired-apply",
     .migration = false,
     .part_of = "finish-the-retired-job",
     .definition = "Wait for the Job and Pods of an Apply from before a rotation to stop. Then set "
                   "the cleanup TTL and remove the Job from the retirement record."},
    {.name = "sweep-after-the-proof",
     .migration = false,
     .definition = "When a proof ends and its plan belongs to a retired epoch, mark that plan's "
                   "approvals stale again.",
     .notes = "An approval admitted just before the rotation may have been stored after the first "
              "sweep. It authorizes nothing but should not look valid. This sweep needs no record: "
              "it precedes proof-settled, so it is repeated after a crash."},
    {.name = "rebind-the-migration",
     .schema = false,
     .definition = "Install the migration's new epoch and drop its plan and claim in one patch. "
                   "Nothing remains to clean up."},
};

constexpr Named kDeletionRules[] = {
    {.name = "delete-a-schema",
     .migration = false,
     .definition =
         "When a schema is being deleted, retire its claim, abandon its proof, and then remove its "
         "finalizer. The schema remains while an executor may still change the database."},
    {.name = "delete-after-a-lost-lease",
     .migration = false,
     .part_of = "delete-a-schema",
     .definition = "If a deleted schema's claim lost its Lease, handle the loss first, as for any "
                   "other schema."},
    {.name = "delete-without-the-job",
     .migration = false,
     .part_of = "delete-a-schema",
     .definition = "Record an unknown outcome if a deleted schema's Apply may have been dispatched "
                   "and its Job is missing, replaced or owned by another object."},
    {.name = "wait-for-a-deleted-schemas-job",
     .migration = false,
     .part_of = "delete-a-schema",
     .definition = "While a deleted schema's claim holds the realm and its Job is running, renew "
                   "the Lease and poll every five seconds."},
    {.name = "record-a-deleted-schemas-run",
     .migration = false,
     .part_of = "delete-a-schema",
     .definition = "When the Job of a deleted schema's Apply finishes, record an unknown outcome "
                   "and retire the claim. The result is no longer needed and is not read.",
     .notes = "The record stores the Pod evidence, and the Job gets no cleanup TTL. Writing a "
              "record even during deletion lets one rule, abandon-the-proof, decide when the "
              "executor has ended and the realm can be released."},
    {.name = "drop-a-deleted-schemas-claim",
     .migration = false,
     .part_of = "delete-a-schema",
     .definition =
         "Drop a deleted schema's claim if it dispatched no Apply, and release its realm."},
    {.name = "abandon-the-proof",
     .migration = false,
     .part_of = "delete-a-schema",
     .definition = "Abandon a deleted schema's proof once no executor of its Apply can run. The "
                   "database is not read, so the Apply's effect stays unknown."},
    {.name = "finish-deleting-a-schema",
     .migration = false,
     .part_of = "delete-a-schema",
     .definition = "Remove the finalizer from a deleted schema that has no claim, proof or pending "
                   "release. Kubernetes then deletes the schema, its Jobs and its plans."},
    {.name = "delete-a-migration",
     .schema = false,
     .definition = "When a migration is being deleted, wait until its Apply can no longer write, "
                   "report any unresolved run, and then remove its finalizer."},
    {.name = "end-a-deleted-migrations-claim",
     .schema = false,
     .part_of = "delete-a-migration",
     .definition = "Retire a deleted migration's claim: a reading immediately, and an Apply once "
                   "it can no longer write."},
    {.name = "wait-for-a-deleted-migrations-run",
     .schema = false,
     .part_of = "end-a-deleted-migrations-claim",
     .definition = "While a deleted migration's run may still write, renew the Lease and poll "
                   "every five seconds.",
     .notes = "The controller waits even if renewal fails, because losing the Lease does not stop "
              "an executor. The wait is unbounded while a Pod is neither `Succeeded` nor `Failed`. "
              "If its node is permanently gone, a user must force-delete the Pod. The run's "
              "deadline then applies (recovery-ends)."},
    {.name = "record-a-deleted-migrations-run",
     .schema = false,
     .part_of = "end-a-deleted-migrations-claim",
     .definition = "Once a deleted migration's run can no longer write, record it as unresolved "
                   "and release the realm. Do not read its result."},
    {.name = "drop-a-deleted-migrations-claim",
     .schema = false,
     .part_of = "end-a-deleted-migrations-claim",
     .definition = "Drop a deleted migration's Apply if it was never dispatched and no Job has its "
                   "name. Release the realm.",
     .notes = "Once the claim is gone, the webhook rejects a late create under that name."},
    {.name = "announce-the-loss",
     .schema = false,
     .part_of = "delete-a-migration",
     .definition = "Before a migration with an unresolved run is deleted, emit the Warning Event "
                   "`UnresolvedRunLost` with the run's outcome, Job, plan and database.",
     .notes =
         "The Event is the only remaining trace, and lasts for the cluster's Event retention. If "
         "status was lost, the details come from the copy. An unreadable copy is reported as an "
         "unidentified run. The copy of a settled run is not reported. An unresolved run keeps the "
         "finalizer, so that a pass sees the deletion. Once the executor cannot write, that pass "
         "emits the Event and removes the finalizer. A crash in between repeats the Event "
         "(loss-is-announced)."},
    {.name = "finish-deleting-a-migration",
     .schema = false,
     .part_of = "delete-a-migration",
     .definition =
         "Remove the finalizer from a deleted migration that has no claim and no pending release."},
    {.name = "suspend-a-schema",
     .migration = false,
     .definition = "When a schema is suspended, drop an undispatched claim, or a running reading "
                   "that holds no Lease. Release the realm that the claim held.",
     .notes = "A running Plan keeps its Lease until its Pods stop, and its result is discarded."},
    {.name = "suspend-a-migration",
     .schema = false,
     .definition = "When a migration is suspended, drop an undispatched claim or a running "
                   "reading. Release the realm that the claim held."},
    {.name = "keep-a-suspended-run",
     .definition = "When a resource is suspended, keep an Apply that may have been dispatched. "
                   "Renew its Lease and watch its Job until it finishes.",
     .notes = "Dropping the claim would lose track of the run and let another resource use the "
              "database concurrently (suspension-keeps-the-run)."},
    {.name = "leave-a-suspended-run-unread",
     .definition = "If an Apply's Job finishes after the resource was suspended, record an unknown "
                   "outcome without reading the result.",
     .notes = "Suspension changes the generation, which is one of the claim's inputs. Resuming "
              "before the Job finishes does not help, because that is another edit. The outcome is "
              "settled as usual after resumption."},
    {.name = "leave-an-edited-run-unread",
     .definition = "If the spec is edited during an Apply, record an unknown outcome without "
                   "reading the result."},
    {.name = "leave-the-census-when-suspended",
     .definition = "Exclude a suspended resource from the census of its realm, so that it causes "
                   "no conflict.",
     .notes = "If it still has a running Apply or a pending proof, the Lease alone excludes other "
              "resources."},
};

constexpr Named kRealmsRules[] = {
    {.name = "take-the-census-late",
     .definition = "Take the census immediately before a new claim, after all outstanding "
                   "obligations. Never block an existing claim on it.",
     .notes = "Started work must be accounted for, so a claim written before a conflict or a "
              "withdrawn grant is still dispatched, protected by the Lease. The census writes "
              "nothing. A failed cache read fails the pass."},
    {.name = "count-the-claimants",
     .definition =
         "Check that the resource is admitted to its realm, and count the admitted resources that "
         "claim it. A resource that is not admitted is refused and is not counted.",
     .notes =
         "A coordination key admits every resource in its namespace. A `PtahRealm` must "
         "exist, list the namespace and have the same engine; otherwise the reason is "
         "`RealmNotAuthorized` (no-grant-no-job). If refused resources counted, any namespace "
         "could block a database by naming it (unadmitted-causes-no-conflict). The count covers "
         "both families and includes the current resource, as read directly. It excludes "
         "suspended resources and those being deleted."},
    {.name = "take-the-census-from-the-cache",
     .definition = "Read the other resources and the `PtahRealm` from the manager's cache. The "
                   "census may therefore be stale.",
     .notes = "Two resources created together can both write a claim, and a claim can be written "
              "just after its grant is withdrawn. This is safe because the Lease still serializes "
              "them (one-executor-per-realm). They are refused once the cache catches up."},
    {.name = "refuse-a-contested-realm",
     .definition = "If several resources claim a realm, refuse all of them with the reason "
                   "`RealmConflict` unless all agree to share it.",
     .notes = "Every claimant must set `sharedRealm: true`, and a `PtahRealm` must also have "
              "`sharing: Shared`. Refusing only the newest would let the oldest keep changing the "
              "database with no warning to its owner."},
    {.name = "show-the-realms-refusal",
     .definition = "Set a refused resource to `Blocked` with the reason, and recheck within a "
                   "minute. Write an unchanged refusal only once."},
    {.name = "follow-a-grant",
     .definition = "When a realm refusal no longer applies, resume at the stored recheck time. "
                   "Enforce a withdrawn grant immediately."},
};

constexpr Named kExecutorRules[] = {
    {.name = "configure-executor-limits",
     .definition =
         "Pass the operation, its identity and its deadlines to the executor as environment "
         "variables. An Apply's executor starts no child process if any of them is missing.",
     .notes = "Without deadlines an executor could outlive its Lease, and without an ID its report "
              "could not be attributed. A runner that does not support the protocol also starts no "
              "child. In either case it reports an error and that no child started. "
              "`lifecycle/api/runner_contract.h` lists the variables."},
    {.name = "start-nothing-late",
     .definition = "Start no SQL at or after `PTAH_DISPATCH_NOT_AFTER`. The "
                   "executor checks its node's clock when it starts, and again once it holds the "
                   "database lock.",
     .notes = "Scheduling or an image pull can delay a Pod until its claim is retired and the "
              "realm has another holder. The deadline also neutralizes a create request that the "
              "API server stores late. retire-a-late-apply makes both cases rare. The approval is "
              "spent by then, so the status says to approve again or to lengthen the window."},
    {.name = "hold-the-database-lock",
     .definition = "Take the database lock before looking at the database, and hold it in the "
                   "session that sends the SQL. A run that cannot get it starts nothing.",
     .notes = "A statement can outlive its killed Pod and commit later. Its session keeps the lock "
              "until then, so no reading misses it and no Apply runs beside it. Both families use "
              "one lock. A run waits for `policy.lockTimeout`, and then reports `DatabaseLocked`. "
              "It refuses a replica, and a pooler unless `target.proxyKeepsSessions` is set."},
    {.name = "expect-the-approved-sequence",
     .definition =
         "Run exactly what was approved, or nothing. If a migration's history changed "
         "after approval, the executor reports a failed run with nothing applied. A schema's "
         "executor refuses a plan whose fingerprint is not that of the database.",
     .notes = "A migration runs `ptah migrations up --expect-sequence`. Ptah takes its migration "
              "lock in the database and compares the pending files with the approved sequence. A "
              "different sequence, a partially applied file or a held lock fails the run, and no "
              "pending files mean that it is up to date. The Lease, not this lock, keeps claims "
              "apart. To verify that, the simulated lock only excludes Pods of the same Job. A "
              "schema runs the mounted plan only if it has the expected digest."},
    {.name = "end-the-run-in-time",
     .definition = "Signal the child to stop at `PTAH_EXECUTION_NOT_AFTER`, and kill it after two "
                   "thirds of the grace period (20 seconds). The executor uses its node's clock, "
                   "even if the node is unreachable.",
     .notes = "A killed child is reported as an unknown outcome. A simulated child may ignore the "
              "signal and send SQL until it is killed. A child that gets no response to a "
              "statement must also report an unknown outcome."},
    {.name = "leave-time-for-the-frame",
     .definition = "When the kubelet stops the Pod, signal the child and kill it after two thirds "
                   "of the grace period. Use the last third to write the report.",
     .notes = "This covers eviction, Job deletion and the Job's deadline. A migration stopped "
              "between two files can then report what it applied instead of ending as unknown. A "
              "Pod killed without a grace period leaves no report."},
    {.name = "name-the-opened-database",
     .definition = "Every report names the operation, the claim ID and the database that the "
                   "executor actually opened, if any.",
     .notes =
         "An edited Secret or a DNS change can point the URL at a different database than the "
         "plan's. An Apply then starts nothing, and reports `WrongDatabase`. The controller also "
         "compares the reported identity and coordination digest with the claim. The report "
         "is the frame in the container log. A migration's Apply then writes a termination summary "
         "as a fallback. A container killed between the two leaves only the frame."},
};

constexpr RuleTopic kRuleTopics[] = {
    {"Passes", kPassesRules},
    {"Claims", kClaimsRules},
    {"Dispatch", kDispatchRules},
    {"Outcomes", kOutcomesRules},
    {"Proof", kProofRules},
    {"History", kHistoryRules},
    {"Unresolved runs", kUnresolvedRules},
    {"Release", kReleaseRules},
    {"Rotation", kRotationRules},
    {"Deletion and suspension", kDeletionRules},
    {"Realms", kRealmsRules},
    {"Executor", kExecutorRules},
};

}  // namespace

std::span<const RuleTopic> RuleTopics() { return kRuleTopics; }

const std::vector<Named>& Rules() {
  static const std::vector<Named>& rules = *[] {
    auto* all = new std::vector<Named>;
    for (const RuleTopic& topic : kRuleTopics) {
      all->insert(all->end(), topic.rules.begin(), topic.rules.end());
    }
    return all;
  }();
  return rules;
}

const std::vector<Named>& Writes() {
  static const std::vector<Named>& writes = *[] {
    auto* all = new std::vector<Named>;
    for (const Write write : AllWrites()) {
      const WriteInfo& info = InfoOf(write);
      all->push_back({.name = info.name,
                      .schema = info.schema,
                      .migration = info.migration,
                      .definition = info.definition});
    }
    return all;
  }();
  return writes;
}

const Named* FindIn(const std::vector<Named>& all, absl::string_view name) {
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const Named& one) { return one.name == name; });
  return found == all.end() ? nullptr : &*found;
}

bool IsPartOf(absl::string_view name, absl::string_view rule) {
  const Named* part = FindIn(Rules(), name);
  if (part == nullptr || part->part_of.empty()) return false;
  return part->part_of == rule || IsPartOf(part->part_of, rule);
}

}  // namespace model
