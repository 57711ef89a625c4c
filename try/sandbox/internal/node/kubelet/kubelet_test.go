package kubelet

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// fixture is a kubelet on a virtual clock, without an API server or namespaces.
type fixture struct {
	*Kubelet
	t      *testing.T
	store  *fake.Store
	output *process.Tail // of the last replica
}

func newFixture(t *testing.T, objects ...*unstructured.Unstructured) *fixture {
	world, err := lockstep.Open(os.Getenv("STOPGAP_TRACER"), false)
	fake.Check(t, err)
	f := &fixture{t: t, store: fake.NewStore(objects...)}
	f.Kubelet = New(Config{
		World: world, Seed: func() uint64 { return 1 }, Store: f.store, Dir: t.TempDir(),
		IsOwn: func(*unstructured.Unstructured) bool { return false },
	})
	fake.Check(t, f.Reset())
	f.Attach(Run{Logs: map[string]string{}, OnLine: func(string) {}, Fail: func(err error) { t.Error(err) }})
	fake.Check(t, world.Reset(time.Unix(0, 0), 0))
	t.Cleanup(world.Close)
	return f
}

func (f *fixture) wait(d time.Duration) { f.World.Await(d, func() bool { return false }) }

func podObject(spec string) *unstructured.Unstructured {
	return fake.Object(`
kind: Pod
metadata: {name: p, uid: p}
spec: {%s}
status: {podIP: 10.0.1.1}`, spec)
}

func (f *fixture) startStub(policy core.RestartPolicy, script string) *unstructured.Unstructured {
	pod := podObject("containers: [{name: main}], restartPolicy: " + string(policy))
	f.Stub = script
	f.store.Put(pod)
	fake.Check(f.t, f.Start(pod, "10.0.1.1"))
	return pod
}

func TestTheRestartPolicyDecidesThePhase(t *testing.T) {
	for _, test := range []struct {
		policy core.RestartPolicy
		script string
		want   core.PodPhase
	}{
		{policy: core.RestartPolicyNever, script: "exit 0", want: core.PodSucceeded},
		{policy: core.RestartPolicyNever, script: "exit 1", want: core.PodFailed},
		{policy: core.RestartPolicyOnFailure, script: "exit 0", want: core.PodSucceeded},
		{policy: core.RestartPolicyOnFailure, script: "exit 1", want: core.PodRunning},
	} {
		f := newFixture(t)
		f.startStub(test.policy, test.script)
		if got := f.Report("p").Phase; got != test.want {
			t.Errorf("phase after %q with the policy %s: got %s, want %s", test.script, test.policy, got, test.want)
		}
	}
}

func TestAContainerRestartsAtOnceAndThenBacksOff(t *testing.T) {
	f := newFixture(t)
	f.startStub(core.RestartPolicyAlways, "exit 1")
	for i, pause := range []int32{9, 20, 40, 80, 160, 300, 300} { // each ends a second before a restart
		f.wait(seconds(pause))
		if status := f.Report("p").Containers[0]; int(status.RestartCount) != i+1 || status.State.Waiting == nil {
			t.Fatalf("after pause %d: got %d restarts and the state %+v, want %d and Waiting",
				i, status.RestartCount, status.State, i+1)
		}
	}
}

func TestADeletedPodIsKilledAfterItsGracePeriod(t *testing.T) {
	f := newFixture(t)
	pod := f.startStub(core.RestartPolicyAlways, "trap '' TERM; sleep infinity").DeepCopy()
	pod.SetDeletionTimestamp(new(metav1.Unix(1, 0)))
	f.store.Put(pod)
	f.Sync()
	f.wait(29 * time.Second)
	if f.Report("p").HasStopped {
		t.Error("HasStopped during the grace period: got true, want false")
	}
	if !f.HasHiddenState() {
		t.Error("HasHiddenState during the grace period: got false, want true")
	}
	f.wait(2 * time.Second)
	if end := f.Report("p").Containers[0].State.Terminated; end == nil || end.ExitCode != 137 {
		t.Errorf("termination after the grace period: got %v, want the exit code 137", end)
	}
}

func TestTheCommandFollowsTheSettingsThenThePodThenTheImage(t *testing.T) {
	words := strings.Fields
	image := &protocol.FetchedImage{Entrypoint: words("entry point"), Arguments: words("default")}
	full := core.Container{Command: words("/operator serve"), Args: words("--level=$(LEVEL)")}
	replaced := &Process{Command: words("new"), Args: &protocol.Arguments{Words: words("-a")}, ExtraArgs: words("-b")}
	for want, c := range map[string]container{
		"entry point default":   {image: image},
		"entry point --level=1": {image: image, spec: core.Container{Args: full.Args}},
		"/operator serve":       {image: image, spec: core.Container{Command: full.Command}},
		"new point default":     {image: image, process: &Process{Command: words("new")}},
		"new serve": {
			image:   &protocol.FetchedImage{Arguments: full.Command},
			process: &Process{Command: words("new")},
		},
		"new serve --level=1": {spec: full, process: &Process{Command: words("new")}},
		"new $$ --level=1":    {spec: full, process: &Process{Command: words("new $$")}},
		"new serve -a -b":     {spec: full, process: replaced},
	} {
		if got := c.command(map[string]string{"LEVEL": "1"}); !slices.Equal(got, words(want)) {
			t.Errorf("command: got %q, want %q", got, words(want))
		}
	}
}
