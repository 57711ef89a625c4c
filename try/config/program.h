// Finds how to build and start the program of a container, from the repository's Dockerfiles.
// See: https://docs.docker.com/reference/dockerfile/

#ifndef TRY_CONFIG_PROGRAM_H_
#define TRY_CONFIG_PROGRAM_H_

#include <string>
#include <vector>

#include "try/config/repository.h"

namespace try_::config {

struct Program {
  std::string build;                // A shell command; empty if there is none.
  Process process;                  // Without a command if none was found.
  std::vector<std::string> doubts;  // Sentences about what is a guess or is missing.
};

// `container` is the operator's in its Deployment, or null.
Program FindProgram(const Repository& files, const Yaml& container);

}  // namespace try_::config

#endif  // TRY_CONFIG_PROGRAM_H_
