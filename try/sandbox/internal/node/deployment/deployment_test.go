package deployment

import (
	"fmt"
	"os"
	"os/exec"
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
	return Choose(campaign, input, t.TempDir())
}

func mustChoose(t *testing.T, processes string) *Pods {
	p, err := choose(t, processes)
	fake.Check(t, err)
	return p
}

const mainProcess = `processes {command: "bin/operator" deployment: "main"}`

func settings(colour string) []*unstructured.Unstructured {
	return []*unstructured.Unstructured{fake.Object("{kind: ConfigMap, metadata: {name: settings, namespace: system}, data: {%s: x}}", colour)}
}

func TestAProcessGetsTheIdentityOfItsDeployment(t *testing.T) {
	p := mustChoose(t, mainProcess)
	if p.Account != "system/operator" || p.Namespace != "system" || len(p.Idle) != 1 || p.Idle[0].Title() != "Deployment/other" {
		t.Errorf("%+v", p)
	}
	if p.containers[0].Spec.Name != "operator" || !strings.HasSuffix(p.InitNote(), "init container migrate") {
		t.Errorf("%s, %s", p.containers[0].Spec.Name, p.InitNote())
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
		`files: "absent:/etc/a"`:            "files: absent:/etc/a: no such file",
	} {
		_, err := choose(t, `processes {command: "a" `+settings+"}")
		fake.CheckInputError(t, err, want)
	}
}

func TestSettingsReplaceTheContainersArgumentsAndVariables(t *testing.T) {
	for _, c := range []struct{ settings, given, want, mode string }{
		{``, "new", "new serve --level=1", "bundle"},
		{``, "new run", "new run --level=1", "bundle"},
		{`args {words: "-a"} extra_args: "-b" env: "MODE=own"`, "new", "new serve -a -b", "own"},
	} {
		p := mustChoose(t, `processes {command: "old" deployment: "main" `+c.settings+"}")
		line, err := p.CommandLine(CommandLine{Words: strings.Fields(c.given)}, 1, settings("red"))
		fake.Check(t, err)
		if strings.Join(line.Words, " ") != c.want || line.Variables["MODE"] != c.mode || line.Variables["POD"] != "main-1" {
			t.Errorf("%+v: %v", c, line)
		}
	}
}

func TestSeveralProcessesRunUnderOneShellThatExitsWithThem(t *testing.T) {
	line := supervise([]CommandLine{
		{Words: []string{"sh", "-c", `echo "$OWN"; exit 3`}, Variables: map[string]string{"OWN": "it's mine", "SHARED": "secret"}},
	}, map[string]string{"SHARED": "secret"})
	output, err := exec.Command(line.Words[0], line.Words[1:]...).Output()
	if err == nil || string(output) != "it's mine\nprocess 1 exited with code 3\n" || strings.Contains(line.Words[2], "secret") {
		t.Errorf("%q, %v: %s", output, err, line.Words[2])
	}
}

func TestVolumesFollowTheirObjects(t *testing.T) {
	p := mustChoose(t, mainProcess)
	if !p.Mounts("ConfigMap", "system", "settings") || p.Mounts("Secret", "system", "settings") {
		t.Error("Mounts is wrong")
	}
	links := p.volumeLinks()
	if len(links) != 1 {
		t.Errorf("only the outer mount needs a link: %v", links)
	}
	_, err := p.CommandLine(CommandLine{Words: []string{"a"}}, 0, settings("red"))
	fake.Check(t, err)
	fake.Check(t, p.UpdateVolumes(1, settings("red")[0], settings("blue")))
	for name, exists := range map[string]bool{"red": false, "blue": true} {
		if _, err := os.Stat(links["/settings"] + "/" + name); (err == nil) != exists {
			t.Errorf("%s: %v", name, err)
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
