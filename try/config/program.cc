#include "try/config/program.h"

#include <glob.h>

#include <algorithm>
#include <compare>
#include <filesystem>
#include <map>
#include <regex>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace try_::config {
namespace {

using Path = std::filesystem::path;
using Words = std::vector<std::string>;

bool Exists(const Path& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

bool IsDirectory(const Path& path) {
  std::error_code error;
  return std::filesystem::is_directory(path, error);
}

Words Matches(const std::string& pattern) {
  glob_t found = {};
  glob(pattern.c_str(), 0, nullptr, &found);
  Words paths(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  return paths;
}

// Resolves dots and removes a final slash.
std::string Cleaned(const Path& path) {
  const Path normal = path.lexically_normal();
  return normal.has_filename() || !normal.has_relative_path() ? normal : normal.parent_path();
}

// Returns the lines of a Dockerfile or a Makefile, with continued ones joined.
Words LinesOf(const std::string& text) {
  return absl::StrSplit(absl::StrReplaceAll(text, {{"\\\n", " "}, {"\\\r\n", " "}}), '\n');
}

// Splits the JSON or the shell form of an instruction's arguments.
Words WordsOf(const std::string& text) {
  const Yaml list = Yaml::parse(text, nullptr, /*allow_exceptions=*/false);
  if (list.is_array()) return TextsAt(list, {});
  return absl::StrSplit(absl::StrReplaceAll(text, {{"\"", ""}}), absl::ByAnyChar(" \t\r"),
                        absl::SkipEmpty());
}

// A file or directory of the repository, and its absolute path in an image.
struct Copy {
  std::string source, target;
};

// The names of the programs that `go build` makes, by the directory of their package.
using GoBuilds = std::multimap<std::string, std::string>;
using Variables = std::map<std::string, std::string>;

// The last stage of a Dockerfile.
struct BuiltImage {
  std::string dockerfile, working_dir = "/";
  Words entrypoint = {}, arguments = {};
  std::vector<Copy> copies = {};  // In the Dockerfile's order.
  Variables variables = {};
  Words absent = {};     // The sources of other copies from the repository.
  GoBuilds builds = {};  // Of all stages.
};

// Returns the path in the repository from which `path` of the image was last copied, or "".
std::string SourceOf(const BuiltImage& image, const std::string& path) {
  const std::string absolute = Cleaned(Path(image.working_dir) / path) + "/";
  std::string found;
  for (const auto& [source, target] : image.copies) {
    if (!absolute.starts_with(target + "/")) continue;
    if (const std::string inside = Cleaned(source + absolute.substr(target.size())); Exists(inside))
      found = inside;
  }
  return found;
}

// Returns whether the instructions so far have created a directory at a clean, absolute path.
bool HasDirectory(const BuiltImage& image, const std::string& path) {
  const auto is_inside = [&](const Copy& copy) { return copy.target.starts_with(path + "/"); };
  return (image.working_dir + "/").starts_with(path + "/") ||
         absl::c_any_of(image.copies, is_inside) || IsDirectory(SourceOf(image, path));
}

// Returns the builds in a text. A path that `image` lacks is taken to be one of the repository.
GoBuilds GoBuildsIn(const std::string& text, const BuiltImage& image) {
  GoBuilds builds;
  for (const std::string& line : LinesOf(text)) {
    const Words words = WordsOf(line);
    std::string output;
    for (auto at = absl::c_find(words, "build"); at != words.end() && ++at != words.end();) {
      if (at[-1] == "-o") {
        output = Path(*at).filename();
      } else if (!output.empty() && (at->ends_with(".go") || at->starts_with("."))) {
        std::string path = SourceOf(image, at->ends_with(".go") ? *at : *at + "/main.go");
        if (path.empty()) path = *at;
        if (Exists(path))
          builds.emplace(Cleaned(path.ends_with(".go") ? DirectoryOf(path) : path), output);
      }
    }
  }
  return builds;
}

// Replaces `$NAME` and `${NAME}`. Unknown names stay, because the base image may define them.
std::string Expanded(std::string text, const Variables& variables) {
  static const std::regex kReference(R"(\$(\w+)|\$\{(\w+)\})");
  std::string start;
  for (std::smatch match; std::regex_search(text, match, kReference); text = match.suffix()) {
    const auto found = variables.find(match.str(1) + match.str(2));
    start += match.prefix().str() + (found == variables.end() ? match.str() : found->second);
  }
  return start + text;
}

// `stages` has the working directories of earlier stages, which usually hold the repository.
void AddCopies(Words words, const std::set<std::string>& stages, BuiltImage& image) {
  const bool is_from_stage =
      absl::c_any_of(words, [](const std::string& word) { return word.starts_with("--from"); });
  std::erase_if(words, [](const std::string& word) { return word.starts_with("--"); });
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    std::string pattern = is_from_stage ? "" : Cleaned("./" + words[i]);
    for (const std::string& stage : stages) {
      if (is_from_stage && words[i].starts_with(stage + "/"))
        pattern = Cleaned(words[i].substr(stage.size() + 1));
    }
    if (pattern.empty()) continue;
    // The context of the build is the root or the Dockerfile's directory.
    Words sources = Matches(pattern);
    if (sources.empty()) sources = Matches(Cleaned(Path(DirectoryOf(image.dockerfile)) / pattern));
    const auto target_of = [&](const std::string& source) {
      const Path target = (Path(image.working_dir) / words.back()).lexically_normal();
      const bool is_inside =
          !IsDirectory(source) && (!target.has_filename() || HasDirectory(image, target));
      return Cleaned(is_inside ? target / Path(source).filename() : target);
    };
    for (const std::string& source : sources) {
      if (const std::string target = target_of(source); target != "/") {
        image.copies.push_back({source, target});
        continue;
      }
      for (const Path entry : Matches(source + "/*"))
        image.copies.push_back({Cleaned(entry), "/" / entry.filename()});
    }
    if (sources.empty() && !is_from_stage)
      image.absent.push_back(absl::StrCat(pattern, " to ", target_of(pattern)));
  }
}

// Accepts both `ENV A=b C=d` and `ENV A b`.
void AddVariables(const Words& words, Variables& variables) {
  if (!absl::StrContains(words[0], '=')) {
    variables[words[0]] = absl::StrJoin(words.begin() + 1, words.end(), " ");
    return;
  }
  std::string* value = nullptr;
  for (const std::string& word : words) {
    if (const size_t at = word.find('='); at != word.npos && at > 0 && word[0] != '-') {
      *(value = &variables[word.substr(0, at)]) = word.substr(at + 1);
    } else if (value != nullptr) {
      absl::StrAppend(value, " ", word);
    }
  }
}

BuiltImage ImageOf(const std::string& dockerfile, const std::string& text) {
  BuiltImage image = {dockerfile};
  std::set<std::string> stages;
  Variables known;  // Of ARG and ENV.
  GoBuilds builds;
  for (const std::string& line : LinesOf(text)) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(absl::StripAsciiWhitespace(line), absl::MaxSplits(' ', 1));
    const std::string instruction = absl::AsciiStrToUpper(parts.first);
    // The container may override the variables in its command.
    const bool is_command = instruction == "ENTRYPOINT" || instruction == "CMD";
    const std::string arguments = is_command ? parts.second : Expanded(parts.second, known);
    const Words words = WordsOf(arguments);
    if (words.empty()) continue;
    if (instruction == "FROM") stages.insert(std::exchange(image, {dockerfile}).working_dir);
    if (instruction == "WORKDIR") image.working_dir = Cleaned(Path(image.working_dir) / words[0]);
    const Words command(words.begin() + (words[0] == "exec" ? 1 : 0), words.end());  // Of a shell.
    if (instruction == "ENTRYPOINT") image.entrypoint = command;
    if (instruction == "ENV") AddVariables(words, image.variables);
    if (instruction == "ENV" || (instruction == "ARG" && absl::StrContains(words[0], '=')))
      AddVariables(words, known);
    if (instruction == "CMD") image.arguments = command;
    if (instruction == "COPY" || instruction == "ADD") AddCopies(words, stages, image);
    builds.merge(GoBuildsIn(instruction + " " + arguments, image));
  }
  image.builds = std::move(builds);
  return image;
}

// Returns the words that start a container, except for the container's own `args`.
Words StartOf(const BuiltImage& image, const Yaml& container) {
  Words words = TextsAt(container, {"command"});
  if (!words.empty()) return words;
  // Up to a "--", it is an init process such as tini, and the sandbox reaps orphans itself.
  const Words& entry = image.entrypoint;
  const auto dashes = absl::c_find(entry, "--");
  const auto is_flag = [](const std::string& word) { return word.starts_with('-'); };
  const bool has_init =
      dashes != entry.end() && std::all_of(entry.begin() + 1, dashes + 1, is_flag);
  words.assign(has_init ? dashes + 1 : entry.begin(), entry.end());
  if (At(container, {"args"}).empty()) absl::c_copy(image.arguments, std::back_inserter(words));
  return words;
}

std::string ProgramName(const Words& command) {
  return command.empty() ? "" : Path(command[0]).filename();
}

// A Dockerfile from which a container may be built. The lowest is the likeliest.
struct ImageCandidate {
  bool has_unknown_program;
  bool has_other_program;  // Than the one that the container's command or image names.
  size_t path_length;
  std::string path;
  friend auto operator<=>(const ImageCandidate&, const ImageCandidate&) = default;
};

BuiltImage FindImage(const Repository& files, const Yaml& container, Words& doubts) {
  const std::string name = ProgramName(TextsAt(container, {"command"}));
  std::set<ImageCandidate> candidates;
  for (const auto& [path, text] : files) {
    if (!IsDockerfile(path) || IsTestPath(path) || IsSamplePath(path)) continue;
    const std::string own = ProgramName(StartOf(ImageOf(path, text), {}));
    const bool is_named =
        name.empty() ? absl::StrContains(TextAt(container, {"image"}), own) : own == name;
    candidates.insert({.has_unknown_program = own.empty(),
                       .has_other_program = !is_named,
                       .path_length = path.size(),
                       .path = path});
  }
  if (candidates.empty()) return {};
  const ImageCandidate& best = *candidates.begin();
  if (candidates.size() > 1 && (best.has_unknown_program || best.has_other_program)) {
    doubts.push_back(absl::StrCat("the container may be built from ", best.path, ", or from ",
                                  std::next(candidates.begin())->path));
  }
  return ImageOf(best.path, files.at(best.path));
}

// A main package from which a container's program may be built. The lowest is the likeliest.
struct PackageCandidate {
  enum class Evidence : uint8_t { kBuiltWithName, kHasName, kBuiltInImage, kConventional, kOther };
  Evidence evidence;
  size_t distance;  // 0 if the image builds it, or else the length of `directory`.
  std::string directory;

