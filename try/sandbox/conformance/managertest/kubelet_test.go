//go:build manager

package managertest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

const example = "../../../../operator/example"

// kubelet starts and ends Pods when a test says so. They execute $PTAH_RUNNER on PostgreSQL.
type kubelet struct {
	home     string // contains the database's socket
	registry string
	logs     sync.Map // by URL path
}

// newKubelet starts an empty database, and serves the manager's requests for logs.
func newKubelet(t *testing.T, m *manager) *kubelet {
	k := &kubelet{registry: example + "/registry", home: must(os.MkdirTemp("/tmp", "database"))} // A socket's path must be short.
	t.Cleanup(func() { os.RemoveAll(k.home) })
	check(k.database("init", k.home+"/template").Run())
	postgres := k.database("serve", k.home+"/template")
	check(postgres.Start())
	t.Cleanup(func() {
		postgres.Process.Signal(syscall.SIGQUIT)
		postgres.Wait()
	})
	await(t, "PostgreSQL", func() bool { return k.database("sql", "-c", "SELECT").Run() == nil })
	m.intercept(func(w http.ResponseWriter, q *http.Request) bool {
		log, found := k.logs.Load(q.URL.Path)
		if found {
			w.Write(log.([]byte))
		}
		return found
	})
	return k
}

func (k *kubelet) database(arguments ...string) *exec.Cmd {
	command := exec.Command(example+"/database", arguments...)
	command.Env = append(os.Environ(), "HOME="+k.home)
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGQUIT}
	return command
}

// startNext waits for a pending Pod, and returns it once it is running.
func (k *kubelet) startNext(t *testing.T) object {
	pods := "/api/v1/namespaces/" + namespace(t) + "/pods"
	var pending object
	await(t, "a Pod", func() bool {
		pending = get(pods + "?fieldSelector=status.phase=Pending")
		return len(pending.list("items")) > 0
	})
	name := pending.at("items", 0, "metadata", "name")
	binding := parsef(`{metadata: {name: %s}, target: {name: node}}`, name)
	must(asAdmin("POST", fmt.Sprint(pods, "/", name, "/binding"), binding))
	return must(patch(fmt.Sprint(pods, "/", name, "/status"), `status: {phase: Running}`))
}

// finish executes the Pod's operation, which must succeed.
func (k *kubelet) finish(t *testing.T, pod object) {
	runner := exec.Command(os.Getenv("PTAH_RUNNER"))
	for _, variable := range pod.list("spec", "containers", 0, "env") {
		if v := variable.(map[string]any); v["value"] != nil {
			runner.Env = append(runner.Env, fmt.Sprint(v["name"], "=", v["value"]))
		}
	}
	runner.Env = append(runner.Env, "PTAH_TARGET_URL=postgresql://postgres@/postgres", "PGHOST="+k.home,
		"PTAH_REGISTRY_DIR="+k.registry, "TERMINATION_LOG=/dev/null")
	log, err := runner.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", pod.path(), err, log)
	}
	k.logs.Store(pod.path()+"/log", log)
	reportExit(pod, "Succeeded", 0)
}

// kill ends a deleted Pod.
func (k *kubelet) kill(pod object) {
	reportExit(pod, "Failed", 137)
	// The namespace controller may remove the ended Pod first.
	if _, err := asAdmin("DELETE", pod.path(), object{"gracePeriodSeconds": 0}); !isNotFound(err) {
		check(err)
	}
}

func isNotFound(err error) bool { return err != nil && strings.HasPrefix(err.Error(), "404") }

func reportExit(pod object, phase string, code int) {
	must(patch(pod.path()+"/status", fmt.Sprintf(
		`
status:
  phase: %s
  containerStatuses:
  - {name: %s, state: {terminated: {exitCode: %d, finishedAt: %q}}}`,
		phase, pod.at("spec", "containers", 0, "name"), code, time.Now().Format(time.RFC3339))))
}
