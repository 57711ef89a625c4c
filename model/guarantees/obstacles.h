// Derives the facts about what stops a resource, and about whether its status says so.

#ifndef MODEL_GUARANTEES_OBSTACLES_H_
#define MODEL_GUARANTEES_OBSTACLES_H_

#include "model/guarantees/facts.h"
#include "model/passes/check_context.h"
#include "model/passes/pass_record.h"

namespace model::guarantees {

// `is_newer` says that a newer manager has written the resource, so that this one must not.
Stop ObserveStop(const PassContext& pass, bool is_newer);

// Requires a stored update of a PtahSchema or PtahMigration.
Block ObserveBlock(const SentWrite& write);

// Returns the type of the reading whose finding a migration's Blocked shows, or an empty string.
absl::string_view ReadingThatBlocks(const ResourceView& view);

}  // namespace model::guarantees

#endif  // MODEL_GUARANTEES_OBSTACLES_H_
