#include "live/report.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace live {
namespace {

using Kind = Difference::Kind;

// More of them are counted and not told.
constexpr size_t kLinesMax = 8;
constexpr size_t kWritesMax = 4;

// "2 faults". Whose plural is no "s" at the end says it.
std::string Number(size_t count, const std::string& one, const std::string& many = "") {
  if (count == 1) return absl::StrCat("1 ", one);
  return absl::StrCat(count, " ", many.empty() ? one + "s" : many);
}

// What goes wrong in one step, in its order; nothing in a run that is left alone.
std::vector<std::string> WrongIn(const TraceStep& trace) {
  const std::vector<std::string> writes = {trace.write};
  std::vector<std::string> wrong;
  const bool killed = trace.entry.crash_point.ordinal != 0;
  if (trace.fault.kind != Fault::Kind::kNone) {
    wrong.push_back(killed ? trace.entry.step : Describe(trace.fault, writes));
  }
  if (killed) wrong.push_back(trace.entry.crash_point.label);
  return wrong;
}

std::vector<std::string> WrongOnTheWayTo(const TraceStep& last) {
  std::vector<std::string> all;
  for (const TraceStep* trace = &last; trace != nullptr; trace = trace->before.get()) {
    std::vector<std::string> wrong = WrongIn(*trace);
    all.insert(all.begin(), wrong.begin(), wrong.end());
  }
  return all;
}

// The only thing that goes wrong on a way, told together with others of its kind: what was done,
// and to which write.
struct Single {
  Fault fault;  // Without the number of the write.
  std::string write;
  friend auto operator<=>(const Single&, const Single&) = default;
};

std::optional<Single> SingleOf(const TraceStep& last) {
  std::optional<Single> single;
  for (const TraceStep* trace = &last; trace != nullptr; trace = trace->before.get()) {
    const size_t wrong = WrongIn(*trace).size();
    if (wrong == 0) continue;
    if (wrong > 1 || single) return std::nullopt;
    single = Single{trace->fault, trace->write};
    single->fault.write = 0;
    single->fault.snapshot.clear();
  }
  return single;
}

// How often each thing was made to go wrong. "restarts from an older state": see Harm::kBehind.
std::string Tried(const std::vector<RunResult>& results) {
  std::map<Fault::Kind, size_t> counts;
  for (const RunResult& result : results) ++counts[result.request.fault.kind];
  std::vector<std::string> parts;
  for (const FaultDefinition& fault : FaultDefinitions()) {
    if (counts[fault.kind] > 0)
      parts.push_back(Number(counts[fault.kind], fault.name, fault.plural));
  }
  return absl::StrJoin(parts, ", ");
}

// The differences that belong to a cause come first, with what stands there and what should.
std::vector<std::string> ShownBy(const RunResult& result) {
  std::vector<std::string> lines;
  for (const Difference& difference : result.differences) {
    if (lines.size() == kLinesMax) {
      lines.push_back(absl::StrCat("and ", result.differences.size() - kLinesMax, " more"));
      break;
    }
    lines.push_back(absl::StrCat(difference.object, " ", Describe(difference)));
  }
  return lines;
}

// Every other way to the same end, a line for each thing that may go wrong.
std::vector<std::string> OtherWays(const Campaign& campaign, const Cause& cause) {
  std::vector<std::pair<Fault, std::vector<std::string>>> kinds;
  size_t longer = 0;
  for (size_t i = 1; i < cause.results.size(); ++i) {
    const std::optional<Single> single = SingleOf(*campaign.results()[cause.results[i]].trace);
    if (!single || (single->fault.kind == Fault::Kind::kNone && single->write.empty())) {
      ++longer;
      continue;
    }
    const auto known = std::find_if(kinds.begin(), kinds.end(),
                                    [&](const auto& kind) { return kind.first == single->fault; });
    auto& writes = known != kinds.end()
                       ? *known
                       : kinds.emplace_back(single->fault, std::vector<std::string>());
    writes.second.push_back(single->write);
  }
  std::vector<std::string> lines;
  for (auto& [fault, writes] : kinds) {
    const size_t more = writes.size() - std::min(writes.size(), kWritesMax);
    writes.resize(writes.size() - more);
    lines.push_back(absl::StrCat(Describe(fault, writes),
                                 more == 0 ? "" : absl::StrCat(", or ", more, " more")));
  }
  if (longer > 0)
    lines.push_back(
        absl::StrCat("more than one thing goes wrong (", Number(longer, "way", "ways"), ")"));
  return lines;
}

// Whether it was seen once, and not again when it was tried again.
bool IsUnsure(const Cause& cause) { return cause.reproduced == Cause::Reproduced::kNo; }

}  // namespace

