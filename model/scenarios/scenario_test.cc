#include "model/scenarios/scenario.h"

#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/text_errors.h"
#include "model/scenarios/goals.h"
#include "model/scenarios/scenario.pb.h"

namespace model {
namespace {

constexpr char kGood[] =
    "about: \"one idea\"\nfamily: MIGRATION\nfiles { version: 1 statements: 2 }\n";

std::string ErrorOf(const std::string& text) {
  const auto scenario = ParseScenario(text, "s.textproto");
  return scenario.ok() ? "" : std::string(scenario.status().message());
}

TEST(ScenarioTest, IsReadFromItsText) {
  const auto scenario = ParseScenario(kGood, "s.textproto");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  EXPECT_EQ((*scenario)->files(0).statements(), 2);
}

TEST(ScenarioTest, ErrorsIncludeFileAndLine) {
  EXPECT_EQ(ErrorOf(absl::StrCat(kGood, "colour: RED\n")).rfind("s.textproto:4:", 0), 0u);
  EXPECT_EQ(ErrorOf("family: SCHEMA\npolicy: \"Sometimes\"\n"),
            "s.textproto:2: expected policy OnApproval, Always or Never, got Sometimes");
  EXPECT_EQ(ErrorOf("family: SCHEMA\nreaches: \"dispatch-mark\"\n")
                .rfind("s.textproto:2: expected \"conclusion", 0),
            0u);
  EXPECT_EQ(ErrorOf("family: SCHEMA\nperson { what: \"sing\" }\n").rfind("s.textproto:2: ", 0), 0u);
  EXPECT_EQ(ErrorOf("family: SCHEMA\nstatements: 65\n"),
            "s.textproto:2: expected statements from 0 to 64, got 65");
}

// Invalid input, the line of the error, and a substring of the message.
struct BadInput {
  const char* text;
  int line;
  const char* expected;
};

TEST(ScenarioTest, RejectsRulesAndWritesOfAnotherFamily) {
  EXPECT_EQ(ErrorOf("family: SCHEMA\nrules: \"refuse-an-invalid-exclude\"\nrules: "
                    "\"check-the-approval-again\"\nwrites: \"claim-written\"\n"),
            "");
  EXPECT_EQ(
      ErrorOf("family: SCHEMA\nrules: \"refuse-an-invalid-exclude\"\nrules: \"remove-the-copy\"\n"),
      "s.textproto:3: expected a rule of a schema, such as compare-the-snapshot, got "
      "\"remove-the-copy\"");
  EXPECT_EQ(ErrorOf("family: SCHEMA\nrules: \"claim-written\"\n"),
            "s.textproto:2: expected a rule of a schema, such as compare-the-snapshot, got "
            "\"claim-written\"");
  EXPECT_EQ(ErrorOf("family: SCHEMA\nwrites: \"job-destroyed\"\n"),
            "s.textproto:2: expected a durable write of a schema, such as snapshot-dropped, got "
            "\"job-destroyed\"");
  EXPECT_EQ(ErrorOf("family: SCHEMA\nrules: \"process-acknowledgments\"\n"),
            "s.textproto:2: expected a rule of a schema, such as compare-the-snapshot, got "
            "\"process-acknowledgments\"");
  EXPECT_EQ(ErrorOf(absl::StrCat(kGood, "writes: \"approval-reserved\"\n")),
            "s.textproto:4: expected a durable write of a migration, such as snapshot-dropped, got "
            "\"approval-reserved\"");
  EXPECT_EQ(
      ErrorOf(absl::StrCat(kGood, "others { family: SCHEMA }\nwrites: \"approval-reserved\"\n")),
      "");
}

TEST(ScenarioTest, EveryScenarioNamesARuleAndAWrite) {
  const auto scenarios = LoadScenarios("scenarios", *ScenarioNames("scenarios"));
  ASSERT_TRUE(scenarios.ok()) << scenarios.status();
  for (const LoadedScenario& loaded : *scenarios) {
    EXPECT_GT(loaded.scenario->rules_size(), 0) << loaded.path << " names no rule";
    EXPECT_GT(loaded.scenario->writes_size(), 0) << loaded.path << " names no durable write";
  }
}

TEST(ScenarioTest, ReportsTheLineOfTheInvalidValue) {
  const BadInput inputs[] = {
      {"about: \"statements of a family\"\nfamily: SCHEMA\nstatements: 65\n", 3,
       "statements from 0 to 64, got 65"},
      {"# the policy\nfamily: SCHEMA\npolicy: \"Sometimes\"\n", 3,
       "policy OnApproval, Always or Never"},
      {"family: MIGRATION\nfiles { version: 1 fails_at: 1 }\nfiles {\n version: 2\n fails_at: 3 }",
       5, "fails_at from 0 to 2, got 3"},
      {"family: SCHEMA\nartifacts: GOOD\nartifacts: UNPARSABLE\n", 2,
       "2 are listed, and 1 can be built"},
      {"family: SCHEMA\nearlier_releases: 1\nartifacts: UNPARSABLE\n", 3,
       "GOOD artifacts for the earlier_releases"},
      {"family: SCHEMA\nperson { what: \"ship-correction\" }", 2,
       "a bad release in artifacts with ship-correction"},
      {"family: SCHEMA\nartifacts: UNPARSABLE\nperson { what: \"revert-release\" }", 3,
       "earlier_releases or ship-release with revert-release"},
      {"family: MIGRATION\nfiles { version: 1 applied: true }\nartifacts: LAST_STATEMENT_FAILS\n",
       3, "a file that is not applied"},
      {"family: MIGRATION\nfiles { version: 2 }\nfiles {\n statements: 1\n version: 2 }", 5,
       "increasing versions"},
      {"family: MIGRATION\nfiles { version: 2 }\nfiles {\n statements: 1 }", 3,
       "increasing versions"},
      {"family: SCHEMA\nperson { what: \"approve\" }\nperson { what: \"approve\" times: 17 }", 3,
       "times from 0 to 16"},
      {"family: SCHEMA\nperson { what: \"approve\" }\nperson {\n\n what: \"sing\" }", 5,
       "a user action"},
      {"family: SCHEMA\nperson { what: \"remove-finalizer\" }", 2,
       "a user action, such as approve or suspend, got \"remove-finalizer\"; did you mean "
       "remove-finalizers?"},
      {"family: SCHEMA\nothers { family: SCHEMA }\nothers { later: true }", 3,
       "family SCHEMA or MIGRATION"},
      {"family: SCHEMA\nothers { family: SCHEMA }\nothers {\n family: MIGRATION }", 4,
       "files of a migration"},
      {"family: SCHEMA\nrealm {\n denied: true\n sharing: \"Both\" }", 4,
       "sharing Exclusive or Shared"},
      {"family: SCHEMA\nothers { family: SCHEMA }\nothers {\n family: SCHEMA\n engine: \"oracle\" "
       "}",
       5, "an engine, such as postgres or mysql, got oracle"},
      {"family: SCHEMA\nworld {\n kill_pods: true\n rival_rounds: 9 }", 4,
       "rival_rounds from 0 to 8"},
      {"about: \"no family\"\npolicy: \"Always\"", 1, "family: SCHEMA or MIGRATION"},
      {"family: SCHEMA\nreaches: \"step run\"\nreaches: \"job-destroyed\"", 3, "\"step NAME\""},
  };
  for (const BadInput& input : inputs) {
    const std::string error = ErrorOf(input.text);
    const std::string where = absl::StrCat("s.textproto:", input.line, ": expected ");
    EXPECT_EQ(error.rfind(where, 0), 0u) << error;
    EXPECT_TRUE(absl::StrContains(error, input.expected)) << error;
  }
}

TEST(ScenarioTest, RejectsUnknownNames) {
  const BadInput inputs[] = {
      {"family: SCHEMA\nreaches: \"phase Nonsense\"", 2, "a phase to reach (Pending, "},
      {"family: SCHEMA\nreaches: \"phase Reading\"", 2, "got \"Reading\""},
      {"family: SCHEMA\nreaches: \"outcome Nonsense\"", 2,
       "an outcome to reach (ApplySucceeded, OutcomeUnknown), got"},
      {"family: SCHEMA\nreaches: \"outcome Partial\"", 2, "an outcome to reach"},
      {"family: SCHEMA\nreaches: \"act Nonsense\"", 2, "an action to reach"},
      {"family: SCHEMA\nreaches: \"conclusion Nonsense\"", 2, "a conclusion to reach (dispatch, "},
      {"family: SCHEMA\nreaches: \"step Nonsense\"", 2, "a step to reach (start, "},
      {"family: SCHEMA\nreaches: \"phase \"", 2, "a phase to reach"},
      {"family: SCHEMA\nperson { what: \"delete\" resource: \"zz\" }", 2,
       "a resource of this scenario, \"a\" to \"a\", got \"zz\""},
      {"family: SCHEMA\nperson { what: \"delete\" resource: \"b\" }", 2, "got \"b\""},
      {"family: SCHEMA\nperson { what: \"delete-job\" resource: \"a\" }", 2,
       "no resource: delete-job does not target a resource"},
      {"family: SCHEMA\nothers { family: SCHEMA namespace: \"Bad Name!\" }", 2, "a namespace of"},
      {"family: SCHEMA\nothers { family: SCHEMA namespace: \"-x\" }", 2, "a namespace of"},
  };
  for (const BadInput& input : inputs) {
    const std::string error = ErrorOf(input.text);
    const std::string where = absl::StrCat("s.textproto:", input.line, ": expected ");
    EXPECT_EQ(error.rfind(where, 0), 0u) << error;
    EXPECT_TRUE(absl::StrContains(error, input.expected)) << error;
  }
  for (const char* goal : {"phase VerifyingConvergence", "outcome OutcomeUnknown", "act evict",
                           "act retire", "conclusion adopt", "step kill", "log lost, summarized"}) {
    EXPECT_EQ(ErrorOf(absl::StrCat("family: SCHEMA\nreaches: \"", goal, "\"")), "") << goal;
  }
  EXPECT_EQ(ErrorOf("family: SCHEMA\nothers { family: SCHEMA namespace: \"b-2\" }\n"
                    "person { what: \"delete\" resource: \"b\" }"),
            "");
}

TEST(ScenarioTest, ExplainsSyntaxErrors) {
  const BadInput inputs[] = {
      {"family: SCHEMA\ncolour: RED\n", 2, "expected a field of Scenario (about, rules, "},
      {"family: SCHEMA\nworld { colour: 1 }", 2, "expected a field of World (kill_pods, "},
      {"family: PLAN\n", 1, "expected family to be one of SCHEMA, MIGRATION, got \"PLAN\""},
      {"family: SCHEMA\nforeign: LOST\n", 2, "expected foreign to be one of NOTHING, "},
      {"family: SCHEMA\nsuspended: maybe\n", 2, "expected suspended to be true or false, got"},
      {"family: SCHEMA\nfamily: SCHEMA\n", 2, "expected family only once"},
      {"family: SCHEMA\nstatements: many\n", 2, "expected integer"},
      {"family: SCHEMA\nstatements: 99999999999\n", 2,
       "expected text format: Integer out of range"},
      {"family: SCHEMA\nabout: \"open", 2, "expected a closing quote before the end of the file"},
      {"family: SCHEMA\nabout: \"open\n", 2, "expected a closing quote on this line"},
      {"family: SCHEMA\nworld {\n", 3, "expected identifier"},
      {"family: SCHEMA\n\xc2\xbe: 1\n", 2, "expected a field's name in ASCII, got byte 194"},
      {"family: SCHEMA\n\1: 1\n", 2, "expected text, got control characters"},
      {"family: SCHEMA\n# \xff\n", 2, "expected UTF-8 text"},
      {"family: SCHEMA\nabout: \"\xc0\x80\"\n", 2, "expected UTF-8 text"},
      {"family: SCHEMA\nabout: \"\\377\"\n", 2, "expected UTF-8 text"},
  };
  for (const BadInput& input : inputs) {
    const std::string error = ErrorOf(input.text);
    EXPECT_EQ(error.rfind(absl::StrCat("s.textproto:", input.line, ":"), 0), 0u) << error;
    EXPECT_TRUE(absl::StrContains(error, input.expected)) << error;
    EXPECT_FALSE(absl::StrContains(error, "\n")) << error;
  }
}

// Sets each enum field in turn, recursively, to an undefined value and calls `visit` with its name.
void BreakEachEnumerator(google::protobuf::Message& message,
                         const std::function<void(const std::string&)>& visit) {
  using google::protobuf::FieldDescriptor;
  constexpr int kUndefined = 77;
  const google::protobuf::Reflection* r = message.GetReflection();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* field = message.GetDescriptor()->field(i);
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      BreakEachEnumerator(field->is_repeated() ? *r->AddMessage(&message, field)
                                               : *r->MutableMessage(&message, field),
                          visit);
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_ENUM) {
      if (field->is_repeated()) {
        r->AddEnumValue(&message, field, kUndefined);
      } else {
        r->SetEnumValue(&message, field, kUndefined);
      }
      visit(field->name());
      r->ClearField(&message, field);
    }
  }
}

