#include "operator/manager/options.h"

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <string_view>

#include "base/version.h"

namespace ptah::manager {
namespace {

// Returns an error message or "". See docs/lifecycle/objects.md#common-values.
std::string CheckPinned(const std::string& image) {
  constexpr std::string_view kMarker = "@sha256:";
  const size_t at = image.rfind(kMarker);
  const bool is_pinned =
      at != image.npos && at > 0 && image.size() == at + kMarker.size() + 64 &&
      image.find_first_not_of("0123456789abcdef", at + kMarker.size()) == image.npos;
  if (is_pinned && image.size() <= 512 && image.find(' ') == image.npos) return "";
  return "expected an image pinned by digest (NAME@sha256: and 64 hex digits), got " + image;
}

void AddConfiguration(CLI::App& app, lifecycle::api::Configuration& configuration) {
  const auto add_image = [&app](const char* flag, std::string& image, const char* help) {
    app.add_option(flag, image, help)->required()->check(CheckPinned)->type_name("NAME@DIGEST");
  };
  add_image("--executor-image", configuration.executor_image,
            "Image in which operations run. A change invalidates plans and approvals");
  add_image("--runner-image", configuration.runner_image, "Image that installs the runner");
  add_image("--controller-image", configuration.controller_image, "This image, for audit records");
  configuration.controller_revision = base::kVersion;
  app.add_option("--controller-revision", configuration.controller_revision,
                 "This revision, for audit records");
  app.add_option("--ptah-version", configuration.ptah_version,
                 "Ptah version of the executor. A change invalidates plans and approvals");
  app.add_option("--namespace", configuration.coordination_namespace, "Namespace of all Leases");
  app.add_flag("--upload-results", configuration.uploads_results,
               "Refused: only the gate simulates the receiver of uploaded results");
  configuration.user.clear();
  app.add_option("--user", configuration.user,
                 "The manager's user name (default: ServiceAccount ptah-operator in --namespace)");
}

void AddProcessOptions(CLI::App& app, Options& options) {
  const char* temporary = std::getenv("TMPDIR");
  options.certificate_directory =
      std::string(temporary != nullptr ? temporary : "/tmp") + "/k8s-webhook-server/serving-certs";
  app.add_option("--kubeconfig", options.kubeconfig,
                 "One kubeconfig file (default: the Pod's ServiceAccount)")
      ->envname("KUBECONFIG");
  app.add_option("--webhook-address", options.webhook_address, "HOST:PORT of the webhooks");
  app.add_option("--webhook-cert-dir", options.certificate_directory,
                 "Directory with tls.crt and tls.key");
  app.add_option("--http-address", options.http_address,
                 "HOST:PORT of /healthz, /readyz and /metrics");
  app.add_flag("!--no-leader-election", options.leader_election,
               "Start without an election, if no other manager can be running");
  app.add_flag("--verbose", options.verbose, "Log each lifecycle rule that a pass applies");
}

}  // namespace

std::variant<Options, int> ParseOptions(int argc, char** argv) {
  CLI::App app("Runs the PtahSchema and PtahMigration controllers and their webhooks.",
               "ptah-manager");
  app.footer("Exit codes: 0 graceful shutdown; 1 failure; 2 invalid input.");
  app.set_version_flag("--version", std::string(base::kVersion));
  app.option_defaults()->always_capture_default()->take_last();
  Options options;
  AddConfiguration(app, options.configuration);
  AddProcessOptions(app, options);
  app.add_subcommand("check-stored-state",
                     "Fail if the cluster holds state that this release cannot read. Run it before "
                     "updating the CRDs; it needs only --kubeconfig")
      ->fallthrough()
      ->preparse_callback([&](size_t) {
        options.check_only = true;
        for (CLI::Option* option : app.get_options()) option->required(false);
      });
  try {  // CLI11 reports errors as exceptions. NOLINT(exceptions)
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {  // NOLINT(exceptions)
    return app.exit(error) == 0 ? 0 : 2;
  }
  if (auto& configuration = options.configuration; configuration.user.empty()) {
    configuration.user =
        "system:serviceaccount:" + configuration.coordination_namespace + ":ptah-operator";
  }
  return options;
}

}  // namespace ptah::manager
