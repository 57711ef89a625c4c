#include "sim/apiserver/path_copy.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "lifecycle/api/fields.h"
#include "lifecycle/api/schema.pb.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

api::PtahSchema SchemaWithManyParts() {
  api::PtahSchema schema;
  (*schema.mutable_metadata()->mutable_labels())["team"] = "shop";
  schema.mutable_spec()->set_suspend(true);
  api::PtahSchemaStatus& status = *schema.mutable_status();
  status.set_phase("Applying");
  status.add_conditions()->set_type("Ready");
  status.mutable_plan()->set_name("plan");
  status.mutable_active_operation()->set_id("claim");
  status.GetReflection()->MutableUnknownFields(&status)->AddLengthDelimited(api::kUnknownName, "x");
  return schema;
}

TEST(PathCopyTest, SharesOnlyThePartsThatNoPathNames) {
  const auto base = std::make_shared<const api::PtahSchema>(SchemaWithManyParts());
  api::PtahSchema wanted = *base;
  wanted.mutable_status()->mutable_active_operation()->set_id("another");
  const auto copy =
      std::static_pointer_cast<api::PtahSchema>(PathCopy(base, api::Diff(*base, wanted)));
  EXPECT_TRUE(api::Equal(*copy, *base));
  EXPECT_EQ(&copy->spec(), &base->spec());
  EXPECT_EQ(&copy->status().plan(), &base->status().plan());
  EXPECT_NE(&copy->status().active_operation(), &base->status().active_operation());
}

TEST(PathCopyTest, AnEditLeavesTheBaseAloneAndOutlivesIt) {
  using Edit = void (*)(api::PtahSchema&);
  const std::vector<Edit> edits = {
      [](api::PtahSchema& one) { one.mutable_status()->mutable_plan()->set_name("other"); },
      [](api::PtahSchema& one) { one.mutable_status()->clear_plan(); },
      [](api::PtahSchema& one) { one.mutable_status()->mutable_applied(); },
      [](api::PtahSchema& one) { one.mutable_status()->mutable_conditions(0)->set_type("Other"); },
      [](api::PtahSchema& one) { (*one.mutable_metadata()->mutable_labels())["team"] = "other"; },
      [](api::PtahSchema& one) { one.clear_status(); }};
  for (const Edit edit : edits) {
    api::MessagePtr base = std::make_shared<api::PtahSchema>(SchemaWithManyParts());
    api::PtahSchema wanted = SchemaWithManyParts();
    edit(wanted);
    const std::vector<api::FieldPath> paths = api::Diff(*base, wanted);
    const auto copy = PathCopy(base, paths);
    api::ApplyPatch(paths, wanted, copy.get());
    EXPECT_TRUE(api::Equal(*base, SchemaWithManyParts()));
    base.reset();
    EXPECT_TRUE(api::Equal(*copy, wanted));
  }
}

}  // namespace
}  // namespace sim
