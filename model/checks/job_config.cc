// Checks job-matches-its-spec: a Job's environment carries the registry and database settings of
// its resource. Expected values are derived here, independently of the Job builder.
//
// See: lifecycle/api/operation.proto, lifecycle/api/migration.proto.

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "model/checks/queries.h"
#include "sim/kube/expansion.h"
#include "sim/state/actor.h"

namespace model {
namespace {

namespace api = lifecycle::api;

using EnvValues = std::map<std::string, std::string>;

std::string SecondsText(int64_t seconds) { return seconds == 0 ? "" : absl::StrCat(seconds); }

std::string SecretText(const api::SecretKeySelector& selector) {
  return absl::StrCat(selector.name(), "/", selector.key());
}

bool WorksOnDatabase(const std::string& type) {
  return type != api::operation::kResolve && type != api::operation::kVerify;
}

EnvValues ExpectedOfArtifact(const api::ArtifactSpec& artifact) {
  const api::RegistryAuthSource& source = artifact.registry_auth_from();
  const bool is_file = source.mode() == api::registry_auth::kDockerConfigJson;
  const auto key = [&](bool applies, const std::string& named, absl::string_view usual) {
    if (source.name().empty() || !applies) return std::string();
    return absl::StrCat(source.name(), "/", named.empty() ? usual : named);
  };
  return {{api::kEnvRegistryUsername, key(!is_file, source.username_key(), "username")},
          {api::kEnvRegistryPassword, key(!is_file, source.password_key(), "password")},
          {api::kEnvRegistryToken, key(!is_file, source.token_key(), "token")},
          {api::kEnvRegistryDockerConfig,
           key(is_file, source.docker_config_json_key(), ".dockerconfigjson")},
          {api::kEnvPlainHttp, artifact.transport().plain_http() ? "true" : ""}};
}

// An empty value means that the variable must be unset or empty.
EnvValues ExpectedOfDatabase(const api::PtahSchema& schema, const std::string& type) {
  const api::SchemaPolicy& policy = schema.spec().policy();
  const bool applies = type == api::operation::kApply;
  const bool plans = type == api::operation::kPlan;
  return {
      {api::kEnvExclude, absl::StrJoin(policy.exclude(), "\n")},
      {api::kEnvDriftSeverity, policy.drift_severity()},
      {api::kEnvLockTimeout, SecondsText(policy.lock_timeout_seconds())},
      {api::kEnvConnectTimeout, SecondsText(schema.spec().execution().connect_timeout_seconds())},
      {api::kEnvTransactionMode, applies ? policy.transaction_mode() : ""},
      {api::kEnvProtectedTables, plans ? absl::StrJoin(policy.protected_tables(), "\n") : ""},
  };
}

EnvValues ExpectedOfDatabase(const api::PtahMigration& migration) {
  const api::MigrationPolicy& policy = migration.spec().policy();
  return {
      {api::kEnvLockTimeout, SecondsText(policy.lock_timeout_seconds())},
      {api::kEnvConnectTimeout,
       SecondsText(migration.spec().execution().connect_timeout_seconds())},
      {api::kEnvTransactionMode, policy.transaction_mode()},
  };
}

// Returns the name of the first variable with an unexpected value, or an empty string.
std::string FirstMismatch(const EnvValues& expected, const api::Container& executor) {
  EnvValues actual;
  // Compare the values after the kubelet has expanded them.
  const api::Container started = sim::AsStarted(executor);
  for (const api::EnvVar& variable : started.env()) {
    actual[variable.name()] = variable.value_from().has_secret_key_ref()
                                  ? SecretText(variable.value_from().secret_key_ref())
                                  : variable.value();
  }
  for (const auto& [name, value] : expected) {
    if (actual[name] != value) return name;
  }
  return "";
}

bool IsGiven(const api::SecretKeySelector& selector, const api::Container& executor) {
  for (const api::EnvVar& variable : executor.env()) {
    if (SecretText(variable.value_from().secret_key_ref()) == SecretText(selector)) return true;
  }
  return false;
}

// Returns the first setting in which the executor differs from the spec, or an empty string.
std::string FirstMismatch(const ResourceView& resource, const std::string& type,
                          const api::Container& executor) {
  const bool schema = resource.schema != nullptr;
  const api::ArtifactSpec& artifact =
      schema ? resource.schema->spec().desired() : resource.migration->spec().artifact();
  const std::string wrong = FirstMismatch(ExpectedOfArtifact(artifact), executor);
  if (!wrong.empty() || !WorksOnDatabase(type)) return wrong;
  if (!IsGiven(TargetOf(resource).url_from(), executor)) return "its database";
  const EnvValues declared = {
      {api::kEnvProxyKeepsSessions, TargetOf(resource).proxy_keeps_sessions() ? "true" : ""}};
  if (!FirstMismatch(declared, executor).empty()) return "its proxy";
  if (type == api::operation::kPlan && resource.schema->spec().has_dev() &&
      !IsGiven(resource.schema->spec().dev().url_from(), executor)) {
    return "its scratch database";
  }
  return FirstMismatch(
      schema ? ExpectedOfDatabase(*resource.schema, type) : ExpectedOfDatabase(*resource.migration),
      executor);
}

// The same for the Job in `create`. Requires that `owner` is a resource with a claim.
std::string FirstWrongSetting(sim::Handle owner, const api::Request& create) {
  const auto& job = static_cast<const api::Job&>(*create.body);
  const api::Container* executor = sim::ExecutorOf(job.spec().template_().spec());
  if (executor == nullptr) return "its executor";
  const ResourceView resource = ViewOf(owner);
  return FirstMismatch(resource, resource.claim->type(), *executor);
}

void JobMatchesItsSpec(const CheckContext& context, Findings& findings) {
  // A rejected or outdated create that is not stored has no effect.
  const bool late = context.trace.resumed && !context.write.stored;
  if (!IsJobCreate(context.write.request) || context.write.refused || late) return;
  const ResourceView resource = context.Resource();
  // Spec edits after the claim are covered by changed-inputs-void-the-result.
  if (resource.claim == nullptr || resource.meta->generation() != ObservedGenerationOf(resource)) {
    return;
  }
  const auto& job = static_cast<const api::Job&>(*context.write.request.body);
  const std::string wrong =
      resource.object->memo->Call<FirstWrongSetting>(resource.object, context.write.request);
  findings.Expect(wrong.empty(), [&] {
    return absl::StrCat(context.Name(), ": ", job.metadata().name(), " does not configure ", wrong,
                        " as the resource specifies");
  });
}

}  // namespace

std::vector<PropertyInfo> JobInvariants() {
  return {
      {.name = "job-matches-its-spec",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .may_stop_sql = true,
       .definition = "A Job that is created before the next edit of its resource receives the "
                     "registry and database settings of that resource.",
       .check = "Its environment has the specified credentials, transport, timeouts, exclusions, "
                "protected tables, transaction mode and database. For a later create, see "
                "only-the-authorized-plan.",
       .at_request = {JobMatchesItsSpec}},
  };
}

}  // namespace model
