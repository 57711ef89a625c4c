#include "try/table/draft.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/config/campaign.h"
#include "try/table/ending.h"
#include "try/table/recovery.h"

namespace try_ {
namespace {

using reports::TableDraft;

// Makes a text that may quote the user a sentence without code.
std::string AsSentence(const std::string& text) {
  std::string plain = absl::StrReplaceAll(text, {{"`", "'"}, {"\n", " "}});
  plain.erase(plain.find_last_not_of(". ") + 1);
  return plain + ".";
}

// Returns the writes of a step that follow the one with the index `after` in the run.
Course CourseOf(const RunRecord& run, const std::vector<DurableWrite>& writes, size_t after,
                int32_t step) {
  Course course;
  for (const DurableWrite& write : writes) {
    if (write.index > after && write.step == step) course.writes.push_back(write);
  }
  if (course.writes.empty()) return course;
  const size_t first = course.writes[0].index;
  course.start_ms = std::max(run.writes[after].ms(), StartBefore(run, first).ms());
  for (size_t at = after; at < first; ++at) {
    const WriteRecord& write = run.writes[at];
    if (write.election() || write.by() == WriteRecord::USER || write.step() < step)
      course.start_ms = std::max(course.start_ms, write.ms());
  }
  return course;
}

std::string EndingOfFailedRun(const RunRecord& run, int32_t step) {
  if (run.end == RunRecord::End::kExited) return "exits again and again";
  if (run.end == RunRecord::End::kTimeout) return "never comes to rest";
  return absl::StrCat("never gets to step ", step);
}

}  // namespace

TableRuns::TableRuns(const Reference& reference, Session& session, bool loses_responses)
    : reference_(*reference.run),
      session_(session),
      loses_responses_(loses_responses),
      fields_(std::from_range, session.campaign().table_fields()),
      writes_(DurableWritesOf(reference_, session.snapshots())) {
  std::set<Subject> created;
  for (const auto& [at, durable] : std::views::enumerate(writes_)) {
    const WriteRecord& write = reference_.writes[durable.index];
    const Object* object = ObjectWrittenBy(reference_, durable.index, session.snapshots()).after;
    if (object != nullptr && IsCreation(write)) created.insert(object->family);
    if (object != nullptr && !object->owner && !created.contains(object->family))
      resources_.insert(object->family);
    if (write.out_of_focus()) continue;
    const Trigger trigger = AfterWrite(reference.targets[durable.index]);
    runs_.push_back({static_cast<size_t>(at), {{kCrash.At(trigger)}}});
    if (loses_responses && write.by() == WriteRecord::CONTROLLER)
      runs_.push_back({static_cast<size_t>(at), {{kLostResponse.At(trigger)}}});
  }
}

std::vector<RunRequest> TableRuns::Requests() const {
  return runs_ | std::views::transform(&Run::request) | std::ranges::to<std::vector>();
}

TableDraft::Write TableRuns::DescriptionOf(size_t write) const {
  const DurableWrite& durable = writes_[write];
  const WriteRecord& record = reference_.writes[durable.index];
  SnapshotStore& snapshots = session_.snapshots();
  TableDraft::Write described;
  described.set_name(durable.name);
  described.set_kind(record.kind());
  described.set_is_in_focus(!record.out_of_focus());
  const std::string qualifier = QualifierOf(ObjectWrittenBy(reference_, durable.index, snapshots),
                                            snapshots.Get(record.snapshot()), fields_);
  described.set_qualifier(absl::StrReplaceAll(qualifier, {{"`", "'"}, {"\n", " "}}));
  if (durable.step > 0) {
    const config::Step step = config::ChangesOf(session_.campaign()).at(durable.step - 1);
    described.set_step(
        absl::StrCat("step ", durable.step, " (", Backquoted(config::LabelOf(step)), ")"));
  }
  if (write == 0 || writes_[write - 1].step != durable.step) return described;
  const WriteRecord& previous = reference_.writes[writes_[write - 1].index];
  described.set_follows_wait(record.ms() - previous.ms() >= kNotableWaitMs);
  described.set_continues_loop(IsOneOf(record.verb(), {"create", "apply", "delete"}) &&
                               !IsUpdate(record) && record.verb() == previous.verb() &&
                               KindOf(record) == KindOf(previous) &&
                               CallSiteOf(record) == CallSiteOf(previous));
  return described;
}

// Describes the first step of the workload in which the run differs.
std::string TableRuns::RecoveryOf(size_t write, const RunRecord& run) const {
  SnapshotStore& snapshots = session_.snapshots();
  const DurableWrite& faulted = writes_[write];
  const std::vector<size_t> hit = WritesHitBy(0, run);
  if (hit.empty()) return "";
  const std::vector<DurableWrite> found = DurableWritesOf(run, snapshots);
  const std::vector<DurableWrite> earlier(std::from_range, writes_ | std::views::take(write + 1));
  for (int32_t step = faulted.step; step <= reference_.converged.back().step(); ++step) {
    const protocol::Converged* usual_end = LastPointAfter(step, reference_);
    const protocol::Converged* end = LastPointAfter(step, run);
    std::string ending;
    if (usual_end != nullptr) {  // A step with `when` follows none.
      ending = end == nullptr ? EndingOfFailedRun(run, step)
                              : EndingText(snapshots.Get(usual_end->snapshot()),
                                           snapshots.Get(end->snapshot()), resources_, fields_);
    }
    const std::string text = RecoveryText(CourseOf(reference_, writes_, faulted.index, step),
                                          CourseOf(run, found, hit[0], step), earlier, ending);
    if (text.empty()) continue;
    return step == faulted.step ? text
                                : absl::StrCat("continues. After step ", step, ", it ", text);
  }
  return "continues.";
}

// A finding's id depends on the names of functions, so its title stands for it.
std::string TableRuns::FindingOf(const RunResult& result) const {
  if (HasError(result.differences))
    return "This is a bug: " + AsSentence(TitleOf(result.Leading()));
  for (const size_t index : result.rules) {
    const config::Rule& rule = session_.campaign().rules(static_cast<int>(index));
    if (IsForKnownBug(rule)) return "A rule accepts this: " + AsSentence(rule.reason());
  }
  return "";
}

TableDraft TableRuns::DraftOf(const Exploration& exploration) const {
  TableDraft draft;
  draft.set_loses_responses(loses_responses_);
  for (size_t at = 0; at < writes_.size(); ++at) *draft.add_writes() = DescriptionOf(at);
  std::map<Faults, TableDraft::Recovery> wanted;
  for (const Run& run : runs_) {
    TableDraft::Recovery& recovery = wanted[run.request.faults];
    recovery.set_write(run.write);
    recovery.set_loses_response(!IsCrash(run.request.faults[0]));
  }
  const auto add = [&](const RunRequest& request) -> TableDraft::Recovery* {
    if (request.seed != 0 || request.walk != 0 || request.old_version) return nullptr;
    const auto recovery = wanted.extract(request.faults);
    return recovery.empty() ? nullptr : &(*draft.add_recoveries() = recovery.mapped());
  };
  for (const RunResult& result : exploration.results) {
    TableDraft::Recovery* recovery = add(result.run->request);
    if (recovery == nullptr) continue;
    if (result.is_unconfirmed && result.questions.empty()) continue;  // A limit has ended it.
    recovery->set_text(RecoveryOf(recovery->write(), *result.run));
    recovery->set_finding(FindingOf(result));
  }
  for (const UntestedFault& untested : exploration.untested) {
    TableDraft::Recovery* recovery = add(untested.run);
    if (recovery != nullptr && !untested.obstacle.empty())
      recovery->set_obstacle(AsSentence(untested.obstacle));
  }
  return draft;
}

}  // namespace try_
