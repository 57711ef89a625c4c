package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clients "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"stopgap.dev/sandbox/internal/protocol"
)

const application = `
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: 3000}]
---
apiVersion: v1
kind: Service
metadata: {name: peers}
spec:
  selector: {app: web}
  clusterIP: None
---
apiVersion: v1
kind: Pod
metadata: {name: worker, labels: {app: web}}
spec:
  hostname: worker
  subdomain: peers
  containers: [{name: only, image: any}]
`

// create is a script that creates the ConfigMap $1 with the credentials in $KUBECONFIG.
const create = `curl -skf -o /dev/null ` +
	`-H "Authorization: Bearer $(sed -n 's/.*token: "\([^"]*\)".*/\1/p' $KUBECONFIG)" ` +
	`-H 'Content-Type: application/json' -d "{\"metadata\":{\"name\":\"$1\"}}" ` +
	`$(grep -o 'https://[^"]*' $KUBECONFIG)/api/v1/namespaces/default/configmaps`

func appStub() string {
	path, _ := filepath.Abs("testdata/app.py")
	return "exec /usr/bin/python3 -SB " + path
}

// calling creates a Pod and calls it as soon as it runs. It then calls each argument.
func calling(ctx context.Context, _ *rest.Config, client clients.Interface) error {
	pods := client.CoreV1().Pods("default")
	pod, err := pods.Create(ctx, newPod("new"), metav1.CreateOptions{})
	if err != nil {
		return err
	}
	events, err := pods.Watch(ctx, metav1.SingleObject(pod.ObjectMeta))
	if err != nil {
		return err
	}
	for pod.Status.Phase != corev1.PodRunning {
		pod = (<-events.ResultChan()).Object.(*corev1.Pod)
	}
	for _, host := range append([]string{pod.Status.PodIP + ":3000"}, os.Args[1:]...) {
		response, err := http.Get("http://" + host)
		if err != nil {
			fmt.Println(err.Error()[strings.LastIndex(err.Error(), ": ")+2:])
			continue
		}
		io.Copy(os.Stdout, response.Body)
	}
	select {}
}

func TestApplicationStub(t *testing.T) {
	c := reused(t)
	c.open(t, &protocol.OpenRequest{
		Environment: map[string]string{"CREATE": create},
		Campaign: &protocol.Campaign{
			Apply:    []string{write(t, "app.yaml", application)},
			AppStub:  new(appStub()),
			ExecStub: new(`curl -s -X POST web/by-exec >> $STUB_DIR/seen`),
		},
	})
	script := func(t *testing.T, faults []*protocol.Fault, text string) *transcript {
		const post = `post() { curl -s -o /dev/null -w '%{http_code}\n' -X POST web/$1; }; `
		const api = `api() { curl -sf -o /dev/null -H 'Content-Type: application/json' "${@:2}" ` +
			`127.0.0.1:16443/api/v1/namespaces/default/$1; }; `
		return c.run(t, faults, "bash", "-c", hello+post+api+text+"; sleep infinity")
	}
	external := func(s *transcript) string {
		text, _ := os.ReadFile(filepath.Join(c.dir, "objects", c.load(t, s.ended.GetSnapshot()).External))
		return strings.TrimSpace(string(text))
	}
	const service, pod = "Service default/web []", "Pod default/worker []"

	t.Run("names and addresses lead to it", func(t *testing.T) {
		s := c.run(t, nil, "calling",
			"web", "web.default", "web.default.svc", "web.default.svc.cluster.local",
			"peers:3000", "worker.peers.default.svc:3000", "web:81", "web.other", "192.0.2.1")
		expect(t, "output", s.ended.GetOutput(), []string{
			"Pod default/new []", service, service, service, service, pod, pod,
			"connection refused", "no such host", "network is unreachable",
		})
	})
	t.Run("they disappear with their objects", func(t *testing.T) {
		s := script(t, nil, `ip=$(getent hosts web | cut -d' ' -f1); curl -s $ip; `+
			`api services/web -X DELETE; curl -s web; echo $?; curl -s $ip; echo $?`)
		expect(t, "output", s.ended.GetOutput(), []string{service, "6", "7"})
	})
	t.Run("a mutating call is a write with a snapshot", func(t *testing.T) {
		s := script(t, nil, "post a; post denied; post b")
		expect(t, "writes", writes(s),
			[]string{"POST Service 200", "POST Service 403", "POST Service 200"})
		expectEqual(t, "path of the first call", s.writes[0].Subresource, "/a")
		expectEqual(t, "Changed of the accepted call", s.writes[0].Changed, true)
		expectEqual(t, "Changed of the denied call", s.writes[1].Changed, false)
		expectEqual(t, "external state", external(s), `{"app/a":"","app/b":""}`)
		expect(t, "output", script(t, parseFaults(t, crashAfter(s.writes[0])), "curl -s web; post a; post b").ended.GetOutput(),
			[]string{"Service default/web ['a']", "200", "200"})
	})
	t.Run("requests and responses are lost", func(t *testing.T) {
		target := &protocol.WriteTarget{
			Verb: "POST", Group: "application", Kind: "Service",
			Namespace: "default", Name: "web", Subresource: "/a",
		}
		before := &protocol.Trigger{Moment: protocol.Trigger_BEFORE_WRITE, Write: target}
		after := &protocol.Trigger{Moment: protocol.Trigger_AFTER_WRITE, Write: target}
		for fault, want := range map[*protocol.Fault]string{
			{Action: "lost-request", Trigger: before}: service,
			{Action: "lost-response", Trigger: after}: "Service default/web ['a']",
		} {
			s := script(t, []*protocol.Fault{fault}, "post a; curl -s web")
			expect(t, "output after a "+fault.Action, s.ended.GetOutput(), []string{"504", want})
		}
	})
	t.Run("the clock does not jump during a call", func(t *testing.T) {
		s := script(t, nil, "curl -s web/slow; post slow")
		expect(t, "output", s.ended.GetOutput(), []string{service, "200"})
		if ms := s.writes[0].Ms; ms < 200 || ms > 300 {
			t.Errorf("time after two calls of 100 ms: got %d ms, want 200 to 300", ms)
		}
	})
	t.Run("the built-in controllers wait for a mutating call", func(t *testing.T) {
		const late = `{"metadata":{"name":"late"},"spec":{"containers":[{"name":"only","image":"any"}]}}`
		s := script(t, nil, "api pods -d '"+late+"'; post slow")
		expectEqual(t, "verb of the second write", s.writes[1].Verb, "POST")
		expectAtLeast(t, "time of the second write in ms", s.writes[1].Ms, 100)
	})
	t.Run("each change through another protocol is recorded at once", func(t *testing.T) {
		s := script(t, nil,
			"exec 4<>/dev/tcp/peers/6379; read <&4; for i in {1..20}; do echo $i >&4; read <&4; done")
		if len(s.writes) != 20 {
			t.Fatalf("writes: got %d, want 20: %v", len(s.writes), s.writes)
		}
		expectEqual(t, "last writer", s.writes[19].By, protocol.WriteRecord_EXTERNAL)
		expectAtMost(t, "time of the last write in ms", s.writes[19].Ms, 100)
	})
	t.Run("other stubs may call it, and their files are state", func(t *testing.T) {
		s := c.run(t, nil, "command")
		expect(t, "writes", writes(s), []string{"exec Pod 200", "exec Pod 200"})
		const seen = `"Service default/web ['by-exec']"`
		expectEqual(t, "external state", external(s), `{"app/by-exec":"","exec/seen":[`+seen+","+seen+"]}")
	})
	t.Run("it writes objects in its own name", func(t *testing.T) {
		s := script(t, nil, "post object")
		expect(t, "writes", writes(s), []string{"POST Service 200"})
		const key = "/registry/configmaps/default/by-app"
		if objects := c.load(t, s.ended.Snapshot).Objects; objects[key] == "" {
			t.Errorf("stored objects: got %v, want %s among them", objects, key)
		}
	})
	t.Run("its failure is an input error", func(t *testing.T) {
		expectInputError(t, script(t, nil, "post broken"),
			"did not respond to POST Service default/web /broken", "no such folder")
	})
	t.Run("a port that the controller occupies is an input error", func(t *testing.T) {
		s := script(t, nil, `/usr/bin/python3 -m http.server 8080 & sleep 1; `+
			`api services -d '{"metadata":{"name":"new"},"spec":{"ports":[{"port":8080,"targetPort":3000}]}}'`)
		expectInputError(t, s, "cannot serve port 8080 of Service default/new")
	})
}

