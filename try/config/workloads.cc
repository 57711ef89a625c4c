#include "try/config/workloads.h"

#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "cli/flags.h"
#include "try/config/generate.h"

namespace try_ {
namespace {

// The flags that the file stands for, in the form --NAME=VALUE.
class FileFlags {
 public:
  FileFlags(const ProjectFile& file, const std::vector<std::string>& arguments) : file_(file) {
    for (const std::string& word : arguments) {
      if (word == "--") break;
      if (word.starts_with("--")) fixed_.insert(word.substr(2, word.find('=') - 2));
    }
    if (fixed_.contains("real-time")) fixed_.insert("horizon");
  }

  // Adds the flags among the members of `object`. Of two single values, the first one added counts.
  absl::Status Add(const Yaml& object, const std::string& path) {
    static const Yaml kFlags = Yaml::parse(ProjectSchema())["$defs"]["flags"]["properties"];
    for (const auto& [key, value] : object.items()) {
      if (!kFlags.contains(key)) continue;
      for (size_t i = 0; value.is_array() && i < value.size(); ++i)
        RETURN_IF_ERROR(AddValue(key, value[i], ItemPath(KeyPath(path, key), i)));
      if (!value.is_array() && fixed_.insert(key).second && value != false)
        RETURN_IF_ERROR(AddValue(key, value, KeyPath(path, key)));
    }
    return absl::OkStatus();
  }

  const std::vector<std::string>& words() const { return words_; }

 private:
  absl::Status AddValue(const std::string& key, const Yaml& value, const std::string& path) {
    const std::string text = value.is_string() ? value.get<std::string>() : CompactJson(value);
    words_.push_back(value.is_boolean() ? "--" + key : absl::StrCat("--", key, "=", text));
    const absl::Status status = cli::ParseCommandLine({"try", words_.back()}).status();
    if (!status.ok()) return file_.Error(path, std::string(status.message()));
    return key == "crds" || key == "apply" ? file_.CheckExists(path, text) : absl::OkStatus();
  }

