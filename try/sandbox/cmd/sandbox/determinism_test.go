package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clients "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"stopgap.dev/sandbox/internal/protocol"
)

// curious prints one line for each kind of value that a real cluster chooses at random, and then runs
// electing.
func curious(ctx context.Context, config *rest.Config, client clients.Interface) error {
	core, metadata := client.CoreV1(), metav1.ObjectMeta{GenerateName: "curious-"}
	service, err := core.Services("default").Create(ctx, &corev1.Service{
		ObjectMeta: metadata,
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeNodePort, Ports: []corev1.ServicePort{{Port: 80}}},
	}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	pod, err := core.Pods("default").Create(ctx, &corev1.Pod{
		ObjectMeta: metadata,
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "a", Image: "b"}}},
	}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	for _, value := range []any{
		rand.Text(), service.Name, service.UID, service.Spec.ClusterIP,
		service.Spec.Ports[0].NodePort, pod.Spec.Volumes[0].Name,
	} {
		fmt.Println("random", value)
	}
	fmt.Printf("fixed %d %d %x\n", os.Getpid(), time.Now().UnixNano(), config.CAData[len(config.CAData)-60:])
	return electing(ctx, config, client)
}

// record returns the output, the trace and the last snapshot of a run of curious.
func (c *client) record(t *testing.T, faults []*protocol.Fault) (random []string, all string) {
	ended := finished(t, c.run(t, faults, "curious")).ended
	for _, suffix := range []string{"", ".trace"} {
		text, err := os.ReadFile(filepath.Join(c.dir, "logs", ended.Log+suffix))
		if all += string(text); err != nil {
			t.Fatal(err)
		}
	}
	random = slices.DeleteFunc(strings.Split(all, "\n"), func(line string) bool {
		return !strings.HasPrefix(line, "random")
	})
	return random, all + fmt.Sprint(c.load(t, ended.Snapshot).Objects)
}

func TestARunDependsOnlyOnItsRequest(t *testing.T) {
	used, fresh := reused(t), launchAlone(t)
	for _, c := range []*client{used, fresh} {
		c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{write(t, "task.yaml", task)}}})
	}
	first, _ := used.record(t, nil)
	for _, text := range []string{
		`action: "lost-response" ` + afterSecret, `action: "crash" ` + afterSecret,
		"action: 'race' order: 3", "action: 'paused-leader'", "action: 'second-process'", "",
	} {
		fault := parseFaults(t, text)
		used.record(t, fault) // the second run finds its responses in the memo
		_, got := used.record(t, fault)
		if _, want := fresh.record(t, fault); got != want {
			t.Errorf("run with the fault {%s} in a used sandbox:\ngot %s\nwant %s", text, got, want)
		}
	}
	restarted, _ := used.record(t, parseFaults(t, `action: "crash" `+afterSecret))
	restarted = restarted[len(first):]
	used.seed++
	reseeded, _ := used.record(t, nil)
	for i := range 6 {
		if first[i] == restarted[i] {
			t.Errorf("value %d after a restart: got %q again, want another", i, first[i])
		}
		if first[i] == reseeded[i] {
			t.Errorf("value %d with another seed: got %q again, want another", i, first[i])
		}
	}
}

func TestShortcutsKeepTheChangesOfARun(t *testing.T) {
	c := given(t)
	defer func() { c.longestWaitMs = nil }()
	for _, command := range [][]string{{"timed", "late"}, {"electing"}} {
		c.longestWaitMs = nil
		whole := finished(t, c.run(t, nil, command...))
		c.longestWaitMs = whole.ended.LongestWaitMs
		expect(t, "writes", writes(finished(t, c.run(t, nil, command...))), writes(whole))
	}
	c.longestWaitMs = []int64{1000} // a recovery may wait for longer than the reference run
	expect(t, "writes", writes(finished(t, c.run(t, nil, "timed", "late"))),
		[]string{"apply ConfigMap 201", "apply ConfigMap 200"})
}

func TestAJVMSharesNoFileWithOtherSandboxes(t *testing.T) {
	if _, err := exec.LookPath("java"); err != nil {
		t.Skip(err)
	}
	c := given(t)
	s := c.run(t, nil, "sh", "-c",
		"java -XX:+PrintFlagsFinal -version 2>&1 | grep -o 'UsePerfData *= [a-z]*' | tr -d ' '")
	expect(t, "output", s.ended.GetOutput(), []string{"UsePerfData=false"})
}
