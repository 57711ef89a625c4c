// Where a live replay finds its programs and files.

#ifndef OPERATOR_CONFORMANCE_INSTALLATION_H_
#define OPERATOR_CONFORMANCE_INSTALLATION_H_

#include <string>

namespace conformance {

// All paths are absolute.
struct Installation {
  std::string sandbox;
  std::string tracer;
  std::string assets;     // The directory of kube-apiserver.
  std::string source;     // The source tree, with operator/config and operator/example.
  std::string ptah;       // The directory that operator/example/example.py fills.
  std::string temporary;  // An empty directory for this replay.
};

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_INSTALLATION_H_
