package snapshot

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
)

const (
	shop       = "/api/v1/namespaces/shop"
	configMaps = shop + "/configmaps"
	rbac       = "/apis/rbac.authorization.k8s.io/v1"
	crds       = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
	apps       = "/apis/example.dev/v1/apps"

	named   = `{metadata: {name: a}}`
	unnamed = `{metadata: {generateName: a-}}`
	app     = `{apiVersion: example.dev/v1, kind: App, metadata: {generateName: a-}, size: 1}`
	crd     = `
metadata: {name: apps.example.dev}
spec:
  group: example.dev
  scope: Cluster
  names: {kind: App, plural: apps}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, properties: {size: {type: %s}}}}`
	service = `
metadata: {generateName: a-}
spec:
  type: NodePort
  clusterIP: 10.96.0.%d
  ports: [{port: 80, nodePort: %d}]`
)

// Each case starts from a snapshot with the empty namespace "shop".
func TestRestore(t *testing.T) {
	c := newCluster(t, t.TempDir())
	c.call(201, "POST", "/api/v1/namespaces", `{metadata: {name: shop}}`)
	start := c.save()
	for name, test := range map[string]func(c cluster, start string){
		"Versions":        testVersions,
		"Visibility":      testVisibility,
		"History":         testHistory,
		"Created":         testCreated,
		"Namespaces":      testNamespaces,
		"RBAC":            testRBAC,
		"ServiceAccounts": testServiceAccounts,
		"Quota":           testQuota,
		"Webhooks":        testWebhooks,
		"Policies":        testPolicies,
		"Allocation":      testAllocation,
		"CRDs":            testCRDs,
		"OtherServer":     testOtherServer,
	} {
		t.Run(name, func(t *testing.T) {
			c := cluster{t, c.Store}
			c.restore(start)
			test(c, start)
		})
	}
}

func testVersions(c cluster, start string) {
	created := c.call(201, "POST", configMaps, named)
	saved := c.save()
	patched := c.call(200, "PATCH", configMaps+"/a", `{"data": {"k": "v"}}`)
	c.restore(start)
	c.call(404, "GET", configMaps+"/a", "")
	c.restore(saved)
	if got := c.call(200, "GET", configMaps+"/a", ""); !reflect.DeepEqual(got, created) {
		c.Errorf("restored ConfigMap:\n got %v\nwant %v", got, created)
	}
	const update = `{metadata: {name: a, resourceVersion: "%s"}, data: {k: w}}`
	c.call(409, "PUT", configMaps+"/a", fmt.Sprintf(update, patched.GetResourceVersion()))
	c.call(200, "PUT", configMaps+"/a", fmt.Sprintf(update, created.GetResourceVersion()))
}

func testVisibility(c cluster, start string) {
	c.call(201, "POST", shop+"/events", `{metadata: {name: a}, involvedObject: {namespace: shop}}`)
	if got := c.save(); got != start {
		c.Errorf("snapshot after an Event: got %s, want %s as before", got, start)
	}
	c.call(201, "POST", shop+"/services", fmt.Sprintf(service, 9, 30009))
	c.call(201, "POST", "/apis/coordination.k8s.io/v1/namespaces/shop/leases", named)
	c.call(200, "PATCH", rbac+"/clusterroles/view", `{"metadata": {"labels": {"a": "b"}}}`)
	c.call(200, "DELETE", rbac+"/clusterroles/edit", "")
	kinds := map[string]int{}
	for _, o := range c.Objects() {
		kinds[o.GetKind()]++
	}
	if got, want := fmt.Sprint(kinds), "map[ClusterRole:1 Lease:1 Namespace:5 Service:1]"; got != want {
		c.Errorf("visible objects: got %s, want %s", got, want)
	}
	c.restore(start)
	c.call(200, "GET", rbac+"/clusterroles/edit", "")
	c.call(404, "GET", shop+"/events/a", "")
}

