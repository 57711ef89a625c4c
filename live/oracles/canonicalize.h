// One stored object without what says nothing about it: times, versions, who wrote which field, and
// the order of lists that are sets.
//
// Two runs of a correct controller never leave equal bytes. What is left out here is what the
// server makes up, and what a few writes more or fewer on the way would change.

#ifndef LIVE_TIDY_H_
#define LIVE_TIDY_H_

#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "live/json.h"

namespace live {

// Replaces times in a text, as dates or as seconds since 1970, by "<time>".
std::string WithoutTimes(absl::string_view text);

// Replaces whatever looks like a uid by what `said` gives for it.
std::string WithUids(absl::string_view text,
                     absl::FunctionRef<std::string(const std::string& uid)> said);

// How an item of a list is found again in another version of the list: by its name, type or the
// like. Empty: it has nothing of the sort.
std::string NameOfItem(const Json& item);

void Tidy(Json& object);

// Replaces the values at these paths, such as "data.password", by "<random>".
void LeaveOut(const std::set<std::string>& fields, Json& object);

}  // namespace live

#endif  // LIVE_TIDY_H_
