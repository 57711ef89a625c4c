package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
)

const operatorDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator, namespace: system}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      serviceAccountName: operator
      volumes: [{name: settings, configMap: {name: settings}}]
      containers:
      - {name: kube-rbac-proxy, image: any, args: [--wrong]}
      - name: main
        image: any
        volumeMounts: [{name: settings, mountPath: /stopgap-settings}]
        command: [/manager, serve]
        args: ["--namespace=$(OWN)"]
        env:
        - {name: OWN, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: BE_CONTROLLER, value: hooked}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: system}
data: {mode: mounted}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: serving, namespace: system}
---
apiVersion: batch/v1
kind: Job
metadata: {name: hook, namespace: system}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: unwanted}
`

// adminAccount gives the account of operatorDeployment every permission.
const adminAccount = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: operator, namespace: system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: all}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: operator, namespace: system}]
`

// launchAlone starts a sandbox that ends with the test.
func launchAlone(t *testing.T) *client {
	c := launch(t)
	t.Cleanup(c.close)
	return c
}

func (c *client) refuses(t *testing.T, q *protocol.OpenRequest, want string) {
	t.Helper()
	s := &transcript{}
	c.send(t, q)
	if c.receive(t, s, "opened"); !strings.Contains(s.failed.GetMessage(), want) {
		t.Errorf("failure: got %v, want one that contains %q", s.failed, want)
	}
}

func TestABundleInstallsTheOperator(t *testing.T) {
	c := reused(t)
	documents := []string{versioned, hooks, permissions, operatorDeployment}
	bundle := write(t, "bundle.yaml", strings.Join(documents, "\n---\n"))
	q := &protocol.OpenRequest{Bundle: []string{bundle}, Campaign: &protocol.Campaign{
		Processes: []*protocol.Process{{Command: []string{os.Args[0]}, Deployment: new("other")}},
		Namespace: new("shop"),
		Install:   &protocol.Install{Skip: []string{"Secret"}},
		Apply:     []string{write(t, "task.yaml", task)},
	}}
	c.refuses(t, q, "cannot skip Secret")
	q.Campaign.Install.Skip = []string{"ConfigMap/unwanted"}
	c.refuses(t, q, "no Deployment other (found: operator)")
	q.Campaign.Processes = []*protocol.Process{{Command: []string{os.Args[0]}, ExtraArgs: []string{"--extra"}}}
	opened := c.open(t, q)
	expectEqual(t, "service account", opened.ServiceAccount, "system/operator")
	var skipped []string
	for _, one := range opened.Skipped {
		skipped = append(skipped, one.File)
	}
	expect(t, "skipped objects", skipped, []string{"Job/hook", "Certificate/serving"})
	objects, _ := c.store(t).ObjectsOf(c.start)
	expectEqual(t, "the webhook's label on shop/task", find(objects, "/shop/task").GetLabels()["hooked"], "yes")
	for _, name := range []string{"/unwanted", "Deployment/system/operator"} {
		expectNoObject(t, objects, name)
	}
	script := write(t, "show", "#!/bin/sh\necho \"$* $OWN\"")
	os.Chmod(script, 0o755)
	expect(t, "output", c.run(t, nil, script).ended.GetOutput(),
		[]string{"serve --namespace=system --extra system"})
	expect(t, "output", c.run(t, nil, script, "own").ended.GetOutput(),
		[]string{"own --namespace=system --extra system"})
}

func TestAProcessFindsWhatItsPodWould(t *testing.T) {
	c := reused(t)
	bundle := write(t, "bundle.yaml", adminAccount+"---"+operatorDeployment)
	q := &protocol.OpenRequest{Bundle: []string{bundle}, Campaign: &protocol.Campaign{
		Processes: []*protocol.Process{{
			Command:    []string{"sh"},
			Args:       &protocol.Arguments{},
			Files:      []string{"absent:/stopgap-app/template"},
			WorkingDir: new("/stopgap-app"),
		}},
	}}
	c.refuses(t, q, "files: absent:/stopgap-app/template: no such file")
	q.Campaign.Processes[0].Files[0] = write(t, "template", "copied\n") + ":/stopgap-app/template"
	c.open(t, q)
	const script = `
import json, os, socket, urllib.request
print(open("/stopgap-settings/mode").read(), open("template").read().strip(), os.getcwd())
print(socket.gethostname() == os.environ["HOSTNAME"], socket.gethostbyname(socket.gethostname()))
get = lambda path: json.load(urllib.request.urlopen("http://127.0.0.1:16443/" + path))
one = get("api/v1/namespaces/system/pods/" + socket.gethostname())
print(one["status"]["phase"])
for owner in (one["metadata"]["ownerReferences"] for _ in range(2)):
    one = get(f"apis/apps/v1/namespaces/system/{owner[0]['kind'].lower()}s/{owner[0]['name']}")
    print(one["kind"], one["metadata"]["uid"] == owner[0]["uid"])
`
	s := c.run(t, nil, "/usr/bin/python3", write(t, "own.py", script))
	expect(t, "output", s.ended.GetOutput(),
		[]string{"mounted copied /stopgap-app", "True 127.0.0.1", "Running", "ReplicaSet True", "Deployment True"})
	if len(s.writes) > 0 {
		t.Errorf("writes of the built-in controllers: got %v, want none", s.writes)
	}
	expectNoFile(t, "/stopgap-app")
}

