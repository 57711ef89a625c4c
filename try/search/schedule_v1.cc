#include "try/search/schedule_v1.h"

#include <set>
#include <string>

#include "base/check.h"
#include "google/protobuf/text_format.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

using OldRuns = google::protobuf::RepeatedPtrField<schedule_v1::Run>;

// Returns the message with the fields of `old`, which must have the same names and types. Unlike
// the binary format, the text format takes a string with an escape that is not UTF-8.
template <typename Message>
Message WithFieldsOf(const google::protobuf::Message& old) {
  using google::protobuf::TextFormat;
  Message message;
  std::string text;
  const bool is_parsed =
      TextFormat::PrintToString(old, &text) && TextFormat::ParseFromString(text, &message);
  STOPGAP_CHECK(is_parsed, "two versions of a schedule disagree on a field");
  return message;
}

void AddFault(schedule_v1::Fault old, bool is_restart, schedule::Run& run) {
  if (old.has_background()) AddFault(old.background(), is_restart, run);
  const std::string holder = old.trigger().during();
  old.clear_background();
  old.mutable_trigger()->clear_during();
  Fault& fault = *run.add_faults() = WithFieldsOf<Fault>(old);
  Trigger& trigger = *fault.mutable_trigger();
  if (trigger.has_write()) trigger.mutable_write()->clear_changes();
  if (is_restart && trigger.moment() == Trigger::START) trigger.set_moment(Trigger::AT_RESTART);
  if (holder.empty()) return;
  Fault& step = *run.add_faults();
  step.set_action(fault.action());
  step.set_steps(fault.steps());
  *step.mutable_trigger() = WhileHeldUp(StepOf(fault));
  fault.set_action(holder);
  fault.clear_steps();
  if (trigger.moment() == Trigger::START) trigger.clear_step();
}

schedule::Run Concatenated(const OldRuns& runs) {
  schedule::Run run;
  std::set<std::string> names;
  for (int at = 0; at < runs.size(); ++at) {
    const schedule_v1::Run& old = runs[at];
    names.insert_range(old.known_names());
    if (old.old_version()) run.set_old_version(true);
    if (old.has_fault()) AddFault(old.fault(), /*is_restart=*/at > 0, run);
    if (!old.has_crash()) continue;
    AddFault(old.crash(), /*is_restart=*/false, run);
    Fault& crash = *run.mutable_faults()->rbegin();
    if (crash.trigger().moment() == Trigger::AFTER_CONVERGENCE)
      crash.mutable_trigger()->set_moment(Trigger::WHILE_IDLE);
    if (old.old_version() && crash.action() == kCrash.name) {
      crash.set_action(kUpgrade.name);
    } else if (at + 1 < runs.size()) {
      crash.set_replaces_pod(runs[at + 1].recording().replaces_pod());
    }
  }
  run.mutable_known_names()->Assign(names.begin(), names.end());
  return run;
}

}  // namespace

schedule::Trigger Converted(const schedule_v1::Trigger& old) {
  schedule_v1::Trigger rest = old;
  rest.clear_runs();
  auto trigger = WithFieldsOf<schedule::Trigger>(rest);
  if (!old.runs().empty()) *trigger.mutable_run() = Concatenated(old.runs());
  return trigger;
}

schedule::Schedule Converted(const schedule_v1::Schedule& old) {
  schedule_v1::Schedule rest = old;
  rest.clear_runs();
  rest.clear_triggers();
  auto schedule = WithFieldsOf<schedule::Schedule>(rest);
  for (const schedule_v1::Trigger& trigger : old.triggers())
    *schedule.add_triggers() = Converted(trigger);
  if (old.runs().empty()) return schedule;
  *schedule.mutable_run() = Concatenated(old.runs());
  const schedule_v1::Recording& recorded = old.runs(0).recording();
  if (old.runs_size() == 1 && !recorded.may_be_cut()) {
    schedule::Recording& recording = *schedule.mutable_recording();
    recording.set_seed(recorded.seed());
    recording.set_trace(recorded.trace());
    recording.set_avoids_long_jumps(recorded.avoids_long_jumps());
  }
  return schedule;
}

}  // namespace try_
