// Lets a project file add to a campaign what no flag expresses.

#ifndef TRY_EXTENSION_H_
#define TRY_EXTENSION_H_

#include <string>

#include "reports/result.pb.h"
#include "try/results/environment.h"
#include "try/search/search.h"

namespace try_ {

class TryExtension {
 public:
  virtual ~TryExtension() = default;

  // Completes the options that the flags have set.
  virtual void Configure(const Environment& environment, SearchOptions& options) = 0;
  // Returns an error message, preceded by the file and line that it is about if that is known.
  virtual std::string Locate(const std::string& message) = 0;
  // Receives the redacted result before it is printed and written.
  virtual void Amend(const Environment& environment, Search& campaign, reports::Result& result) = 0;
};

}  // namespace try_

#endif  // TRY_EXTENSION_H_
