#include "engine/run.h"

#include <algorithm>
#include <utility>

namespace engine {
namespace {

// Numbers the repetitions of a label: "patch a", "patch a (2)".
std::string Distinct(const std::string& label, const std::vector<std::string>& taken) {
  std::string distinct = label;
  for (int number = 2; std::ranges::count(taken, distinct) > 0; ++number)
    distinct = label + " (" + std::to_string(number) + ")";
  return distinct;
}

}  // namespace

std::string WithoutRepetition(const std::string& label) {
  const size_t open = label.rfind(" (");
  const bool is_numbered = open != std::string::npos && label.back() == ')' &&
                           label.find_first_not_of("0123456789", open + 2) == label.size() - 1;
  return is_numbered ? label.substr(0, open) : label;
}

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
  labels_.clear();
  events_.clear();
  violated_after_.clear();
}

uint32_t Run::Choose(uint32_t options, uint32_t faults,
                     absl::FunctionRef<ChoiceText(uint32_t picked)> text) {
  if (options < 2) return 0;
  const uint32_t point = static_cast<uint32_t>(points_.size());
  const uint64_t content = (uint64_t{options} << 32 | faults) + 1;
  points_.push_back({options, faults, (TrailOf(point) ^ content) * 0x9e3779b97f4a7c15u});
  if (describing_ && !stopped_) labels_.push_back(Distinct(text(1).label, labels_));
  if (next_pick_ == picks_.size() || picks_[next_pick_].point != point) return 0;
  const uint32_t picked = picks_[next_pick_].option;
  if (picked >= options) return 0;  // The caller detects this through picks_made().
  ++next_pick_;
  faults_ += faults;
  if (describing_ && !stopped_)
    described_.push_back({point, labels_.back(), picked, options, text(picked).meaning});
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
