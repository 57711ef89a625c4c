#include "model/search/coverage.h"

#include <algorithm>

namespace model {

absl::string_view FamilyName(sim::Family family) {
  return family == sim::Family::kSchema ? "schema" : "migration";
}

sim::Family FamilyOf(const lifecycle::api::Key& resource) {
  return resource.kind == lifecycle::api::Kind::kPtahSchema ? sim::Family::kSchema
                                                            : sim::Family::kMigration;
}

void Coverage::Follow(sim::Family family, absl::string_view rule) {
  Rules& rules = rules_[static_cast<size_t>(family)];
  const auto [place, fresh] = rules.places.try_emplace(rule, rules.counts.size());
  if (fresh) rules.counts.emplace_back(rule, 0);
  ++rules.counts[place->second].second;
}

void Coverage::Store(sim::Family family, const SentWrite& write) {
  for (const Write one : write.writes) ++writes_[{family, one}];
  if (write.writes.Has(Write::kUndeclared)) AddNewWrite(NewWriteOf(write), new_writes_);
  for (const RecordWrite& record :
       write.memo().Call<RecordsWritten>(family, write.before, write.after)) {
    ++records_[record];
  }
}

// A request that is not stored cannot be classified. The search executes a step without faults just
// before it injects them, so that execution shows what the request would have done.
void Coverage::CountFirstFault(sim::Family family, const PassRecord& record) {
  if (!record.trace.faulted && record.result) {
    fault_free_.clear();
    for (const SentWrite& sent : record.writes) fault_free_.emplace_back(sent.before, sent.writes);
  }
  size_t at = 0;
  while (at < record.writes.size() && !record.writes[at].trace.faulted) ++at;
  if (at >= std::min(record.writes.size(), fault_free_.size())) return;
  const SentWrite& sent = record.writes[at];
  if (sent.fault == WriteFault::kNone || sent.trace.read_failed ||
      sent.before != fault_free_[at].first) {
    return;
  }
  for (const Write one : fault_free_[at].second) ++faults_[{family, one}][sent.fault];
}

RuleCounts Coverage::rules() const {
  RuleCounts counts;
  for (const sim::Family family : {sim::Family::kSchema, sim::Family::kMigration}) {
    for (const auto& [rule, times] : rules_[static_cast<size_t>(family)].counts) {
      counts[{family, std::string(rule)}] += times;
    }
  }
  return counts;
}

void Coverage::Add(const PassRecord& record) {
  const sim::Family family = FamilyOf(record.trace.resource);
  for (const absl::string_view rule : record.rules) Follow(family, rule);
  for (const SentWrite& write : record.writes) {
    if (write.stored && write.position.fresh) Store(family, write);
  }
  CountFirstFault(family, record);
}

}  // namespace model
