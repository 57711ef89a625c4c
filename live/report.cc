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

using What = Difference::What;

// More of them are counted and not told.
constexpr size_t kLinesMax = 8;
constexpr size_t kWritesMax = 4;

// "2 faults". Whose plural is no "s" at the end says it.
std::string Number(size_t count, const std::string& one, const std::string& many = "") {
  if (count == 1) return absl::StrCat("1 ", one);
  return absl::StrCat(count, " ", many.empty() ? one + "s" : many);
}

// What goes wrong in one step, in its order; nothing in a run that is left alone.
std::vector<std::string> WrongIn(const Past& past) {
  const std::vector<std::string> writes = {past.write};
  std::vector<std::string> wrong;
  const bool killed = past.entry.crash_point.ordinal != 0;
  if (past.harm.what != Harm::Kind::kNone) {
    wrong.push_back(killed ? past.entry.step : WordsFor(past.harm, writes));
  }
  if (killed) wrong.push_back(past.entry.crash_point.label);
  return wrong;
}

std::vector<std::string> WrongOnTheWayTo(const Past& last) {
  std::vector<std::string> all;
  for (const Past* past = &last; past != nullptr; past = past->before.get()) {
    std::vector<std::string> wrong = WrongIn(*past);
    all.insert(all.begin(), wrong.begin(), wrong.end());
  }
  return all;
}

// The only thing that goes wrong on a way, told together with others of its kind: what was done,
// and to which write.
struct Single {
  Harm harm;  // Without the number of the write.
  std::string write;
  friend auto operator<=>(const Single&, const Single&) = default;
};

std::optional<Single> SingleOf(const Past& last) {
  std::optional<Single> single;
  for (const Past* past = &last; past != nullptr; past = past->before.get()) {
    const size_t wrong = WrongIn(*past).size();
    if (wrong == 0) continue;
    if (wrong > 1 || single) return std::nullopt;
    single = Single{past->harm, past->write};
    single->harm.write = 0;
    single->harm.world.clear();
  }
  return single;
}

// How often each thing was made to go wrong. "restarts from an older state": see Harm::kBehind.
std::string Tried(const std::vector<Ending>& endings) {
  struct Name {
    Harm::Kind kind;
    const char* one;
    const char* many;
  };
  constexpr Name kNames[] = {
      {Harm::Kind::kNone, "restart", "restarts"},
      {Harm::Kind::kTerminated, "orderly end", "orderly ends"},
      {Harm::Kind::kBehind, "restart that first sees an older state",
       "restarts that first see an older state"},
      {Harm::Kind::kLostAnswer, "lost answer", "lost answers"},
      {Harm::Kind::kLostRequest, "lost request", "lost requests"},
      {Harm::Kind::kRefused, "refusal", "refusals"},
      {Harm::Kind::kLateWatch, "late watch", "late watches"},
      {Harm::Kind::kCutWatch, "broken watch", "broken watches"},
      {Harm::Kind::kWishFirst, "change while no process ran", "changes while no process ran"},
      {Harm::Kind::kAbsent, "long absence", "long absences"},
      {Harm::Kind::kTwo, "start of two processes at once", "starts of two processes at once"},
      {Harm::Kind::kBusy, "busy cluster", "busy clusters"},
  };
  std::map<Harm::Kind, size_t> counts;
  for (const Ending& ending : endings) ++counts[ending.request.harm.what];
  std::vector<std::string> parts;
  for (const Name& name : kNames) {
    if (counts[name.kind] > 0) parts.push_back(Number(counts[name.kind], name.one, name.many));
  }
  return absl::StrJoin(parts, ", ");
}

// The differences that belong to a cause come first, with what stands there and what should.
std::vector<std::string> ShownBy(const Ending& ending) {
  std::vector<std::string> lines;
  for (const Difference& difference : ending.differences) {
    if (lines.size() == kLinesMax) {
      lines.push_back(absl::StrCat("and ", ending.differences.size() - kLinesMax, " more"));
      break;
    }
    lines.push_back(absl::StrCat(difference.object, " ", Say(difference)));
  }
  return lines;
}