  bool is_guess() const {
    return evidence == Evidence::kConventional || evidence == Evidence::kOther;
  }
  friend auto operator<=>(const PackageCandidate&, const PackageCandidate&) = default;
};

// Returns the evidence for a main package that is known only by its directory.
PackageCandidate::Evidence EvidenceOfDirectory(const std::string& directory,
                                               const std::string& name) {
  using enum PackageCandidate::Evidence;
  if (Path(directory).filename() == name) return kHasName;
  const bool is_conventional = directory == "." || directory == "cmd" ||
                               Mentions(directory, {"manager", "operator", "controller"});
  return is_conventional ? kConventional : kOther;
}

// Returns the directory of the main package, or "".
std::string FindGoPackage(const Repository& files, const BuiltImage& image, const std::string& name,
                          Words& doubts) {
  using enum PackageCandidate::Evidence;
  std::set<PackageCandidate> candidates;
  for (const auto& [path, text] : files) {
    if (IsTestPath(path) || IsSamplePath(path) || IsYamlFile(path)) continue;
    if (!path.ends_with("main.go")) {
      const GoBuilds builds =
          IsDockerfile(path) ? ImageOf(path, text).builds : GoBuildsIn(text, {});
      for (const auto& [directory, output] : builds) {
        const bool is_in_image = path == image.dockerfile;
        if (output != name && !is_in_image) continue;
        candidates.insert({.evidence = output == name ? kBuiltWithName : kBuiltInImage,
                           .distance = is_in_image ? 0 : directory.size(),
                           .directory = directory});
      }
    } else if (absl::StrContains("\n" + text, "\npackage main") &&
               !absl::StrContains(text, "func main() {}")) {
      const std::string directory = DirectoryOf(path);
      candidates.insert({EvidenceOfDirectory(directory, name), directory.size(), directory});
    }
  }
  if (candidates.empty()) return "";
  const PackageCandidate& best = *candidates.begin();
  if (best.is_guess() && candidates.size() > 1)
    doubts.push_back("no Dockerfile or Makefile shows which Go package the container runs");
  return best.directory;
}

}  // namespace

