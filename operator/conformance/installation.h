// Where a live replay finds its programs and files.

#ifndef CONFORMANCE_INSTALLATION_H_
#define CONFORMANCE_INSTALLATION_H_

#include <string>

namespace conformance {

// All paths are absolute.
struct Installation {
  std::string sandbox;
  std::string clock;
  std::string assets;     // The directory of kube-apiserver.
  std::string source;     // The source tree, with operator/config and examples/ptah.
  std::string ptah;       // The directory that `examples/ptah/example.py build` fills.
  std::string temporary;  // An empty directory for this replay.
};

}  // namespace conformance

#endif  // CONFORMANCE_INSTALLATION_H_