  const ProjectFile& file_;
  std::set<std::string> fixed_;
  std::vector<std::string> words_;
};

absl::Status AddProcesses(const ProjectFile& file, protocol::OpenRequest& open) {
  for (const Yaml& entry : file.root["processes"]) {
    const std::string path = ItemPath("processes", open.processes_size());
    protocol::Process& process = *open.add_processes();
    for (const std::string& word : TextsAt(entry, {"command"})) process.add_command(word);
    process.set_replaces_args(entry.contains("args"));
    for (const char* key : {"args", "extra-args"}) {
      for (const std::string& word : TextsAt(entry, {key})) process.add_args(word);
    }
    for (const std::string& pair : TextsAt(entry, {"env"})) {
      const absl::Status status = cli::ParseCommandLine({"try", "--env=" + pair}).status();
      if (!status.ok()) return file.Error(KeyPath(path, "env"), std::string(status.message()));
      const size_t equals = pair.find('=');
      (*process.mutable_environment())[pair.substr(0, equals)] = pair.substr(equals + 1);
    }
    process.set_deployment(TextAt(entry, {"deployment"}));
    process.set_container(TextAt(entry, {"container"}));
  }
  return absl::OkStatus();
}

absl::Status AddStep(const ProjectFile& file, const std::string& path, const Yaml& entry,
                     Workload& workload) {
  const std::string action = entry.begin().key();
  std::string text = TextAt(entry, {action.c_str()});
  if (action == "expect") {
    protocol::StepExpectation& expectation = *workload.open.add_step_expectations();
    expectation.set_step(workload.open.workload_size());
    expectation.set_expression(text);
    return absl::OkStatus();
  }
  protocol::WorkloadStep& step = *workload.open.add_workload();
  if (action == "apply") {
    RETURN_IF_ERROR(file.CheckExists(path, text));
    step.set_apply_path(text);
  } else if (action == "delete") {
    step.set_delete_object(text);
  } else if (action == "patch") {
    text = TextAt(entry, {"patch", "object"});
    step.set_patch_object(text);
    step.set_patch(CompactJson(entry["patch"]["merge"]));
  } else if (absl::Duration time; absl::ParseDuration(text, &time) && time >= absl::Seconds(1) &&
                                  time <= absl::Hours(24 * 366)) {
    step.set_advance_ms(absl::ToInt64Milliseconds(time));
  } else {
    return file.Error(path, "expected a duration such as 90m, from 1s to 8784h, got " + text);
  }
  workload.labels.push_back(absl::StrCat(action, " ", text));
  return absl::OkStatus();
}

absl::StatusOr<Workload> WorkloadOf(const ProjectFile& file, const TryOptions& flags,
                                    const std::string& key, const std::string& name,
                                    const Yaml& steps) {
  const Yaml& entry = At(file.root, {"workloads", key.c_str()});
  const std::string path = KeyPath("workloads", key);
  Workload workload;
  workload.name = name;
  workload.entry = key;
  RETURN_IF_ERROR(AddProcesses(file, workload.open));
  workload.open.set_default_namespace(TextAt(file.root, {"namespace"}));
  for (size_t i = 0; i < steps.size(); ++i)
    RETURN_IF_ERROR(AddStep(file, ItemPath(KeyPath(path, "steps"), i), steps[i], workload));

  // The workload's single values take precedence, and its lists come last.
  Yaml shared = file.root;
  for (const auto& [member, value] : entry.items()) {
    if (!value.is_array()) shared.erase(member);
  }
  FileFlags words(file, flags.arguments);
  RETURN_IF_ERROR(words.Add(shared, ""));
  RETURN_IF_ERROR(words.Add(entry, path));
  std::vector<std::string> arguments = {"try"};
  absl::c_copy(words.words(), std::back_inserter(arguments));
  if (entry.contains("sample")) arguments.push_back("--apply=" + TextAt(entry, {"sample"}));
  absl::c_copy(flags.arguments, std::back_inserter(arguments));
  ASSIGN_OR_RETURN(const cli::Invocation invocation, cli::ParseCommandLine(arguments));
  TryOptions& options = workload.options = std::get<TryOptions>(invocation);
  options.arguments = {"--workload=" + name};
  absl::c_copy(flags.arguments, std::back_inserter(options.arguments));
  if (options.command.empty()) options.command = TextsAt(file.root["processes"][0], {"command"});
  return workload;
}

}  // namespace

absl::StatusOr<std::vector<Workload>> WorkloadsOf(const ProjectFile& file,
                                                  const TryOptions& flags) {
  if (!flags.workload.empty())
    return base::UsageError("--then-apply and --then-delete do not apply to ", file.name,
                            "; use steps");
  std::vector<Workload> all;
  const Yaml entries = file.root.value("workloads", Yaml{{"default", Yaml::object()}});
  for (const auto& [key, entry] : entries.items()) {
    const std::string path = KeyPath("workloads", key);
    const bool generates = entry.contains("sample");
    if (generates && entry.contains("steps"))
      return file.Error(KeyPath(path, "steps"), "a sample generates its steps; use apply instead");
    for (const char* member : {"generate", "scale", "toggle"}) {
      if (!generates && entry.contains(member))
        return file.Error(KeyPath(path, member), "needs the key sample");
    }
    Yaml variants = {{"", At(entry, {"steps"})}};
    if (generates) {
      ASSIGN_OR_RETURN(variants, GenerateSteps(file, key));
    }
    for (const auto& [shape, steps] : variants.items()) {
      const std::string name = generates ? absl::StrCat(key, "-", shape) : key;
      if (absl::c_any_of(all, [&](const Workload& other) { return other.name == name; }))
        return file.Error(path, "there is already a workload named " + name + "; rename one");
      ASSIGN_OR_RETURN(Workload workload, WorkloadOf(file, flags, key, name, steps));
      all.push_back(std::move(workload));
    }
  }
  return all;
}

}  // namespace try_