// watch opens a watch of ConfigMaps. The result checks the types of the next events.
func (c cluster) watch(query string) func(types ...string) {
	response, err := c.server.Client.Get(apiserver.URL + configMaps + "?watch=true&timeoutSeconds=30&" + query)
	c.check(err)
	c.Cleanup(func() { response.Body.Close() })
	events := json.NewDecoder(response.Body)
	return func(types ...string) {
		c.Helper()
		for _, want := range types {
			var event map[string]any
			if c.check(events.Decode(&event)); event["type"] != want {
				c.Fatalf("next event: got %v, want the type %s", event, want)
			}
		}
	}
}

func testHistory(c cluster, start string) {
	c.call(201, "POST", configMaps, named)
	version := fmt.Sprint("resourceVersion=", c.load(c.save()).Version)
	want := c.call(200, "GET", configMaps, "")
	c.call(200, "DELETE", configMaps+"/a", "")
	c.call(201, "POST", configMaps, named)
	c.call(200, "PATCH", configMaps+"/a", `{"data": {"k": "v"}}`)
	newer := c.save()

	got := c.call(200, "GET", configMaps+"?resourceVersionMatch=Exact&"+version, "")
	if !reflect.DeepEqual(got, want) {
		c.Errorf("list at the older version:\n got %v\nwant %v", got, want)
	}
	c.watch(version)("DELETED", "ADDED")

	expect := c.watch("sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan")
	expect("ADDED", "BOOKMARK")
	c.check(c.server.Sync())
	c.restore(start)
	c.restore(newer)
	expect("DELETED", "ADDED")
	c.call(410, "GET", configMaps+"?resourceVersionMatch=Exact&"+version, "")
}

func testNamespaces(c cluster, start string) {
	c.call(200, "DELETE", shop, "")
	terminating := c.save()
	c.call(403, "POST", configMaps, named)
	c.call(200, "PUT", shop+"/finalize", `{metadata: {name: shop}}`)
	deleted := c.save()
	for range 3 {
		for id, code := range map[string]int{start: 201, terminating: 403, deleted: 404} {
			c.restore(id)
			c.call(code, "POST", configMaps, named)
		}
	}
}

