package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	clients "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"stopgap.dev/sandbox/internal/protocol"
)

// admitting only serves the webhooks.
func admitting(context.Context, *rest.Config, clients.Interface) error {
	serveWebhooks("/certificates")
	select {}
}

// podTools defines `kube METHOD PATH [BODY]`, which makes a request as a Pod and prints the response.
const podTools = `kube() {
	type=json; [ $1 != PATCH ] || type=merge-patch+json
	curl -sk -X $1 -H "Authorization: Bearer $(cat /var/run/secrets/kubernetes.io/serviceaccount/token)" \
		-H "Content-Type: application/$type" ${3:+-d "$3"} https://10.96.0.1/$2
}
core=api/v1/namespaces/default
note() { kube POST $core/configmaps '{"metadata": {"name": "'$1'"}, "data": {"text": "'$2'"}}'; }
`

// account returns a ServiceAccount with a ClusterRole. annotations are those of both objects.
func account(name, role, annotations string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: ServiceAccount, metadata: {name: %[1]s, annotations: {%[3]s}}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: %[1]s, annotations: {%[3]s}},
 roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: %[2]s},
 subjects: [{kind: ServiceAccount, name: %[1]s, namespace: default}]}`, name, role, annotations)
}

func hookAnnotations(event string, weight int) string {
	return fmt.Sprintf("helm.sh/hook: '%s', helm.sh/hook-weight: '%d', helm.sh/hook-delete-policy: hook-succeeded", event, weight)
}

// hookJob runs a script. pod and container are further fields, each with a leading comma.
func hookJob(name, annotations, pod, container, script string) string {
	return fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: %s, annotations: {%s}},
 spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never%s, containers: [{%s%s}]}}}}`,
		name, annotations, pod, shell("main", podTools+script), container)
}