TEST(ScenarioTest, RejectsUndefinedEnumValues) {
  Scenario scenario;
  int fields = 0;
  BreakEachEnumerator(scenario, [&](const std::string& field) {
    ++fields;
    const std::string error = ErrorOf(FormatScenario(scenario));
    EXPECT_TRUE(absl::StrContains(error, absl::StrCat(": expected ", field, " to be one of ")))
        << error;
    EXPECT_TRUE(absl::EndsWith(error, ", got 77")) << error;
  });
  EXPECT_GE(fields, 3) << "family, foreign, and the family of others";
  EXPECT_EQ(ErrorOf("family: SCHEMA\nforeign: 7\n"),
            "s.textproto:2: expected foreign to be one of NOTHING, UNKNOWN_CLAIM, "
            "DISPATCHED_UNKNOWN_CLAIM, NEWER_VERSION, STRAY_RETIREMENT, got 7");
  EXPECT_EQ(ErrorOf("family: SCHEMA\nothers { family: SCHEMA }\nothers {\n family: -1 }"),
            "s.textproto:4: expected family to be one of SCHEMA, MIGRATION, got -1");
  EXPECT_EQ(ErrorOf("family: 1\n"), "") << "the number of SCHEMA";
}

TEST(TextTest, DetectsInvalidUtf8) {
  for (const char* good : {"", "a", "\xc2\x80", "\xe0\xa0\x80", "\xed\x9f\xbf", "\xf0\x90\x80\x80",
                           "\xf4\x8f\xbf\xbf"}) {
    EXPECT_EQ(engine::FirstNotUtf8(good), std::nullopt) << good;
  }
  for (const char* bad : {"\x80", "\xc1\xbf", "\xc2", "\xc2x", "\xe0\x9f\xbf", "\xed\xa0\x80",
                          "\xf0\x8f\xbf\xbf", "\xf4\x90\x80\x80", "\xf5\x80\x80\x80", "\xe2\x82"}) {
    EXPECT_EQ(engine::FirstNotUtf8(absl::StrCat("ab\n", bad)), 3u) << bad;
  }
}