std::string VerdictOf(const Campaign& campaign) {
  const auto sure = std::count_if(campaign.causes().begin(), campaign.causes().end(),
                                  [](const Cause& cause) { return cause.IsBug(); });
  if (campaign.was_interrupted()) return "interrupted; this is what was known by then";
  if (sure > 0) return Number(static_cast<size_t>(sure), "fault");
  if (!IsComplete(campaign.exploration().ended)) return "a limit came before everything was tried";
  if (const std::vector<std::string>& broken = campaign.system().errors(); !broken.empty()) {
    return absl::StrCat(Number(broken.size(), "run"), " could not be made: ", broken[0]);
  }
  const auto unsure = std::count_if(campaign.causes().begin(), campaign.causes().end(), IsUnsure);
  if (unsure > 0) {
    return absl::StrCat("no fault that shows again; ",
                        Number(static_cast<size_t>(unsure), "difference"), " showed once");
  }
  return "every end agrees with that of the undisturbed run";
}

std::string TitleOf(const Cause& cause) {
  const Difference& first = cause.differences.front();
  if (first.kind == Kind::kField) return absl::StrCat(first.object, ": ", first.field, " is wrong");
  if (first.kind == Kind::kExternal) return "what is outside the cluster is wrong";
  return absl::StrCat(first.object, " ", Describe(first));
}

std::string HowOf(const TraceStep& last) {
  const std::vector<std::string> wrong = WrongOnTheWayTo(last);
  return wrong.empty() ? "nothing goes wrong" : absl::StrJoin(wrong, "; then ");
}

namespace {

// Namespaces that the controller writes to although nobody made them. The API server of a sandbox
// does not mind.
std::set<std::string> MissingNamespaces(Campaign& campaign) {
  constexpr absl::string_view kNamespace = "Namespace ";
  std::set<std::string> made = {"default", "kube-system", "kube-public", "kube-node-lease"};
  for (const std::string* snapshot :
       {&campaign.opened().snapshot(), &campaign.system().reference().snapshot}) {
    for (const auto& [title, object] : campaign.snapshots().Get(*snapshot).objects) {
      const absl::string_view name = absl::StripPrefix(title, kNamespace);
      if (name.size() < title.size()) made.emplace(name);
    }
  }
  // Whoever gives an object has its namespace.
  for (const auto& [title, object] :
       campaign.snapshots().Get(campaign.opened().snapshot()).objects) {
    const size_t blank = title.find(' ');
    const size_t slash = title.find('/', blank);
    if (slash != std::string::npos) made.insert(title.substr(blank + 1, slash - blank - 1));
  }
  std::set<std::string> missing;
  for (const WriteRecord& write : campaign.system().reference().writes) {
    const bool stored = write.by() == WriteRecord::CONTROLLER && write.code() < 400;
    if (stored && !write.namespace_().empty() && made.count(write.namespace_()) == 0) {
      missing.insert(write.namespace_());
    }
  }
  return missing;
}

std::string Notes(Campaign& campaign) {
  std::string text;
  for (const std::string& name : MissingNamespaces(campaign)) {
    absl::StrAppend(&text, "note: a cluster would refuse what the controller writes to namespace ",
                    name, ", which nobody made: give a Namespace too\n");
  }
  for (const auto& [label, write] :
       RejectedWrites(campaign.system().reference(), campaign.snapshots())) {
    absl::StrAppend(&text, "note: refused each time, also when nothing goes wrong: ", label, " (",
                    write->code(), " ", write->message(), ")\n");
  }
  for (const Difference& difference : campaign.cluster_fault_effects()) {
    absl::StrAppend(&text, "note: what --unkind does changes the end: ", difference.object, " ",
                    Describe(difference), "\n");
  }
  for (const auto& [command, times] : campaign.oracle().repeated()) {
    absl::StrAppend(&text, "note: run up to ", times, " times: ", command, "\n");
  }
  for (const auto& [object, fields] : campaign.snapshots().mask().fields) {
    absl::StrAppend(&text, "note: not compared, since it is another one each time: ", object, " ",
                    absl::StrJoin(fields, ", "), "\n");
  }
  for (const Difference& difference : campaign.oracle().nondeterministic()) {
    absl::StrAppend(&text,
                    "note: not compared, since two undisturbed runs differ: ", difference.object,
                    " ", Describe(difference), "\n");
  }
  for (const Cause& cause : campaign.causes()) {
    if (cause.reproduced != Cause::Reproduced::kWithoutFaults) continue;
    absl::StrAppend(&text, "note: sometimes so when nothing goes wrong as well: ", TitleOf(cause),
                    "\n");
  }
  return text;
}

// What is told of one cause, but for the first word.
std::string Block(const Campaign& campaign, const Cause& cause, const std::string& replay) {
  const RunResult& simplest = campaign.results()[cause.results[0]];
  std::string text =
      absl::StrCat(TitleOf(cause), "\n  when       ", HowOf(*simplest.trace), "\n  in the end ",
                   absl::StrJoin(ShownBy(simplest), "\n             "), "\n");
  const std::vector<std::string> others = OtherWays(campaign, cause);
  if (!others.empty()) {
    absl::StrAppend(&text, "  also when  ", absl::StrJoin(others, "\n             "), "\n");
  }
  if (!replay.empty()) absl::StrAppend(&text, "  replay     ", replay, "\n");
  return text;
}

}  // namespace

