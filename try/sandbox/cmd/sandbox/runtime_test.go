package main

import (
	"fmt"
	"os"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

// statefulOperator takes the image of the controller's container.
const statefulOperator = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      volumes:
      - {name: data, persistentVolumeClaim: {claimName: data}}
      - {name: scratch, emptyDir: {}}
      - name: info
        projected:
          sources:
          - serviceAccountToken: {path: token}
          - downwardAPI: {items: [{path: app, fieldRef: {fieldPath: "metadata.labels['app']"}}]}
      initContainers:
      - name: prepare
        image: tools
        command: [sh, -c, "sleep 3; echo prepared >>/scratch/log"]
        volumeMounts: [{name: scratch, mountPath: /scratch}]
      containers:
      - name: manager
        image: %s
        securityContext: {runAsUser: 999}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: scratch, mountPath: /scratch}
        - {name: info, mountPath: /usr/share/stopgap-info}
`

func TestTheControllerIsAPodOfWhichOnlyVolumesSurviveACrash(t *testing.T) {
	const script = `
		for dir in /data /scratch /var; do echo started >>$dir/log; echo $dir $(cat $dir/log); done
		[ -e /usr/bin/greet ] && echo image $(id -u) || echo host $(id -u)
		[ -s /usr/share/stopgap-info/token ] && echo $(cat /usr/share/stopgap-info/app)
		curl -sS -o /dev/null --cacert /var/run/secrets/kubernetes.io/serviceaccount/ca.crt \
			--json '{"metadata": {"name": "a"}}' \
			https://kubernetes.default.svc/api/v1/namespaces/default/configmaps
		echo late >>/data/log
		sleep infinity`
	for image, root := range map[string]string{"tools": "image 999", "unmapped": fmt.Sprint("host ", os.Getuid())} {
		c := reused(t)
		q := withTools(t, &protocol.Campaign{
			Processes:      []*protocol.Process{{Command: []string{"sh"}}},
			ServiceAccount: new("none"),
		})
		q.Bundle = []string{write(t, "bundle.yaml", fmt.Sprintf(statefulOperator, image))}
		c.open(t, q)
		first := finished(t, c.run(t, nil, "sh", "-c", script))
		want := []string{"/data started", "/scratch prepared started", "/var started", root, "operator"}
		expect(t, "output", first.ended.Output, want)
		created := first.writes[len(first.writes)-1]
		expectEqual(t, "the last write with the image "+image, created.Kind, "ConfigMap")
		want[0], want[1] = "/data started started", "/scratch prepared started started"
		expect(t, "output", finished(t, c.run(t, parseFaults(t, crashAfter(created)), "sh", "-c", script)).ended.Output, want)
		want[1] = "/scratch prepared started"
		expect(t, "output in a new Pod", finished(t, c.run(t, parseFaults(t, crashAfter(created)+" replaces_pod: true"), "sh", "-c", script)).ended.Output, want)
	}
}

func TestEachRestartDiscardsTheFilesOfTheProject(t *testing.T) {
	c := given(t)
	end := c.run(t, nil, "sh", "-c", "echo started >>left; cat left; exit 1").ended
	expect(t, "output", end.GetOutput(), []string{"started"})
	expectEqual(t, "the file is on the host", os.Remove("left") == nil, false)
	expectAtLeast(t, "restarts", end.GetRestarts(), 1)
}

func TestTheFirstProcessLeadsToNoFileOfTheHost(t *testing.T) {
	c := given(t)
	marker := write(t, "marker", "reached\n")
	script := hello + "cat /proc/1/root" + marker + " 2>/dev/null || echo hidden; sleep infinity"
	expect(t, "output", c.run(t, nil, "bash", "-c", script).ended.GetOutput(),
		[]string{"hidden"})
}

func TestKernelSettingsAreReadOnly(t *testing.T) {
	tier.Nightly(t)
	const script = `for name in vm/max_map_count net/ipv4/ip_forward; do
		test -w /proc/sys/$name && echo writable $name || echo read-only $name
	done; sleep infinity`
	for _, realTime := range []bool{false, true} {
		c := launch(t) // a sandbox cannot change its clock
		defer c.close()
		c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{RealTime: &realTime, RealHorizon: new("1s")}})
		expect(t, "output", c.run(t, nil, "bash", "-c", hello+script).ended.GetOutput(),
			[]string{"read-only vm/max_map_count", "read-only net/ipv4/ip_forward"})
	}
}

func TestTheFilesOfAStepSurviveACrashOfTheController(t *testing.T) {
	c := reused(t)
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Steps:  []*protocol.Step{{Action: &protocol.Step_Run{Run: &protocol.Client{Command: new("touch /tmp/login")}}}},
		Verify: &protocol.Client{Command: new("cat /tmp/login")},
	}})
	restarted := c.script(t, parseFaults(t, "action: 'crash' trigger {moment: WHILE_IDLE step: 1}"), "")
	expectEqual(t, "failure of verify", restarted.converged[2].VerifyFailure, "")
}

func TestALateAggregatedRoleIsReported(t *testing.T) {
	const role = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: late
  labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}
rules: [{apiGroups: [a], resources: [b], verbs: [get]}]
`
	c := reused(t)
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Steps: []*protocol.Step{{Action: &protocol.Step_Apply{Apply: write(t, "role.yaml", role)}}},
	}})
	if missing := c.script(t, nil, "").ended.Observations.MissingFeatures; len(missing) != 1 {
		t.Errorf("missing features: got %v, want one", missing)
	}
}
