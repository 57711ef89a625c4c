// The manager's command line.

#ifndef OPERATOR_MANAGER_OPTIONS_H_
#define OPERATOR_MANAGER_OPTIONS_H_

#include <string>
#include <variant>

#include "lifecycle/api/configuration.h"

namespace ptah::manager {

// ParseOptions describes each field in its --help text.
struct Options {
  lifecycle::api::Configuration configuration;
  std::string kubeconfig;
  std::string webhook_address = "127.0.0.1:9443";
  std::string certificate_directory;
  std::string http_address = "127.0.0.1:8081";
  bool leader_election = true;
  bool check_only = false;
  bool verbose = false;
};

// Returns the options, or prints the help, the version or an error and returns the exit code.
std::variant<Options, int> ParseOptions(int argc, char** argv);

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_OPTIONS_H_