// Every other way to the same end, a line for each thing that may go wrong.
std::vector<std::string> OtherWays(const Trial& trial, const Cause& cause) {
  std::vector<std::pair<Harm, std::vector<std::string>>> kinds;
  size_t longer = 0;
  for (size_t i = 1; i < cause.ways.size(); ++i) {
    const std::optional<Single> single = SingleOf(*trial.endings()[cause.ways[i]].past);
    if (!single || (single->harm.what == Harm::Kind::kNone && single->write.empty())) {
      ++longer;
      continue;
    }
    const auto known = std::find_if(kinds.begin(), kinds.end(),
                                    [&](const auto& kind) { return kind.first == single->harm; });
    auto& writes = known != kinds.end()
                       ? *known
                       : kinds.emplace_back(single->harm, std::vector<std::string>());
    writes.second.push_back(single->write);
  }
  std::vector<std::string> lines;
  for (auto& [harm, writes] : kinds) {
    const size_t more = writes.size() - std::min(writes.size(), kWritesMax);
    writes.resize(writes.size() - more);
    lines.push_back(absl::StrCat(WordsFor(harm, writes),
                                 more == 0 ? "" : absl::StrCat(", or ", more, " more")));
  }
  if (longer > 0)
    lines.push_back(
        absl::StrCat("more than one thing goes wrong (", Number(longer, "way", "ways"), ")"));
  return lines;
}

// Whether it was seen once, and not again when it was tried again.
bool IsUnsure(const Cause& cause) { return cause.again == Cause::Again::kNo; }

}  // namespace

std::string VerdictOf(const Trial& trial) {
  const auto sure = std::count_if(trial.causes().begin(), trial.causes().end(),
                                  [](const Cause& cause) { return cause.IsFault(); });
  if (trial.was_interrupted()) return "interrupted; this is what was known by then";
  if (sure > 0) return Number(static_cast<size_t>(sure), "fault");
  if (!IsComplete(trial.exploration().ended)) return "a limit came before everything was tried";
  if (const std::vector<std::string>& broken = trial.system().broken(); !broken.empty()) {
    return absl::StrCat(Number(broken.size(), "run"), " could not be made: ", broken[0]);
  }
  const auto unsure = std::count_if(trial.causes().begin(), trial.causes().end(), IsUnsure);
  if (unsure > 0) {
    return absl::StrCat("no fault that shows again; ",
                        Number(static_cast<size_t>(unsure), "difference"), " showed once");
  }
  return "every end agrees with that of the undisturbed run";
}

std::string TitleOf(const Cause& cause) {
  const Difference& first = cause.shows.front();
  if (first.what == What::kField) return absl::StrCat(first.object, ": ", first.field, " is wrong");
  if (first.what == What::kOutside) return "what is outside the cluster is wrong";
  return absl::StrCat(first.object, " ", Say(first));
}

std::string HowOf(const Past& last) {
  const std::vector<std::string> wrong = WrongOnTheWayTo(last);
  return wrong.empty() ? "nothing goes wrong" : absl::StrJoin(wrong, "; then ");
}

