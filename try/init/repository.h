// The files of the operator's repository in the working directory, for `stopgap init`.

#ifndef TRY_INIT_REPOSITORY_H_
#define TRY_INIT_REPOSITORY_H_

#include <initializer_list>
#include <map>
#include <string>
#include <vector>

#include "try/config/yaml.h"

namespace try_::config {

using Repository = std::map<std::string, std::string>;  // Contents by relative path.

// Reads the YAML files, the Dockerfiles and the Go files with a main function, except for those of
// dependencies.
Repository ReadRepository();

// Reads the same from the rest of the Git work tree, if the working directory is only a part of
// one. The paths start with "../".
Repository ReadRestOfWorkTree();

// These classify a path by the conventions of kubebuilder, operator-sdk and Docker.
bool IsSamplePath(const std::string& path);
bool IsTestPath(const std::string& path);
bool IsDockerfile(const std::string& path);
bool IsYamlFile(const std::string& path);

// Returns "." for a file in the root.
std::string DirectoryOf(const std::string& path);

bool Mentions(const std::string& text, std::initializer_list<const char*> parts);

// Returns whether an object's group is not one of Kubernetes' own.
bool IsCustomResource(const Yaml& object);

// Returns the item of a CRD's `versions` that serves a custom resource, or null.
const Yaml* VersionOf(const Yaml& object, const std::vector<Yaml>& crds);
const Yaml& SchemaOf(const Yaml& version);

// Returns an object's API group, which is empty for the core group.
std::string ApiGroupOf(const Yaml& object);

// Returns the documents of a text, or none if it is invalid.
std::vector<Yaml> ObjectsIn(const std::string& text);

}  // namespace try_::config

#endif  // TRY_INIT_REPOSITORY_H_
