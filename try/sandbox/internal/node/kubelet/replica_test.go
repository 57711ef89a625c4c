package kubelet

import (
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// startReplica runs a script for each container of a Pod, and lets a minute pass.
func (f *fixture) startReplica(spec string, scripts ...string) *Replica {
	pod, err := typed(podObject(spec))
	fake.Check(f.t, err)
	own := ControllerPod{Pod: pod}
	for i, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		own.Processes = append(own.Processes,
			&Process{Number: i + 1, Container: c.Name, Command: []string{"sh", "-c", scripts[i]}})
	}
	f.output = &process.Tail{}
	r, err := f.StartReplica(ReplicaSpec{Pods: []ControllerPod{own}, Output: f.output})
	fake.Check(f.t, err)
	f.wait(time.Minute)
	return r
}

func (f *fixture) expectOutput(want ...string) {
	f.t.Helper()
	if got := f.output.Lines(20); !slices.Equal(got, want) {
		f.t.Errorf("output: got %q, want %q", got, want)
	}
}

func TestTheControllerWaitsForInitContainersButNotForSidecars(t *testing.T) {
	const spec = "initContainers: [{name: side, restartPolicy: Always}, {name: init}], containers: [{name: main}]"
	f := newFixture(t)
	if f.startReplica(spec, "sleep infinity", "sleep 5; echo init", "echo main; sleep infinity").Exited() {
		t.Error("Exited after the init container has succeeded: got true, want false")
	}
	f.expectOutput("init", "main")
	if r := f.startReplica(spec, "sleep infinity", "exit 3", "echo main"); !r.Exited() || r.ExitCode() != 3 {
		t.Errorf("after a failed init container: got Exited=%t and the code %d, want true and 3",
			r.Exited(), r.ExitCode())
	}
	f.expectOutput("process 2 exited with code 3")
}

const twoContainers = "containers: [{name: a}, {name: b}]"

func TestTheFirstExitEndsAReplica(t *testing.T) {
	f := newFixture(t)
	r := f.startReplica(twoContainers, "sleep infinity", "exit 0")
	if !r.Exited() {
		t.Error("Exited after one container's exit: got false, want true")
	}
	if got := f.ReplicaOf(r.started[1].process); got != r {
		t.Errorf("replica of the second process: got %p, want %p", got, r)
	}
	r.Kill()
	if got := r.ExitCode(); got != 0 {
		t.Errorf("exit code after Kill: got %d, want 0", got)
	}
}

func TestATerminatingReplicaWaitsForAllContainers(t *testing.T) {
	f := newFixture(t)
	r := f.startReplica(twoContainers, "exec sleep infinity", "trap 'sleep 5; exit' TERM; sleep infinity & wait")
	r.Terminate()
	for i, want := range []bool{false, true} {
		f.wait(3 * time.Second)
		if got := r.Exited(); got != want {
			t.Errorf("Exited %d s after SIGTERM: got %t, want %t", 3*(i+1), got, want)
		}
	}
}

func TestOnlyAClaimOutlastsAReplica(t *testing.T) {
	const spec = `volumes: [{name: data, persistentVolumeClaim: {claimName: data}}, {name: cache, emptyDir: {}}],
  containers: [{name: a, args: [/data, /data/cache],
    volumeMounts: [{name: data, mountPath: /data}, {name: cache, mountPath: /data/cache}]}]`
	f := newFixture(t, fake.Object("{kind: PersistentVolumeClaim, metadata: {name: data}}"))
	for range 2 {
		f.startReplica(spec, `for dir in $0 $1 $HOME $TMPDIR; do echo >>$dir/starts; wc -l <$dir/starts; done`).Kill()
	}
	f.expectOutput("2", "1", "1", "1")
	if !f.HasHiddenState() {
		t.Error("HasHiddenState with a file in the claim: got false, want true")
	}
}

func TestTheControllersVolumesFollowTheirObjects(t *testing.T) {
	const settings = "{kind: ConfigMap, metadata: {name: settings}, data: {%s: x}}"
	const spec = `volumes: [{name: v, configMap: {name: settings}}],
  containers: [{name: a, args: [--other=/tmp/vX], env: [{name: DIR, value: /tmp/v}],
    volumeMounts: [{name: v, mountPath: /tmp/v}]}]`
	f := newFixture(t, fake.Object(settings, "red"))
	f.startReplica(spec, "echo $0; ls $DIR; sleep 90; ls $TMPDIR/v/")
	f.store.Put(fake.Object(settings, "blue"))
	fake.Check(t, f.UpdateReplicas())
	f.wait(time.Minute)
	f.expectOutput("--other=/tmp/vX", "red", "blue")
}

func TestAContainerReplacesDefaultVariablesButNotItsCredentials(t *testing.T) {
	f := newFixture(t)
	const spec = `containers: [{name: a, env: [{name: GOGC, value: "7"}, {name: KUBECONFIG, value: /absent}]}]`
	f.startReplica(spec, "echo $GOGC; head -1 $KUBECONFIG")
	f.expectOutput("7", "apiVersion: v1")
}

func TestBothKindsOfCredentialsHaveTheNamespace(t *testing.T) {
	var c Credentials
	var kubeconfig struct {
		Contexts []struct{ Context map[string]any }
	}
	fake.Check(t, yaml.Unmarshal(c.Kubeconfig("123"), &kubeconfig))
	if got, want := kubeconfig.Contexts[0].Context["namespace"], "123"; got != want {
		t.Errorf("namespace in the kubeconfig: got %#v, want %q", got, want)
	}
	if got, want := string(c.accountFiles("123")["namespace"]), "123"; got != want {
		t.Errorf("namespace in the account's files: got %q, want %q", got, want)
	}
}