TEST(ScenarioTest, RejectsInvalidFieldCombinations) {
  EXPECT_NE(ErrorOf(""), "");
  EXPECT_NE(ErrorOf("family: MIGRATION"), "");
  EXPECT_NE(ErrorOf("family: SCHEMA files { version: 1 }"), "");
  EXPECT_NE(ErrorOf(std::string("\0\1\2\xff", 4)), "");
  EXPECT_NE(ErrorOf("family: MIGRATION files { version: 2 } files { version: 2 }"), "");
  EXPECT_NE(ErrorOf("family: MIGRATION files { version: 1 fails_at: 3 }"), "");
  EXPECT_NE(ErrorOf("family: SCHEMA others { family: MIGRATION }"), "") << "without files";
  EXPECT_NE(ErrorOf("family: SCHEMA others { }"), "");
  EXPECT_EQ(ErrorOf("family: SCHEMA\nwindow_seconds: 29"),
            "s.textproto:2: expected window_seconds of 30 or more, got 29");
  EXPECT_EQ(ErrorOf("family: SCHEMA\nperson { what: \"sign\" }"),
            "s.textproto:2: expected from_start with the sign action: otherwise the artifact is "
            "already signed");
  EXPECT_EQ(ErrorOf("family: MIGRATION files { version: 1 }\nforeign: STRAY_RETIREMENT"),
            "s.textproto:2: expected family SCHEMA with STRAY_RETIREMENT");
  EXPECT_NE(ErrorOf("family: SCHEMA realm { sharing: \"Sometimes\" }"), "");
}

