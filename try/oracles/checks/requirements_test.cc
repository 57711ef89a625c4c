// Tests the requirements after a fault of Pods or nodes on scripted runs. Each script has a
// reference, a faulty and a fixed form, and no unrelated change may hide its finding.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_replace.h"
#include "try/oracles/json.h"
#include "try/oracles/oracle.h"
#include "try/testing/fake_facts.h"
#include "try/testing/fake_runs.h"

namespace try_::requirements_test {
namespace {

enum class Form : uint8_t { kReference, kFaulty, kFixed };
enum class Noise : uint8_t { kNone, kConfigMap, kMessage, kDeployment };

constexpr auto kBuiltIn = WriteRecord::CLUSTER;
constexpr char kReady[] = "'status':{'conditions':[{'type':'Ready','status':'True'}]}";
constexpr char kNotReady[] = "'status':{'conditions':[{'type':'Ready','status':'False'}]}";

std::string Directory() { return testing::TempDir() + "/requirements"; }

// Records a run. Objects are named KIND/NAME, and fields are JSON with single quotes.
class Cluster {
 public:
  Cluster(Form form, Noise noise) : form_(form), noise_(noise) {
    std::filesystem::create_directories(Directory() + "/snapshots");
    start = Save();
    Put("App/main", kNotReady);
  }

  bool has_fault() const { return form_ != Form::kReference; }
  bool has_bug() const { return form_ == Form::kFaulty; }

  // Creates or patches an object.
  void Put(const std::string& key, const std::string& fields,
           WriteRecord::Writer by = WriteRecord::CONTROLLER,
           const std::string& owner = "App/main") {
    if (!objects_.contains(key)) {
      const Key parts = absl::StrSplit(key, '/');
      Json metadata = {{"name", parts.second}, {"uid", absl::StrCat("uid", run.writes.size())}};
      if (objects_.contains(owner))
        metadata["ownerReferences"][0] = {{"name", objects_[owner]["metadata"]["name"]},
                                          {"uid", UidOf(owner)}};
      objects_[key] = {{"kind", parts.first}, {"metadata", metadata}};
    }
    objects_[key].merge_patch(
        ParseJson(absl::StrReplaceAll("{" + fields + "}", {{"'", "\""}})).value());
    Record(key, by);
    if (fields.starts_with("'status'")) run.writes.back().set_subresource("status");
  }

  void Delete(const std::string& key, WriteRecord::Writer by = WriteRecord::CONTROLLER) {
    objects_.erase(key);
    Record(key, by);
  }

  void StartPod(const std::string& name, const std::string& owner = "App/main",
                const std::string& image = "db") {
    Put("Pod/" + name,
        absl::StrCat("'spec':{'restartPolicy':'Always','containers':[{'image':'", image, "'}]},",
                     kReady),
        kBuiltIn, owner);
  }

  void ReplacePod(const std::string& name, WriteRecord::Writer by = WriteRecord::CONTROLLER,
                  const std::string& owner = "App/main") {
    Delete("Pod/" + name, by);
    StartPod(name, owner);
  }

  // Replaces any earlier Secret by one with a new UUID.
  void IssueKey(const std::string& name, const std::string& owner = "App/main") {
    if (objects_.contains("Secret/" + name)) Delete("Secret/" + name);
    const std::string key =
        absl::StrCat("6f1c2a9e-3b7d-4c58-9a10-5e2d7b8c", 1000 + run.writes.size());
    Put("Secret/" + name, "'data':{'key':'" + absl::Base64Escape(key) + "'}",
        WriteRecord::CONTROLLER, owner);
  }

  // Starts db-0 and db-1, and converges.
  void Install(const std::string& owner = "App/main") {
    StartPod("db-0", owner);
    StartPod("db-1", owner);
    Put("App/main", kReady);
    Converge();
  }

  // Replaces any earlier attempt.
  void RunJob(const std::string& name, bool succeeds = true) {
    if (objects_.contains("Job/" + name)) {
      Delete("Pod/" + name);
      Delete("Job/" + name);
    }
    Put("Job/" + name, "");
    Put("Pod/" + name, "'spec':{'restartPolicy':'Never'}", kBuiltIn, "Job/" + name);
    if (!succeeds) Hit(name);
    Put("Pod/" + name, succeeds ? "'status':{'phase':'Succeeded'}" : "'status':{'phase':'Failed'}",
        kBuiltIn);
    if (succeeds) Put("Job/" + name, "'status':{'succeeded':1}", kBuiltIn);
  }