func TestThePodStubCallsTheControllersOwnService(t *testing.T) {
	const service = `
apiVersion: v1
kind: Service
metadata: {name: callback, namespace: system}
spec:
  selector: {app: operator}
  ports: [{port: 80, targetPort: 8080}]
`
	const script = `
import http.server, json, urllib.request
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        print("called", self.path, flush=True)
        self.send_response(204)
        self.end_headers()
    def log_message(self, *_): pass
server = http.server.HTTPServer(("", 8080), Handler)
pod = {
    "metadata": {"name": "p"},
    "spec": {"restartPolicy": "Never", "containers": [{"name": "main", "image": "any"}]},
}
urllib.request.urlopen(urllib.request.Request(
    "http://127.0.0.1:16443/api/v1/namespaces/default/pods",
    json.dumps(pod).encode(),
    {"Content-Type": "application/json"}))
server.serve_forever(poll_interval=3600)
`
	c := reused(t)
	bundle := write(t, "bundle.yaml", service+"---"+adminAccount+"---"+operatorDeployment)
	c.open(t, &protocol.OpenRequest{Bundle: []string{bundle}, Campaign: &protocol.Campaign{
		Processes: []*protocol.Process{{Command: []string{"sh"}, Args: &protocol.Arguments{}}},
		PodStub:   new("curl -sf callback.system/done"),
	}})
	s := c.run(t, nil, "/usr/bin/python3", write(t, "server.py", script))
	expect(t, "output", s.ended.GetOutput(), []string{"called /done"})
	expectEqual(t, "phase", c.podAtEnd(t, s, "p").Status.Phase, "Succeeded")
}

func TestPodsStartAfreshInEachRunOfAControllerWithAVolume(t *testing.T) {
	c := reused(t)
	pod := `
apiVersion: v1
kind: Pod
metadata: {name: p}
spec:
  containers: [{` + shell("main", "sleep infinity") + `}]
`
	q := withTools(t, &protocol.Campaign{
		Processes: []*protocol.Process{{Command: []string{"sh"}, Args: &protocol.Arguments{}}},
		Apply:     []string{write(t, "pod.yaml", pod)},
	})
	q.Bundle = []string{write(t, "bundle.yaml", permissions+"\n---\n"+operatorDeployment)}
	c.open(t, q)
	for range 3 {
		s := c.run(t, nil, "bash", "-c", hello+"sleep infinity")
		if got := s.ended.GetObservations().GetRealImages(); len(got) != 1 {
			t.Fatalf("real images: got %v, want one\nend: %v\nfailure: %v", got, s.ended, s.failed)
		}
	}
}

func TestVolumesAndFilesCoverADirectoryOfTheImage(t *testing.T) {
	c, source := reused(t), t.TempDir()
	files := []string{
		source + "/base:/stopgap-app",
		source + "/more:/stopgap-app",
		source + "/base/same:/stopgap-app/same",
	}
	for i := range 30 {
		files = append(files, fmt.Sprint(source, "/base/same:/stopgap-", i))
	}
	for _, name := range []string{
		"base/conf/mode", "base/conf/hidden", "base/same",
		"base/lib/kept", "base/lib/replaced", "more/lib/replaced",
	} {
		os.MkdirAll(filepath.Dir(filepath.Join(source, name)), 0o755)
		os.WriteFile(filepath.Join(source, name), []byte(name+"\n"), 0o644)
	}
	bundle := permissions + "\n---\n" + strings.Replace(operatorDeployment, "/stopgap-settings", "/stopgap-app/conf", 1)
	c.open(t, &protocol.OpenRequest{Bundle: []string{write(t, "bundle.yaml", bundle)}, Campaign: &protocol.Campaign{
		Processes: []*protocol.Process{{Command: []string{"sh"}, Files: files}},
	}})
	s := c.run(t, nil, "sh", "-c",
		"cd /stopgap-app; touch new 2>&-; echo *; cat same lib/* /stopgap-29 conf/*; echo")
	expect(t, "output", s.ended.GetOutput(),
		[]string{"conf lib same", "base/same", "base/lib/kept", "more/lib/replaced", "base/same", "mounted"})
	text, _ := os.ReadFile(source + "/base/conf/mode")
	expectEqual(t, "the covered file on the host", string(text), "base/conf/mode\n")
}

