#include "try/commands/images.h"

#include <fcntl.h>
#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "google/protobuf/util/json_util.h"

namespace try_ {
namespace {

// Returns the response of `sandbox --image`, whose progress goes to standard error.
absl::StatusOr<protocol::Response> RunFetch(const config::Image& image, const std::string& sandbox,
                                            const std::string& directory) {
  std::string request;
  const bool is_encoded = google::protobuf::util::MessageToJsonString(image, &request).ok();
  STOPGAP_CHECK(is_encoded, "an image cannot be encoded");
  const std::string path = directory + "/image.json";
  const int output = open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (output < 0) return base::UsageError("cannot create ", path);
  const absl::StatusOr<pid_t> process =
      base::Spawn({sandbox, "--image", request}, {.stdout_fd = output, .stderr_file = ""});
  close(output);
  RETURN_IF_ERROR(process.status());
  base::Wait(*process);
  ASSIGN_OR_RETURN(const std::string text, base::ReadFile(path));
  protocol::Response response;
  if (text.empty() || !google::protobuf::util::JsonStringToMessage(text, &response).ok())
    return base::UsageError("`", sandbox, " --image` ended without a result");
  if (response.has_failed()) return base::UsageError(response.failed().message());
  return response;
}

}  // namespace

absl::StatusOr<std::vector<protocol::FetchedImage>> FetchImages(const config::File& file,
                                                                const std::string& sandbox,
                                                                const std::string& directory) {
  std::vector<protocol::FetchedImage> all;
  for (const config::Image& image : file.campaign.images()) {
    const absl::StatusOr<protocol::Response> response = RunFetch(image, sandbox, directory);
    if (!response.ok()) {
      return file.Error(config::KeyPath("images", image.name()),
                        std::string(response.status().message()));
    }
    const protocol::FetchedImage& fetched = all.emplace_back(response->image());
    // The pin of a pull may be that of a list of platforms, and the pull has verified it.
    if (!image.has_pull() && image.has_digest() && image.digest() != fetched.digest()) {
      base::Warn(absl::StrCat("the image ", image.name(), " has the digest ", fetched.digest(),
                              " instead of ", image.digest()));
    }
  }
  return all;
}

}  // namespace try_