  // Begins the fault, and adds a victim unless `pod` is empty. Returns false in the reference run.
  bool Hit(const std::string& pod) {
    if (!has_fault()) return false;
    if (!run.observations.has_impact()) {
      impact().set_writes(run.writes.size());
      AddNoise();
    }
    if (!pod.empty()) impact().add_pod_uids(UidOf("Pod/" + pod));
    return true;
  }

  // Replaces db-0 by the fault. Returns false in the reference run.
  bool Evict() {
    if (Hit("db-0")) ReplacePod("db-0", kBuiltIn);
    return has_fault();
  }

  void FailProbe(const std::string& pod) {
    if (Hit(pod)) Put("Pod/" + pod, kNotReady, kBuiltIn);
  }

  void EndFault(bool is_idle = true) {
    if (!has_fault()) return;
    impact().set_writes_at_end(run.writes.size());
    if (is_idle) *impact().mutable_idle_view() = View();
  }

  void Step() {
    ++step_;
    Put("App/main", "'spec':{'image':'new'}", WriteRecord::USER);
    run.writes.back().set_step(step_ - 1);
  }

  void Violate(const std::string& object = "", const std::string& part = "") {
    protocol::InvariantResult& violation = *run.writes.back().add_violations();
    violation.set_invariant("safe");
    violation.set_object(object);
    violation.set_values(part);
  }

  protocol::ClusterView& Converge() {
    protocol::Converged& point = run.converged.emplace_back();
    point.set_snapshot(run.snapshot);
    point.set_step(step_);
    point.set_writes(run.writes.size());
    point.set_view(run.observations.views_size());
    return *run.observations.add_views() = View();
  }

  // Converges, unless the script has just done so.
  void Finish() {
    if (run.converged.empty() || run.converged.back().writes() < run.writes.size()) Converge();
  }

  std::string start;
  RunRecord run = {.end = RunRecord::End::kConverged};
  std::vector<std::string> endpoints;  // The Pods behind the Service db.

 private:
  using Key = std::pair<std::string, std::string>;

  protocol::Impact& impact() { return *run.observations.mutable_impact(); }
  std::string UidOf(const std::string& key) const { return objects_.at(key)["metadata"]["uid"]; }

  void AddNoise() {
    if (noise_ == Noise::kConfigMap) Put("ConfigMap/last-incident", "'data':{'seen':'yes'}");
    if (noise_ == Noise::kMessage) Put("App/main", "'status':{'message':'still running'}");
    if (noise_ != Noise::kDeployment) return;
    Put("Deployment/metrics", "'spec':{'replicas':1}");
    StartPod("metrics-0", "Deployment/metrics");
  }

  // Files are named by their content, so the runs share most of them.
  std::string Save() const {
    protocol::Snapshot snapshot;
    snapshot.set_steps_done(step_);
    std::string content = absl::StrCat(step_);
    for (const auto& [key, object] : objects_) {
      const std::string text = PrintJson(object),
                        digest = absl::StrCat(base::Hasher().Text(text).Finish().lo);
      if (!std::filesystem::exists(Directory() + "/facts/" + digest))
        protocol::SaveFakeObject(Directory(), digest, text);
      (*snapshot.mutable_objects())[key] = digest;
      content += digest;
    }
    const std::string id = absl::StrCat(base::Hasher().Text(content).Finish().lo),
                      file = Directory() + "/snapshots/" + id;
    if (!std::filesystem::exists(file)) std::ofstream(file) << snapshot.SerializeAsString();
    return id;
  }

  void Record(const std::string& key, WriteRecord::Writer by) {
    const Key parts = absl::StrSplit(key, '/');
    WriteRecord& write = run.writes.emplace_back();
    write.set_by(by);
    write.set_kind(parts.first);
    write.set_name(parts.second);
    write.set_step(step_);
    write.set_changed(true);
    write.set_snapshot(run.snapshot = Save());
  }

