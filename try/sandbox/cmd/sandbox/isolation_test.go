package main

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

func (c *client) close() {
	c.input.Close()
	c.process.Wait()
	os.RemoveAll(c.dir)
}

func TestEnvironmentAndHomeArePrivate(t *testing.T) {
	tier.Nightly(t)
	home, err := os.MkdirTemp("/tmp", "home") // short enough for a socket
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(home)
	const operator = `#!/bin/sh
echo "key=$CLOUD_KEY given=$GIVEN host=$KUBERNETES_SERVICE_HOST home=$(ls -A ~) $PYTHONUSERBASE"
touch ~/left
grep -ao CLOUD_KEY /proc/$PPID/environ
cat $1/prod.yaml 2>/dev/null
test -e $1/.kube/config && echo config
test -S $1/agent && echo socket`
	for name, text := range map[string]string{
		".kube/config":        "real",
		"prod.yaml":           "prod\n",
		".local/bin/operator": operator,
	} {
		os.MkdirAll(filepath.Dir(filepath.Join(home, name)), 0o755)
		os.WriteFile(filepath.Join(home, name), []byte(text), 0o755)
	}
	agent, err := net.Listen("unix", home+"/agent")
	if err != nil {
		t.Fatal(err)
	}
	defer agent.Close()
	outer := []string{
		"env", "-u", "PYTHONUSERBASE",
		"HOME=" + home,
		"PATH=" + home + "/.local/bin:" + os.Getenv("PATH"),
		"CLOUD_KEY=secret",
		"KUBECONFIG=" + home + "/prod.yaml",
		"KUBERNETES_SERVICE_HOST=real",
	}
	for _, test := range []struct{ by, want []string }{
		{nil, []string{"key= given=yes host=127.0.0.1 home= " + home + "/.local"}},
		{withoutNamespaces, []string{"key= given=yes host= home= " + home + "/.local", "prod", "config", "socket"}},
	} {
		c := launch(t, append(outer, test.by...)...)
		defer c.close()
		c.open(t, &protocol.OpenRequest{
			AllowHostNetwork: true,
			Environment:      map[string]string{"GIVEN": "yes"},
			Campaign:         &protocol.Campaign{DependencyDump: new(`test "$CLOUD_KEY$GIVEN" = yes`)},
		})
		for range 2 {
			expect(t, "output", c.run(t, nil, "operator", home).ended.GetOutput(), test.want)
		}
	}
}

// Each kind of shell command runs this script, which fails if it sees too much or too little.
const checksItsFiles = `set -e
test ! -e "$OUTSIDE"
test -e "$LISTED"
test -e from-dependency
echo "$1" >>"$REPORT"
`

func TestShellCommandsShareAContainerThatEachRunReplaces(t *testing.T) {
	script, report := write(t, "check.sh", checksItsFiles), write(t, "report", "")
	outside, listed := write(t, "outside", ""), write(t, "listed", "")
	project := filepath.Dir(script)
	c := launch(t)
	defer c.close()
	c.open(t, &protocol.OpenRequest{
		WorkingDirectory: project,
		Environment:      map[string]string{"OUTSIDE": outside, "LISTED": listed, "REPORT": report},
		Campaign: &protocol.Campaign{
			Apply:          []string{write(t, "task.yaml", task)},
			Processes:      []*protocol.Process{{Files: []string{listed, report + ":/elsewhere:rw"}}},
			Dependency:     new("mkdir from-dependency && sh check.sh dependency && exec sleep infinity"),
			DependencyDump: new("sh check.sh dump"),
			PodStub:        new("sh check.sh pod"),
			Verify:         &protocol.Client{Command: new("sh check.sh verify")},
		},
	})
	for range 2 { // the second mkdir would fail in the same container
		finished(t, c.run(t, nil, "timed", "job"))
	}
	text, _ := os.ReadFile(report)
	passed := slices.Compact(slices.Sorted(strings.FieldsSeq(string(text))))
	expect(t, "commands that passed", passed, []string{"dependency", "dump", "pod", "verify"})
	expectNoFile(t, filepath.Join(project, "from-dependency"))
}

func TestHostNetworkIsRefusedByDefault(t *testing.T) {
	c, s := launch(t, withoutNamespaces...), &transcript{}
	defer c.close()
	c.send(t, &protocol.OpenRequest{})
	c.receive(t, s, "opened")
	expectInputError(t, s, "--allow-host-network")
}

// A sandbox on the host's network serves only its controller.
func TestHostNetworkRejectsOtherUsers(t *testing.T) {
	const count = 3 // the proxy, kube-apiserver, and the webhook tunnel
	c := launch(t, withoutNamespaces...)
	defer c.close()
	c.open(t, &protocol.OpenRequest{AllowHostNetwork: true, Campaign: &protocol.Campaign{
		Apply:       []string{write(t, "task.yaml", task)},
		RealTime:    new(true),
		RealHorizon: new("1h"), // the proxy responds only during a run
	}})
	c.send(t, &protocol.RunRequest{
		Command:     []string{os.Args[0]},
		Environment: map[string]string{controllerVariable: "follow"},
		TimeoutMs:   60000,
	})
	ports := c.listeningPorts()
	if len(ports) != count {
		t.Errorf("listening ports: got %v, want %d ports", ports, count)
	}
	otherUser := &http.Client{
		Timeout:   10 * time.Second,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true},
	}
	for _, port := range ports {
		for _, scheme := range []string{"http", "https"} {
			for _, header := range []string{"", "Bearer sandbox"} {
				url := fmt.Sprint(scheme, "://127.0.0.1:", port, "/api/v1/secrets")
				q, _ := http.NewRequest(http.MethodGet, url, nil)
				q.Header.Set("Authorization", header)
				response, err := otherUser.Do(q)
				if os.IsTimeout(err) {
					t.Errorf("GET %s with %q: got %v, want a rejection", url, header, err)
				}
				if err != nil {
					continue
				}
				response.Body.Close()
				// HTTP to a TLS port or the tunnel gives 400.
				if code := response.StatusCode; code != http.StatusUnauthorized && code != http.StatusBadRequest {
					t.Errorf("GET %s with %q: got %d, want 401 or 400", url, header, code)
				}
			}
		}
	}
}

// listeningPorts returns the TCP ports of the processes whose arguments name c's directory.
func (c *client) listeningPorts() (ports []uint64) {
	held := map[string]bool{}
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range processes {
		current, _ := os.Readlink(dir + "/cwd") // of kube-apiserver
		if arguments, _ := os.ReadFile(dir + "/cmdline"); strings.Contains(string(arguments)+current, c.dir) {
			files, _ := filepath.Glob(dir + "/fd/*")
			for _, file := range files {
				target, _ := os.Readlink(file)
				held[target] = true
			}
		}
	}
	table, _ := os.ReadFile("/proc/net/tcp")
	for _, line := range strings.Split(string(table), "\n") {
		if f := strings.Fields(line); len(f) > 9 && f[3] == "0A" && held["socket:["+f[9]+"]"] {
			port, _ := strconv.ParseUint(f[1][9:], 16, 16)
			ports = append(ports, port)
		}
	}
	return ports
}
