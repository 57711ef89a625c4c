// Converts the schedules of version 1 (schedule_v1.proto).

#ifndef TRY_SEARCH_SCHEDULE_V1_H_
#define TRY_SEARCH_SCHEDULE_V1_H_

#include "try/search/schedule.pb.h"
#include "try/search/schedule_v1.pb.h"

namespace try_ {

// The result keeps `version` and `sha256`. It has a recording only if the controller starts once,
// because the traces of several starts do not add up to that of one run.
schedule::Schedule Converted(const schedule_v1::Schedule& old);

schedule::Trigger Converted(const schedule_v1::Trigger& old);

}  // namespace try_

#endif  // TRY_SEARCH_SCHEDULE_V1_H_
