#include "try/search/upgrade.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <string>

namespace try_ {
namespace {

TEST(UpgradeTest, ListsWhatIsDeletedOrRolledButNotItsConsequences) {
  std::deque<Object> objects;
  const auto add = [&](Snapshot& state, const Subject& subject, const std::string& uid) -> Object& {
    Object& object = objects.emplace_back();
    object.uid = uid;
    state.objects[subject] = &object;
    return object;
  };
  const Subject web = ObjectNamed("Deployment", "", "web"),
                db = ObjectNamed("StatefulSet", "", "db");
  const Subject web_pod = ObjectNamed("Pod", "", "web-*"), db_pod = ObjectNamed("Pod", "", "db-0");
  Snapshot before, after;
  add(before, web, "1");
  add(after, web, "1").pod_template.lo = 1;
  add(before, web_pod, "2").owner = web;
  add(before, db, "3");
  add(after, db, "3");
  add(before, db_pod, "4").owner = db;
  add(after, db_pod, "5").owner = db;
  const UpgradeEffects effects = EffectsBetween(before, after);
  EXPECT_THAT(effects.rolled, testing::ElementsAre(web));
  EXPECT_THAT(effects.deleted, testing::ElementsAre(db_pod));
}

}  // namespace
}  // namespace try_
