package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clients "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// hooked serves a mutating and a conversion webhook with controller-runtime's default
// certificate, and then runs follow.
func hooked(ctx context.Context, config *rest.Config, client clients.Interface) error {
	serveWebhooks(filepath.Join(os.TempDir(), kubelet.WebhookCertDir))
	if name := os.Getenv("FIRST_SECRET"); name != "" {
		createSecret(ctx, client, name)
	}
	return follow(ctx, config, client)
}

// ownCertificateDir is a mount path of issuingBundle that no host has.
const ownCertificateDir = "/var/stopgap-test/certificates"

// issuing is like hooked, but first stores its own certificate in a Secret and waits for its volume.
func issuing(ctx context.Context, config *rest.Config, client clients.Interface) error {
	secret, err := client.CoreV1().Secrets("system").Get(ctx, "serving", metav1.GetOptions{})
	if err != nil {
		return err
	}
	if len(secret.Data) == 0 {
		authority, err := pki.Open(os.TempDir())
		if err != nil {
			return err
		}
		certificate, key, _ := authority.Certify("webhook-service.system.svc")
		secret.Data = map[string][]byte{"tls.crt": certificate, "tls.key": key, "ca.crt": authority.Certificate}
		if _, err := client.CoreV1().Secrets("system").Update(ctx, secret, metav1.UpdateOptions{}); err != nil {
			return err
		}
	}
	for _, dir := range []string{ownCertificateDir, filepath.Join(os.TempDir(), kubelet.WebhookCertDir)} {
		if mounted, _ := os.ReadFile(dir + "/tls.crt"); !bytes.Equal(mounted, secret.Data["tls.crt"]) {
			select {}
		}
	}
	serveWebhooks(ownCertificateDir)
	time.Sleep(3 * time.Second)
	patch := fmt.Sprintf(`[{"op": "replace", "path": "/webhooks/0/clientConfig/caBundle", "value": %q}]`,
		base64.StdEncoding.EncodeToString(secret.Data["ca.crt"]))
	_, err = client.AdmissionregistrationV1().MutatingWebhookConfigurations().
		Patch(ctx, "hooks", types.JSONPatchType, []byte(patch), metav1.PatchOptions{})
	if err != nil {
		return err
	}
	return follow(ctx, config, client)
}

func serveWebhooks(dir string) {
	http.HandleFunc("/mutate", func(w http.ResponseWriter, r *http.Request) {
		var review admissionv1.AdmissionReview
		json.NewDecoder(r.Body).Decode(&review)
		patch := admissionv1.PatchTypeJSONPatch
		const addLabels = `[{"op": "add", "path": "/metadata/labels", "value": {"hooked": "yes", "review": %q}}]`
		review.Response = &admissionv1.AdmissionResponse{
			UID:       review.Request.UID,
			Allowed:   true,
			PatchType: &patch,
			Patch:     fmt.Appendf(nil, addLabels, review.Request.UID),
		}
		json.NewEncoder(w).Encode(review)
	})
	http.HandleFunc("/convert", func(w http.ResponseWriter, r *http.Request) {
		var review apiextensionsv1.ConversionReview
		json.NewDecoder(r.Body).Decode(&review)
		review.Response = &apiextensionsv1.ConversionResponse{
			UID:    review.Request.UID,
			Result: metav1.Status{Status: metav1.StatusSuccess},
		}
		for _, object := range review.Request.Objects {
			converted := &unstructured.Unstructured{}
			converted.UnmarshalJSON(object.Raw)
			converted.SetAPIVersion(review.Request.DesiredAPIVersion)
			review.Response.ConvertedObjects = append(review.Response.ConvertedObjects,
				runtime.RawExtension{Object: converted})
		}
		json.NewEncoder(w).Encode(review)
	})
	go func() { fmt.Println(http.ListenAndServeTLS("127.0.0.1:10250", dir+"/tls.crt", dir+"/tls.key", nil)) }()
}