TEST(ScenarioTest, AcceptsUserActions) {
  for (const char* act : {"approve",  "suspend",     "resume",        "edit-spec",
                          "delete",   "move-policy", "grant",         "restore-without-status",
                          "repoint",  "upgrade",     "rebuild",       "overlap",
                          "roll-out", "push-tag",    "delete-policy", "restore-policy",
                          "permit",   "sign",        "drift",         "approve-as-another"}) {
    EXPECT_EQ(
        ErrorOf(absl::StrCat("family: SCHEMA\nfrom_start: true\nperson { what: \"", act, "\" }\n")),
        "");
  }
  EXPECT_NE(ErrorOf("family: SCHEMA\nperson { what: \"retire\" }\n"), "")
      << "it follows an overlap by itself";
}

TEST(ScenarioTest, ReportsAMissingFile) {
  const auto loaded = LoadScenario("no/such/file.textproto");
  ASSERT_FALSE(loaded.ok());
  EXPECT_EQ(loaded.status().message(),
            "no/such/file.textproto: expected a scenario, and there is no such file");
}

class ScenarioDirectoryTest : public testing::Test {
 protected:
  void SetUp() override {
    Add("top", "family: SCHEMA policy: 'Always'");
    Add("a/b/nested", "family: SCHEMA world { kill_pods: true }");
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  void Add(const std::string& name, const std::string& text) {
    const std::filesystem::path file = absl::StrCat(directory_, "/", name, ".textproto");
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }

  const std::string directory_ = testing::TempDir() + "/scenario-directory";
};

TEST_F(ScenarioDirectoryTest, FindsScenariosInSubdirectories) {
  EXPECT_EQ(*ScenarioNames(directory_), (std::vector<std::string>{"nested", "top"}));
  for (const char* suffix : {"", "/"}) {
    const auto loaded = LoadNamedScenario(directory_ + suffix, "nested");
    ASSERT_TRUE(loaded.ok()) << loaded.status();
    EXPECT_EQ(loaded->name, "nested");
    EXPECT_EQ(loaded->path, "scenarios/a/b/nested.textproto");
  }
}

TEST_F(ScenarioDirectoryTest, ReportsEveryDuplicateAndMissingName) {
  Add("a/top", "family: SCHEMA");
  const absl::Status status = LoadScenarios(directory_, {"top", "nested", "none"}).status();
  EXPECT_TRUE(absl::StrContains(status.message(), "top.textproto, found 2")) << status;
  EXPECT_TRUE(absl::StrContains(status.message(), "none.textproto, found 0")) << status;
  EXPECT_TRUE(LoadNamedScenario(directory_, "nested").ok());
  EXPECT_FALSE(LoadNamedScenario(directory_ + "/none", "nested").ok());
}

TEST(GlobTest, MatchesWildcards) {
  EXPECT_TRUE(MatchesGlob("schema-*", "schema-always"));
  EXPECT_TRUE(MatchesGlob("*a*a?s", "schema-always"));
  EXPECT_TRUE(MatchesGlob("schema-always", "schema-always"));
  EXPECT_FALSE(MatchesGlob("schema", "schema-always"));
  EXPECT_FALSE(MatchesGlob("migration-*", "schema-always"));
  EXPECT_FALSE(MatchesGlob("?", ""));
  EXPECT_TRUE(MatchesGlob("*", ""));
}

TEST(GoalTest, EveryAskedGoalHasItsOwnNumber) {
  const Goals goals({"step run", "phase InSync", "phase Blocked", "conclusion adopt"});
  EXPECT_EQ(goals.asked()[0], goals.OfStep(sim::StepKind::kRun));
  EXPECT_EQ(goals.asked()[3], goals.OfVerdict(Verdict::kAdopt));
  EXPECT_EQ(goals.OfText("phase", "InSync"), goals.asked()[1]);
  EXPECT_NE(goals.asked()[1], goals.asked()[2]);
  EXPECT_FALSE(goals.OfText("phase", "Pending").has_value());
}

// Sets fields of a scenario to values that it may have, by reflection, so that a field that is
// added is set as well. `below(n)` picks one of n values.
class Filler {
 public:
  explicit Filler(std::function<int(int)> below) : below_(std::move(below)) {}

