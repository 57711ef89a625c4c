#include "sim/step_names.h"

#include <algorithm>
#include <iterator>

#include "sim/users/administrator.h"
#include "sim/users/edits.h"
#include "sim/users/field_mutations.h"
#include "sim/users/rejections.h"
#include "sim/users/users.h"

namespace sim {
namespace {

// By kind of step, as actors.h tells them.
constexpr const char* kNames[] = {
    "second",   "elsewhere", "again",                                             // kStartPod
    "finish",   "pause",     "mismatch",     "away",                              // kRun
    "hard",     "grace",     "unsummarized", "evict", "restart",      "mislay",   // kKillPod
    "deadline", "linger",    "withdraw",                                          // kFinishJob
    "cut",      "foreign",   "slow",         "dead",  "back",                     // kLoseLog
    "ttl",      "ttl-pods",  "garbage",      "one",                               // kCollect
    "acquire",  "run",       "begin",        "end",   "move-history", "release",  // kRival
    "store",                                                                      // kDeliver
    "lag",      "catch-up",                                                       // kInformers
    "lose",     "die",       "return",       "fail",  "forget",                   // kNode
};

}  // namespace

bool IsStepName(absl::string_view what) {
  return IsAct(ReleaseAsked(what)) || IsFieldMutation(what) || what == act::kRetire ||
         what == act::kLift ||
         std::any_of(std::begin(kNames), std::end(kNames),
                     [what](const char* name) { return what == name; });
}

bool IsActUponResource(absl::string_view what) {
  constexpr const char* kUponOthers[] = {act::kDeleteJob, act::kDeleteLease, act::kBlankLease,
                                         act::kEmptyLease, act::kForceDeletePod};
  return IsEdit(what) && std::none_of(std::begin(kUponOthers), std::end(kUponOthers),
                                      [what](const char* other) { return what == other; });
}

}  // namespace sim
