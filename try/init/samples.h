// Finds the custom resources in a repository that `stopgap init` may test.

#ifndef TRY_INIT_SAMPLES_H_
#define TRY_INIT_SAMPLES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "try/init/survey.h"

namespace try_::config {

struct Sample {
  std::string file;
  // The object under test: the file's first custom resource that no other one in the file refers
  // to. Without a custom resource, it is the first object that is no Namespace.
  Yaml object;
  std::vector<std::string> needs = {};    // Other files, with the objects that it refers to.
  std::vector<std::string> missing = {};  // The names of such objects that no file or bundle has.

  std::string kind() const { return TextAt(object, {"kind"}); }
  std::string workload_name() const;
};

// Returns the samples that fit the CRDs, with the kinds in turn. Those of tests count only if there
// is no other. Appends "FILE: REASON" to `rejected` for each example that does not fit.
std::vector<Sample> FindSamples(const Repository& files, const Survey& survey,
                                std::vector<std::string>& rejected);

// Returns the sample of the first of `paths` that has a custom resource. It needs the other paths.
// Errors: InvalidArgument if a file is unreadable, or has an object without a kind or a name.
absl::StatusOr<Sample> ReadSample(const std::vector<std::string>& paths, const Repository& files,
                                  const Survey& survey);

// Returns `survey` without the samples in its bundle, which it skips instead. Those are the custom
// resources of `sample`'s file, of its kind unless it names them, and of the bundle's example
// files.
Survey WithoutSamples(Survey survey, const Sample& sample, const Repository& files);

// Returns the objects of the files that the sample's workload applies. Errors: as ReadSample.
absl::StatusOr<std::vector<Yaml>> ObjectsOf(const Sample& sample);

// The files of a repository that may have what a run lacks.
struct Supplement {
  std::vector<std::string> crds = {}, objects = {};

  bool empty() const { return crds.empty() && objects.empty(); }
};

// `complaints` are the errors of a run of `sample`, one line each. Returns the CRDs whose group
// they name. Without any, returns the objects that they miss by name, or else by their custom kind.
Supplement FindSupplement(const std::vector<std::string>& complaints, const Sample& sample,
                          const Repository& files, const Survey& survey);

}  // namespace try_::config

#endif  // TRY_INIT_SAMPLES_H_