  Scenario Fill() {
    Scenario scenario;
    FillMessage(scenario);
    MakeValid(scenario);
    return scenario;
  }

 private:
  using Message = google::protobuf::Message;
  using FieldDescriptor = google::protobuf::FieldDescriptor;

  void FillMessage(Message& message) {
    const google::protobuf::Descriptor* type = message.GetDescriptor();
    for (int i = 0; i < type->field_count(); ++i) {
      const FieldDescriptor* field = type->field(i);
      for (int times = field->is_repeated() ? below_(3) : 1; times > 0; --times) {
        FillField(message, field);
      }
    }
  }

  void FillField(Message& message, const FieldDescriptor* field) {
    const google::protobuf::Reflection* r = message.GetReflection();
    switch (field->cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        if (field->is_repeated()) return FillMessage(*r->AddMessage(&message, field));
        if (below_(2) == 1) FillMessage(*r->MutableMessage(&message, field));
        return;
      case FieldDescriptor::CPPTYPE_BOOL:
        return r->SetBool(&message, field, below_(2) == 1);
      case FieldDescriptor::CPPTYPE_INT32:
        return r->SetInt32(&message, field, below_(3));
      case FieldDescriptor::CPPTYPE_UINT32:
        return r->SetUInt32(&message, field, below_(3));
      case FieldDescriptor::CPPTYPE_INT64:
        return r->SetInt64(&message, field, below_(3));
      case FieldDescriptor::CPPTYPE_ENUM: {
        const int value = below_(field->enum_type()->value_count());
        if (field->is_repeated()) return r->AddEnumValue(&message, field, value);
        return r->SetEnumValue(&message, field, value);
      }
      case FieldDescriptor::CPPTYPE_STRING:
        if (field->is_repeated()) return r->AddString(&message, field, TextOf(field));
        return r->SetString(&message, field, TextOf(field));
      default:
        ADD_FAILURE() << field->full_name() << " is of a type that this test does not know";
    }
  }