  protocol::ClusterView View() const {
    protocol::ClusterView view;
    view.set_follows_deletion(!objects_.contains("App/main"));
    for (const auto& [key, json] : objects_) {
      protocol::ObjectView& object = *view.add_objects();
      object.set_kind(StringField(json, "kind"));
      object.set_name(StringField(json["metadata"], "name"));
      object.set_uid(UidOf(key));
      object.set_is_custom(key.starts_with("App/"));
      object.set_is_given(key.starts_with("App/"));
      for (const Json& one : json.value("/status/conditions"_json_pointer, Json::array())) {
        protocol::Condition& condition = *object.add_conditions();
        condition.set_type(StringField(one, "type"));
        condition.set_status(StringField(one, "status"));
      }
    }
    view.add_services()->set_name("db");
    for (const std::string& pod : endpoints)
      view.mutable_services(0)->add_pod_uids(UidOf("Pod/" + pod));
    return view;
  }

  const Form form_;
  const Noise noise_;
  std::map<std::string, Json> objects_;
  int32_t step_ = 0;
};

class RequirementsTest : public testing::Test, public Runner {
 protected:
  using Play = std::function<void(Cluster&)>;

  void Prefetch(const RunRequest&, uint32_t) override {}
  const RunRecord* Run(const RunRequest&) override { return nullptr; }

  // Returns a line for each difference.
  std::string Judge(const Fault& fault, const Play& play, Form form, Noise noise = Noise::kNone) {
    Cluster reference(Form::kReference, noise), cluster(form, noise);
    for (Cluster* one : {&reference, &cluster}) {
      play(*one);
      one->Finish();
    }
    SetStart({}, reference.start, reference.run);
    SetStart({.faults = {fault}}, cluster.start, cluster.run);
    Oracle oracle(reference.run, *this, snapshots_, {});
    const Verdict verdict = oracle.Check(cluster.run, {{fault}});
    unjudged_.clear();
    for (const Difference& one : verdict.unjudged) unjudged_.insert(TitleOf(one.object));
    std::string text;
    for (const Difference& one : verdict.differences)
      absl::StrAppend(&text,
                      one.severity == Severity::kError ? "bug: " : "warning: ", TitleOf(one.object),
                      " ", Describe(one), "\n");
    return text;
  }

  // Expects `finding` in the faulty form with any noise, and nothing in the fixed form.
  void Expect(const std::string& finding, const Fault& fault, const Play& play) {
    for (const Noise noise :
         {Noise::kNone, Noise::kConfigMap, Noise::kMessage, Noise::kDeployment}) {
      const std::string found = Judge(fault, play, Form::kFaulty, noise);
      EXPECT_THAT(found, testing::HasSubstr(finding)) << "noise " << static_cast<int>(noise);
      EXPECT_EQ(found.starts_with("bug"), finding.starts_with("bug")) << found;
    }
    EXPECT_EQ(Judge(fault, play, Form::kFixed), "");
  }

