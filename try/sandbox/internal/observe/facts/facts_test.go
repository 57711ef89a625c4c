package facts

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/protocol"
)

var today = Period{time.Unix(1799067665, 0), time.Unix(1799067665, 0)}

func parse(t *testing.T, text string) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), o); err != nil {
		t.Fatal(err)
	}
	return o
}

func expect(t *testing.T, f *protocol.Facts, want ...string) {
	t.Helper()
	var got []string
	for _, field := range f.Fields {
		if !slices.Contains([]string{"apiVersion", "kind"}, field.Path) {
			got = append(got, fmt.Sprintf("%s=%s", field.Path, field.Text))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("fields: got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestTheBuiltInSchemaGivesKeysAndOrder(t *testing.T) {
	pod := parse(t, `
apiVersion: v1
kind: Pod
metadata: {uid: u, resourceVersion: "7", finalizers: [b, a]}
spec:
  containers:
  - name: main
    args: [z, a]
    ports: [{containerPort: 80, protocol: TCP}, {containerPort: 80, protocol: UDP}]
  tolerations: [{key: a}, {}]
  volumes: [{name: kube-api-access-x7k2p, emptyDir: {}}]`)
	expect(t, OfObject(pod, nil, today),
		"metadata.finalizers=b\na",
		"spec.containers[main].args=z\na",
		"spec.containers[main].args[#order]=z, a",
		"spec.containers[main].name=main",
		"spec.containers[main].ports[80/TCP].containerPort=80",
		"spec.containers[main].ports[80/TCP].protocol=TCP",
		"spec.containers[main].ports[80/UDP].containerPort=80",
		"spec.containers[main].ports[80/UDP].protocol=UDP",
		"spec.tolerations[#0].key=a",
		"spec.tolerations[#1]={}",
		"spec.tolerations[#order]=#0, #1",
		"spec.volumes[kube-api-access-*].emptyDir={}",
		"spec.volumes[kube-api-access-*].name=kube-api-access-*")
}

func TestACRDGivesKeysAndOrder(t *testing.T) {
	crd := parse(t, `
kind: CustomResourceDefinition
spec:
  group: a.dev
  names: {kind: App}
  versions:
  - name: v1
    schema:
      openAPIV3Schema:
        properties:
          status:
            properties:
              zones: {x-kubernetes-list-type: set}
              nodes: {x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [host]}`)
	app := parse(t, `
apiVersion: a.dev/v1
kind: App
metadata: {generation: 2}
status:
  observedGeneration: 2
  conditions: [{type: B, observedGeneration: 1}, {type: A}]
  nodes: [{host: q}, {host: p}]
  steps: [2, 1]
  zones: [2, 1]`)
	expect(t, OfObject(app, []*unstructured.Unstructured{crd}, today),
		"status.conditions[B].observedGeneration=outdated",
		"status.conditions[B].type=B",
		"status.conditions[A].type=A",
		"status.nodes[q].host=q",
		"status.nodes[p].host=p",
		"status.observedGeneration=current",
		"status.steps=2\n1",
		"status.steps[#order]=2, 1",
		"status.zones=2\n1")
}

func TestSecretsAreDecodedAndDumpsAreSplit(t *testing.T) {
	secret := parse(t, `{apiVersion: v1, kind: Secret, data: {a: cm9vdA==, b: /w==}}`)
	expect(t, OfObject(secret, nil, today), "data.a=root", "data.b=/w==")
	dump := []byte(`{"id": 12345678901234567890, "resourceVersion": "a"}`)
	expect(t, OfExternal(dump, today), "id=12345678901234567890", "resourceVersion=a")
	expect(t, OfExternal([]byte("b\n\na\n"), today), "lines=b\na", "lines[#order]=b, a")
}

func TestNoCustomNameHasAMeaning(t *testing.T) {
	f := OfObject(parse(t, `
apiVersion: a.dev/v1
kind: Job
spec: {a.b: 1, "c[#d]": 2, metadataCache: {}, template: {metadata: {}}}`), nil, today)
	expect(t, f, `spec.a\.b=1`, "spec.c%5B%23d%5D=2", "spec.metadataCache={}")
	if want := "Job.a.dev"; f.Kind != want {
		t.Errorf("Kind: got %q, want %q", f.Kind, want)
	}
	if f.IsOneOff {
		t.Error("IsOneOff of a custom kind named Job: got true, want false")
	}
}

func TestAJobHasNoPodsUntilItsStatusCountsOne(t *testing.T) {
	for status, want := range map[string]bool{
		"{}": true, "{terminating: 0, uncountedTerminatedPods: {}}": true,
		"{active: 1}": false, "{failed: 1}": false, "{uncountedTerminatedPods: {succeeded: [a]}}": false,
	} {
		job := parse(t, "{apiVersion: batch/v1, kind: Job, status: "+status+"}")
		if got := OfObject(job, nil, today).HasNoPods; got != want {
			t.Errorf("HasNoPods with the status %s: got %v, want %v", status, got, want)
		}
	}
}

func TestGeneratedNames(t *testing.T) {
	for _, test := range []struct {
		manifest, want string
		isHistory      bool
	}{
		{want: "a-*", manifest: `
apiVersion: v1
kind: Pod
metadata: {name: a-x7k2p, generateName: a-}`},
		{want: "", manifest: `
apiVersion: v1
kind: Pod
metadata: {name: a-0, generateName: a-, labels: {statefulset.kubernetes.io/pod-name: a-0}}`},
		{want: "", manifest: `
apiVersion: v1
kind: Pod
metadata: {name: main, generateName: main-}`},
		{want: "tick-*", manifest: `
apiVersion: batch/v1
kind: Job
metadata: {name: tick-29984461}`},
		{want: "a-*", manifest: `
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: a-5d, ownerReferences: [{kind: Deployment, name: a}]}`},
		{want: "a-*", isHistory: true, manifest: `
apiVersion: apps/v1
kind: ReplicaSet
metadata: {ownerReferences: [{kind: Deployment, name: a}]}
spec: {replicas: 0}`},
		{want: "a-*", isHistory: true, manifest: `
apiVersion: apps/v1
kind: ControllerRevision
metadata: {name: a-5d, ownerReferences: [{kind: StatefulSet, name: a}]}`},
		{want: "", manifest: `
apiVersion: apps/v1
kind: ControllerRevision
metadata: {name: a-5d, ownerReferences: [{kind: SomethingElse, name: a}]}`},
	} {
		f := OfObject(parse(t, test.manifest), nil, today)
		if f.Generated != test.want {
			t.Errorf("Generated: got %q, want %q for%s", f.Generated, test.want, test.manifest)
		}
		if f.IsHistory != test.isHistory {
			t.Errorf("IsHistory: got %t, want %t for%s", f.IsHistory, test.isHistory, test.manifest)
		}
	}
}

func TestTimes(t *testing.T) {
	for text, want := range map[string]string{
		"since 2026-01-01T00:00:00.5Z or 2027-03-01 00:00:00+01:00.": "since T or T.",
		"2027-01-04 13:01:05.1 +0000 UTC m=+0.003":                   "T +0000 UTC T",
		"Mon Jan  4 13:01:05 UTC 2027":                               "Mon Jan  4 T UTC 2027",
		"backup_1799067665-a 1799067665123 b-20270104130105":         "backup_T-a T b-T",

		"b1799067665 1799067665ms 1700000000 ab:12:34:5678": "b1799067665 1799067665ms 1700000000 ab:12:34:5678",
		"29984461-a0c6-470f-b042-202701041301":              "29984461-a0c6-470f-b042-202701041301",
	} {
		if got := today.ReplaceTimes(text, "T"); got != want {
			t.Errorf("ReplaceTimes(%q): got %q, want %q", text, got, want)
		}
	}
}

func TestAllVersionsOfACRDMayShareASchema(t *testing.T) {
	crd := parse(t, `
kind: CustomResourceDefinition
spec:
  group: a.dev
  names: {kind: App}
  versions: [{name: v1}]
  validation: {openAPIV3Schema: {properties: {zones: {x-kubernetes-list-type: set}}}}`)
	app := parse(t, `{apiVersion: a.dev/v1, kind: App, zones: [2, 1]}`)
	expect(t, OfObject(app, []*unstructured.Unstructured{crd}, today), "zones=2\n1")
}

func TestOnlyTheTicksOfABuiltInCronJobAreScheduled(t *testing.T) {
	const minutes = 29984461
	tick := time.Unix(minutes*60, 0)
	for _, test := range []struct {
		suffix     int
		ownerGroup string
		want       bool
	}{
		{suffix: minutes, ownerGroup: "batch", want: true},
		{suffix: 20240101, ownerGroup: "batch", want: false},
		{suffix: minutes + 1, ownerGroup: "batch", want: false},
		{suffix: minutes, ownerGroup: "example.dev", want: false},
	} {
		job := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "batch/v1", "kind": "Job"}}
		job.SetName(fmt.Sprint("backup-", test.suffix))
		job.SetCreationTimestamp(metav1.NewTime(tick))
		job.SetOwnerReferences([]metav1.OwnerReference{{
			APIVersion: test.ownerGroup + "/v1", Kind: "CronJob", Name: "backup", Controller: new(true),
		}})
		if got := identify(job, Period{From: tick.Add(-time.Hour), To: tick}).IsScheduled; got != test.want {
			t.Errorf("IsScheduled of %s with an owner in the group %s: got %v, want %v",
				job.GetName(), test.ownerGroup, got, test.want)
		}
	}
}

func TestASetInADumpHasNoOrder(t *testing.T) {
	for dump, want := range map[string]int{`{"rows": ["a", "b"]}`: 2, `{"rows": {"$set": ["a", "b"]}}`: 1} {
		if got := OfExternal([]byte(dump), Period{}).Fields; len(got) != want || got[0].Path != "rows" {
			t.Errorf("%s: got %v, want %d fields that start with rows", dump, got, want)
		}
	}
}