  std::string TextOf(const FieldDescriptor* field) {
    static const std::map<std::string, std::vector<std::string>> kTexts = {
        {"about", {"", "one idea", "\"quoted\\\"\n\t\x01 t\xc3\xa4xt # no comment"}},
        {"policy", {"", "OnApproval", "Always"}},
        {"what", {"approve", "delete-job", "suspend"}},
        {"earlier_acts", {"delete-job", "repair"}},
        {"lasting_failure", {"", "schema-plan-no-result"}},
        {"resource", {"", "a"}},
        {"by", {"", "bob"}},
        {"field", {""}},  // Only install-crds uses this field.
        {"rules", {"mark-the-dispatch", "retire-a-late-apply"}},
        {"writes", {"claim-written", "dispatch-mark"}},
        {"reaches", {"step run", "conclusion adopt", "log lost, summarized", "phase InSync"}},
        {"dropped_assumptions", {"clocks-agree", "job-runs-once"}},
        {"sharing", {"", "Exclusive", "Shared"}},
        {"namespace", {"", "b-2"}},
        {"engine", {"", "postgres", "mysql"}},
        {"rule", {"", "adopt-the-job"}},
        {"before", {"first-binding-recorded", "job-created Apply"}},
        {"designs", {"current", "newer"}},
        {"what_if_designs", {"current", "older"}},
        {"what_if_directory", {""}},  // It needs a file.
        {"given", {"", "wait 1"}},
        {"script", {"", "log = \"a\"\n; pass"}},
        {"name", {"", "lost"}},
    };
    const auto texts = kTexts.find(field->name());
    if (texts == kTexts.end()) {
      ADD_FAILURE() << "say which texts " << field->full_name() << " may hold";
      return "";
    }
    return texts->second[below_(static_cast<int>(texts->second.size()))];
  }