namespace {

// Namespaces that the controller writes to although nobody made them. The API server of a sandbox
// does not mind.
std::set<std::string> NamespacesNobodyMade(Trial& trial) {
  constexpr absl::string_view kNamespace = "Namespace ";
  std::set<std::string> made = {"default", "kube-system", "kube-public", "kube-node-lease"};
  for (const std::string* world : {&trial.opened().world, &trial.system().undisturbed().world}) {
    for (const auto& [title, object] : trial.worlds().Get(*world).objects) {
      const absl::string_view name = absl::StripPrefix(title, kNamespace);
      if (name.size() < title.size()) made.emplace(name);
    }
  }
  // Whoever gives an object has its namespace.
  for (const auto& [title, object] : trial.worlds().Get(trial.opened().world).objects) {
    const size_t blank = title.find(' ');
    const size_t slash = title.find('/', blank);
    if (slash != std::string::npos) made.insert(title.substr(blank + 1, slash - blank - 1));
  }
  std::set<std::string> missing;
  for (const Did& did : trial.system().undisturbed().did) {
    const bool stored = did.by == Did::By::kController && did.code < 400;
    if (stored && !did.name_space.empty() && made.count(did.name_space) == 0) {
      missing.insert(did.name_space);
    }
  }
  return missing;
}

std::string Notes(Trial& trial) {
  std::string text;
  for (const std::string& name : NamespacesNobodyMade(trial)) {
    absl::StrAppend(&text, "note: a cluster would refuse what the controller writes to namespace ",
                    name, ", which nobody made: give a Namespace too\n");
  }
  for (const auto& [write, did] : RefusedIn(trial.system().undisturbed(), trial.worlds())) {
    absl::StrAppend(&text, "note: refused each time, also when nothing goes wrong: ", write, " (",
                    did->code, " ", did->message, ")\n");
  }
  for (const Difference& difference : trial.misfortunes()) {
    absl::StrAppend(&text, "note: what --unkind does changes the end: ", difference.object, " ",
                    Say(difference), "\n");
  }
  for (const auto& [command, times] : trial.judge().repeated()) {
    absl::StrAppend(&text, "note: run up to ", times, " times: ", command, "\n");
  }
  for (const auto& [object, fields] : trial.worlds().random().fields) {
    absl::StrAppend(&text, "note: not compared, since it is another one each time: ", object, " ",
                    absl::StrJoin(fields, ", "), "\n");
  }
  for (const Difference& difference : trial.judge().unsteady()) {
    absl::StrAppend(&text,
                    "note: not compared, since two undisturbed runs differ: ", difference.object,
                    " ", Say(difference), "\n");
  }
  for (const Cause& cause : trial.causes()) {
    if (cause.again != Cause::Again::kAlways) continue;
    absl::StrAppend(&text, "note: sometimes so when nothing goes wrong as well: ", TitleOf(cause),
                    "\n");
  }
  return text;
}

// What is told of one cause, but for the first word.
std::string Block(const Trial& trial, const Cause& cause, const std::string& replay) {
  const Ending& plainest = trial.endings()[cause.ways[0]];
  std::string text =
      absl::StrCat(TitleOf(cause), "\n  when       ", HowOf(*plainest.past), "\n  in the end ",
                   absl::StrJoin(ShownBy(plainest), "\n             "), "\n");
  const std::vector<std::string> others = OtherWays(trial, cause);
  if (!others.empty()) {
    absl::StrAppend(&text, "  also when  ", absl::StrJoin(others, "\n             "), "\n");
  }
  if (!replay.empty()) absl::StrAppend(&text, "  replay     ", replay, "\n");
  return text;
}

}  // namespace

std::string TerminalReport(Trial& trial, const std::vector<std::string>& replays) {
  std::string text =
      absl::StrCat("Left alone, the controller and its cluster make ",
                   Number(trial.system().undisturbed().did.size(), "write"),
                   ".\nThen things went wrong: ", Tried(trial.endings()), ".\n", Notes(trial));
  size_t number = 0;
  for (const bool unsure : {false, true}) {
    for (size_t i = 0; i < trial.causes().size(); ++i) {
      const Cause& cause = trial.causes()[i];
      if (unsure ? !IsUnsure(cause) : !cause.IsFault()) continue;
      absl::StrAppend(&text, "\n", unsure ? "SHOWED ONCE" : absl::StrCat("FAULT ", ++number), "  ",
                      Block(trial, cause, i < replays.size() ? replays[i] : ""));
    }
  }
  return absl::StrCat(text, "\nverdict: ", VerdictOf(trial), "\n");
}

