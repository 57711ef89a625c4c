#include "lifecycle/migration/inputs.h"

#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/rules/fingerprint.h"
#include "lifecycle/rules/names_rule.h"

namespace lifecycle::migration {
namespace {

// Adds the inputs common to all operation types.
void AddCommon(absl::string_view type, const Pass& pass, rules::Fingerprint& fingerprint) {
  const api::PtahMigrationSpec& spec = pass.spec();
  fingerprint.Int(pass.metadata().generation())
      .Text(type)
      .Text(pass.metadata().uid())
      .Message(pass.binding())
      .Text(spec.artifact().oci_ref())
      .Bool(spec.artifact().transport().plain_http())
      .Message(spec.artifact().verification_policy_from())
      .Message(spec.target())
      .Int(spec.policy().lock_timeout_seconds())
      .Int(spec.execution().connect_timeout_seconds())
      .Text(spec.policy().transaction_mode());
}

}  // namespace

absl::StatusOr<std::optional<VerificationPolicy>> ReadVerificationPolicy(Pass& pass) {
  const api::ConfigMapKeySelector& selector = pass.spec().artifact().verification_policy_from();
  auto config_map =
      pass.client().Get<api::ConfigMap>(pass.metadata().namespace_(), selector.name());
  if (!config_map.ok()) {
    if (api::IsNotFound(config_map.status())) return std::optional<VerificationPolicy>();
    return config_map.status();
  }
  return PolicyIn(**config_map, selector);
}

VerificationPolicy VerifiedUnder(const api::PtahMigration& migration) {
  return {migration.status().verification_policy_uid(),
          migration.status().verification_policy_digest()};
}

std::string InputFingerprint(absl::string_view type,
                             const std::optional<VerificationPolicy>& policy, const Pass& pass) {
  rules::Fingerprint fingerprint("migration input");
  AddCommon(type, pass, fingerprint);
  if (type != api::operation::kResolve) fingerprint.Text(pass.status().artifact().digest());
  if (type == api::operation::kVerify && policy) {
    fingerprint.Text(policy->uid).Text(policy->digest);
  }
  return fingerprint.Digest();
}

absl::StatusOr<Inputs> InputsOf(Pass& pass) {
  const api::ActiveOperation& claim = pass.claim();
  std::optional<VerificationPolicy> policy;
  if (claim.type() == api::operation::kVerify) {
    ASSIGN_OR_RETURN(std::optional<VerificationPolicy> read, ReadVerificationPolicy(pass));
    if (!read) {
      return pass.metadata().generation() == pass.status().observed_generation()
                 ? Inputs::kUnreadable
                 : Inputs::kMoved;
    }
    policy = std::move(read);
  }
  return InputFingerprint(claim.type(), policy, pass) == claim.input_fingerprint() ? Inputs::kHold
                                                                                   : Inputs::kMoved;
}

std::string CoordinationDigestOf(const api::PtahMigration& migration) {
  const api::TargetSpec& target = migration.spec().target();
  return rules::CoordinationDigest({.engine = target.engine(),
                                    .namespace_ = migration.metadata().namespace_(),
                                    .coordination_key = target.coordination_key(),
                                    .realm_name = target.realm_ref().name()});
}

std::string CoordinationDigestOf(const Pass& pass) { return CoordinationDigestOf(pass.resource()); }

std::string PolicyFingerprintOf(const api::PtahMigrationSpec& spec) {
  api::ArtifactSpec access = spec.artifact();
  access.clear_oci_ref();  // The plan binds the artifact by its digest.
  return rules::Fingerprint("migration policy")
      .Message(access)
      .Message(spec.target().url_from())
      .Bool(spec.policy().require_distinct_approver())
      .Text(rules::CanonicalEngine(spec.target().engine()))
      .Int(spec.policy().lock_timeout_seconds())
      .Text(spec.policy().transaction_mode())
      .Int(spec.execution().connect_timeout_seconds())
      .Digest();
}

}  // namespace lifecycle::migration
