#include "try/init/program.h"

#include <glob.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <regex>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/command.h"

namespace try_::config {
namespace {

using Path = std::filesystem::path;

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

// Returns the lines of a Dockerfile, with continued ones joined.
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

using Variables = std::map<std::string, std::string>;

// The last stage of a Dockerfile.
struct BuiltImage {
  std::string dockerfile, working_dir = "/";
  Words entrypoint = {}, arguments = {};
  std::vector<Copy> copies = {};  // In the Dockerfile's order.
  Variables variables = {};
  Words absent = {};  // The sources of other copies from the repository.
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
  }
  return image;
}

// Returns whether the container's first argument is its program, for lack of an entry point.
bool StartsWithArgument(const BuiltImage& image, const Yaml& container) {
  const Words arguments = TextsAt(container, {"args"});
  const bool lacks_entry_point =
      At(container, {"command"}).empty() && image.entrypoint.empty() && !image.dockerfile.empty();
  return lacks_entry_point && !arguments.empty() && !arguments[0].starts_with('-');
}

// Returns the words that start a container, except for the container's own `args`.
Words StartOf(const BuiltImage& image, const Yaml& container) {
  Words words = TextsAt(container, {"command"});
  if (!words.empty()) return words;
  if (StartsWithArgument(image, container)) return {TextsAt(container, {"args"})[0]};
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

// Returns the images of the Dockerfiles, or else one of which nothing is known.
std::vector<BuiltImage> ImagesIn(const Repository& files) {
  std::vector<BuiltImage> images;
  for (const auto& [path, text] : files) {
    if (IsDockerfile(path) && !IsTestPath(path) && !IsSamplePath(path))
      images.push_back(ImageOf(path, text));
  }
  if (images.empty()) images.emplace_back();
  return images;
}

// Returns the command that starts an image's program on this machine; empty if it has none.
Words LocalCommandOf(const BuiltImage& image, const Yaml& container) {
  Words command = StartOf(image, container);
  if (command.empty()) return {};
  const std::string name = ProgramName(command);
  if (Exists("Cargo.toml")) return {"cargo", "run", "--bin", name};
  const auto provides = [&](const Copy& copy) { return command[0].starts_with(copy.target); };
  const bool is_absent = !Exists(command[0]) && absl::c_none_of(image.copies, provides);
  if (command[0].starts_with('/') && is_absent) command[0] = name;  // It may be on PATH.
  return command;
}

// Prefers the image with this command, and then one whose program the container names.
BuiltImage ImageFor(const Words& command, const Repository& files, const Yaml& container) {
  const std::string name = ProgramName(TextsAt(container, {"command"}));
  const auto rank = [&](const BuiltImage& image) {
    const std::string own = ProgramName(StartOf(image, {}));
    const bool is_named =
        name.empty() ? absl::StrContains(TextAt(container, {"image"}), own) : own == name;
    return std::tuple(LocalCommandOf(image, container) != command, own.empty(), !is_named,
                      image.dockerfile.size());
  };
  return std::ranges::min(ImagesIn(files), {}, rank);
}

// If `command` builds and runs a program, returns the build, and leaves the program with its
// arguments. Otherwise returns "".
std::string SplitOffBuild(Words& command) {
  if (command.size() < 3 || command[1] != "run") return "";
  const auto options = command.begin() + 2;
  Words build;
  if (command[0] == "go") {
    auto package = std::find_if(options, command.end(), [](const std::string& word) {
      return !word.starts_with('-') && Mentions(word, {".", "/"});
    });
    if (package == command.end()) return "";
    while (package + 1 != command.end() && package[1].ends_with(".go")) ++package;
    build = {"go", "build", "-o", "bin/manager"};
    build.insert(build.end(), options, package + 1);
    *command.erase(command.begin(), package) = "bin/manager";
  } else if (command[0] == "cargo" && command.size() == 4 && command[2] == "--bin") {
    build = {"cargo", "build", "--release", "--bin", command[3]};
    command = {"target/release/" + command[3]};
  }
  return base::ShellCommand(build);
}

}  // namespace

std::vector<Words> FindCommands(const Repository& files, const Yaml& container) {
  std::set<Words> commands;
  for (const auto& [path, text] : files) {
    if (!path.ends_with(".go") || IsTestPath(path) || IsSamplePath(path) || !Exists("go.mod"))
      continue;
    const std::string package = DirectoryOf(path);
    commands.insert({"go", "run", package == "." ? "." : "./" + package});
  }
  if (commands.empty()) {
    for (const BuiltImage& image : ImagesIn(files))
      commands.insert(LocalCommandOf(image, container));
  }
  commands.erase(Words());
  return {commands.begin(), commands.end()};
}

Program ProgramFor(const Words& chosen, const Repository& files, const Yaml& container) {
  STOPGAP_CHECK(!chosen.empty(), "a program needs a command");
  BuiltImage image = ImageFor(chosen, files, container);
  Program program;
  Words command = chosen;
  program.build = SplitOffBuild(command);
  const bool is_images_command =
      program.build.empty() && command == LocalCommandOf(image, container);
  const bool replaces_program =
      !is_images_command && (command.size() == 1 || !program.build.empty());
  if (is_images_command)
    program.doubts.push_back(
        "this is the image's command; its program and libraries must be installed here");
  if (StartsWithArgument(image, container)) {
    const Words arguments = TextsAt(container, {"args"});
    program.process.mutable_args()->mutable_words()->Assign(arguments.begin() + 1, arguments.end());
    program.doubts.push_back(absl::StrCat(
        image.dockerfile, " has no ENTRYPOINT, but its base image may have one that takes `",
        arguments[0], "`"));
  }
  if (const Words start = StartOf(image, container); replaces_program && !start.empty()) {
    // The sandbox keeps the rest of the container's own command, but does not know the image's.
    if (command.size() == 1 && At(container, {"command"}).empty())
      command.insert(command.end(), start.begin() + 1, start.end());
    const std::string name = ProgramName(start);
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
  // A whole command of the user runs where it was typed.
  const bool runs_as_image = is_images_command || replaces_program;
  if (runs_as_image && !image.copies.empty() && At(container, {"workingDir"}).is_null())
    program.process.set_working_dir(image.working_dir);
  for (const std::string& copy : image.absent) {
    program.doubts.push_back(
        absl::StrCat(image.dockerfile, " also copies ", copy, ", but the former does not exist"));
  }
  return program;
}

}  // namespace try_::config