func deploymentWith(name, pod string) string {
	return fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %[1]s},
 spec: {selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {%[2]s}}}}`, name, pod)
}

const plainOperator = "serviceAccountName: operator, containers: [{name: main, image: operator}]"

// installing returns a campaign whose bundle has the documents, and whose controller is a script.
func installing(t *testing.T, script string, documents ...string) *protocol.OpenRequest {
	t.Helper()
	process := &protocol.Process{Deployment: new("operator"), Command: []string{"bash", "-c", hello + shellTools + script + "\nsleep infinity"}}
	q := withTools(t, &protocol.Campaign{Horizon: new("40s"), Processes: []*protocol.Process{process}})
	documents = append(documents, account("operator", "cluster-admin", ""))
	q.Bundle = []string{write(t, "bundle.yaml", strings.Join(documents, "\n---\n"))}
	return q
}

func (c *client) initialObjects(t *testing.T) []*unstructured.Unstructured {
	t.Helper()
	objects, err := c.store(t).ObjectsOf(c.start)
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

func textIn(objects []*unstructured.Unstructured, name string) string {
	text, _, _ := unstructured.NestedString(find(objects, "ConfigMap/default/"+name).Object, "data", "text")
	return text
}

func TestHooksRunInHelmsOrderUnderTheirOwnAccounts(t *testing.T) {
	const exists = `exists() { kube GET $core/$1 | grep -q '"uid"' && echo yes || echo no; }; `
	const definition = `{"metadata": {"name": "notes.example.dev"}, "spec": {"group": "example.dev", "scope": "Namespaced",
		"names": {"kind": "Note", "plural": "notes"},
		"versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}`
	const asSetUp, claim = ", serviceAccountName: set-up", "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"
	const mount = ", volumeMounts: [{name: data, mountPath: /data}]"
	c := reused(t)
	q := installing(t, "",
		hookJob("last", hookAnnotations("post-install", 0), asSetUp+", "+claim, mount,
			exists+"note last $(exists configmaps/shipped); echo kept >/data/file"),
		hookJob("b-second", hookAnnotations("pre-install", 10), asSetUp, "",
			exists+"note second $(exists configmaps/first)-$(exists configmaps/shipped)-$(exists secrets/given)"),
		hookJob("c-first", hookAnnotations("pre-install", 9), asSetUp, "",
			"note first; kube POST apis/apiextensions.k8s.io/v1/customresourcedefinitions '"+definition+"'"),
		hookJob("powerless", "helm.sh/hook: pre-install", "", "", "note forbidden | grep -q system:serviceaccount:default:default"),
		hookJob("upgrade", hookAnnotations("pre-upgrade", 0), "", "", "exit 1"),
		strings.Replace(hookJob("foreign", hookAnnotations("pre-install", 0), "", "", "exit 1"), "tools:1", "other", 1),
		account("set-up", "cluster-admin", hookAnnotations("pre-install,post-install", -1)),
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: shipped}}",
		`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`,
		deploymentWith("operator", "serviceAccountName: operator, "+claim+", containers: [{name: main, image: operator"+mount+"}]"))
	q.Campaign.Apply = []string{write(t, "given.yaml",
		"{apiVersion: example.dev/v1, kind: Note, metadata: {name: sample}}\n---\n{apiVersion: v1, kind: Secret, metadata: {name: given}}")}
	q.Campaign.Invariant = []string{"Note: true"}
	var skipped []string
	for _, one := range c.open(t, q).Skipped {
		skipped = append(skipped, one.File+": "+one.Reason)
	}
	expect(t, "skipped objects", skipped, []string{
		"Job/upgrade: a Helm hook that an install does not run",
		"Job/foreign: no process runs in its place, and `images` lacks other",
	})
	objects := c.initialObjects(t)
	expectEqual(t, "what the second hook has found", textIn(objects, "second"), "yes-no-yes")
	expectEqual(t, "what the last hook has found", textIn(objects, "last"), "yes")
	expectEqual(t, "the sample of the hook's kind", find(objects, "/sample").GetKind(), "Note")
	for _, name := range []string{"/forbidden", "/set-up", "/powerless", "/notes.example.dev"} {
		expectNoObject(t, objects, name)
	}
	for range 2 {
		s := c.script(t, nil, "cat /data/file; echo changed >/data/file")
		expect(t, "the file of the last hook", s.ended.Output, []string{"kept"})
		expect(t, "unused images", s.ended.Observations.UnusedImages, []string{"tools:usr1"})
	}
}

