//go:build manager

package managertest

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
)

const jobIsProtected = "the Job may be running SQL"

// runningApply is a migration whose Apply has a running Pod, under kube-controller-manager.
type runningApply struct {
	manager             *manager
	kubelet             *kubelet
	migration, job, pod object
}

func startApply(t *testing.T) (a runningApply) {
	a.manager = startAlone(t)
	apiservertest.StartControllers(t, server, "garbagecollector", "namespace", "job")
	a.kubelet = newKubelet(t, a.manager)
	must(create(parsef(`
apiVersion: v1
kind: ConfigMap
metadata: {namespace: %s, name: policy}
immutable: true
data: {policy: digest}`, namespace(t))))
	a.migration = resource(t, "PtahMigration", "a")
	a.migration.at("spec").(map[string]any)["policy"] = object{"apply": "Always"}
	a.migration.at("spec", "artifact").(map[string]any)["ociRef"] = "oci://orders:v1"
	must(create(a.migration))
	for {
		a.pod = a.kubelet.startNext(t)
		if a.pod.at("metadata", "labels", "operator.ptah.run/operation") == "apply" {
			a.job = get(awaitJob(t, a.migration))
			return a
		}
		a.kubelet.finish(t, a.pod)
	}
}

func deleteInForeground(o object) {
	must(asAdmin("DELETE", o.path(), object{"propagationPolicy": "Foreground"}))
}

func isDeleting(o object) bool { return get(o.path()).at("metadata", "deletionTimestamp") != nil }

func awaitRemoval(t *testing.T, objects ...object) {
	t.Helper()
	for _, o := range objects {
		await(t, "the removal of "+o.path(), func() bool { return isNotFound(errorOf(asAdmin("GET", o.path(), nil))) })
	}
}

func TestForegroundDeletionWaitsForTheApply(t *testing.T) {
	a := startApply(t)
	deleteInForeground(a.migration)
	await(t, "the collector's retries", func() bool {
		return strings.Count(a.manager.read("log"), jobIsProtected) >= 8
	})
	expect(t, "the migration is being deleted", isDeleting(a.migration), "true")
	expect(t, "the Job is being deleted", isDeleting(a.job), "false")
	expect(t, "the Pod is being deleted", isDeleting(a.pod), "false")
	a.kubelet.finish(t, a.pod)
	awaitRemoval(t, a.migration, a.job, a.pod)
	rows := must(a.kubelet.database("sql", "-c", "SELECT count(*) FROM ptah_history").Output())
	expect(t, "rows of the history", string(rows), "^2\n$")
}

func TestForegroundDeletionStopsTheApplyWithoutTheWebhook(t *testing.T) {
	a := startApply(t)
	configuration := get("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/ptah-operator")
	configuration["webhooks"] = slices.DeleteFunc(configuration.list("webhooks"), func(webhook any) bool {
		return webhook.(map[string]any)["name"] == "job-deletion.operator.ptah.run"
	})
	must(asAdmin("PUT", configuration.path(), configuration))
	deleteInForeground(a.migration)
	await(t, "the Pod's deletion", func() bool { return isDeleting(a.pod) })
}

func TestWebhookLetsANamespaceDeletionFinish(t *testing.T) {
	a := startApply(t)
	// The review of a DeleteCollection has no name, unlike that of a Delete.
	deleteJobs := func() error {
		return errorOf(asAdmin("DELETE", jobs(t), parse(`{propagationPolicy: Background, dryRun: [All]}`)))
	}
	expect(t, "error", deleteJobs(), "^<nil>$")
	deleteInForeground(a.migration)
	expect(t, "error", deleteJobs(), "^403.*"+jobIsProtected)

	deleted := must(asAdmin("DELETE", "/api/v1/namespaces/"+namespace(t), object{}))
	await(t, "the Pod's deletion", func() bool { return isDeleting(a.pod) }) // see namespace-outlives-its-runs
	a.kubelet.kill(a.pod)
	awaitRemoval(t, a.job)
	// Without a Pod as evidence, the manager waits for the run's deadline, so put that in the past.
	// The claim is already gone if a pass saw the ended Pod.
	const expire = `[{
		"op": "replace",
		"path": "/status/activeOperation/executionNotAfter",
		"value": "2020-01-01T00:00:00Z"
	}]`
	q := httptest.NewRequest("PATCH", a.migration.path()+"/status", strings.NewReader(expire))
	q.Header.Set("Content-Type", "application/json-patch+json")
	managerAPI.ServeHTTP(httptest.NewRecorder(), q)
	awaitRemoval(t, a.migration, deleted)
}

func TestOnlyTheDeletionOfAnApplyNeedsAManager(t *testing.T) {
	setUp(t)
	for operation, result := range map[string]string{"apply": "failed calling webhook", "plan": "^<nil>$"} {
		job := must(create(parsef(`
apiVersion: batch/v1
kind: Job
metadata: {namespace: %s, name: %s, labels: {operator.ptah.run/operation: %[2]s}}
spec:
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}`, namespace(t), operation)))
		expect(t, "error", errorOf(asAdmin("DELETE", job.path(), object{})), result)
	}
}