Json JsonReport(Trial& trial, const std::vector<std::string>& replays) {
  std::vector<Json> faults;
  for (size_t i = 0; i < trial.causes().size(); ++i) {
    const Cause& cause = trial.causes()[i];
    const Ending& plainest = trial.endings()[cause.ways[0]];
    std::vector<Json> shows;
    for (const Difference& difference : plainest.differences) {
      shows.push_back(Json::Object({{"object", difference.object},
                                    {"field", difference.field},
                                    {"expected", difference.expected},
                                    {"found", difference.found},
                                    {"text", Say(difference)}}));
    }
    std::vector<Json> ways;
    for (const size_t way : cause.ways) ways.push_back(HowOf(*trial.endings()[way].past));
    faults.push_back(Json::Object({{"title", TitleOf(cause)},
                                   {"sure", cause.again == Cause::Again::kYes},
                                   {"differences", std::move(shows)},
                                   {"ways", std::move(ways)},
                                   {"replay", i < replays.size() ? replays[i] : ""}}));
  }
  return Json::Object({{"verdict", VerdictOf(trial)},
                       {"writes", trial.system().labels()},
                       {"runs", trial.endings().size()},
                       {"worlds", trial.exploration().statistics.states},
                       {"faults", std::move(faults)}});
}

std::string WriteTable(Trial& trial) {
  const System& system = trial.system();
  // What came of starting the controller in a world, by the world's key; and what came when
  // something else went wrong there as well.
  std::map<model::Key128, std::string> outcomes;
  std::map<model::Key128, std::set<std::string>> besides;
  for (size_t i = 0; i < trial.endings().size(); ++i) {
    const Ending& ending = trial.endings()[i];
    std::vector<std::string> causes;
    for (const Cause& cause : trial.causes()) {
      const bool shows = std::find(cause.ways.begin(), cause.ways.end(), i) != cause.ways.end();
      if (cause.IsFault() && shows) causes.push_back(TitleOf(cause));
    }
    const model::Key128 key = trial.worlds().KeyOf(ending.request.world);
    if (ending.request.harm.what != Harm::Kind::kNone) {
      for (const std::string& cause : causes) {
        besides[key].insert(
            absl::StrCat(cause, " if ", WordsFor(ending.request.harm, {ending.past->write})));
      }
      continue;
    }
    outcomes[key] = causes.empty() ? "all is well" : absl::StrJoin(causes, "; ");
  }
  std::string text = "| write | a stop right after it |\n| --- | --- |\n";
  const std::vector<Did>& writes = system.undisturbed().did;
  model::Key128 last = trial.worlds().KeyOf(trial.opened().world);
  std::string outcome = "not tried";
  size_t idle = 0;
  for (size_t i = 0; i < writes.size(); ++i) {
    const model::Key128 key =
        writes[i].world.empty() ? last : trial.worlds().KeyOf(writes[i].world);
    if (key == last) {
      ++idle;
      continue;
    }
    last = key;
    // What the controller never looks at has no trial of its own: it sees what it saw before.
    const auto known = outcomes.find(key);
    if (known != outcomes.end()) outcome = known->second;
    std::string told = outcome;
    // Of the harm to a write of its own, which only the first world has, that write is told
    // elsewhere.
    for (const std::string& more : besides[key]) absl::StrAppend(&told, "; ", more);
    absl::StrAppend(&text, "| ", absl::StrReplaceAll(system.labels()[i], {{"|", "\\|"}}), " | ",
                    absl::StrReplaceAll(told, {{"|", "\\|"}}), " |\n");
  }
  if (idle > 0) {
    absl::StrAppend(&text, "\nLeft out: ", Number(idle, "write that changes", "writes that change"),
                    " nothing.\n");
  }
  return text;
}

}  // namespace live
