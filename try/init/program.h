// Finds how to build and start the program of a container, from the repository's Dockerfiles.
// See: https://docs.docker.com/reference/dockerfile/

#ifndef TRY_INIT_PROGRAM_H_
#define TRY_INIT_PROGRAM_H_

#include <string>
#include <vector>

#include "try/init/repository.h"

namespace try_::config {

using Words = std::vector<std::string>;

struct Program {
  std::string build;  // A shell command; empty if there is none.
  Process process;
  std::vector<std::string> doubts;  // Sentences about what is a guess or is missing.
};

// Returns the commands that may start the operator: `go run PACKAGE` for each main package of a Go
// module, or else the command of each Dockerfile. `container` is the operator's in its Deployment,
// or null.
std::vector<Words> FindCommands(const Repository& files, const Yaml& container);

// Returns the settings for one of those commands, or for any other that is not empty. `go run` and
// `cargo run --bin` become a build and the program that it makes.
Program ProgramFor(const Words& chosen, const Repository& files, const Yaml& container);

}  // namespace try_::config

#endif  // TRY_INIT_PROGRAM_H_
