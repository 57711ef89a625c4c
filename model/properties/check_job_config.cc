// What a Job is told of how its resource wants its artifact fetched, and its database looked at and
// worked on.
//
// The resource is read here field by field, and not by asking whoever builds Jobs.
//
// See: docs/lifecycle/objects.md#spec-of-a-schema, docs/lifecycle/objects.md#claim,
// docs/lifecycle/objects.md#spec-of-a-migration.

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "model/properties/checks.h"
#include "sim/kube/expansion.h"
#include "sim/state/actor.h"

namespace model {
namespace {

namespace api = lifecycle::api;

using Told = std::map<std::string, std::string>;

std::string SecondsText(int64_t seconds) { return seconds == 0 ? "" : absl::StrCat(seconds); }

std::string SecretText(const api::SecretKeySelector& selector) {
  return absl::StrCat(selector.name(), "/", selector.key());
}

bool WorksOnDatabase(const std::string& type) {
  return type != api::operation::kResolve && type != api::operation::kVerify;
}

Told ExpectedOfArtifact(const api::ArtifactSpec& artifact) {
  const api::RegistryAuthSource& source = artifact.registry_auth_from();
  const bool is_file = source.mode() == api::registry_auth::kDockerConfigJson;
  const auto key = [&](bool is_told, const std::string& named, absl::string_view usual) {
    if (source.name().empty() || !is_told) return std::string();
    return absl::StrCat(source.name(), "/", named.empty() ? usual : named);
  };
  return {{api::kEnvRegistryUsername, key(!is_file, source.username_key(), "username")},
          {api::kEnvRegistryPassword, key(!is_file, source.password_key(), "password")},
          {api::kEnvRegistryToken, key(!is_file, source.token_key(), "token")},
          {api::kEnvRegistryDockerConfig,
           key(is_file, source.docker_config_json_key(), ".dockerconfigjson")},
          {api::kEnvPlainHttp, artifact.transport().plain_http() ? "true" : ""}};
}

// By variable; one that is not told stands as "".
Told ExpectedOfDatabase(const api::PtahSchema& schema, const std::string& type) {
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

Told ExpectedOfDatabase(const api::PtahMigration& migration) {
  const api::MigrationPolicy& policy = migration.spec().policy();
  return {
      {api::kEnvLockTimeout, SecondsText(policy.lock_timeout_seconds())},
      {api::kEnvConnectTimeout,
       SecondsText(migration.spec().execution().connect_timeout_seconds())},
      {api::kEnvTransactionMode, policy.transaction_mode()},
  };
}

// Returns a variable that does not say what is expected; "" when each does.
std::string WronglyTold(const Told& expected, const api::Container& executor) {
  Told told;
  // What reaches the tool is what the kubelet makes of it.
  const api::Container started = sim::AsStarted(executor);
  for (const api::EnvVar& variable : started.env()) {
    told[variable.name()] = variable.value_from().has_secret_key_ref()
                                ? SecretText(variable.value_from().secret_key_ref())
                                : variable.value();
  }
  for (const auto& [name, value] : expected) {
    if (told[name] != value) return name;
  }
  return "";
}

bool IsGiven(const api::SecretKeySelector& selector, const api::Container& executor) {
  for (const api::EnvVar& variable : executor.env()) {
    if (SecretText(variable.value_from().secret_key_ref()) == SecretText(selector)) return true;
  }
  return false;
}

// Returns what the Job of a claim of this type is not told as its resource says; "" when all is.
std::string WronglyTold(const ResourceView& resource, const std::string& type,
                        const api::Container& executor) {
  const bool schema = resource.schema != nullptr;
  const api::ArtifactSpec& artifact =
      schema ? resource.schema->spec().desired() : resource.migration->spec().artifact();
  const std::string wrong = WronglyTold(ExpectedOfArtifact(artifact), executor);
  if (!wrong.empty() || !WorksOnDatabase(type)) return wrong;
  if (!IsGiven(TargetOf(resource).url_from(), executor)) return "its database";
  if (type == api::operation::kPlan && resource.schema->spec().has_dev() &&
      !IsGiven(resource.schema->spec().dev().url_from(), executor)) {
    return "its scratch database";
  }
  return WronglyTold(
      schema ? ExpectedOfDatabase(*resource.schema, type) : ExpectedOfDatabase(*resource.migration),
      executor);
}

}  // namespace

void CheckJobConfigSent(const CheckContext& context, Findings& findings) {
  // A Job that is not stored is told nothing, such as a late one whose spec or claim has moved.
  const bool late = context.trace.resumed && !context.write.stored;
  if (!IsJobCreate(context.write.request) || context.write.refused || late) return;
  const ResourceView resource = context.Resource();
  // Whoever edits the spec meanwhile finds the claim as it was; what comes of that is
  // moved-inputs-are-not-harvested's.
  if (resource.claim == nullptr || resource.meta->generation() != ObservedGenerationOf(resource)) {
    return;
  }
  const auto& job = static_cast<const api::Job&>(*context.write.request.body);
  const api::Container* executor = sim::ExecutorOf(job.spec().template_().spec());
  const std::string wrong =
      executor == nullptr ? "anything" : WronglyTold(resource, resource.claim->type(), *executor);
  findings.Expect(Property::kJobMatchesItsSpec, wrong.empty(), [&] {
    return absl::StrCat(context.Name(), ": ", job.metadata().name(), " is not told ", wrong,
                        " as its resource says");
  });
}

}  // namespace model
