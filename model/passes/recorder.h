// PassRecorder builds a PassRecord from the calls of one pass. During a replay it also adds the
// calls to the timeline. It does not change the world or check properties.

#ifndef MODEL_PASSES_RECORDER_H_
#define MODEL_PASSES_RECORDER_H_

#include "engine/run.h"
#include "model/passes/pass_record.h"

namespace model {

class PassRecorder {
 public:
  // Appends to `record`. `run` may be null. Both must outlive the recorder.
  PassRecorder(PassRecord& record, engine::Run* run)
      : record_(record), trace_(record.trace), run_(run) {}

  // Each method records one call. `site` is its location in the controller's source.
  void AddRule(const lifecycle::api::JournalCall& call, lifecycle::api::Site site);
  void AddCount(const lifecycle::api::CountCall& call);
  void AddEvent(const lifecycle::api::EventCall& call, lifecycle::api::Site site);
  void AddRead(const lifecycle::api::ReadCall& call, const lifecycle::api::Response& response,
               lifecycle::api::Site site);
  void AddList(const lifecycle::api::ListCall& call, const lifecycle::api::Response& response,
               lifecycle::api::Site site);
  void AddFailedRead(lifecycle::api::Kind kind, lifecycle::api::Site site);
  void AddLogRead(const lifecycle::api::LogCall& call, bool failed);
  // Records a request that RBAC denies with `message`.
  void AddDenial(absl::string_view message, lifecycle::api::Site site);
  // Fills in `writes`, `trace` and `position`. The reference is valid until the next AddWrite.
  SentWrite& AddWrite(SentWrite sent, lifecycle::api::Site site);
  // Records a write that a resumed pass sent before it was paused.
  void AddReplayedWrite(const lifecycle::api::Request& request,
                        const lifecycle::api::Response& response);
  // Continues the trace of a paused pass. Must be called first.
  void Resume(const PassTrace& paused);
  // Records that a resumed pass relies on a time that has passed since.
  void AddStaleClockRead() { trace_.stale_clock = true; }
  // Records the return value of Reconcile.
  void SetResult(lifecycle::api::PassResult result);

  const PassRecord& record() const { return record_; }

  // Ignores later rules and timeline events. Called when the pass pauses.
  void Detach() { run_ = nullptr; }

 private:
  void AddCachedRead(lifecycle::api::Kind kind, bool allowed, lifecycle::api::Site site);
  // Adds a read to the timeline, and returns the number of events so far.
  size_t NoteRead(lifecycle::api::Kind kind, absl::string_view how, lifecycle::api::Site site);
  void AddDecision(lifecycle::api::Kind kind, const lifecycle::api::AnyStored& stored);
  void Note(engine::EventFn event);

  PassRecord& record_;
  PassTrace& trace_;
  engine::Run* run_;
};

// These fill in the fields of a timeline's event that name its call, and what it stored.
void SetSource(const lifecycle::api::Site& site, engine::Event& event);
void DescribeStoredWrite(const WriteSet& writes, sim::Handle before, sim::Handle after,
                         engine::Event& event);

}  // namespace model

#endif  // MODEL_PASSES_RECORDER_H_
