package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/protocol"
)

// withTools gives a campaign the image "tools", which has a few programs of this machine.
func withTools(t *testing.T, campaign *protocol.Campaign) *protocol.OpenRequest {
	t.Helper()
	root := t.TempDir()
	programs := strings.Fields(
		"sh bash cat grep ls sleep id setpriv getent curl hostname chown touch unshare mount /usr/bin/perl")
	makeImage := exec.Command("../../../../tools/make_image", append([]string{root}, programs...)...)
	if output, err := makeImage.CombinedOutput(); err != nil {
		t.Fatalf("make_image: %v\n%s", err, output)
	}
	// These links would leave the host's /proc at /a.
	if err := errors.Join(
		os.Mkdir(root+"/a", 0o755), os.Symlink("/a", root+"/a/fs"), os.Symlink("/a/fs", root+"/proc"),
	); err != nil {
		t.Fatal(err)
	}
	// It responds to each line with its host name.
	const server = `#!/usr/bin/perl
socket(S, 2, 1, 0); setsockopt(S, 1, 2, 1); bind(S, pack("SnNx8", 2, 7000, 0)); listen(S, 9);
while (accept(C, S)) { while (<C>) { syswrite(C, "$ENV{HOSTNAME}\n") } close(C) }`
	const greeter = "#!/bin/sh\nread line; echo $line $1 from $HOSTNAME; exit 3"
	for name, text := range map[string]string{"serve": server, "greet": greeter} {
		if err := os.WriteFile(filepath.Join(root, "usr/bin", name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	campaign.Images = []*protocol.Image{{Name: new("tools")}, {Name: new("tools:usr1")}}
	images := []*protocol.FetchedImage{
		{Name: "tools", Root: root},
		{Name: "tools:usr1", Root: root, StopSignal: "usr1"},
	}
	return &protocol.OpenRequest{Campaign: campaign, Images: images}
}

// shellTools are the functions of a controller that is a script. `ask HOST` sends PING to `serve`.
const shellTools = `api() {
	type=json; [[ $* != *PATCH* ]] || type=strategic-merge-patch+json
	curl -sf -H "Content-Type: application/$type" "${@:2}" 127.0.0.1:16443/api/v1/namespaces/default/$1
}
ask() { (exec 4<>/dev/tcp/$1/7000 && echo PING >&4 && head -n 1 <&4) 2>/dev/null || echo "$1 refuses"; }
`

// post returns a command that creates an object of the core group from YAML.
func post(resource, object string) string {
	text, err := yaml.YAMLToJSON([]byte(strings.ReplaceAll(object, "\t", " ")))
	if err != nil {
		panic(err)
	}
	quoted := strings.ReplaceAll(string(text), "'", `'\''`)
	return fmt.Sprintf("api %s -o /dev/null -d '%s' || echo cannot create; ", resource, quoted)
}

func postPod(name, spec string) string {
	return post("pods", fmt.Sprintf("{metadata: {name: %s, labels: {app: db}}, spec: {%s}}", name, spec))
}

// shell returns the fields of a container that runs a script. "$$" keeps "$(" from the kubelet.
func shell(name, script string) string {
	escaped := strings.ReplaceAll(script, "$(", "$$(")
	return fmt.Sprintf("name: %s, image: 'tools:1', command: [bash, -c, %q]", name, escaped)
}

// findAddress sets $ip to the address of the Pod db.
const findAddress = `ip=$(api pods/db | grep -o '"podIP": *"[0-9.]*' | grep -o '[0-9.]*$'); `

const serving = "containers: [{name: main, image: tools, command: [serve], readinessProbe: {tcpSocket: {port: 7000}}}]"

func (c *client) script(t *testing.T, faults []*protocol.Fault, text string) *transcript {
	t.Helper()
	s := c.run(t, faults, "bash", "-c", hello+shellTools+text+"\nsleep infinity")
	if s.failed != nil {
		t.Fatal(s.failed.Message)
	}
	return s
}

// podAtEnd returns nil if there is none of that name.
func (c *client) podAtEnd(t *testing.T, s *transcript, name string) *corev1.Pod {
	t.Helper()
	objects, err := c.store(t).ObjectsOf(s.ended.Snapshot)
	for _, o := range objects {
		if pod := new(corev1.Pod); o.GetKind() == "Pod" && o.GetName() == name {
			if err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, pod); err == nil {
				return pod
			}
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return nil
}

func TestContainersFromImages(t *testing.T) {
	c := reused(t)
	c.open(t, withTools(t, &protocol.Campaign{Horizon: new("3m")}))
	output := func(t *testing.T, text string) []string { return c.script(t, nil, text).ended.Output }

	t.Run("a container gets its inputs", func(t *testing.T) {
		const look = `echo $(hostname) $NAME $KEY $(cat /config/key /about/name) $PWD; ` +
			`[ "$(getent hosts p)" != "${IP:?}" ] && echo has an address`
		settings := post("configmaps", "{metadata: {name: settings}, data: {key: value}}")
		pod := postPod("p", `restartPolicy: Never,
			volumes: [
				{name: config, configMap: {name: settings}},
				{name: about, downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}}],
			containers: [{`+shell("main", look)+`,
				workingDir: /tmp,
				volumeMounts: [{name: config, mountPath: /config}, {name: about, mountPath: /about}],
				env: [
					{name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}},
					{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}},
					{name: KEY, valueFrom: {configMapKeyRef: {name: settings, key: key}}}]}]`)
		got := output(t, settings+pod+"sleep 20; api pods/p/log")
		expect(t, "output", got, []string{"p p value valuep /tmp", "has an address"})
	})
	t.Run("init containers and sidecars start first and a sidecar stops last", func(t *testing.T) {
		const mount = ", volumeMounts: [{name: common, mountPath: /common}]"
		const side = "trap 'cat /common/order; exit' TERM; echo side >>/common/order; sleep infinity & wait"
		pod := postPod("p", `restartPolicy: Never,
			volumes: [{name: common, emptyDir: {}}],
			initContainers: [
				{`+shell("first", "sleep 2; echo first >>/common/order")+mount+`},
				{`+shell("side", side)+mount+`, restartPolicy: Always}],
			containers: [{`+shell("main", "sleep 1; echo main >>/common/order")+mount+`}]`)
		s := c.script(t, nil, pod+"sleep 20; api pods/p/log?container=side")
		expect(t, "output", s.ended.Output, []string{"first", "side", "main"})
		expectEqual(t, "phase", c.podAtEnd(t, s, "p").Status.Phase, corev1.PodSucceeded)
	})
	t.Run("the image of a Pod that is gone counts as real", func(t *testing.T) {
		s := c.script(t, nil, postPod("p", "restartPolicy: Never, containers: [{"+shell("main", "true")+"}]")+
			"sleep 20; api pods/p -X DELETE -o /dev/null")
		expect(t, "real images", s.ended.Observations.RealImages, []string{"tools:1"})
	})
	t.Run("an entry point can drop root", func(t *testing.T) {
		const drops = "id -u; chown app /tmp && exec setpriv --reuid=app --regid=app --clear-groups id -un"
		pod := postPod("p", `restartPolicy: Never,
			containers: [
				{`+shell("drops", drops)+`},
				{`+shell("given", "id -u")+`, securityContext: {runAsUser: 1234}}]`)
		got := output(t, pod+"sleep 20; api pods/p/log?container=drops; api pods/p/log?container=given")
		expect(t, "output", got, []string{"0", "app", "1234"})
	})
	t.Run("a container sees nothing of the host", func(t *testing.T) {
		secret := write(t, "secret", "text")
		look := `cat ` + secret + ` /proc/1/root` + secret + ` /host/secret 2>/dev/null
			touch /left /host/left; echo /proc/[0-9]*
			for to in 127.0.0.1/16443 127.0.0.1/16444 192.0.2.1/80; do
				(: <>/dev/tcp/$to) 2>/dev/null && echo reaches $to
			done
			{
				touch /dev/null || [ -w /proc/sys/kernel/core_pattern ] || [ -e /a/sys ] ||
					unshare -m mount -t tmpfs none /tmp
			} 2>/dev/null && echo escapes`
		pod := postPod("p", `restartPolicy: Never,
			volumes: [{name: host, hostPath: {path: `+filepath.Dir(secret)+`}}],
			containers: [{`+shell("main", look)+`, volumeMounts: [{name: host, mountPath: /host}]}]`)
		got := output(t, pod+"sleep 20; api pods/p/log")
		expect(t, "output", got, []string{"/proc/1"})
		if left, _ := filepath.Glob(filepath.Dir(secret) + "/../*/left"); len(left) > 0 { // also in the image
			t.Errorf("files of the container on the host: got %q, want none", left)
		}
	})
	t.Run("System V objects belong to one Pod and one run", func(t *testing.T) {
		// It prints the ID of a new segment with a fixed key, as PostgreSQL creates one.
		const create = `perl -le 'print shmget(5432, 64, 03600) // $!'`
		spec := `restartPolicy: Never,
			initContainers: [{` + shell("first", create) + `}],
			containers: [{` + shell("second", create) + `}]`
		const logs = "sleep 20; for pod in a b; do api pods/$pod/log?container=first; api pods/$pod/log; done"
		for range 2 {
			got := output(t, create+"; "+postPod("a", spec)+postPod("b", spec)+logs)
			expect(t, "output", got, []string{"0", "0", "File exists", "0", "File exists"})
		}
	})
	t.Run("a Service leads to ready Pods and a claim outlives its Pod", func(t *testing.T) {
		const script = "echo start >>/data/log; echo start >>/tmp/log; cat /data/log /tmp/log; sleep 20; exec serve"
		db := postPod("db-0", `hostname: db-0, subdomain: peers,
			volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
			containers: [{`+shell("main", script)+`,
				volumeMounts: [{name: data, mountPath: /data}],
				readinessProbe: {tcpSocket: {port: 7000}, periodSeconds: 1}}]`)
		claim := post("persistentvolumeclaims", `{metadata: {name: data},
			spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`)
		got := output(t, claim+
			post("services", "{metadata: {name: db}, spec: {selector: {app: db}, ports: [{port: 7000}]}}")+
			post("services", "{metadata: {name: peers}, spec: {selector: {app: db}, clusterIP: None}}")+
			db+"sleep 20; ask db; sleep 20; ask db; ask db-0.peers.default.svc; "+
			"api pods/db-0 -X DELETE -o /dev/null; sleep 40; ask db; "+
			db+"sleep 20; api pods/db-0/log | wc -l")
		expect(t, "output", got, []string{"db refuses", "db-0", "db-0", "db refuses", "3"})
	})
	t.Run("a failed liveness probe restarts the container", func(t *testing.T) {
		const script = "[ -e /common/ran ] && touch /tmp/alive || echo first; touch /common/ran; exec sleep infinity"
		pod := postPod("p", `terminationGracePeriodSeconds: 1,
			volumes: [{name: common, emptyDir: {}}],
			containers: [{`+shell("main", script)+`,
				volumeMounts: [{name: common, mountPath: /common}],
				livenessProbe: {exec: {command: [ls, /tmp/alive]}}}]`)
		s := c.script(t, nil, pod+"sleep 60; api pods/p/log?previous=true")
		expect(t, "output", s.ended.Output, []string{"first"})
		status := c.podAtEnd(t, s, "p").Status.ContainerStatuses[0]
		expectEqual(t, "restarts", status.RestartCount, 1)
		expectEqual(t, "readiness", status.Ready, true)
	})
	t.Run("a Pod that never restarts fails with its probe", func(t *testing.T) {
		s := c.script(t, nil, postPod("p", `restartPolicy: Never, terminationGracePeriodSeconds: 1,
			containers: [{`+shell("main", "exec sleep infinity")+`, livenessProbe: {tcpSocket: {port: 1}}}]`))
		expectEqual(t, "phase", c.podAtEnd(t, s, "p").Status.Phase, corev1.PodFailed)
	})
	t.Run("a hook's daemon goes on and the image chooses the stop signal", func(t *testing.T) {
		pod := postPod("p", `containers: [{name: main, image: "tools:usr1",
			command: [sh, -c, "trap 'exit 5' USR1; while :; do sleep 1; done"],
			lifecycle: {postStart: {exec: {command: [sh, -c, "serve &"]}}},
			readinessProbe: {tcpSocket: {port: 7000}}}]`)
		s := c.script(t, nil, pod+`sleep 40; api pods/p | grep -o '"ready": *true' | tr -d ' '
			api pods/p -o /dev/null -X PATCH -d '{"spec": {"containers": [{"name": "main", "image": "tools:2"}]}}'`)
		expect(t, "output", s.ended.Output, []string{`"ready":true`})
		status := c.podAtEnd(t, s, "p").Status.ContainerStatuses[0]
		expectEqual(t, "last exit code", status.LastTerminationState.Terminated.ExitCode, 5)
	})
	t.Run("a Service without a selector follows its Endpoints", func(t *testing.T) {
		service := post("services", "{metadata: {name: leader}, spec: {ports: [{port: 7000}]}}")
		got := output(t, postPod("db", serving)+service+"sleep 30; ask leader; "+findAddress+`
			api endpoints -o /dev/null -d '{"metadata": {"name": "leader"},
				"subsets": [{"addresses": [{"ip": "'$ip'"}], "ports": [{"port": 7000}]}]}'
			ask leader`)
		expect(t, "output", got, []string{"leader refuses", "db"})
	})
	t.Run("a container that keeps failing is described with its log", func(t *testing.T) {
		s := c.script(t, nil, postPod("p", "containers: [{"+shell("main", "echo no disk; exit 7")+"}]")+
			postPod("q", "containers: [{name: main, image: tools, command: [absent]}]"))
		report := fmt.Sprint(s.ended.Observations.Views)
		for _, want := range []string{"main exited with code 7, after this output: no disk", "absent"} {
			expectContains(t, "views", report, want)
		}
	})
	t.Run("a Pod calls the API under its own account", func(t *testing.T) {
		const call = `cd /var/run/secrets/kubernetes.io/serviceaccount
			curl -s --cacert ca.crt -H "Authorization: Bearer $(cat token)" \
				https://kubernetes.default.svc/api/v1/namespaces/$(cat namespace)/secrets`
		got := output(t, post("serviceaccounts", "{metadata: {name: agent}}")+
			postPod("p", "restartPolicy: Never, serviceAccountName: agent, containers: [{"+shell("main", call)+"}]")+
			`sleep 20; api pods/p/log | grep -o 'system:serviceaccount:[a-z:]*\|cannot list'`)
		expect(t, "output", got, []string{"system:serviceaccount:default:agent", "cannot list"})
	})
	t.Run("the stop signal follows a hook that uses up the grace period", func(t *testing.T) {
		const volume = "volumes: [{name: node, hostPath: {path: /data}}], "
		const mount = ", volumeMounts: [{name: node, mountPath: /data}]"
		const saves = "trap 'sleep 1; echo saved >>/data/log; exit' TERM; sleep infinity & wait"
		got := output(t, postPod("db", volume+`terminationGracePeriodSeconds: 5,
			containers: [{`+shell("main", saves)+mount+`,
				lifecycle: {preStop: {exec: {command: [sh, -c, "echo '$$' >>/data/log; sleep 9"]}}}}]`)+
			"sleep 20; api pods/db -o /dev/null -X DELETE; sleep 20; "+
			postPod("p", volume+"restartPolicy: Never, containers: [{"+shell("main", "cat /data/log")+mount+"}]")+
			"sleep 20; api pods/p/log")
		expect(t, "output", got, []string{"$$", "saved"})
	})
	service := func(name string) string {
		return post("services", `{metadata: {name: `+name+`},
			spec: {selector: {app: db}, ports: [{name: kv, port: 7000}]}}`)
	}
	t.Run("each Service reaches its Pods in turn", func(t *testing.T) {
		got := output(t, postPod("a", serving)+postPod("b", serving)+service("one")+service("other")+
			"sleep 30; for i in 1 2; do ask one; ask other >/dev/null; done | sort")
		expect(t, "output", got, []string{"a", "b"})
	})
	t.Run("a container has the variables of the Services", func(t *testing.T) {
		const script = "echo has ${MY_DB_PORT/$MY_DB_SERVICE_HOST/IP} $MY_DB_SERVICE_PORT_KV"
		spec := "restartPolicy: Never, containers: [{" + shell("main", script) + "}]"
		got := output(t, service("my-db")+postPod("p", spec)+postPod("q", "enableServiceLinks: false, "+spec)+
			"sleep 20; api pods/p/log; api pods/q/log")
		expect(t, "output", got, []string{"has tcp://IP:7000 7000", "has"})
	})
	t.Run("the kernel's UUIDs are distinct and repeat", func(t *testing.T) {
		const draw = "cd /proc/sys/kernel/random; echo $(cat uuid); sh -c 'read id <uuid; echo $id'"
		script := postPod("p", "restartPolicy: Never, containers: [{"+shell("main", draw)+"}]") +
			"sleep 20; api pods/p/log"
		first := output(t, script)
		if len(first) != 2 || first[0] == first[1] || len(first[0]) != 36 || len(first[1]) != 36 {
			t.Errorf("UUIDs: got %q, want two distinct ones of 36 characters", first)
		}
		expect(t, "output", output(t, script), first)
	})
	t.Run("files age in virtual time", func(t *testing.T) {
		// Each file is first examined after all have changed. perl calls newfstatat, and ls statx.
		const script = `for dir in /tmp /data /dev/shm; do
				cd $dir; for i in 1 2 3 4 5; do echo >$i; sleep 1; done
				echo >>1; touch 2; sleep 10; read <3; touch -r 4 copy; touch -d @1000 old
				perl -le 'print join " ", map(time - (stat)[9], 1..5, "copy"), time - (stat 3)[8], (stat "old")[9]'
			done
			set -- $(ls -lc --time-style=+%s 5); echo $[EPOCHSECONDS - $6]`
		pod := postPod("p", `restartPolicy: Never,
			volumes: [{name: data, emptyDir: {}}],
			containers: [{`+shell("main", script)+`, volumeMounts: [{name: data, mountPath: /data}]}]`)
		got := output(t, pod+"sleep 70; api pods/p/log")
		const ages = "10 10 13 12 11 12 13 1000"
		expect(t, "output", got, []string{ages, ages, ages, "11"})
	})
	t.Run("exec runs in the container", func(t *testing.T) {
		got := output(t, postPod("worker", serving)+"sleep 30; BE_CONTROLLER=command exec "+os.Args[0])
		const line = `"hello you from worker\n" "" command terminated with exit code 3`
		expect(t, "output", got, []string{line, line})
	})

	const toServer = findAddress + "ask $ip; "
	asksTwice := "api pods/db -o /dev/null || { " + postPod("db", serving) + "}; sleep 30; " + toServer + toServer
	t.Run("a command is a crash point, at which only the controller dies", func(t *testing.T) {
		s := c.script(t, nil, asksTwice)
		sent := slices.DeleteFunc(slices.Clone(s.writes), func(w *protocol.WriteRecord) bool { return w.Verb != "send" })
		if len(sent) != 1 || sent[0].Name != "db" || sent[0].Subresource != "PING" {
			t.Fatalf("sent commands: got %v, want one PING to db", sent)
		}
		restored := c.script(t, parseFaults(t, crashAfter(sent[0])), asksTwice)
		expectFired(t, "the crash", restored, true)
		expect(t, "output", restored.ended.Output, []string{"db", "db"})
		c.expectSamePrefix(t, restored, s)
		expectEqual(t, "the state is hidden", c.load(t, sent[0].Snapshot).HiddenState != "", true)
		status := c.podAtEnd(t, restored, "db").Status.ContainerStatuses[0]
		expectEqual(t, "restarts of the Pod", status.RestartCount, 0)
	})
	t.Run("only a command that goes on recurring is a poll", func(t *testing.T) {
		s := c.script(t, nil, postPod("db", serving)+"sleep 30; "+findAddress+`exec 4<>/dev/tcp/$ip/7000
			for call in status status promote move move; do echo "SELECT $call()" >&4; read <&4; sleep 5; done
			while sleep 30; do echo "SELECT status()" >&4; done`)
		var isPoll []bool
		for _, w := range s.writes {
			if w.Verb == "send" {
				isPoll = append(isPoll, w.Periodic)
			}
		}
		if want := []bool{true, false, false}; !slices.Equal(isPoll, want) {
			t.Errorf("Periodic of the sent commands: got %v, want %v", isPoll, want)
		}
	})
	t.Run("a run repeats exactly", func(t *testing.T) {
		once := func() []string {
			end := c.script(t, nil, asksTwice).ended
			trace, _ := os.ReadFile(filepath.Join(c.dir, "logs", end.Log+".trace"))
			return append(strings.Split(string(trace), "\n"), end.Snapshot)
		}
		if first := once(); len(first) < 5 {
			t.Errorf("trace and snapshot: got %q, want at least 5 lines", first)
		} else {
			expect(t, "trace and snapshot of the second run", once(), first)
		}
	})
	t.Run("faults kill a container or evict a Pod", func(t *testing.T) {
		whileIdle := func(fault string) *transcript {
			return c.script(t, parseFaults(t, fault+" trigger {moment: WHILE_IDLE}"), asksTwice)
		}
		killed := whileIdle(`action: "killed-container" pod: "default/d*" container: "main"`)
		expectFired(t, "the kill", killed, true)
		status := c.podAtEnd(t, killed, "db").Status.ContainerStatuses[0]
		expectEqual(t, "restarts after the kill", status.RestartCount, 1)
		expectEqual(t, "readiness after the kill", status.Ready, true)
		if end := status.LastTerminationState.Terminated; end == nil || end.ExitCode != 137 {
			t.Errorf("last termination: got %v, want the exit code 137", end)
		}

		deleted := whileIdle(`action: "evicted-pod" pod: "default/db"`)
		expectFired(t, "the eviction", deleted, true)
		if pod := c.podAtEnd(t, deleted, "db"); pod != nil {
			t.Errorf("Pod after the eviction: got %v, want none", pod)
		}

		noPod := whileIdle(`action: "evicted-pod" pod: "default/*" pod_index: 1`)
		expectFired(t, "the eviction of an absent Pod", noPod, false)
		noContainer := whileIdle(`action: "killed-container" pod: "default/db" container: "other"`)
		expectFired(t, "the kill of an absent container", noContainer, false)
	})
}

func TestAnImageIsOlderThanItsContainers(t *testing.T) {
	c := reused(t)
	q := withTools(t, &protocol.Campaign{Horizon: new("1m")})
	for name, year := range map[string]int{"serve": 2001, "greet": 2200} {
		date := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)
		if err := os.Chtimes(filepath.Join(q.Images[0].Root, "usr/bin", name), date, date); err != nil {
			t.Fatal(err)
		}
	}
	c.open(t, q)
	const script = `cd /usr/bin; touch /tmp/new; [ greet -ot /tmp/new ] && ls -t greet /tmp/new
		perl -le 'print join " ", (stat "serve")[8..10]'`
	pod := postPod("p", "restartPolicy: Never, containers: [{"+shell("main", script)+"}]")
	s := c.script(t, nil, pod+"sleep 20; api pods/p/log")
	expect(t, "output", s.ended.Output, []string{"/tmp/new", "greet", "978307200 978307200 978307200"})
}

func TestClientsWriteAndVerifyData(t *testing.T) {
	c := reused(t)
	const ask = "bash -c 'exec 4<>/dev/tcp/db/7000; echo >&4; read name <&4; echo $name'"
	run := func(client *protocol.Client) *protocol.Step {
		return &protocol.Step{Action: &protocol.Step_Run{Run: client}}
	}
	const db = `
apiVersion: v1
kind: Pod
metadata: {name: db-0, labels: {app: db}}
spec: {` + serving + `}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  selector: {app: db}
  ports: [{port: 7000}]
`
	const verify = `[ ! -e $CLIENT_DIR/seen ] || ` +
		`{ echo ignored; echo saw $(cat $CLIENT_DIR/seen) in $RUNNING_PODS; exit 1; }`
	campaign := &protocol.Campaign{
		Apply: []string{write(t, "db.yaml", db)},
		Steps: []*protocol.Step{
			run(&protocol.Client{Command: new(ask + " >>$CLIENT_DIR/seen"), Image: new("tools")}),
			run(&protocol.Client{Command: new(ask + " >>$CLIENT_DIR/seen")}),
		},
		Verify:  &protocol.Client{Command: new(verify)},
		Horizon: new("1m"),
	}
	c.open(t, withTools(t, campaign))
	var failures []string
	for _, point := range c.script(t, nil, "").converged {
		failures = append(failures, point.VerifyFailure)
	}
	expect(t, "failures of verify", failures,
		[]string{"", "saw db-0 in default/db-0", "saw db-0 db-0 in default/db-0"})

	s := &transcript{}
	campaign.Verify.Image = new("unknown")
	c.send(t, withTools(t, campaign))
	c.receive(t, s, "opened")
	expectInputError(t, s, "is not among `images`")
}

func TestAContainerReachesTheDependencyThroughAService(t *testing.T) {
	c := reused(t)
	q := withTools(t, &protocol.Campaign{Horizon: new("1m")})
	q.Campaign.Dependency = new("HOSTNAME=outside exec " + q.Images[0].Root + "/usr/bin/serve")
	c.open(t, q)
	const ask = "exec 4<>/dev/tcp/db/7000; echo >&4; read name <&4; echo $name"
	s := c.script(t, nil, post("services", "{metadata: {name: db}, spec: {ports: [{port: 7000}]}}")+
		postPod("p", "restartPolicy: Never, containers: [{"+shell("main", ask)+"}]")+
		"sleep 20; api pods/p/log")
	expect(t, "output", s.ended.Output, []string{"outside"})
}

func TestTheBuiltInControllersSeeAStubsWriteAtOnce(t *testing.T) {
	const createsLater = `sleep 100; bash -c "$POST"; exec sleep infinity`
	const anyContainer = "containers: [{name: main, image: any}]"
	for name, campaign := range map[string]*protocol.Campaign{
		"pod-stub":   {PodStub: new(createsLater)},
		"dependency": {Dependency: new(createsLater)},
	} {
		t.Run(name, func(t *testing.T) {
			c := reused(t)
			c.open(t, &protocol.OpenRequest{
				Environment: map[string]string{"POST": shellTools + postPod("late", anyContainer)},
				Campaign:    campaign,
			})
			late := c.podAtEnd(t, c.script(t, nil, postPod("first", anyContainer)), "late")
			delay := late.Status.StartTime.Sub(late.CreationTimestamp.Time) // it is Pending for 10 s
			expectAtMost(t, "time from the Pod's creation to its start", delay, 11*time.Second)
		})
	}
}

func TestThePodStubIsAProgram(t *testing.T) {
	const service = `
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  ports: [{port: 80, targetPort: 3000}]
`
	c := reused(t)
	c.open(t, &protocol.OpenRequest{Environment: map[string]string{"CREATE": create}, Campaign: &protocol.Campaign{
		Apply:   []string{write(t, "web.yaml", service)},
		PodStub: new(`. $POD_ENV; eval "$SCRIPT"`),
		AppStub: new(appStub()),
	}})
	stub := func(name, policy, script string) string {
		return postPod(name, fmt.Sprintf(`restartPolicy: %s,
			containers: [{name: main, image: any, env: [{name: SCRIPT, value: %q}]}]`, policy, script))
	}
	const show = `api pods/p | tr -d ' \n' | grep -o '"phase":"[A-Za-z]*\|"ready":[a-z]*' | tr -d '"' | xargs; `

	t.Run("its exit code, log and message are the Pod's", func(t *testing.T) {
		pod := stub("p", "Never", "echo said; printf why >$TERMINATION_LOG; exit 2")
		s := c.script(t, nil, pod+"sleep 15; api pods/p/log")
		expect(t, "output", s.ended.Output, []string{"said"})
		end := c.podAtEnd(t, s, "p").Status.ContainerStatuses[0].State.Terminated
		expectEqual(t, "exit code", end.ExitCode, 2)
		expectEqual(t, "termination message", end.Message, "why")
	})
	t.Run("it calls Services and writes objects in its own name", func(t *testing.T) {
		s := c.script(t, nil, stub("p", "Never", `curl -s web >$STUB_DIR/seen; sh -c "$CREATE" sh by-pod`))
		expect(t, "writes", writes(s), []string{"create Pod 201"})
		end := c.load(t, s.ended.Snapshot)
		external, _ := c.store(t).Blob(end.External)
		if key := "/registry/configmaps/default/by-pod"; end.Objects[key] == "" {
			t.Errorf("stored objects: got %v, want %s among them", end.Objects, key)
		}
		expectContains(t, "external state", string(external), "Service default/web []")
	})
	t.Run("it may run for a while and decide its readiness", func(t *testing.T) {
		pod := stub("p", "Never", "echo false >$POD_READY; sleep 30; echo true >$POD_READY; sleep 30")
		s := c.script(t, nil, pod+"sleep 20; for i in 1 2 3; do "+show+"sleep 30; done")
		expect(t, "output", s.ended.Output,
			[]string{"phase:Running ready:false", "phase:Running ready:true", "phase:Succeeded ready:false"})
	})
	t.Run("a Pod that always restarts goes on after the exit code 0", func(t *testing.T) {
		s := c.script(t, nil, stub("p", "Always", "echo once")+"sleep 60; "+show+"api pods/p/log")
		expect(t, "output", s.ended.Output, []string{"phase:Running ready:true", "once"})
	})
}
