//go:build manager

package managertest

import (
	"maps"
	"net/http"
	"strings"
	"testing"
)

func TestCRDsRejectInvalidSpecs(t *testing.T) {
	setUp(t)
	schema := must(create(resource(t, "PtahSchema", "a")))
	for spec, problem := range map[string]string{
		`{interval: 9s}`:                                  "between 10s and 24h",
		`{interval: 10.5s}`:                               "spec.interval",
		`{target: {realmRef: {name: a}}}`:                 "exactly one of",
		`{policy: {apply: always}}`:                       "Unsupported value",
		`{execution: {resources: {limits: {cpu: half}}}}`: "limits.cpu",
		`{desired: null}`:                                 "Required",
	} {
		expect(t, "error", errorOf(patch(schema.path(), "spec: "+spec)), "^422.*"+problem)
	}
}

func TestOnlyOperationsDependOnTheWebhook(t *testing.T) {
	setUp(t)
	pod := parsef(`
apiVersion: v1
kind: Pod
metadata: {namespace: %s, generateName: a}
spec: {containers: [{name: a, image: a}]}`, namespace(t))
	config := parsef(`
apiVersion: v1
kind: ConfigMap
metadata: {namespace: %s, generateName: a}`, namespace(t))
	for _, o := range []object{pod, config} {
		must(create(o))
		o["metadata"].(map[string]any)["labels"] = object{"app.kubernetes.io/managed-by": "ptah-operator"}
		expect(t, "error", errorOf(create(o)), "failed calling webhook")
	}
}

func TestManagerAndUsersAreRestricted(t *testing.T) {
	startAlone(t)
	schema := must(create(resource(t, "PtahSchema", "a")))
	job := awaitJob(t, schema)
	expect(t, "error", errorOf(patch(schema.path()+"/status", `status: {phase: Ready}`)),
		"only the manager")
	expect(t, "error", errorOf(asManager("PATCH", job, parse(`spec: {suspend: true}`))),
		"only change the cleanup TTL")
	unclaimed := parse(`
metadata: {name: a}
spec:
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}`)
	expect(t, "error", errorOf(asManager("POST", jobs(t), unclaimed)), "denied the request")
	expect(t, "error", errorOf(asManager("DELETE", job, nil)), "cannot delete")
	expect(t, "error", errorOf(asManager("GET", "/api/v1/namespaces/default/secrets/a", nil)),
		"cannot get")
	expect(t, "error", errorOf(asManager("POST", "/apis/"+group+"/namespaces/default/ptahschemaapprovals", nil)),
		"cannot create")
}

func TestWebhookRecordsTheRealUser(t *testing.T) {
	startAlone(t)
	migration := resource(t, "PtahMigration", "a")
	migration["spec"].(map[string]any)["suspend"] = true
	migration = must(create(migration))
	authors := migration.at("metadata", "annotations", "operator.ptah.run/spec-authors")
	expect(t, "authors of the spec", authors, "^spec=admin$")
	expect(t, "interval", migration.at("spec", "interval"), "^1h$")

	run := "sha256:" + strings.Repeat("1", 64)
	forged := parsef(`
apiVersion: %s
kind: PtahMigrationRunAcknowledgment
metadata: {namespace: %s, name: a}
spec:
  migrationRef: {name: a, uid: %q}
  operationID: %q
  acknowledgedBy: {username: other, groups: [dba]}`,
		group, namespace(t), migration.at("metadata", "uid"), run)
	expect(t, "error", errorOf(create(forged)), "does not name the run")
	unresolved := parsef(`status: {unresolvedRun: {outcome: Unknown, operationID: %q}}`, run)
	must(asManager("PATCH", migration.path()+"/status", unresolved))
	expect(t, "acknowledgedBy", must(create(forged)).at("spec", "acknowledgedBy"), `^map\[username:admin\]$`)
	expect(t, "error", errorOf(patch(forged.path(), `spec: {acknowledgedBy: {username: other}}`)),
		"denied the request")
}

func TestPodIsDeniedIfChangedOrIfAReadFails(t *testing.T) {
	m := startAlone(t)
	job := get(awaitJob(t, must(create(resource(t, "PtahSchema", "a")))))
	pod := parsef(`
apiVersion: v1
kind: Pod
metadata:
  namespace: %s
  generateName: a
  ownerReferences:
  - {apiVersion: batch/v1, kind: Job, name: %s, uid: %q, controller: true, blockOwnerDeletion: true}`,
		namespace(t), job.at("metadata", "name"), job.at("metadata", "uid"))
	maps.Copy(pod["metadata"].(map[string]any), job.at("spec", "template", "metadata").(map[string]any))
	pod["spec"] = job.at("spec", "template", "spec")
	expect(t, "error", errorOf(create(pod)), "^<nil>$")
	pod.at("spec", "containers", 0).(map[string]any)["image"] = "another"
	expect(t, "error", errorOf(create(pod)), "^403.*does not match")
	for _, code := range []int{500, 404} {
		m.intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			http.Error(w, "from a load balancer", code)
			return true
		})
		expect(t, "error", errorOf(create(pod)), "^503.*a read failed")
	}
}