  const Fault eviction_ = kEvictedPod.At(WhileIdle(0)), lost_node_ = kLostNode.At(WhileIdle(0));
  const Fault failed_job_ = kFailedJob.At(BeforeStep(0)), unready_ = kUnreadyPod.At(BeforeStep(1));
  const Fault outage_ = kApiOutage.At(WhileIdle(0));
  SnapshotStore snapshots_{Directory()};
  Texts unjudged_;
};

TEST_F(RequirementsTest, AConfigMapMayBeRenumberedButMustNotGetLost) {
  Expect("bug: ConfigMap settings-1 is missing", eviction_, [](Cluster& c) {
    c.Put("ConfigMap/settings-1", "'data':{'size':'2'}");
    c.Install();
    if (!c.Evict()) return;
    c.Delete("ConfigMap/settings-1");
    if (!c.has_bug()) c.Put("ConfigMap/settings-2", "'data':{'size':'2'}");
  });
}

TEST_F(RequirementsTest, ALabelMayMoveButOneOfAllPodsMustNotGetLost) {
  Expect("bug: Pod db-0 metadata.labels.zone", eviction_, [](Cluster& c) {
    c.Put("Pod/db-0", "'metadata':{'labels':{'app':'db','zone':'a','primary':'yes'}}", kBuiltIn);
    c.Put("Pod/db-1", "'metadata':{'labels':{'app':'db','zone':'b'}}", kBuiltIn);
    c.Install();
    if (!c.Evict()) return;
    c.Put("Pod/db-1", "'metadata':{'labels':{'primary':'yes'}}");
    c.Put("Pod/db-0", "'metadata':{'labels':{'app':'db'}}");
    if (!c.has_bug()) c.Put("Pod/db-0", "'metadata':{'labels':{'zone':'b'}}");
  });
}

TEST_F(RequirementsTest, AClaimStaysUnlessAnotherMemberKeepsItsOwn) {
  for (const bool loses_both : {false, true}) {
    Expect(
        absl::StrCat(loses_both ? "bug" : "warning", ": PersistentVolumeClaim data-0 is deleted"),
        eviction_, [&](Cluster& c) {
          for (const std::string name : {"data-0", "data-1", "logs-0"})
            c.Put("PersistentVolumeClaim/" + name, "");
          c.Install();
          if (!c.Evict() || !c.has_bug()) return;
          c.Delete("PersistentVolumeClaim/data-0");
          if (loses_both) c.Delete("PersistentVolumeClaim/data-1");
        });
  }
}

TEST_F(RequirementsTest, AStepThatIsTakenBackMayDeleteItsOwnClaims) {
  Expect("bug: PersistentVolumeClaim config is deleted", kBrokenRollout.At(WhileIdle(0)),
         [](Cluster& c) {
           c.Put("PersistentVolumeClaim/config", "");
           c.Put("PersistentVolumeClaim/shard", "");
           c.Install();
           c.run.was_cut = c.Hit("");
           if (!c.has_fault()) c.Step();
           c.Delete("PersistentVolumeClaim/shard");
           if (c.has_fault()) c.Put("PersistentVolumeClaim/shard", "");
           if (c.has_bug()) c.Delete("PersistentVolumeClaim/config");
         });
}

TEST_F(RequirementsTest, ReadyPodsAreCountedForEachOwner) {
  Expect("bug: App main keeps too few ready Pods", eviction_, [](Cluster& c) {
    c.Install();
    if (!c.Hit("db-0")) return;
    c.Delete("Pod/db-0", kBuiltIn);
    if (!c.has_bug()) c.StartPod("spare");
  });
}

TEST_F(RequirementsTest, TheHealthyReplacementMustStay) {
  Expect("bug: Pod db-0 is deleted needlessly", eviction_, [](Cluster& c) {
    c.Install();
    if (c.Evict() && c.has_bug()) c.ReplacePod("db-0");
  });
}

TEST_F(RequirementsTest, ARolloutMayGiveAReadyReplacementItsTurn) {
  const Play play = [](Cluster& c) {
    c.Install();
    c.Step();
    if (c.Hit("db-0")) {
      c.Delete("Pod/db-0", kBuiltIn);
      c.StartPod("db-0", "App/main", "new");
    }
    c.Delete("Pod/db-0");
    c.StartPod("db-0", "App/main", "new");
  };
  EXPECT_EQ(Judge(kEvictedPod.At(BeforeStep(1)), play, Form::kFixed), "");
}

TEST_F(RequirementsTest, ARolloutMustNotStartAnUpdatedReplacementOver) {
  const Play play = [](Cluster& c) {
    const auto replace_by = [&](const std::string& image) {
      c.Delete("Pod/db-0");
      c.Put("Pod/db-0",
            "'spec':{'restartPolicy':'Always','containers':[{'image':'" + image + "'}]}");
    };
    c.Install();
    c.Step();
    if (c.Hit("db-0")) replace_by(c.has_bug() ? "new" : "db");
    replace_by("new");
    c.Put("Pod/db-0", kReady, kBuiltIn);
  };
  Expect("bug: Pod db-0 is deleted needlessly", kEvictedPod.At(BeforeStep(1)), play);
}

TEST_F(RequirementsTest, OtherDifferencesAreListedWithoutAVerdict) {
  const Play play = [](Cluster& c) {
    c.Put("ConfigMap/settings", "'data':{'epoch':'1'}");
    c.Install();
    if (!c.Evict()) return;
    c.Put("ConfigMap/settings", "'data':{'epoch':'2'}");
    c.Put("NetworkPolicy/fence", "");
    c.ReplacePod("db-1");
  };
  EXPECT_EQ(Judge(eviction_, play, Form::kFaulty), "");
  EXPECT_THAT(unjudged_, testing::IsSupersetOf({"ConfigMap settings", "NetworkPolicy fence"}));
}

TEST_F(RequirementsTest, AReplacementMustStayEvenIfTheFailedPodIsKept) {
  Expect("bug: Pod db-2 is deleted needlessly", kFailedPod.At(WhileIdle(0)), [](Cluster& c) {
    c.Install();
    if (!c.has_fault()) return;
    c.FailProbe("db-0");
    c.Put("Pod/db-0", "'status':{'phase':'Failed'}", kBuiltIn);
    c.StartPod("db-2");
    if (c.has_bug()) c.ReplacePod("db-2");
  });
}

TEST_F(RequirementsTest, AReplacementMayGoForGoodIfTheVictimRecovers) {
  Expect("bug: Pod db-2 is deleted needlessly", lost_node_, [](Cluster& c) {
    c.Install();
    if (!c.has_fault()) return;
    c.FailProbe("db-0");
    c.StartPod("db-2");
    c.Put("Pod/db-0", kReady, kBuiltIn);
    c.Delete("Pod/db-2");
    if (c.has_bug()) c.StartPod("db-2");
  });
}

TEST_F(RequirementsTest, AVictimMayBeReplacedBeforeTheStepIsApplied) {
  Expect("bug: Pod db-0 is deleted needlessly", unready_, [](Cluster& c) {
    c.Install();
    c.FailProbe("db-0");
    if (c.has_fault()) c.ReplacePod("db-0");
    c.EndFault(/*is_idle=*/false);
    c.Step();
    if (c.has_bug()) c.ReplacePod("db-0");
  });
}

TEST_F(RequirementsTest, OnlyTheVictimsWorkMayBeRepeated) {
  Expect("bug: Job step-1 was run more than once", failed_job_, [](Cluster& c) {
    c.RunJob("step-1");
    if (c.has_fault()) c.RunJob("step-2", /*succeeds=*/false);
    if (c.has_bug()) c.RunJob("step-1");
    c.RunJob("step-2");
  });
}

TEST_F(RequirementsTest, ARetryThatHasSucceededMustNotRunAgain) {
  Expect("bug: Job step was run more than once", failed_job_, [](Cluster& c) {
    if (c.has_fault()) c.RunJob("step", /*succeeds=*/false);
    c.RunJob("step");
    if (c.has_bug()) c.RunJob("step");
  });
}

TEST_F(RequirementsTest, AFailureDoesNotExcuseTheLossOfEarlierWork) {
  Expect("bug: ConfigMap settings is missing", kFailedJob.At(BeforeStep(1)), [](Cluster& c) {
    c.Put("ConfigMap/settings", "");
    c.Install();
    c.Step();
    c.RunJob("step", !c.has_fault());
    if (c.has_fault())
      c.Put("App/main", "'status':{'conditions':[{'type':'Failed','status':'True'}]}");
    if (c.has_bug()) c.Delete("ConfigMap/settings");
  });
}

TEST_F(RequirementsTest, WorkThatSucceedsWithoutFaultsMustSucceed) {
  Expect("bug: Job step never succeeds", failed_job_, [](Cluster& c) {
    c.RunJob("step", !c.has_fault());
    if (c.has_fault() && !c.has_bug()) c.RunJob("step-2");
    c.RunJob("other");
    c.Put("Pod/worker", "'spec':{'restartPolicy':'Never'}");  // It never succeeds in any run.
    c.Hit("worker");
    c.Put("App/main", kReady);
  });
}

TEST_F(RequirementsTest, TheSampleMustBecomeReadyAgain) {
  Expect("bug: App main never becomes Ready", eviction_, [](Cluster& c) {
    c.Install();
    if (c.Evict() && c.has_bug()) c.Put("App/main", kNotReady);
  });
}

TEST_F(RequirementsTest, AnUnmetExpectationShowsItsValues) {
  Expect("bug: the cluster never meets `expect` after an eviction: found 4, expected 3", eviction_,
         [](Cluster& c) {
           c.Hit("");
           protocol::InvariantResult& result = *c.Converge().add_final_expectations();
           result.set_holds(!c.has_bug());
           result.set_values("found 4, expected 3");
         });
}

TEST_F(RequirementsTest, AServiceKeepsItsNumberOfEndpoints) {
  Expect("bug: Service db keeps too many endpoints", eviction_, [](Cluster& c) {
    c.endpoints = {"db-0"};
    c.Install();
    if (c.Evict()) c.endpoints = {"db-1"};
    if (c.has_bug()) c.endpoints.emplace_back("db-0");
  });
}

TEST_F(RequirementsTest, NoFieldKeepsTheAddressOfALostPod) {
  Expect("bug: ConfigMap peers data.host keeps the address", eviction_, [](Cluster& c) {
    c.Put("Pod/db-0", "'status':{'podIP':'10.0.0.1'}");
    c.Put("ConfigMap/peers", "'data':{'host':'10.0.0.1'}");
    c.Install();
    if (!c.Evict()) return;
    c.Put("Pod/db-0", "'status':{'podIP':'10.0.0.2'}");
    if (!c.has_bug()) c.Put("ConfigMap/peers", "'data':{'host':'10.0.0.2'}");
  });
}

TEST_F(RequirementsTest, AfterAnApiOutageTheStateEqualsThatOfTheReferenceRun) {
  Expect("bug: ConfigMap settings data.image is", outage_, [](Cluster& c) {
    c.Put("App/main", "'spec':{'image':'old'}");
    c.Put("ConfigMap/settings", "'data':{'image':'old'}");
    c.Install();
    c.Hit("");
    c.Step();
    c.Put("App/main", "'status':{'steps':1}");
    if (!c.has_bug()) c.Put("ConfigMap/settings", "'data':{'image':'new'}");
  });
}

TEST_F(RequirementsTest, ADeletionEndsWithoutTheUsersInputs) {
  Expect("bug: App main is stuck in deletion", kDeletedInputs.At(BeforeStep(1)), [](Cluster& c) {
    c.Install();
    c.Hit("");
    c.Step();
    c.Put("App/main", "'metadata':{'deletionTimestamp':'now'}");
    if (!c.has_bug()) c.Delete("App/main");
  });
}

TEST_F(RequirementsTest, ARollbackRemovesTheBrokenPods) {
  Expect("bug: Pod db-2 keeps the broken revision", kBrokenRollout.At(WhileIdle(0)),
         [](Cluster& c) {
           c.Install();
           if (!c.Hit("")) return;
           c.StartPod("db-2");
           c.FailProbe("db-2");
           if (!c.has_bug()) c.Delete("Pod/db-2");
         });
}

TEST_F(RequirementsTest, AReadyPodTakesOverWhileTheNodeIsLost) {
  Expect("bug: Service db has no endpoint while a node is lost", lost_node_, [](Cluster& c) {
    c.endpoints = {"db-0"};
    c.Install();
    c.FailProbe("db-0");
    c.endpoints.assign(c.has_bug() ? 0 : 1, "db-1");
    c.EndFault();
    c.Evict();
    c.endpoints = {"db-1"};
  });
}

TEST_F(RequirementsTest, AResourceRecoversOnceTheLostPodHasASuccessor) {
  Expect("bug: App main stays unready while a node is lost", lost_node_, [](Cluster& c) {
    c.Install();
    if (!c.has_fault()) return;
    c.FailProbe("db-0");
    c.Put("App/main", kNotReady);
    c.StartPod("db-2");
    if (!c.has_bug()) c.Put("App/main", kReady);
    c.EndFault();
    c.Delete("Pod/db-0", kBuiltIn);
    c.Put("App/main", kReady);
  });
}

TEST_F(RequirementsTest, AResourceMayBeUnreadyWhileTheLostPodHasNoSuccessor) {
  const Play play = [](Cluster& c) {
    c.Install();
    if (!c.has_fault()) return;
    c.FailProbe("db-0");
    c.Put("App/main", kNotReady);
    c.EndFault();
    c.Evict();
    c.Put("App/main", kReady);
  };
  EXPECT_EQ(Judge(lost_node_, play, Form::kFixed), "");
}

TEST_F(RequirementsTest, AnInvariantCountsIfAStatefulSetStopsAnotherPod) {
  Expect("bug: the cluster violates the invariant", unready_, [](Cluster& c) {
    c.Put("StatefulSet/db", "");
    c.Install("StatefulSet/db");
    c.FailProbe("db-0");
    c.Put("StatefulSet/db", "'status':{'readyReplicas':1}", kBuiltIn);
    if (c.has_fault()) c.Violate();
    c.Step();
    c.ReplacePod("db-0", kBuiltIn, "StatefulSet/db");
    c.Delete("Pod/db-1", kBuiltIn);
    if (c.has_bug()) c.Violate();
    c.StartPod("db-1", "StatefulSet/db");
  });
}

TEST_F(RequirementsTest, AnInvariantCountsIfTheVictimsSuccessorDiffers) {
  Expect("bug: the cluster violates the invariant", eviction_, [](Cluster& c) {
    c.Install();
    if (!c.Hit("db-0")) return;
    c.Delete("Pod/db-0", kBuiltIn);
    c.StartPod("db-0", "App/main", c.has_bug() ? "newer" : "db");
    c.Violate();
  });
}

TEST_F(RequirementsTest, ARolloutReplacesTheUnreadyPodFirst) {
  Expect(
      "bug: App main loses a healthy Pod while another is unready: stopping Pod db-1 leaves 0 "
      "ready",
      unready_, [](Cluster& c) {
        c.Install();
        c.FailProbe("db-0");
        c.Step();
        c.ReplacePod(c.has_bug() ? "db-1" : "db-0");
        c.ReplacePod(c.has_bug() ? "db-0" : "db-1");
      });
}

TEST_F(RequirementsTest, AStatefulSetsRolloutCountsOnlyIfTheControllerPacesIt) {
  Expect("bug: App main loses a healthy Pod", unready_, [](Cluster& c) {
    c.Put("StatefulSet/db", "");
    c.Install("StatefulSet/db");
    c.FailProbe("db-0");
    c.Step();
    if (c.has_bug())
      c.Put("StatefulSet/db", "'spec':{'updateStrategy':{'rollingUpdate':{'partition':1}}}");
    c.ReplacePod("db-1", kBuiltIn, "StatefulSet/db");
    c.ReplacePod("db-0", kBuiltIn, "StatefulSet/db");
  });
}

TEST_F(RequirementsTest, AScaleDownMayRemoveOnlyItsOwnPods) {
  Expect("bug: App main loses a healthy Pod while another is unready: stopping Pod db-1", unready_,
         [](Cluster& c) {
           c.StartPod("db-2");
           c.Install();
           c.FailProbe("db-0");
           c.Step();
           c.Delete("Pod/db-2");
           if (c.has_bug()) c.ReplacePod("db-1");
           c.EndFault();
           c.Put("Pod/db-0", kReady, kBuiltIn);
         });
}

TEST_F(RequirementsTest, ANewClaimOfSuccessWaitsForThePods) {
  Expect("warning: App main reports success while its Pods are unready",
         kPendingPods.At(BeforeStep(0)), [](Cluster& c) {
           c.StartPod("db-0");
           c.FailProbe("db-0");
           if (c.has_bug()) c.Put("App/main", kReady);
           c.EndFault(/*is_idle=*/false);
           c.Install();
         });
}

TEST_F(RequirementsTest, AClaimOfSuccessWaitsForTheLastPodToo) {
  Expect("warning: App main reports success", kPendingPods.At(BeforeStep(0)), [](Cluster& c) {
    c.StartPod("db-0");
    c.FailProbe("db-0");
    c.EndFault(/*is_idle=*/false);
    c.StartPod("db-0");
    c.Put("Pod/db-1", "'spec':{'restartPolicy':'Always'}");
    if (c.has_bug()) c.Put("App/main", kReady);
    c.Install();
  });
}

TEST_F(RequirementsTest, OnlyTheConditionFailedReportsAFailure) {
  const Play play = [](Cluster& c) {
    c.RunJob("step", !c.has_fault());
    if (c.has_bug()) return;
    c.Put("App/main",
          c.has_fault() ? "'status':{'conditions':[{'type':'Failed','status':'True'}]}" : kReady);
  };
  EXPECT_EQ(Judge(failed_job_, play, Form::kFixed), "");
  for (const Noise noise : {Noise::kNone, Noise::kConfigMap, Noise::kDeployment})
    EXPECT_THAT(Judge(failed_job_, play, Form::kFaulty, noise),
                testing::StartsWith("bug: App main never becomes Ready"));
  EXPECT_THAT(Judge(failed_job_, play, Form::kFaulty, Noise::kMessage),
              testing::ContainsRegex("^warning: App main never.*status.message: still running"));
}

TEST_F(RequirementsTest, TheFaultsViolationHidesNoneOfAnotherObjectOrPart) {
  for (const bool is_same_object : {false, true}) {
    Expect(is_same_object ? "bug: Pod db-0 violates the invariant safe: part 2"
                          : "bug: Pod db-1 violates",
           lost_node_, [&](Cluster& c) {
             c.Install();
             if (!c.has_fault()) return;
             c.FailProbe("db-0");
             c.Violate("Pod/db-0", "part 1");
             c.Put("App/main", kNotReady);
             c.Violate("Pod/db-0", "part 1");
             if (c.has_bug() && is_same_object) c.Violate("Pod/db-0", "part 2");
             if (c.has_bug() && !is_same_object) c.Violate("Pod/db-1", "part 1");
             c.Install();
           });
  }
}

TEST_F(RequirementsTest, AnotherWorkloadMayRollIfItLosesNoReadyPod) {
  Expect("bug: App main loses a healthy Pod", unready_, [](Cluster& c) {
    c.Put("Deployment/shard-0", "");
    c.Put("Deployment/shard-1", "");
    c.StartPod("db-0", "Deployment/shard-0");
    c.Install("Deployment/shard-1");
    c.FailProbe("db-0");
    c.Step();
    if (!c.has_bug()) c.StartPod("db-2", "Deployment/shard-1");
    c.Delete("Pod/db-1", kBuiltIn);
    c.StartPod("db-2", "Deployment/shard-1");
    c.Put("Pod/db-0", kReady, kBuiltIn);
  });
}

TEST_F(RequirementsTest, OnlyTheVictimsKeysMayBeReplaced) {
  Expect("bug: Secret db-1-key data.key is replaced", eviction_, [](Cluster& c) {
    c.StartPod("db-0");
    c.IssueKey("token", "Pod/db-0");
    c.IssueKey("db-0-key");
    c.IssueKey("db-1-key");
    c.Install();
    if (!c.Evict()) return;
    c.IssueKey("token", "Pod/db-0");
    c.IssueKey("db-0-key");
    if (c.has_bug()) c.IssueKey("db-1-key");
  });
}

TEST_F(RequirementsTest, ASettingMayMoveButMustNotGetLost) {
  Expect("bug: ConfigMap east data.writes is not set", eviction_, [](Cluster& c) {
    c.Put("ConfigMap/east", "'data':{'writes':'on'}");
    c.Put("ConfigMap/west", "");
    c.Install();
    if (!c.Evict()) return;
    c.Put("ConfigMap/east", "'data':{'writes':null}");
    if (!c.has_bug()) c.Put("ConfigMap/west", "'data':{'writes':'on'}");
  });
}

TEST_F(RequirementsTest, AFindingNamesTheDeletedReplacementAndNotTheVictim) {
  Expect("bug: Pod db-2 is deleted needlessly", eviction_, [](Cluster& c) {
    c.Install();
    if (!c.Hit("db-0")) return;
    c.Delete("Pod/db-0", kBuiltIn);
    c.StartPod("db-2");
    if (!c.has_bug()) return;
    c.Delete("Pod/db-2");
    c.StartPod("db-3");
  });
}

}  // namespace
}  // namespace try_::requirements_test
