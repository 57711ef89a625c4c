// What an operation Pod is told, by the names of its environment: the contract between the builder
// of Jobs and the runner inside them.
//
// The Pod sees its template, its mounts and its database, and nothing of the API
// (docs/lifecycle/executor.md). A mutating Pod refuses to start anything when one of the names it
// needs is missing (configure-executor-limits).

#ifndef LIFECYCLE_API_RUNNER_CONTRACT_H_
#define LIFECYCLE_API_RUNNER_CONTRACT_H_

namespace lifecycle::api {

inline constexpr char kExecutorContainer[] = "ptah";

inline constexpr char kEnvOperation[] =
    "PTAH_OPERATION";  // The runner operation of docs/lifecycle/tables.md#operations.
inline constexpr char kEnvOperationId[] = "PTAH_OPERATION_ID";
inline constexpr char kEnvProtocolVersion[] = "PTAH_PROTOCOL_VERSION";
inline constexpr char kEnvCoordinationDigest[] = "PTAH_COORDINATION_DIGEST";
// Instants, carried in EnvVar.time_ms; mutating operations only (start-nothing-late,
// end-the-run-in-time).
inline constexpr char kEnvDispatchNotAfter[] = "PTAH_DISPATCH_NOT_AFTER";
inline constexpr char kEnvExecutionNotAfter[] = "PTAH_EXECUTION_NOT_AFTER";
// Whole seconds.
inline constexpr char kEnvTerminationGrace[] = "PTAH_TERMINATION_GRACE_SECONDS";
// Migration Apply: the approved sequence, "version:checksum" joined by commas
// (expect-the-approved-sequence).
inline constexpr char kEnvExpectSequence[] = "PTAH_EXPECT_SEQUENCE";
// Artifact and policy the operation works from.
inline constexpr char kEnvArtifactReference[] = "PTAH_ARTIFACT_REFERENCE";
inline constexpr char kEnvArtifactDigest[] = "PTAH_ARTIFACT_DIGEST";
inline constexpr char kEnvPolicyDigest[] = "PTAH_VERIFICATION_POLICY_DIGEST";
// How the artifact is fetched: what a Secret holds of a name and password or a token, or else the
// document that Docker keeps them in; and "true" where the registry speaks plain HTTP.
inline constexpr char kEnvRegistryUsername[] = "PTAH_REGISTRY_USERNAME";
inline constexpr char kEnvRegistryPassword[] = "PTAH_REGISTRY_PASSWORD";
inline constexpr char kEnvRegistryToken[] = "PTAH_REGISTRY_TOKEN";
inline constexpr char kEnvRegistryDockerConfig[] = "PTAH_REGISTRY_DOCKER_CONFIG";
inline constexpr char kEnvPlainHttp[] = "PTAH_PLAIN_HTTP";
// The engine of the database.
inline constexpr char kEnvEngine[] = "PTAH_ENGINE";
// How a database is worked on, where the resource says so: whole seconds, and a mode's name.
inline constexpr char kEnvConnectTimeout[] = "PTAH_CONNECT_TIMEOUT_SECONDS";
inline constexpr char kEnvLockTimeout[] = "PTAH_LOCK_TIMEOUT_SECONDS";
inline constexpr char kEnvTransactionMode[] = "PTAH_TRANSACTION_MODE";
// Schema readings: what is not the resource's to look at, one pattern a line, and from which
// severity on a difference is drift.
inline constexpr char kEnvExclude[] = "PTAH_EXCLUDE";
inline constexpr char kEnvDriftSeverity[] = "PTAH_DRIFT_SEVERITY";
// Schema Plan: the tables that no plan may change, one a line.
inline constexpr char kEnvProtectedTables[] = "PTAH_PROTECTED_TABLES";
// Schema Apply: the plan's content digest. Its bytes (plan_content.h) are mounted, one ConfigMap a
// chunk, in the volume of this name.
inline constexpr char kEnvPlanContentDigest[] = "PTAH_PLAN_CONTENT_DIGEST";
inline constexpr char kPlanVolume[] = "plan";

// Codes of a frame's error by which an operation says that it worked and that its answer is no
// (check-a-reading). Conditions give them as their reasons.
namespace error_code {
inline constexpr char kVerificationRefused[] = "VerificationRefused";
inline constexpr char kProtectedTable[] = "ProtectedTable";
// The registry has no artifact of the digest that the operation is bound to.
inline constexpr char kArtifactNotFound[] = "ArtifactNotFound";
}  // namespace error_code

// The executor asks its child to stop at the deadline and kills it after this share of the grace
// (end-the-run-in-time, leave-time-for-the-frame): two thirds.
inline constexpr int kStopShareNumerator = 2;
inline constexpr int kStopShareDenominator = 3;

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_RUNNER_CONTRACT_H_