std::string TerminalReport(Campaign& campaign, const std::vector<std::string>& replays) {
  std::string text = absl::StrCat("Left alone, the controller and its cluster make ",
                                  Number(campaign.system().reference().writes.size(), "write"),
                                  ".\nThen things went wrong: ", Tried(campaign.results()), ".\n",
                                  Notes(campaign));
  size_t number = 0;
  for (const bool unsure : {false, true}) {
    for (size_t i = 0; i < campaign.causes().size(); ++i) {
      const Cause& cause = campaign.causes()[i];
      if (unsure ? !IsUnsure(cause) : !cause.IsBug()) continue;
      absl::StrAppend(&text, "\n", unsure ? "SHOWED ONCE" : absl::StrCat("FAULT ", ++number), "  ",
                      Block(campaign, cause, i < replays.size() ? replays[i] : ""));
    }
  }
  return absl::StrCat(text, "\nverdict: ", VerdictOf(campaign), "\n");
}

Json JsonReport(Campaign& campaign, const std::vector<std::string>& replays) {
  std::vector<Json> faults;
  for (size_t i = 0; i < campaign.causes().size(); ++i) {
    const Cause& cause = campaign.causes()[i];
    const RunResult& simplest = campaign.results()[cause.results[0]];
    std::vector<Json> differences;
    for (const Difference& difference : simplest.differences) {
      differences.push_back(Json::object({{"object", difference.object},
                                          {"field", difference.field},
                                          {"expected", difference.expected},
                                          {"found", difference.found},
                                          {"text", Describe(difference)}}));
    }
    std::vector<Json> results;
    for (const size_t index : cause.results)
      results.push_back(HowOf(*campaign.results()[index].trace));
    faults.push_back(Json::object({{"title", TitleOf(cause)},
                                   {"sure", cause.reproduced == Cause::Reproduced::kYes},
                                   {"differences", std::move(differences)},
                                   {"ways", std::move(results)},
                                   {"replay", i < replays.size() ? replays[i] : ""}}));
  }
  return Json::object({{"verdict", VerdictOf(campaign)},
                       {"writes", campaign.system().labels()},
                       {"runs", campaign.results().size()},
                       {"worlds", campaign.exploration().statistics.states},
                       {"faults", std::move(faults)}});
}

std::string WriteTable(Campaign& campaign) {
  const System& system = campaign.system();
  // What came of starting the controller in a world, by the world's key; and what came when
  // something else went wrong there as well.
  std::map<model::Key128, std::string> outcomes;
  std::map<model::Key128, std::set<std::string>> additional;
  for (size_t i = 0; i < campaign.results().size(); ++i) {
    const RunResult& result = campaign.results()[i];
    std::vector<std::string> causes;
    for (const Cause& cause : campaign.causes()) {
      const bool differences =
          std::find(cause.results.begin(), cause.results.end(), i) != cause.results.end();
      if (cause.IsBug() && differences) causes.push_back(TitleOf(cause));
    }
    const model::Key128 key = campaign.snapshots().KeyOf(result.request.snapshot);
    if (result.request.fault.kind != Fault::Kind::kNone) {
      for (const std::string& cause : causes) {
        additional[key].insert(
            absl::StrCat(cause, " if ", Describe(result.request.fault, {result.trace->write})));
      }
      continue;
    }
    outcomes[key] = causes.empty() ? "all is well" : absl::StrJoin(causes, "; ");
  }
  std::string text = "| write | a stop right after it |\n| --- | --- |\n";
  const std::vector<WriteRecord>& writes = system.reference().writes;
  model::Key128 last = campaign.snapshots().KeyOf(campaign.opened().snapshot());
  std::string outcome = "not tried";
  size_t idle = 0;
  for (size_t i = 0; i < writes.size(); ++i) {
    const model::Key128 key =
        writes[i].snapshot().empty() ? last : campaign.snapshots().KeyOf(writes[i].snapshot());
    if (key == last) {
      ++idle;
      continue;
    }
    last = key;
    // What the controller never looks at has no trial of its own: it sees what it saw before.
    const auto known = outcomes.find(key);
    if (known != outcomes.end()) outcome = known->second;
    std::string listed = outcome;
    // Of the harm to a write of its own, which only the first world has, that write is told
    // elsewhere.
    for (const std::string& more : additional[key]) absl::StrAppend(&listed, "; ", more);
    absl::StrAppend(&text, "| ", absl::StrReplaceAll(system.labels()[i], {{"|", "\\|"}}), " | ",
                    absl::StrReplaceAll(listed, {{"|", "\\|"}}), " |\n");
  }
  if (idle > 0) {
    absl::StrAppend(&text, "\nLeft out: ", Number(idle, "write that changes", "writes that change"),
                    " nothing.\n");
  }
  return text;
}

}  // namespace live
