#include "engine/run.h"

#include <utility>

namespace engine {

void Run::Start(const RunStart& start) {
  points_.clear();
  picks_ = start.picks;
  next_pick_ = 0;
  faults_ = start.faults;
  crash_points_ = 0;
  fresh_from_ = start.fresh_from;
  describing_ = start.describing;
  wrote_ = false;
  violated_ = false;
  stopped_ = false;
  described_.clear();
  events_.clear();
  violated_after_.clear();
}

uint32_t Run::Choose(uint32_t options, uint32_t faults,
                     absl::FunctionRef<ChoiceText(uint32_t picked)> text) {
  if (options < 2) return 0;
  const uint32_t point = static_cast<uint32_t>(points_.size());
  const uint64_t content = (uint64_t{options} << 32 | faults) + 1;
  points_.push_back({options, faults, (TrailOf(point) ^ content) * 0x9e3779b97f4a7c15u});
  if (next_pick_ == picks_.size() || picks_[next_pick_].point != point) return 0;
  const uint32_t picked = picks_[next_pick_].option;
  if (picked >= options) return 0;  // The caller detects this through picks_made().
  ++next_pick_;
  faults_ += faults;
  if (describing_ && !stopped_) {
    ChoiceText description = text(picked);
    described_.push_back(
        {point, std::move(description.label), picked, options, std::move(description.meaning)});
  }
  return picked;
}

void Run::ViolateAt(Position at, uint32_t property, TextFn text) {
  if (!at.fresh) return;
  violated_ = true;
  if (describing_) violated_after_.push_back(at.events);
  recorder_.Violation(property, at.faults, text);
}

void Run::PremiseAt(Position at, uint32_t property) {
  if (at.fresh) recorder_.Premise(property);
}

void Run::ReachAt(Position at, uint32_t goal) {
  if (at.fresh) recorder_.Goal(goal, at.faults);
}

void Run::Note(EventFn event) {
  if (describing_ && !stopped_) events_.push_back(event());
}

}  // namespace engine
