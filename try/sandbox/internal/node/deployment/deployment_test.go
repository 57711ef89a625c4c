package deployment

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/run/manifest"
	"stopgap.dev/sandbox/internal/testing/fake"
)

const bundle = `
{apiVersion: apps/v1, kind: Deployment, metadata: {name: main, namespace: system}, spec: {template: {spec: {
  serviceAccountName: operator,
  initContainers: [{name: migrate}],
  volumes: [{name: settings, configMap: {name: settings}}],
  containers: [{name: rbac-proxy}, {
    name: operator, command: [/operator, serve], args: [--level=1],
    env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}, {name: MODE, value: bundle}],
    volumeMounts: [{name: settings, mountPath: /settings}, {name: settings, mountPath: /settings/again}]}]}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: other}, spec: {template: {spec: {containers: [{name: a}]}}}}
`

func choose(t *testing.T, processes string) (*Pods, error) {
	campaign, input := fake.Input(t, `bundle: "bundle.yaml" campaign {`+processes+"}", map[string]string{"bundle.yaml": bundle})
	return Choose(campaign, input, nil)
}

func mustChoose(t *testing.T, processes string) *Pods {
	p, err := choose(t, processes)
	fake.Check(t, err)
	return p
}

const mainProcess = `processes {command: "bin/operator" deployment: "main"}`

func TestAProcessGetsTheIdentityOfItsDeployment(t *testing.T) {
	p := mustChoose(t, mainProcess)
	if p.Account != "system/operator" || p.Namespace != "system" || len(p.Idle) != 1 || p.Idle[0].Title() != "Deployment/other" {
		t.Errorf("%+v", p)
	}
	if p.containers[0].Spec.Name != "operator" || !strings.Contains(p.InitNote(), "init container migrate") {
		t.Errorf("%s, %s", p.containers[0].Spec.Name, p.InitNote())
	}
	if skipped := p.SkippedContainers(); len(skipped) == 0 || skipped[0].Name != "the controller's container migrate" {
		t.Errorf("the report would name %v", skipped)
	}
	if p := mustChoose(t, mainProcess+`processes {command: "b" deployment: "other"}`); p.Account != "none" || p.Warning == "" {
		t.Errorf("with two accounts: %+v", p)
	}
}

func TestAnUnclearContainerIsAnInputError(t *testing.T) {
	for settings, want := range map[string]string{
		``:                                  "set the process's deployment to one of main, other",
		`deployment: "absent"`:              "the bundle has no Deployment absent (found: main, other)",
		`deployment: "main" container: "x"`: "the Deployment main has no container x",
		`deployment: "main" container: "migrate"`: "add one for the controller",
		`files: "absent:/etc/a"`:                  "files: absent:/etc/a: no such file",
	} {
		_, err := choose(t, `processes {command: "a" `+settings+"}")
		fake.CheckInputError(t, err, want)
	}
}

func TestTheProcessesOfADeploymentShareAPod(t *testing.T) {
	p := mustChoose(t, mainProcess+`processes {command: "b" deployment: "other"}
		processes {command: "c" deployment: "main" container: "migrate" env: ["A=own", "B=own"]}`)
	spec, err := p.Replica(Start{Replica: 1, Command: []string{"new"}, Variables: map[string]string{"B": "given"}})
	fake.Check(t, err)
	var got []string
	for _, own := range spec.Pods {
		for _, process := range own.Processes {
			got = append(got, fmt.Sprintf("%s/%s %v %v", own.Pod.Name, process.Container, process.Command, process.Variables))
		}
	}
	want := []string{"main-1/operator [new] map[B:given]", "main-1/migrate [c] map[A:own B:given]", "other-1/a [b] map[B:given]"}
	if len(spec.Pods) != 2 || !slices.Equal(got, want) || p.InitNote() != "" {
		t.Errorf("%q; %s", got, p.InitNote())
	}
	if !p.Mounts("ConfigMap", "system", "settings") || p.Mounts("Secret", "system", "settings") {
		t.Error("Mounts is wrong")
	}
}

func TestReplicasTakeTheNamesOfTheDeploymentsOwnPods(t *testing.T) {
	p, created := mustChoose(t, mainProcess+mainProcess), 0
	fake.Check(t, p.Create(func(*manifest.Manifest) (types.UID, error) {
		created++
		return "main", nil
	}))
	var objects []*unstructured.Unstructured
	for _, o := range [][]any{{"Deployment", "main", ""}, {"ReplicaSet", "set", "main"}, {"Pod", "main-abc", "set"}, {"Pod", "foreign", "other"}} {
		objects = append(objects, fake.Object("{kind: %s, metadata: {name: %s, uid: %[2]s, ownerReferences: [{uid: %q}]}}", o...))
	}
	own := p.Adopt(objects)
	if created != 1 || !slices.Contains(own, objects[2]) || slices.Contains(own, objects[3]) {
		t.Errorf("%d Deployments own %v", created, own)
	}
	if names := fmt.Sprint(p.Names()); names != "[main-abc main-1]" {
		t.Error(names)
	}
}