const versioned = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: plans.example.dev}
spec:
  group: example.dev
  names: {plural: plans, singular: plan, kind: Plan, listKind: PlanList}
  scope: Namespaced
  versions:
  - {name: v1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
  - {name: v2, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: {service: {name: webhook-service, namespace: system, path: /convert}}
`

const hooks = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: hooks}
webhooks:
- name: hooks.example.dev
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Fail
  clientConfig: {service: {name: webhook-service, namespace: system, path: /mutate}}
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
---
apiVersion: v1
kind: Service
metadata: {name: webhook-service, namespace: system}
spec: {ports: [{port: 443, targetPort: 10250}]}
`

const plan = `
apiVersion: example.dev/v1
kind: Plan
metadata: {name: plan}
`

// openHooked opens a sandbox with objects that need webhooks, and returns the stored objects.
func openHooked(t *testing.T, c *client, given ...string) []*unstructured.Unstructured {
	t.Helper()
	q := &protocol.OpenRequest{
		Environment: map[string]string{controllerVariable: "hooked", "FIRST_SECRET": "webhook-token"},
		Campaign:    &protocol.Campaign{Processes: []*protocol.Process{{Command: []string{os.Args[0]}}}},
	}
	for i, text := range given {
		q.Campaign.Apply = append(q.Campaign.Apply, write(t, fmt.Sprint(i, ".yaml"), text))
	}
	expectEqual(t, "service account", c.open(t, q).ServiceAccount, "system/operator")
	objects, err := c.store(t).ObjectsOf(c.start)
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

func find(objects []*unstructured.Unstructured, name string) *unstructured.Unstructured {
	for _, o := range objects {
		if strings.HasSuffix(invariant.NameOf(o), name) {
			return o
		}
	}
	return &unstructured.Unstructured{}
}

func expectNoObject(t *testing.T, objects []*unstructured.Unstructured, name string) {
	t.Helper()
	if got := find(objects, name); got.GetName() != "" {
		t.Errorf("object %s: got %v, want none", name, got)
	}
}

// permissions identifies the controller's account, and lacks the verb "update" for ConfigMaps.
const permissions = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: operator, labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}}
rules: [{apiGroups: ["", example.dev], resources: [secrets, plans], verbs: ["*"]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, namespace: system, name: operator}]
`

func TestWebhooksAndRBAC(t *testing.T) {
	c := reused(t)
	objects := openHooked(t, c, versioned, plan, hooks, task, permissions)
	expectEqual(t, "the webhook's label on the task", find(objects, "/task").GetLabels()["hooked"], "yes")
	if task := find(objects, "/task"); task.GetLabels()["review"] == string(task.GetUID()) {
		t.Errorf("UID of the admission review: got the task's own %s, want another", task.GetUID())
	}
	expectEqual(t, "stored version", find(objects, "/plan").GetAPIVersion(), "example.dev/v2")
	expectNoObject(t, objects, "/webhook-token") // set-up must not hide a write that the webhooks do not need
	s := c.run(t, nil, "follow")
	// The controller retries the denied update indefinitely.
	expect(t, "writes", writes(s)[:2], []string{"create Secret 201", "update ConfigMap 403"})
	expect(t, "writes", writes(c.run(t, parseFaults(t, crashAfter(s.writes[0])), "follow"))[1:3],
		[]string{"create Secret 409", "update ConfigMap 403"})
}

const issuingBundle = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator, namespace: system}
spec:
  template:
    spec:
      volumes: [{name: certificate, secret: {secretName: serving}}]
      containers:
      - name: manager
        volumeMounts:
        - {name: certificate, mountPath: ` + ownCertificateDir + `}
        - {name: certificate, mountPath: /tmp/k8s-webhook-server/serving-certs}
---
apiVersion: v1
kind: Secret
metadata: {name: serving, namespace: system}
`

func TestAControllerMayIssueItsOwnCertificate(t *testing.T) {
	c := launchAlone(t)
	c.open(t, &protocol.OpenRequest{
		Environment: map[string]string{controllerVariable: "issuing"},
		Bundle:      []string{write(t, "bundle.yaml", hooks+"---"+issuingBundle)},
		Campaign: &protocol.Campaign{
			Processes:      []*protocol.Process{{Command: []string{os.Args[0]}}},
			ServiceAccount: new("none"),
			Apply:          []string{write(t, "task.yaml", task)},
		},
	})
	objects, _ := c.store(t).ObjectsOf(c.start)
	expectEqual(t, "the webhook's label on the task", find(objects, "/task").GetLabels()["hooked"], "yes")
	expectNoObject(t, objects, "/made")
	// The certificate is part of the initial snapshot, and the reconcile is not.
	expect(t, "writes", writes(c.run(t, nil, "issuing")),
		[]string{"patch MutatingWebhookConfiguration 200", "create Secret 201", "update ConfigMap 200"})
	expectNoFile(t, filepath.Dir(ownCertificateDir))
}

func TestAControllerThatExitsDuringSetUpIsExplained(t *testing.T) {
	bundle := strings.Replace(issuingBundle, "containers:", "initContainers: [{name: fetch}]\n      containers:", 1)
	q := &protocol.OpenRequest{
		Bundle: []string{write(t, "bundle.yaml", hooks+"---"+bundle)},
		Campaign: &protocol.Campaign{
			Processes:      []*protocol.Process{{Command: []string{"sh", "-c", "echo no package; exit 4"}}},
			ServiceAccount: new("none"),
			Apply:          []string{write(t, "task.yaml", task)},
		},
	}
	launchAlone(t).refuses(t, q, "exited with code 4; the sandbox does not run its init container fetch, "+
		"which needs an entry in `images` or `processes`\n  no package")
}
