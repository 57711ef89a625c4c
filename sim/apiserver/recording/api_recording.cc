// api_recording FILE: checks the simulated API server against a recording
// (tools/testing/api_recording).

#include <cstdio>
#include <fstream>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/apiserver/recording/recording.h"

namespace {

constexpr int kAgrees = 0;
constexpr int kDiffers = 1;
constexpr int kWrongInput = 2;

int Refuse(const std::string& why) {
  std::fprintf(stderr, "api_recording: %s\n", why.c_str());
  return kWrongInput;
}

int CheckWrites(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  if (!in.is_open() || in.bad()) return Refuse(file + " cannot be read");
  const auto writes = sim::ReadRecording(text);
  if (!writes.ok()) return Refuse(file + ", " + std::string(writes.status().message()));
  const sim::RecordingVerdict verdict = sim::CheckRecording(*writes);
  const std::string checked =
      absl::StrCat(verdict.requests, " requests in ", verdict.sequences, " sequences: ");
  if (verdict.differing == 0) {
    std::fputs(absl::StrCat(checked, "both servers agree on all of them\n").c_str(), stdout);
    return kAgrees;
  }
  std::fputs(absl::StrCat(checked, "the servers differ in ", verdict.differing,
                          " sequences, first here\n  ", verdict.first)
                 .c_str(),
             stdout);
  return kDiffers;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return Refuse("expected one FILE; see --help");
  return CheckWrites(argv[1]);
}