func expectInputError(t *testing.T, s *transcript, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if s.failed.GetSource() != protocol.Failure_INPUT || !strings.Contains(s.failed.GetMessage(), text) {
			t.Errorf("failure: got %v, want an input error that contains %q", s.failed, text)
		}
	}
}

// With a dependency and its dump, the controller is in the second network namespace.
func TestApplicationAndDependency(t *testing.T) {
	c := reused(t)
	c.open(t, &protocol.OpenRequest{Environment: map[string]string{"CREATE": create}, Campaign: &protocol.Campaign{
		Apply:             []string{write(t, "app.yaml", application)},
		AppStub:           new(appStub()),
		Dependency:        new(`echo 1 > $STUB_DIR/state; sleep 60; sh -c "$CREATE" sh by-dependency; sleep infinity`),
		DependencyDump:    new("cat $STUB_DIR/state"),
		DependencyRestore: new("cat > $STUB_DIR/state"),
	}})
	s := c.run(t, nil, "bash", "-c", hello+"curl -s -X POST web/a; sleep infinity")
	if len(s.writes) != 2 {
		t.Fatalf("writes: got %d, want 2: %+v", len(s.writes), s)
	}
	expectEqual(t, "verb of the first write", s.writes[0].Verb, "POST")
	expectEqual(t, "second writer", s.writes[1].By, protocol.WriteRecord_EXTERNAL)
	expectEqual(t, "Changed of the second write", s.writes[1].Changed, true)
	text, _ := os.ReadFile(filepath.Join(c.dir, "objects", c.load(t, s.ended.Snapshot).External))
	expectEqual(t, "external state", string(text), `{"app/a":"","dependency":1}`+"\n")
}

func TestUnusableApplicationStubs(t *testing.T) {
	check := func(c *client, stub, want string) {
		s := &transcript{}
		c.send(t, &protocol.OpenRequest{AllowHostNetwork: true, Campaign: &protocol.Campaign{AppStub: &stub}})
		if c.receive(t, s, "opened") == "opened" {
			s = c.run(t, nil, "true")
		}
		expectInputError(t, s, want)
	}
	onHost := launch(t, withoutNamespaces...)
	defer onHost.close()
	check(onHost, appStub(), "does not work with --allow-host-network")
	check(reused(t), "echo sorry; exit 3", "exited with code 3: sorry")
	check(reused(t), "sleep infinity", "listens at no TCP port")
	check(reused(t), "/usr/bin/python3 -m http.server 3000", "must listen on 127.0.0.1:3000")
	check(reused(t), "echo started >> $STUB_DIR/log; "+appStub(), "changed app/log when it was started again")
}
