package main

import (
	"os"
	"strings"
	"testing"
)

// hello makes a request, since nobody is quiet before the first.
const hello = "exec 3<>/dev/tcp/127.0.0.1/16080; printf 'GET /api/v1/namespaces/default HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3 >/dev/null; "

func TestWhatGoesWrongIsSaidInOneLine(t *testing.T) {
	c := given(t)
	notes := write(t, "notes.txt", "no program")
	for command, want := range map[string]string{
		"./not-there": "no such program", "not-there-either": "no such program", notes: "no program that may be run", t.TempDir(): "no program that may be run",
	} {
		if s := c.run(t, c.start, harm{}, command); !strings.Contains(s.failed.Message, want) || s.failed.Who != "input" {
			t.Errorf("%s: %+v", command, s.failed)
		}
	}
	for said, want := range map[string]string{
		"listen tcp :8080: bind: address already in use":                                       "the port 8080,",
		"OSError: [Errno 98] Address already in use":                                           "a port",
		`no matches for kind "Certificate" in version "cert-manager.io/v1"`:                    "the kind Certificate of cert-manager.io/v1",
		"open /certificates/tls.crt: no such file or directory":                                "no certificate at /certificates/tls.crt",
		"flag provided but not defined: -leader":                                               "-leader",
		"attempting to acquire leader lease default/x...":                                      "leader",
		"unable to find leader election namespace: not running in-cluster, please specify one": "namespace",
		"something else": "last words",
	} {
		if s := c.run(t, c.start, harm{}, "sh", "-c", "echo '"+said+"'; exit 1"); s.ended.Why != "exited" || !strings.Contains(s.ended.Hint, want) {
			t.Errorf("%s: %+v", said, s.ended)
		}
	}
	if s := c.run(t, c.start, harm{}, "true"); !strings.Contains(s.ended.Hint, "has to stay") {
		t.Errorf("one that ends without an error: %+v", s.ended)
	}
}

// Whoever waits for what never comes looks as if all was done.
func TestAControllerThatWaitsInVainIsNotDone(t *testing.T) {
	c := given(t)
	for said, want := range map[string]string{
		`{"error":"no matches for kind \"Certificate\" in version \"cert-manager.io/v1\""}`: "limit",
		"Attempting to acquire leader lease...":                                             "limit",
		"Attempting to acquire leader lease...\nSuccessfully acquired lease":                "finished",
	} {
		if s := c.run(t, c.start, harm{}, "bash", "-c", hello+"echo '"+said+"'; sleep 100"); s.ended.Why != want || (want == "limit") != (s.ended.Hint != "") {
			t.Errorf("%s: %+v", said, s.ended)
		}
	}
}

func TestAControllerThatNeverRestsIsToldWithItsWrites(t *testing.T) {
	c := given(t)
	s := &story{}
	c.ask(t, "run", runRequest{World: c.start, Command: []string{os.Args[0]}, Environment: map[string]string{controllerVariable: "restless"}, LimitMS: 1500})
	c.listen(t, s, "quiet", "ended")
	if s.ended.Why != "limit" || !strings.Contains(s.ended.Hint, "update ConfigMap task") {
		t.Errorf("%+v", s)
	}
}

func TestEachProcessFindsACertificateAndNothingElse(t *testing.T) {
	c := given(t)
	for range 2 {
		s := c.run(t, c.start, harm{}, "sh", "-c", "cd $TMPDIR; find . -type f | sort; echo left > behind")
		expect(t, s.ended.Output, []string{"./k8s-webhook-server/serving-certs/tls.crt", "./k8s-webhook-server/serving-certs/tls.key"})
	}
}

// Some machines allow no namespaces to people. A controller is tried all the same, and the machine's own files stay as they are.
func TestASandboxWorksWhereNothingIsAllowed(t *testing.T) {
	c := launch(t, withoutNamespaces...)
	defer os.RemoveAll(c.folder)
	defer c.process.Wait()
	defer c.input.Close()
	about := c.open(t, openRequest{Given: []string{write(t, "task.yaml", task)}})
	if about.Isolated || len(about.Limits) != 2 || !strings.Contains(about.Limits[0], "allow user namespaces") || !strings.Contains(about.Limits[1], "KUBECONFIG") {
		t.Errorf("it says %+v", about)
	}
	expect(t, writes(c.run(t, c.start, harm{}, "follow")), []string{"create Secret 201", "update ConfigMap 200"})
	s := c.run(t, c.start, harm{}, "sh", "-c", "unset KUBECONFIG; BE_CONTROLLER=inside exec "+os.Args[0])
	if !strings.Contains(s.ended.Hint, "KUBECONFIG") {
		t.Errorf("one that knows only the way from inside: %+v", s.ended)
	}
	if _, err := os.Stat(accountFolder); err == nil {
		t.Error("files of a service account were left on this machine")
	}
}

func TestAMistakeInAnObjectIsToldWithItsLine(t *testing.T) {
	c := launch(t)
	defer os.RemoveAll(c.folder)
	defer c.process.Wait()
	defer c.input.Close()
	for text, want := range map[string]string{
		"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndta: {x: y}\n":                                                                                            "wrong.yaml:5: dta: ",
		"---\napiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec:\n  containers:\n  - name: b\n    image: c\n    imge: d\n":                                             "wrong.yaml:9: ",
		"apiVersion: batch/v1\nkind: Job\nmetadata: {name: a}\nspec:\n  parallelism: -1\n  template: {spec: {restartPolicy: Never, containers: [{name: a, image: b}]}}\n": "wrong.yaml:5: ",
		"apiVersion: example.dev/v1\nkind: Task\nmetadata: {name: a}\n":                                                                                                   "wrong.yaml:1: no Task of example.dev/v1 is served",
	} {
		s := &story{}
		c.ask(t, "open", openRequest{Given: []string{write(t, "wrong.yaml", text)}})
		if c.listen(t, s, "opened"); !strings.Contains(s.failed.Message, want) || s.failed.Who != "input" {
			t.Errorf("%s\nis answered with %+v", text, s.failed)
		}
	}
}