func TestASecondDeploymentProvidesASecretAndGoesOnRunning(t *testing.T) {
	// It is ready once the controller answers at the address of its endpoint. It answers a request with its own age.
	const rotator = `lease=apis/coordination.k8s.io/v1/namespaces/default/leases/rotator
		kube PATCH $core/secrets/trust '{"stringData": {"tls.crt": "issued", "signer.key": "issued"}}' >/dev/null
		while sleep 10; do
			kube PATCH $lease '{"spec": {"holderIdentity": "'$RANDOM'"}}' >/dev/null
			[ -e /tmp/ready ] || (ip=$(kube GET $core/endpoints/operator | grep -o '"ip": *"[0-9.]*' | grep -o '[0-9.]*$')
				exec 4<>/dev/tcp/$ip/7000 && echo PING >&4 && read -r answer <&4 && touch /tmp/ready)
			if kube GET $core/configmaps/request | grep -q '"uid"'; then note answer $SECONDS >/dev/null; break; fi
		done
		sleep infinity`
	const serve = `perl -e 'socket(S, 2, 1, 0); setsockopt(S, 1, 2, 1); bind(S, pack("SnNx8", 2, 7000, 0)); listen(S, 9);
		while (accept(C, S)) { <C>; syswrite(C, "PONG\n"); close(C) }' & `
	c := reused(t)
	q := installing(t, serve+"[ $(cat /trust/tls.crt) = issued ] || exit 1",
		deploymentWith("operator", `serviceAccountName: operator,
 volumes: [{name: trust, secret: {secretName: trust, items: [{key: tls.crt, path: tls.crt}, {key: signer.key, path: signer.key}]}}],
 containers: [{name: main, image: operator, volumeMounts: [{name: trust, mountPath: /trust}]}]`),
		deploymentWith("rotator", "serviceAccountName: rotator, containers: [{"+
			shell("main", podTools+rotator)+
			", readinessProbe: {exec: {command: [ls, /tmp/ready]}, periodSeconds: 10}}]"),
		account("rotator", "cluster-admin", ""),
		"{apiVersion: v1, kind: Secret, metadata: {name: trust}}",
		"{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: rotator}}",
		"{apiVersion: v1, kind: Service, metadata: {name: operator}, spec: {selector: {app: operator}, ports: [{port: 80, targetPort: 7000}]}}")
	opened := c.open(t, q)
	expect(t, "limits", opened.Limits, nil)
	expectNoObject(t, c.initialObjects(t), "Deployment/default/rotator")

	s := c.script(t, nil, serve+"cat /trust/tls.crt; echo; sleep 30; "+post("secrets", "{metadata: {name: mark}}"))
	expect(t, "the controller's certificate", s.ended.Output, []string{"issued"})
	if slices.ContainsFunc(s.writes, func(w *protocol.WriteRecord) bool { return w.Kind == "Lease" }) {
		t.Errorf("writes: got %v, want none to the companion's Lease", s.writes)
	}
	mark := s.writes[slices.IndexFunc(s.writes, func(w *protocol.WriteRecord) bool { return w.Name == "mark" })]
	restarted := c.script(t, parseFaults(t, crashAfter(mark)), serve+"api secrets/mark -o /dev/null || { sleep 30; "+
		post("secrets", "{metadata: {name: mark}}")+"}; "+post("configmaps", "{metadata: {name: request}}")+
		`sleep 15; (( $(api configmaps/answer | grep -o '"text": *"[0-9]*' | grep -o '[0-9]*$') >= 30 )) && echo it has not restarted`)
	expect(t, "output after a crash", restarted.ended.Output, []string{"it has not restarted"})
}

