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
apiVersion: apps/v1
kind: Deployment
metadata: {name: main, namespace: system}
spec:
  template:
    spec:
      serviceAccountName: operator
      initContainers: [{name: migrate}]
      volumes: [{name: settings, configMap: {name: settings}}]
      containers:
      - name: rbac-proxy
      - name: operator
        command: [/operator, serve]
        args: [--level=1]
        env:
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: MODE, value: bundle}
        volumeMounts:
        - {name: settings, mountPath: /settings}
        - {name: settings, mountPath: /settings/again}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: other}
spec: {template: {spec: {containers: [{name: a}]}}}
`

func choose(t *testing.T, processes string) (*Pods, error) {
	files := map[string]string{"bundle.yaml": bundle}
	campaign, input := fake.Input(t, `bundle: "bundle.yaml" campaign {`+processes+"}", files)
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
	if got, want := p.Account, "system/operator"; got != want {
		t.Errorf("account: got %q, want %q", got, want)
	}
	if got, want := p.Namespace, "system"; got != want {
		t.Errorf("namespace: got %q, want %q", got, want)
	}
	var idle []string
	for _, m := range p.Idle {
		idle = append(idle, m.Title())
	}
	if want := []string{"Deployment/other"}; !slices.Equal(idle, want) {
		t.Errorf("idle Deployments: got %q, want %q", idle, want)
	}
	if got, want := p.containers[0].Spec.Name, "operator"; got != want {
		t.Errorf("container: got %q, want %q", got, want)
	}
	if got, want := p.InitNote(), "init container migrate"; !strings.Contains(got, want) {
		t.Errorf("InitNote: got %q, want it to contain %q", got, want)
	}
	const migrate = "the controller's container migrate"
	if got := p.SkippedContainers(); len(got) == 0 || got[0].Name != migrate {
		t.Errorf("skipped containers: got %v, want %q first", got, migrate)
	}
	p = mustChoose(t, mainProcess+`processes {command: "b" deployment: "other"}`)
	if p.Account != "none" || p.Warning == "" {
		t.Errorf("with two accounts: got the account %q and the warning %q, want none and a warning",
			p.Account, p.Warning)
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
			got = append(got, fmt.Sprintf("%s/%s %v %v",
				own.Pod.Name, process.Container, process.Command, process.Variables))
		}
	}
	want := []string{
		"main-1/operator [new] map[B:given]",
		"main-1/migrate [c] map[A:own B:given]",
		"other-1/a [b] map[B:given]",
	}
	if !slices.Equal(got, want) {
		t.Errorf("processes: got %q, want %q", got, want)
	}
	if got := len(spec.Pods); got != 2 {
		t.Errorf("Pods: got %d, want 2", got)
	}
	if got := p.InitNote(); got != "" {
		t.Errorf("InitNote: got %q, want none", got)
	}
	for kind, want := range map[string]bool{"ConfigMap": true, "Secret": false} {
		if got := p.Mounts(kind, "system", "settings"); got != want {
			t.Errorf("Mounts of the %s system/settings: got %t, want %t", kind, got, want)
		}
	}
}

func TestReplicasTakeTheNamesOfTheDeploymentsOwnPods(t *testing.T) {
	p, created := mustChoose(t, mainProcess+mainProcess), 0
	fake.Check(t, p.Create(func(*manifest.Manifest) (types.UID, error) {
		created++
		return "main", nil
	}))
	var objects []*unstructured.Unstructured
	for _, o := range []struct{ kind, name, owner string }{
		{kind: "Deployment", name: "main"},
		{kind: "ReplicaSet", name: "set", owner: "main"},
		{kind: "Pod", name: "main-abc", owner: "set"},
		{kind: "Pod", name: "foreign", owner: "other"},
	} {
		objects = append(objects, fake.Object(`
kind: %s
metadata: {name: %s, uid: %[2]s, ownerReferences: [{uid: %q}]}`, o.kind, o.name, o.owner))
	}
	own := p.Adopt(objects)
	if created != 1 {
		t.Errorf("created Deployments: got %d, want 1", created)
	}
	if !slices.Contains(own, objects[2]) || slices.Contains(own, objects[3]) {
		t.Errorf("adopted objects: got %v, want main-abc but not foreign", own)
	}
	if got, want := fmt.Sprint(p.Names(0)), "[main-abc main-1]"; got != want {
		t.Errorf("names: got %s, want %s", got, want)
	}
}
