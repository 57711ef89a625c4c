package main

import (
	"fmt"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
)

const scratchOperator = `
apiVersion: apps/v1
kind: KIND
metadata: {name: operator}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      volumes: [{name: scratch, emptyDir: {}}]
      containers:
      - {name: manager, image: operator, volumeMounts: [{name: scratch, mountPath: /tmp}]}
`

func openScratchOperator(t *testing.T, kind string) *client {
	c := reused(t)
	c.open(t, &protocol.OpenRequest{
		Bundle:   []string{write(t, "bundle.yaml", strings.Replace(scratchOperator, "KIND", kind, 1))},
		Campaign: &protocol.Campaign{Processes: []*protocol.Process{{Command: []string{"sh"}}}, ServiceAccount: new("none")},
	})
	return c
}

func TestOnlyAReplacedPodHasAnotherIdentityAndNoFiles(t *testing.T) {
	const script = `
		api=127.0.0.1:16443/api/v1/namespaces/default
		echo started >>/tmp/log; echo $(cat /tmp/log)
		[ "$(uname -n)" = "$HOSTNAME" ] && echo $HOSTNAME
		curl -s $api/pods/$HOSTNAME | grep -o '^    "uid": "[^"]*"'
		curl -s $api/pods | grep -c '"phase": "Running"'
		curl -s -o /dev/null --json '{"metadata": {"generateName": "a-"}}' $api/configmaps
		sleep infinity`
	const log, name, uid, pods = 0, 1, 2, 3
	for kind, keepsName := range map[string]bool{"Deployment": false, "StatefulSet": true} {
		c := openScratchOperator(t, kind)
		start := func(crashes ...bool) []string {
			var faults []string
			for _, replacesPod := range crashes {
				faults = append(faults, fmt.Sprint(idleCrash, " replaces_pod: ", replacesPod))
			}
			s := finished(t, c.run(t, parseFaults(t, faults...), "sh", "-c", script))
			if len(s.ended.Output) != 4 || s.ended.Output[pods] != "2" || !s.ended.HasPodFiles {
				t.Fatalf("%s: got the output %q and files: %t, want 4 lines with 2 Pods, and files", kind, s.ended.Output, s.ended.HasPodFiles)
			}
			return s.ended.Output
		}
		first := start()
		crashed := start(false)
		expect(t, kind+" after a crash", crashed, append([]string{"started started"}, first[name:]...))
		replaced := start(true)
		expectEqual(t, kind+": files of the new Pod", replaced[log], "started")
		expectEqual(t, kind+": the name stays", replaced[name] == first[name], keepsName)
		expectEqual(t, kind+": the UID stays", replaced[uid] == first[uid], false)
		crashed = start(true, false)
		expect(t, kind+" after a crash in the new Pod", crashed, append([]string{"started started"}, replaced[name:]...))
	}
}

func TestAContainerThatExitsKeepsItsEmptyDir(t *testing.T) {
	c := openScratchOperator(t, "Deployment")
	s := c.run(t, nil, "bash", "-c", hello+"[ -e /tmp/a ] || { touch /tmp/a; exit 1; }; sleep infinity")
	expectEqual(t, "restarts", finished(t, s).ended.Restarts, 1)
}

func TestDefaultFilesInAnEmptyDirNeedNoSecondRestart(t *testing.T) {
	c := openScratchOperator(t, "Deployment")
	s := finished(t, c.run(t, nil, "bash", "-c", hello+"ls -d /tmp/k8s*; sleep infinity"))
	expect(t, "output", s.ended.Output, []string{"/tmp/k8s-webhook-server"})
	expectEqual(t, "HasPodFiles", s.ended.HasPodFiles, false)
}

func TestTheFilesOfAnEmptyDirStayAsTheyAreInACrash(t *testing.T) {
	c := openScratchOperator(t, "Deployment")
	const script = `[ -e /tmp/a ] || { echo >/tmp/a; touch -d @1000 /tmp/a; }
		stat -c %Y /tmp/a; curl -s -o /dev/null --json '{"metadata": {"name": "a"}}' 127.0.0.1:16443` + configMaps + `
		sleep infinity`
	first := finished(t, c.run(t, nil, "sh", "-c", script))
	expectEqual(t, "the first write", first.writes[0].Subresource, "emptyDir")
	s := finished(t, c.run(t, parseFaults(t, crashAfter(first.writes[0])), "sh", "-c", script))
	expectFired(t, "the crash", s, true)
	expect(t, "time of the file", s.ended.Output, []string{"1000"})
	expect(t, "writes, without that of the killed process", writes(s), []string{"create ConfigMap 201"})
}