func TestASecondDeploymentServesItsWebhook(t *testing.T) {
	server := deploymentWith("server", `volumes: [{name: serving, secret: {secretName: serving}}],
 containers: [{name: main, image: tools, command: [/test], env: [{name: BE_CONTROLLER, value: admitting}],
  volumeMounts: [{name: serving, mountPath: /certificates}]}]`)
	served := strings.ReplaceAll(strings.Replace(hooks, "spec: {ports", "spec: {selector: {app: server}, ports", 1), "system", "default")
	const certificate = "{apiVersion: cert-manager.io/v1, kind: Certificate, metadata: {name: a}, spec: {secretName: serving}}"
	program, err := os.ReadFile(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	for issuer, want := range map[string][]string{
		certificate: nil,
		"":          {"nothing provides the Secret default/serving, so it gets a certificate"},
	} {
		c := reused(t)
		q := installing(t, "", deploymentWith("operator", plainOperator), server, served, issuer)
		q.Campaign.Apply = []string{write(t, "task.yaml", task)}
		if err := os.WriteFile(filepath.Join(q.Images[0].Root, "test"), program, 0o755); err != nil {
			t.Fatal(err)
		}
		expect(t, "limits", c.open(t, q).Limits, want)
		s := c.script(t, nil, post("configmaps", "{metadata: {name: first}}")+`api configmaps/first | grep -o '"hooked": *"yes"' | wc -l`)
		expect(t, "labels from the webhook", s.ended.Output, []string{"1"})
	}
}

func TestTheControllerWritesDuringAnInstallOnlyIfThatIsStuck(t *testing.T) {
	settings := post("configmaps", "{metadata: {name: settings}}")
	for _, isNeeded := range []bool{true, false} {
		c := reused(t)
		source := fmt.Sprintf(", envFrom: [{configMapRef: {name: settings, optional: %t}}]", !isNeeded)
		opened := c.open(t, installing(t, settings,
			deploymentWith("operator", plainOperator),
			deploymentWith("agent", "containers: [{"+shell("main", "sleep infinity")+source+"}]"),
			hookJob("check", hookAnnotations("post-install", 0), "", "", "sleep 100")))
		expectEqual(t, "whether the controller has written", find(c.initialObjects(t), "/settings").GetName() != "", isNeeded)
		expectEqual(t, "whether the report says so", len(opened.Limits) > 0, isNeeded)
	}
}

func TestAHookThatGivesUpOnTheControllerGetsASecondAttempt(t *testing.T) {
	c := reused(t)
	opened := c.open(t, installing(t, post("configmaps", "{metadata: {name: settings}}"), deploymentWith("operator", plainOperator),
		hookJob("check", hookAnnotations("post-install", 0), ", serviceAccountName: operator", "",
			`kube GET $core/configmaps/settings | grep -q '"uid"'`)))
	expectEqual(t, "the number of notes", len(opened.Limits), 1)
	log, err := os.ReadFile(filepath.Join(c.dir, "logs", c.script(t, nil, "").ended.Log))
	if err != nil {
		t.Fatal(err)
	}
	expectContains(t, "the log", string(log), "[install] Job/check has run under the ServiceAccount operator")
}

func TestAFailedInstallNamesItsCause(t *testing.T) {
	operator := deploymentWith("operator", plainOperator)
	for document, want := range map[string]string{
		hookJob("check", hookAnnotations("pre-install", 0), "", "", "echo first; echo no licence; exit 3"): "its container main exited with code 3; " +
			"its last line: no licence\n  to install without it, add Job/check to `install.skip`",
		deploymentWith("agent", "initContainers: [{"+shell("verify", "echo too old; exit 1")+"}], containers: [{name: a, image: a}]"): "its init container verify " +
			"exited with code 1; its last line: too old",
		deploymentWith("agent", "containers: [{"+shell("main", "")+", envFrom: [{secretRef: {name: licence}}]}]"): "licence",
		deploymentWith("agent", "containers: [{name: main, image: tools, args: [start]}]"):                        "the image tools may need an `entrypoint`",
		deploymentWith("agent", "serviceAccountName: absent, containers: [{"+shell("main", "")+"}]"):              "the ServiceAccount absent does not exist",
	} {
		reused(t).refuses(t, installing(t, "", operator, document), want)
	}
}

func TestACompanionThatFailsInARunIsNamed(t *testing.T) {
	const script = `until kube GET $core/configmaps/poison | grep -q '"uid"'; do sleep 10; done; echo poisoned; exit 4`
	c := reused(t)
	c.open(t, installing(t, "", deploymentWith("operator", plainOperator),
		deploymentWith("agent", "serviceAccountName: operator, containers: [{"+shell("main", podTools+script)+"}]")))
	for text, want := range map[string][]string{"": nil, post("configmaps", "{metadata: {name: poison}}"): {"poisoned"}} {
		var lines []string
		for _, pod := range c.script(t, nil, text).ended.Observations.StuckPods {
			lines = append(lines, pod.LastLine)
		}
		expect(t, "the last lines of the stuck Pods", lines, want)
	}
}

func TestAJobOfTheBundleMustNotChangeTheDependency(t *testing.T) {
	for _, annotations := range []string{hookAnnotations("post-install", 0), ""} {
		q := installing(t, "", deploymentWith("operator", plainOperator),
			"{apiVersion: v1, kind: Service, metadata: {name: api}, spec: {ports: [{port: 80}]}}",
			hookJob("register", annotations, "", "", `curl -sf -H 'Content-Type: application/json' -d '{}' http://api/users`))
		q.Campaign.RestApi = &protocol.RestApi{}
		reused(t).refuses(t, q, "the dependency or a stub has changed while the bundle's Job/register ran")
	}
}
