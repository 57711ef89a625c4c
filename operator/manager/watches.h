// Defines the watched kinds and the passes that their changes trigger.
//
// See: docs/lifecycle/objects.md#watches.

#ifndef OPERATOR_MANAGER_WATCHES_H_
#define OPERATOR_MANAGER_WATCHES_H_

#include <set>
#include <vector>

#include "operator/runtime/cache.h"

namespace ptah::manager {

namespace api = lifecycle::api;

std::vector<kube::Collection> WatchedCollections();

// Returns whether the cache holds complete objects of this kind.
bool IsCached(api::Kind kind);

// Returns the PtahSchemas and PtahMigrations to reconcile after `change`.
std::set<api::Key> TriggeredBy(const runtime::Change& change, const runtime::Cache& cache);

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_WATCHES_H_