func testRBAC(c cluster, start string) {
	c.call(201, "POST", rbac+"/namespaces/shop/roles", `
metadata: {name: a}
rules: [{apiGroups: [""], resources: [configmaps, pods/exec], verbs: [create]}]`)
	c.call(201, "POST", rbac+"/namespaces/shop/rolebindings", `
metadata: {name: a}
roleRef: {kind: Role, name: a}
subjects: [{kind: ServiceAccount, name: a}]`)
	granted := c.save()
	const review = `
spec:
  user: "system:serviceaccount:shop:a"
  resourceAttributes: {verb: create, resource: configmaps, namespace: shop}`
	for range 50 {
		for id, want := range map[string]bool{start: false, granted: true} {
			c.restore(id)
			got := c.call(201, "POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
			if status := got.Object["status"].(map[string]any); status["allowed"] != want {
				c.Fatalf("status of the access review: got %v, want allowed:%v", status, want)
			}
		}
	}
}

func testServiceAccounts(c cluster, start string) {
	const pod = `{metadata: {name: a}, spec: {serviceAccountName: a, containers: [{name: a, image: a}]}}`
	c.call(201, "POST", shop+"/serviceaccounts", named)
	c.call(201, "POST", shop+"/pods", pod)
	c.restore(start)
	c.call(403, "POST", shop+"/pods", pod)
}

func testQuota(c cluster, _ string) {
	c.call(201, "POST", shop+"/resourcequotas", `{metadata: {name: a}, spec: {hard: {configmaps: "1"}}}`)
	c.call(200, "PATCH", shop+"/resourcequotas/a/status",
		`{"status": {"hard": {"configmaps": "1"}, "used": {"configmaps": "0"}}}`)
	unused := c.save()
	c.call(201, "POST", configMaps, unnamed)
	used := c.save()
	c.restore(unused)
	c.call(201, "POST", configMaps, unnamed)
	c.restore(used)
	c.call(403, "POST", configMaps, unnamed)
}

const (
	admission     = "/apis/admissionregistration.k8s.io/v1"
	configMapRule = `[{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]`
)

// The two configurations have the same resourceVersion.
func testWebhooks(c cluster, start string) {
	codes := map[string]int{start: 201}
	for policy, code := range map[string]int{"Fail": 500, "Ignore": 201} {
		c.restore(start)
		c.call(201, "POST", admission+"/validatingwebhookconfigurations", `
metadata: {name: a}
webhooks:
- name: a.example.dev
  sideEffects: None
  admissionReviewVersions: [v1]
  clientConfig: {service: {namespace: shop, name: a}}
  rules: `+configMapRule+`
  failurePolicy: `+policy)
		codes[c.save()] = code
	}
	for range 10 {
		for id, code := range codes {
			c.restore(id)
			c.call(code, "POST", configMaps, named)
		}
	}
}

func testPolicies(c cluster, start string) {
	c.call(201, "POST", admission+"/validatingadmissionpolicies", `
metadata: {name: a}
spec:
  matchConstraints: {resourceRules: `+configMapRule+`}
  validations: [{expression: "false"}]`)
	c.call(201, "POST", admission+"/validatingadmissionpolicybindings", `
metadata: {name: a}
spec: {policyName: a, validationActions: [Deny]}`)
	c.call(422, "POST", configMaps, named)
	c.restore(start)
	c.call(201, "POST", configMaps, named)
}

func testAllocation(c cluster, start string) {
	create := func(code, address, port int) {
		c.Helper()
		c.call(code, "POST", shop+"/services", fmt.Sprintf(service, address, port))
	}
	create(201, 11, 30011)
	first := c.save()
	for range 5 {
		c.restore(start)
		create(201, 12, 30012)
		c.restore(first)
		create(422, 13, 30011)
		create(422, 11, 30013)
		create(201, 12, 30012)
	}
}

func testCRDs(c cluster, start string) {
	codes := map[string]int{start: 404}
	for range 5 { // the naming controller will cache a CRD with a higher version than the later ones
		c.call(201, "POST", configMaps, unnamed)
	}
	c.call(201, "POST", crds, fmt.Sprintf(crd, "boolean"))
	for kind, code := range map[string]int{"integer": 201, "string": 422} {
		c.restore(start)
		c.call(201, "POST", crds, fmt.Sprintf(crd, kind))
		codes[c.save()] = code
		got := fmt.Sprint(c.call(200, "GET", crds+"/apps.example.dev", ""))
		if want := "2000-01-01"; !strings.Contains(got, want) {
			c.Errorf("CRD: got %s, want it established on %s", got, want)
		}
	}
	for range 3 {
		for id, code := range codes {
			c.restore(id)
			c.call(code, "POST", apps, app)
			kinds, err := apiserver.NewKinds(c.server.Config)
			c.check(err)
			_, err = kinds.Named("App")
			if got, want := err == nil, id != start; got != want {
				c.Errorf("discovery has App where a create gets %d: got %v (error %v), want %v",
					code, got, err, want)
			}
		}
	}
}

func testOtherServer(c cluster, _ string) {
	other := newCluster(c.T, c.dir)
	other.call(201, "POST", crds, fmt.Sprintf(crd, "integer"))
	c.call(201, "POST", crds, fmt.Sprintf(crd, "integer"))
	c.call(201, "POST", shop+"/serviceaccounts", named)
	request := c.call(201, "POST", shop+"/serviceaccounts/a/token", `{spec: {}}`)
	token, _, _ := unstructured.NestedString(request.Object, "status", "token")
	other.restore(c.save())
	other.call(201, "POST", apps, app)
	other.call(201, "POST", shop+"/services", `{metadata: {name: a}, spec: {ports: [{port: 80}]}}`)
	review := other.call(201, "POST", "/apis/authentication.k8s.io/v1/tokenreviews", `{spec: {token: `+token+`}}`)
	if valid, _, _ := unstructured.NestedBool(review.Object, "status", "authenticated"); !valid {
		c.Errorf("token review on the other server: got %v, want authenticated:true", review)
	}
	const view = rbac + "/clusterroles/view"
	got, want := other.call(200, "GET", view, ""), c.call(200, "GET", view, "")
	if !reflect.DeepEqual(got, want) {
		c.Errorf("bootstrap object on the other server:\n got %v\nwant %v", got, want)
	}
}
