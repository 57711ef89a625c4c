#include "lifecycle/rules/deletion_rule.h"

#include "gtest/gtest.h"
#include "lifecycle/rules/decision_table.h"

namespace lifecycle::rules {
namespace {

TEST(DeletionRuleTest, DeletedClaimFollowsTheTable) {
  // Continuity lost | mutating | may have dispatched | holds the realm | Job exists | terminal |
  // action
  ExpectFollowsTable(R"(
    | yes | -   | -   | -   | -   | -   | account-for-a-lost-lease              |
    | no  | yes | yes | -   | no  | -   | lose the account |
    | no  | yes | no  | -   | no  | -   | discard          |
    | no  | no  | -   | -   | no  | -   | discard          |
    | no  | -   | -   | yes | yes | no  | renew and wait   |
    | no  | yes | -   | no  | yes | -   | account          |
    | no  | yes | -   | yes | yes | yes | account          |
    | no  | no  | -   | no  | yes | -   | discard          |
    | no  | no  | -   | yes | yes | yes | discard          |
  )",
                     {YesNo(), YesNo(), YesNo(), YesNo(), YesNo(), YesNo()},
                     [](const Inputs& in) -> std::string {
                       switch (DecideDeletedClaim({.continuity_lost = in.Yes(0),
                                                   .mutating = in.Yes(1),
                                                   .may_have_dispatched = in.Yes(2),
                                                   .holds_realm = in.Yes(3),
                                                   .job_exists = in.Yes(4),
                                                   .job_terminal = in.Yes(5)})) {
                         case DeletedClaimAction::kSettleContinuity:
                           return "account-for-a-lost-lease";
                         case DeletedClaimAction::kRecordUnknownOutcome:
                           return "lose the account";
                         case DeletedClaimAction::kRenewAndWait:
                           return "renew and wait";
                         case DeletedClaimAction::kAccount:
                           return "account";
                         case DeletedClaimAction::kDiscard:
                           return "discard";
                       }
                       return "?";
                     });
}

}  // namespace
}  // namespace lifecycle::rules
