#include "model/passes/paused.h"

#include <utility>

namespace model {
namespace {

// Makes `object` the stored one under `key`, or removes that if `object` is null.
void Overwrite(const lifecycle::api::Key& key, sim::Handle object, sim::World& world) {
  const sim::Entry* entry = world.Find(key);
  const sim::Handle before = entry == nullptr ? nullptr : entry->object;
  if (before == object) return;
  if (object == nullptr) {
    world.Erase(key);
  } else {
    world.Put({.object = object});
  }
  sim::ObserveStore(world, before, object);
}

PassTrace Continued(const PassTrace& earlier, PassTrace later) {
  later.start = earlier.start;
  later.writes |= earlier.writes;
  return later;
}

void AppendSegment(const PassRecord& later, PassRecord& whole) {
  for (SentCount count : later.counts) {
    count.writes_before += whole.writes.size();
    whole.counts.push_back(std::move(count));
  }
  for (SentWrite write : later.writes) {
    if (write.stored) Overwrite(write.request.key, write.before, whole.end);
    write.world_before = std::make_shared<const sim::World>(whole.end);
    if (write.stored) Overwrite(write.request.key, write.after, whole.end);
    write.world_after = std::make_shared<const sim::World>(whole.end);
    write.trace = Continued(whole.trace, std::move(write.trace));
    whole.writes.push_back(std::move(write));
  }
  whole.trace = Continued(whole.trace, later.trace);
  whole.result = later.result;
}

}  // namespace

std::vector<PassRecord> WithoutPauses(const PassRecord& resumed) {
  std::vector<PassRecord> records;
  for (size_t first = 0; first < resumed.earlier.size(); ++first) {
    PassRecord& whole = records.emplace_back(resumed.earlier[first]->record);
    for (size_t next = first + 1; next < resumed.earlier.size(); ++next) {
      AppendSegment(resumed.earlier[next]->record, whole);
    }
    // Earlier steps have checked these writes.
    for (SentWrite& write : whole.writes) write.position.fresh = false;
    AppendSegment(resumed, whole);
  }
  return records;
}

}  // namespace model
