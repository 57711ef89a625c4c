// Lets a project file add to a campaign what no flag expresses.

#ifndef CLI_TRY_EXTENSION_H_
#define CLI_TRY_EXTENSION_H_

#include <string>

#include "cli/try/environment.h"
#include "live/campaign.h"
#include "reports/result.pb.h"

namespace cli {

class TryExtension {
 public:
  virtual ~TryExtension() = default;

  // Completes the options that the flags have set.
  virtual void Configure(const Environment& environment, live::CampaignOptions& options) = 0;
  // Returns an error message, preceded by the file and line that it is about if that is known.
  virtual std::string Locate(const std::string& message) = 0;
  // Receives the redacted result before it is printed and written.
  virtual void Amend(const Environment& environment, live::Campaign& campaign,
                     reports::Result& result) = 0;
};

}  // namespace cli

#endif  // CLI_TRY_EXTENSION_H_
