package controllers

import (
	"bytes"
	"cmp"
	"encoding/json"
	"log"
	"net/http"
	"path"
	"strconv"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
)

// validator defaults and validates objects in dry runs. It sees one object at a time, so admission
// plugins are off.
var validator *apiserver.Server

func TestMain(m *testing.M) {
	// Without webhooks this plugin admits everything. Unlike AlwaysAdmit, it registers the Namespace
	// informer. Otherwise kube-apiserver registers that in a hook which races with the start of all
	// informers, and if the hook loses, the system namespaces are never created.
	flags := []string{"--admission-control=ValidatingAdmissionWebhook"}
	server, stop, err := apiservertest.Launch(apiserver.Options{Flags: flags})
	if err != nil {
		log.Fatal(err)
	}
	defer stop()
	validator = server
	validator.Storage.SetReadOnly(true)
	m.Run()
}

// admit returns an object as kube-apiserver would store it, with defaults. It fails on an unknown
// field, an invalid value or a forbidden update. `old` is nil for a create.
func admit(t *testing.T, object, old fields, status bool) fields {
	t.Helper()
	kind := schema.FromAPIVersionAndKind(text(object, "apiVersion"), text(object, "kind"))
	if !scheme.Scheme.Recognizes(kind) {
		return object
	}
	resource, _ := meta.UnsafeGuessKindToResource(kind)
	namespace, name := text(object, "metadata", "namespace"), text(object, "metadata", "name")
	seed(resource.Resource, path.Join(namespace, name), old)
	method, subresource := http.MethodPut, ""
	if old == nil {
		method, name = http.MethodPost, ""
	} else if status {
		subresource = "status"
	}
	version := at(old, "metadata", "resourceVersion")
	body, _ := json.Marshal(merge(object, fields{"metadata": fields{"resourceVersion": version}}))
	url := apiserver.PathOf(resource, namespace, name, subresource) + "?dryRun=All&fieldValidation=Strict"
	code, response, err := validator.Request(method, url, "application/json", body)
	stored := &unstructured.Unstructured{}
	if err != nil || code >= http.StatusBadRequest || stored.UnmarshalJSON(response) != nil {
		t.Fatalf("%s %s: got status %d, error %v and %s, want the stored form of\n%s",
			method, url, code, err, response, body)
	}
	// Keep the test's UID, which a Job's selector repeats, and its time.
	uid := text(object, "metadata", "uid")
	stored.UnmarshalJSON(bytes.ReplaceAll(response, []byte(stored.GetUID()), []byte(uid)))
	return merge(stored.Object, fields{"metadata": fields{
		"managedFields":     nil,
		"creationTimestamp": at(object, "metadata", "creationTimestamp"),
	}})
}

// seed writes an object directly to the validator's storage, or removes it if it is nil.
func seed(resource, name string, object fields) {
	irregular := map[string]string{"nodes": "minions", "services": "services/specs", "endpoints": "services/endpoints"}
	key := apiserver.Prefix + cmp.Or(irregular[resource], resource) + "/" + name
	contents, revision := validator.Storage.Contents()
	if delete(contents, key); object != nil {
		value, _ := json.Marshal(object)
		version, _ := strconv.ParseInt(text(object, "metadata", "resourceVersion"), 10, 64)
		contents[key] = &mvccpb.KeyValue{Key: []byte(key), Value: value, ModRevision: version}
	}
	validator.Storage.Reset(contents, revision)
}