  // Enforces the constraints between fields.
  static void MakeValid(Scenario& scenario) {
    if (scenario.family() == Scenario::FAMILY_UNSPECIFIED) scenario.set_family(Scenario::SCHEMA);
    bool schema = scenario.family() == Scenario::SCHEMA;
    bool migration = !schema;
    for (int i = 0; i < scenario.others_size(); ++i) {
      Scenario::Claimant* other = scenario.mutable_others(i);
      if (i == 0 || other->family() == Scenario::FAMILY_UNSPECIFIED) {
        other->set_family(Scenario::SCHEMA);
      }
      schema |= other->family() == Scenario::SCHEMA;
      migration |= other->family() == Scenario::MIGRATION;
    }
    if (scenario.family() != Scenario::SCHEMA && scenario.foreign() == Scenario::STRAY_RETIREMENT) {
      scenario.set_foreign(Scenario::NEWER_VERSION);
    }
    if (scenario.window_seconds() != 0) scenario.set_window_seconds(30);
    if (scenario.earlier_releases() == 0) scenario.clear_earlier_acts();
    if (!scenario.endless()) scenario.clear_artifacts();
    if (!scenario.artifacts().empty()) scenario.set_artifacts(0, Scenario::GOOD);
    if (scenario.earlier_acts().empty() && scenario.earlier_releases() > 1)
      scenario.clear_artifacts();
    if (!schema) scenario.clear_statements();
    if (scenario.family() != Scenario::SCHEMA && !scenario.lasting_failure().empty())
      scenario.set_lasting_failure("migration-history-no-result");
    if (!migration) scenario.clear_files();
    if (migration && scenario.files_size() == 0) scenario.add_files();
    for (int i = 0; i < scenario.files_size(); ++i) {
      Scenario::File* file = scenario.mutable_files(i);
      file->set_version(i + 1);
      if (file->statements() == 1) file->set_fails_at(std::min(file->fails_at(), 1));
    }
    for (Scenario::Act& act : *scenario.mutable_person()) {
      if (act.what() != "suspend") act.clear_resource();
    }
  }

  std::function<int(int)> below_;
};

// Returns the name of an unset field, searching recursively, or "" if all are set.
std::string EmptyFieldOf(const google::protobuf::Message& message) {
  const google::protobuf::Descriptor* type = message.GetDescriptor();
  const google::protobuf::Reflection* r = message.GetReflection();
  for (int i = 0; i < type->field_count(); ++i) {
    const google::protobuf::FieldDescriptor* field = type->field(i);
    if (field->full_name() == "model.Scenario.Act.field") continue;
    if (field->name() == "what_if_directory") continue;  // A loaded scenario never has it.
    if (field->is_repeated() ? r->FieldSize(message, field) == 0 : !r->HasField(message, field)) {
      return field->full_name();
    }
    if (field->cpp_type() != google::protobuf::FieldDescriptor::CPPTYPE_MESSAGE) continue;
    const std::string inside =
        EmptyFieldOf(field->is_repeated() ? r->GetRepeatedMessage(message, field, 0)
                                          : r->GetMessage(message, field));
    if (!inside.empty()) return inside;
  }
  return "";
}

TEST(ScenarioTest, SurvivesARoundTripWithEveryFieldSet) {
  const Scenario scenario = Filler([](int n) { return n - 1; }).Fill();
  EXPECT_EQ(EmptyFieldOf(scenario), "");
  const auto again = ParseScenario(FormatScenario(scenario), "round.textproto");
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_TRUE(google::protobuf::util::MessageDifferencer::Equals(**again, scenario))
      << FormatScenario(scenario);
}

TEST(ScenarioTest, RoundTripsTheInstallCrdsField) {
  const char* text =
      "family: SCHEMA\n"
      "person {\n  what: \"install-crds\"\n  field: \"status.phase\"\n}\n";
  const auto scenario = ParseScenario(text, "field.textproto");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  EXPECT_EQ(FormatScenario(**scenario), text);
}

RC_GTEST_PROP(ScenarioProperty, SurvivesARoundTrip, ()) {
  Scenario scenario = Filler([](int n) { return *rc::gen::inRange(0, n); }).Fill();
  if (*rc::gen::arbitrary<bool>()) scenario.set_about(*rc::gen::string<std::string>());
  // The parser rejects invalid UTF-8.
  if (engine::FirstNotUtf8(scenario.about())) {
    for (char& c : *scenario.mutable_about()) c = static_cast<char>(c & 0x7f);
  }
  const auto again = ParseScenario(FormatScenario(scenario), "round.textproto");
  RC_ASSERT(again.ok());
  RC_ASSERT(google::protobuf::util::MessageDifferencer::Equals(**again, scenario));
}

}  // namespace
}  // namespace model