func expectStep(expression string) *protocol.Step {
	return &protocol.Step{Action: &protocol.Step_Expect{Expect: expression}}
}

func TestSamplesStepsAndSeveralProcesses(t *testing.T) {
	c := reused(t)
	const unusable = `apiVersion: v1
kind: ConfigMap
metadata: {name: a}
dta: {}
---
` + plan + `
---
a: b: c`
	const usable = task + `---
apiVersion: v1
kind: Namespace
metadata: {name: empty}
status: {}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: used, namespace: empty}
status: {used: {pods: "7"}}
`
	samples := filepath.Dir(write(t, "a.yaml", unusable))
	c.refuses(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{samples}}},
		"none of the initial objects is usable")
	os.WriteFile(filepath.Join(samples, "b.yaml"), []byte(usable), 0o644)
	const hour = 3600_000
	isPatched := `objects.exists(o, o.metadata.name == "task" && has(o.data))`
	opened := c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Apply: []string{samples},
		Processes: []*protocol.Process{
			{}, {Command: []string{os.Args[0]}, Env: []string{controllerVariable + "=follow"}},
		},
		Steps: []*protocol.Step{
			expectStep("!" + isPatched),
			{Action: &protocol.Step_Advance{Advance: "3h"}},
			expectStep(isPatched),
			{Action: &protocol.Step_Patch{Patch: &protocol.Patch{
				Object: new("ConfigMap/task"),
				Source: &protocol.Patch_Merge{Merge: `{"data":{"a":"b"}}`},
			}}},
			expectStep("true && " + isPatched),
		},
	}})
	var skipped []string
	for _, one := range opened.Skipped {
		skipped = append(skipped, fmt.Sprint(filepath.Base(one.File), " ", one.Unusable))
	}
	expect(t, "skipped samples", skipped, []string{"a.yaml:12 true", "a.yaml:7 true", "a.yaml:4 true"})
	objects, _ := c.store(t).ObjectsOf(c.start)
	expectContains(t, "status of the quota", fmt.Sprint(find(objects, "/used").Object["status"]), "pods:7")

	patchMs := func(s *transcript) int64 {
		at := slices.IndexFunc(s.writes, func(w *protocol.WriteRecord) bool {
			return w.Verb == "patch" && w.By == protocol.WriteRecord_USER
		})
		if at < 0 {
			t.Fatalf("writes: got %v, want a patch by the user\nend: %v\nfailure: %v", s.writes, s.ended, s.failed)
		}
		return s.writes[at].Ms
	}
	s := c.run(t, nil, "sleep", "infinity")
	expect(t, "writes", writes(s), []string{"create Secret 201", "update ConfigMap 200"})
	expect(t, "unmet expectations", unmetIn(s.ended), []string{isPatched})
	// A restart, and steps while the controller is down, wait just as long.
	for _, run := range []*transcript{s, c.run(t, parseFaults(t, "action: 'early-step' steps: 1", "action: 'crash' "+strings.Replace(afterSecret, "occurrence", "step: 1 occurrence", 1)), "sleep", "infinity"),
		c.run(t, parseFaults(t, "action: 'early-step' steps: 2"), "sleep", "infinity")} {
		if ms := patchMs(run); ms < 3*hour-1000 || ms > 4*hour {
			t.Errorf("time of the patch: got %d ms, want %d to %d", ms, 3*hour-1000, 4*hour)
		}
	}

	exited := c.run(t, nil, "sh", "-c", "sleep 1; exit 3")
	expectReason(t, exited, protocol.Ended_EXITED)
	expectOutputLine(t, exited, "process 1 exited with code 3")

	terminated := c.run(t, parseFaults(t, `action: "shutdown" `+afterSecret),
		"sh", "-c", "trap 'sleep 5; echo finished; exit' TERM; sleep infinity & wait")
	expectContains(t, "log", c.log(t, terminated), "finished\n")
}