Program FindProgram(const Repository& files, const Yaml& container) {
  Program program;
  BuiltImage image = FindImage(files, container, program.doubts);
  Words command = StartOf(image, container);
  // Without an entry point, the first argument is the program.
  const Words arguments = TextsAt(container, {"args"});
  const bool lacks_entry_point = command.empty() && !image.dockerfile.empty();
  const bool starts_with_word = !arguments.empty() && !arguments[0].starts_with('-');
  if (lacks_entry_point && starts_with_word) {
    command = {arguments[0]};
    program.process.mutable_args()->mutable_words()->Assign(arguments.begin() + 1, arguments.end());
    program.doubts.push_back(absl::StrCat(
        image.dockerfile, " has no ENTRYPOINT, but its base image may have one that takes `",
        arguments[0], "`"));
  }
  const std::string name = ProgramName(command);
  const std::string package =
      Exists("go.mod") ? FindGoPackage(files, image, name, program.doubts) : "";
  std::string binary;
  if (!package.empty()) {
    program.build = "go build -o bin/manager " + (package == "." ? "." : "./" + package);
    binary = "bin/manager";
  } else if (Exists("Cargo.toml") && !name.empty()) {
    program.build = "cargo build --release --bin " + name;
    binary = "target/release/" + name;
  } else if (!command.empty()) {
    program.doubts.push_back(
        "this is the image's command; its program and libraries must be installed here");
    const auto provides = [&](const Copy& copy) { return command[0].starts_with(copy.target); };
    const bool is_absent = !Exists(command[0]) && absl::c_none_of(image.copies, provides);
    if (command[0].starts_with('/') && is_absent) command[0] = name;  // It may be on PATH.
  }
  if (!binary.empty()) {
    // One word keeps the rest of the container's own command.
    if (command.empty() || !At(container, {"command"}).empty()) command.resize(1);
    command[0] = binary;
    std::erase_if(image.copies, [&](const auto& copy) {
      return Path(copy.target).filename() == name && !IsDirectory(copy.source);
    });
    std::erase_if(image.absent,
                  [&](const std::string& copy) { return copy.ends_with("/" + name); });
  }
  program.process.mutable_command()->Assign(command.begin(), command.end());
  // The container's own variables take precedence, and the sandbox provides the directories.
  for (const Yaml& variable : At(container, {"env"}))
    image.variables.erase(TextAt(variable, {"name"}));
  for (const auto& [key, value] : image.variables) {
    if (key != "PATH" && key != "HOME" && key != "KUBECONFIG" && !absl::StrContains(value, '$'))
      program.process.add_env(absl::StrCat(key, "=", value));
  }
  for (const auto& [source, target] : image.copies)
    program.process.add_files(absl::StrCat(source, ":", target));
  if (!image.copies.empty() && At(container, {"workingDir"}).is_null())
    program.process.set_working_dir(image.working_dir);
  for (const std::string& copy : image.absent) {
    program.doubts.push_back(
        absl::StrCat(image.dockerfile, " also copies ", copy, ", but the former does not exist"));
  }
  return program;
}

}  // namespace try_::config
