//go:build manager

package managertest

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/cluster/pki"
)

func TestBadInputIsExplained(t *testing.T) {
	newManager(t).start("--kubeconfig", "/absent").expectExit(2, "kubeconfig /absent")
	newManager(t).start("--executor-image", "ptah:latest").expectExit(2, "--executor-image.*pinned by digest")
	newManager(t).start("--webhook-cert-dir", "/absent").expectExit(2, "/absent must contain")
	newManager(t).start("--http-address", "8081").expectExit(2, "not HOST:PORT")
	newManager(t).start("--upload-results").expectExit(2, "no HTTP receiver")
	m := newManager(t)
	m.start("--http-address", m.proxy.Listener.Addr().String()).expectExit(1, "already in use")
}

func TestUnusableServerIsExplained(t *testing.T) {
	direct := must(server.Kubeconfig())
	newManager(t).run("check-stored-state", "--kubeconfig", direct).expectExit(0, "^$")
	m := newManager(t)
	m.write("kubeconfig", strings.Replace(string(must(os.ReadFile(direct))), `token: "`, `token: "wrong`, 1))
	m.start().expectExit(1, "cannot use the API server.*Unauthorized")
	m = newManager(t)
	m.write("ca.crt", string(must(pki.Open(t.TempDir())).Certificate))
	m.start().expectExit(1, "cannot use the API server.*certificate")
	m = newManager(t)
	m.proxy.Close()
	m.start().expectExit(1, "cannot use the API server.*connect")
}

func removeCRD(t *testing.T, plural string) {
	const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
	must(asAdmin("DELETE", definitions+plural+".operator.ptah.run", object{}))
	await(t, "the CRD's removal", func() bool { return !strings.Contains(fmt.Sprint(get("/apis/"+group)), plural) })
}

func TestMissingCRDIsNamed(t *testing.T) {
	setUp(t)
	removeCRD(t, "ptahrealms")
	newManager(t).start().expectExit(1, "missing CRDs in .*: PtahRealm; run")
}

func TestCRDThatWouldDropARecordPreventsTheStart(t *testing.T) {
	setUp(t)
	path := "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/ptahmigrations.operator.ptah.run"
	edit := func(change func(status map[string]any)) {
		definition := get(path)
		change(definition.at("spec", "versions", 0, "schema", "openAPIV3Schema", "properties", "status").(map[string]any))
		must(asAdmin("PUT", path, definition))
	}
	edit(func(status map[string]any) {
		delete(object(status).at("properties").(map[string]any), "unresolvedRun")
		delete(object(status).at("properties", "conditions", "items", "properties").(map[string]any), "reason")
	})
	newManager(t).start().expectExit(1, "CRD of PtahMigration would drop status.conditions.reason, status.unresolvedRun; run")
	newManager(t).run("check-stored-state").expectExit(0, "^$")

	edit(func(status map[string]any) {
		delete(status, "properties")
		status["x-kubernetes-preserve-unknown-fields"] = true
	})
	newManager(t).start("--no-leader-election").awaitLog("controllers started")
}

func TestNewerStatePreventsTheStart(t *testing.T) {
	setUp(t)
	for i := range 100 { // fills the first page of the list
		must(create(resource(t, "PtahSchema", fmt.Sprint("a", i))))
	}
	status := must(create(resource(t, "PtahSchema", "last"))).path() + "/status"
	must(asManager("PATCH", status, parse(`status: {executionBinding: {controllerStateVersion: 1}}`)))
	newManager(t).run("check-stored-state").expectExit(0, "^$")
	must(asManager("PATCH", status, parse(`status: {executionBinding: {controllerStateVersion: 2}}`)))
	newManager(t).start().expectExit(1, "/last holds state of version 2")
	expect(t, "error", errorOf(asAdmin("GET", leaderLease, nil)), "^404")

	// Before a CRD update, a kind that the new release adds is still missing.
	removeCRD(t, "ptahmigrationplans")
	newManager(t).run("check-stored-state").expectExit(1, "/last holds state of version 2")
	must(asManager("PATCH", status, parse(`status: {executionBinding: {controllerStateVersion: 1}}`)))
	newManager(t).run("check-stored-state").expectExit(0, "^$")
}

func TestCredentialsRotateWithoutARestart(t *testing.T) {
	m := startAlone(t)
	m.write("token", rand.Text())
	m.certify("another.example")
	migration := resource(t, "PtahMigration", "a")
	expect(t, "error", errorOf(create(migration)), "valid for another.example")
	m.certify("ptah-operator.ptah-system.svc")
	awaitJob(t, must(create(migration)))
}
