// What `try` adds to the merge of shards (reports/merge.h): its inputs and its grouping of
// findings.

#ifndef TRY_RESULTS_SHARD_H_
#define TRY_RESULTS_SHARD_H_

#include "reports/result.pb.h"
#include "try/search/environment.h"
#include "try/search/exploration.h"

namespace try_ {

// Fills `report.shard` for a cause of the search. Ids do not depend on the values that `redactor`
// hides; the caller must apply it to the other fields.
void AddRoots(const SearchView& search, const Cause& cause, const Environment& redactor,
              reports::CauseReport& report);

// Derives a finding's id, its other effects and the rules that accept it from `report.shard`.
void Summarize(reports::CauseReport& report);

// Removes the warnings that have the cause of a bug.
void DropWeakerFindings(reports::Result& result);

// Adds the search's campaign, the digests of the files that it names, and its first faults.
void DescribeShard(const SearchView& search, const Environment& environment, reports::Shard& shard);

// Joins the findings of merged shards or workloads, as GroupByCause groups the runs of one search,
// and numbers them with the gravest first.
void RegroupFindings(reports::Result& merged);

// Appends the questions that a finding does not have yet.
void AddQuestions(const Texts& questions, reports::CauseReport& finding);

}  // namespace try_

#endif  // TRY_RESULTS_SHARD_H_
