#include "try/state/positions.h"

#include <algorithm>
#include <ranges>

#include "try/state/targets.h"

namespace try_ {
namespace {

Position PositionOf(size_t writes, size_t converged) {
  Position position;
  position.set_writes(static_cast<uint32_t>(writes));
  position.set_converged(static_cast<uint32_t>(converged));
  return position;
}

// Returns the number of the run's starts that precede the write with this index.
size_t CountStarts(const RunRecord& run, size_t index) {
  return std::ranges::count_if(
      run.starts, [&](const protocol::Start& one) { return one.position().writes() <= index; });
}

}  // namespace

Position EndOf(const RunRecord& run) { return PositionOf(run.writes.size(), run.converged.size()); }

Position PositionAfterWrite(const RunRecord& run, size_t index) {
  const auto precedes = [&](const protocol::Converged& point) { return point.writes() <= index; };
  return PositionOf(index + 1, std::ranges::count_if(run.converged, precedes));
}

Position PositionAfterPoint(const RunRecord& run, size_t index) {
  return PositionOf(run.converged.at(index).writes(), index + 1);
}

bool IsUpTo(const Position& earlier, const Position& later) {
  return earlier.writes() <= later.writes() && earlier.converged() <= later.converged();
}

const protocol::Converged* PointAt(const RunRecord& run, const Position& position) {
  if (position.converged() == 0) return nullptr;
  const protocol::Converged& point = run.converged.at(position.converged() - 1);
  return point.writes() == position.writes() ? &point : nullptr;
}

const protocol::Converged* LastPointAfter(int64_t step, const RunRecord& run) {
  const auto last = std::ranges::find_last(run.converged, step, &protocol::Converged::step);
  return last.empty() ? nullptr : &last.front();
}

const std::string& StateAt(const RunRecord& run, const Position& position) {
  const protocol::Converged* point = PointAt(run, position);
  return point != nullptr ? point->snapshot() : StateBefore(run, position.writes());
}

const protocol::Start& StartBefore(const RunRecord& run, size_t index) {
  return run.starts.at(std::max<size_t>(CountStarts(run, index), 1) - 1);
}

size_t WritesUntilRestart(const RunRecord& run, size_t index) {
  const size_t next = std::max<size_t>(CountStarts(run, index), 1);
  return next < run.starts.size() ? run.starts[next].position().writes() : run.writes.size();
}

Position AfterLastFault(const RunRecord& run) {
  if (run.injections.empty()) return {};
  const protocol::Injection& last = run.injections.back();
  if (!last.fired()) return EndOf(run);
  return PositionOf(std::max(last.position().writes(), last.writes_before_effect()),
                    last.position().converged());
}

std::optional<Position> FurtherPositionOf(const Trigger& trigger, const RunRecord& run,
                                          const std::vector<WriteTarget>& targets) {
  const Position from = AfterLastFault(run);
  const Trigger::Moment moment = trigger.moment();
  if (moment == Trigger::AT_RESTART) return run.starts.back().position();
  if (moment == Trigger::BEFORE_WRITE || moment == Trigger::AFTER_WRITE) {
    const auto later = targets | std::views::drop(from.writes());
    const auto target = std::ranges::find(later, trigger.write());
    if (target == later.end()) return std::nullopt;
    return PositionAfterWrite(run, target - targets.begin());
  }
  const int32_t step = trigger.step() - (moment == Trigger::BEFORE_STEP ? 1 : 0);
  if (moment == Trigger::START || step < 0) {
    const auto is_at_start = [](const Fault& one) {
      return one.trigger().moment() == Trigger::START;
    };
    if (!std::ranges::all_of(run.request.faults, is_at_start)) return std::nullopt;
    return Position();
  }
  for (size_t at = from.converged(); at < run.converged.size(); ++at) {
    const Position position = PositionAfterPoint(run, at);
    if (run.converged[at].step() == step && IsUpTo(from, position)) return position;
  }
  if (moment != Trigger::BEFORE_STEP) return std::nullopt;
  // No convergence point precedes a step with `when`.
  for (size_t at = from.writes(); at < run.writes.size(); ++at) {
    if (run.writes[at].by() == WriteRecord::USER && run.writes[at].step() == step)
      return PositionAfterWrite(run, at);
  }
  return std::nullopt;
}

void Visit(const RunRecord& run, const Position& end, const RunVisitor& visitor) {
  size_t starts = 0, points = 0;
  for (size_t writes = 0;;) {
    const Position now = PositionOf(writes, points);
    const bool is_end = IsUpTo(end, now);
    if (starts < run.starts.size() && IsUpTo(run.starts[starts].position(), now)) {
      visitor.on_start(run.starts[starts++]);
    } else if (is_end) {
      return;
    } else if (points < end.converged() &&
               (run.converged[points].writes() <= writes || writes == end.writes())) {
      visitor.on_point(run.converged[points++]);
    } else {
      visitor.on_write(writes++);
    }
  }
}

}  // namespace try_
