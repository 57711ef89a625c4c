// stopgap: what does the next pass see after a stop at any durable write, and is it right?

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "cli/common/command.h"
#include "cli/common/nearest.h"
#include "cli/gate/result_cache.h"

namespace cli {

namespace {

constexpr char kUsage[] =
    "stopgap COMMAND [OPTIONS]\n"
    "\n"
    "  try           crash-test a controller of your own, unchanged, at each of its writes\n"
    "  package       pack try for machines that have nothing installed\n"
    "  gate          explore every scenario; fails when a window is unreadable\n"
    "  merge         put together what the parts of a gate found on several machines\n"
    "  replay        run a saved schedule again\n"
    "  witness       show the shortest way to something that a scenario reaches\n"
    "  table         print the durable-write table, read off the exploration\n"
    "  coverage      list which durable writes and which rules were reached\n"
    "  safety-state  print which safety record each family keeps, and hold it to what was written\n"
    "  guarantees    print what is promised, and what proved it in this run\n"
    "  compare       say which windows opened, closed or are read otherwise between two revisions\n"
    "  explain       say what a name in a report, a timeline or a comment means\n"
    "\n"
    "stopgap COMMAND --help says more. Exit codes: 0 every window is readable over the whole "
    "space\n"
    "asked for; 1 one is not; 2 the input was wrong; 3 a limit came first.\n";

const std::vector<std::string> kCommands = {"try",      "package",      "gate",       "merge",
                                            "replay",   "witness",      "table",      "compare",
                                            "coverage", "safety-state", "guarantees", "explain"};

// Which program this is, and of which tree.
std::string VersionText() {
  return "stopgap, revision " + Revision() + ", program " + ProgramDigest().substr(0, 12) + "\n";
}

int Main(int count, char** words) {
  const std::vector<std::string> arguments(words + 1, words + count);
  if (arguments.empty() || arguments[0] == "--help" || arguments[0] == "-h" ||
      arguments[0] == "help") {
    std::fputs(kUsage, arguments.empty() ? stderr : stdout);
    return arguments.empty() ? kWrongInput : kAllReadable;
  }
  const std::vector<std::string> rest(arguments.begin() + 1, arguments.end());
  if (arguments[0] == "try") return Try(rest);
  if (arguments[0] == "gate") return Gate(rest);
  if (arguments[0] == "merge") return Merge(rest);
  if (arguments[0] == "replay") return Replay(rest);
  if (arguments[0] == "witness") return ShowWitness(rest);
  if (arguments[0] == "table") return Table(rest);
  if (arguments[0] == "compare") return Compare(rest);
  if (arguments[0] == "coverage") return Coverage(rest);
  if (arguments[0] == "safety-state") return SafetyState(rest);
  if (arguments[0] == "guarantees") return ShowGuarantees(rest);
  if (arguments[0] == "package" || arguments[0] == "explain") {
    return Refuse(arguments[0] + " is a command of a clone's ./stopgap");
  }
  if (arguments[0] == "--version") {
    std::fputs(VersionText().c_str(), stdout);
    return kAllReadable;
  }
  return Refuse("unknown command \"" + arguments[0] + "\"" + DidYouMean(arguments[0], kCommands) +
                "; try --help");
}

}  // namespace
}  // namespace cli

int main(int count, char** words) {
  // Whoever stops reading what is printed still gets the files. A handler and not SIG_IGN, which
  // the programs that we start would inherit.
  std::signal(SIGPIPE, [](int) {});
  // What people type to start it, as commands that are printed begin. A script that starts us
  // knows.
  setenv("STOPGAP_CALLED", words[0], 0);
  const int code = cli::Main(count, words);
  // What nobody could read was not said.
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  std::fputs("stopgap: standard output cannot be written\n", stderr);
  return code == cli::kUnreadableWindow ? code : cli::kWrongInput;
}
