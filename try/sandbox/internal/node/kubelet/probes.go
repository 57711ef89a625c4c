package kubelet

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/podfiles"
)

// See: https://kubernetes.io/docs/concepts/configuration/liveness-readiness-startup-probes/

func seconds(count int32) time.Duration { return time.Duration(count) * time.Second }

// watch starts the tasks that decide whether the instance has started, is ready and is alive.
func (in *instance) watch() {
	c := in.container
	switch {
	case c == c.pod.stub:
		in.watchStub()
	case c.image == nil:
		in.hasStarted, in.isReady = true, true
	default:
		hasHook := c.spec.Lifecycle != nil && c.spec.Lifecycle.PostStart != nil
		in.hasStarted, in.isReady = c.spec.StartupProbe == nil && !hasHook, c.spec.ReadinessProbe == nil
		c.world().Go(nil, in.runProbes)
	}
}

func (in *instance) runProbes() {
	c := in.container
	k, spec := c.pod.kubelet, c.spec
	if spec.Lifecycle != nil && spec.Lifecycle.PostStart != nil {
		if err := in.runHook(spec.Lifecycle.PostStart, execLimit); err != nil {
			in.restart("the postStart hook failed: " + err.Error())
			return
		}
	}
	if spec.StartupProbe != nil {
		in.probe("startup", spec.StartupProbe, func(passes bool) (goesOn bool) {
			if !passes {
				in.restart(in.probeFailure)
			}
			return false
		})
	}
	if !in.isRunning() || in.mustRestart {
		return
	}
	if !in.hasStarted {
		in.hasStarted = true
		k.changed()
	}
	if spec.LivenessProbe != nil {
		k.World.Go(nil, func() { in.probe("liveness", spec.LivenessProbe, in.setAlive) })
	}
	if spec.ReadinessProbe != nil {
		in.probe("readiness", spec.ReadinessProbe, in.setReady)
	}
}

func (in *instance) setAlive(isAlive bool) (goesOn bool) {
	if !isAlive {
		in.restart(in.probeFailure)
	}
	return isAlive
}

func (in *instance) setReady(isReady bool) (goesOn bool) {
	if in.isReady != isReady {
		in.isReady = isReady
		in.container.pod.kubelet.changed()
	}
	return true
}

func (in *instance) restart(reason string) {
	if in.isRunning() && !in.container.mustStop() {
		in.note("stopping the container, because " + reason)
		in.mustRestart = true
	}
}

// probe repeats a probe while the instance runs. It calls decide each time that a threshold is reached, and
// stops if that returns false.
func (in *instance) probe(kind string, probe *core.Probe, decide func(passes bool) (goesOn bool)) {
	c := in.container
	world := c.world()
	hasEnded := func() bool { return !in.isRunning() }
	delay := in.startedAt.Add(seconds(probe.InitialDelaySeconds)).Sub(world.Now())
	// A kubelet's first probe comes at some time within the period, and never at once.
	delay = max(delay, time.Second)
	if first := world.Now().Add(delay + time.Second); first.After(c.busyUntil) && kind != "liveness" {
		c.busyUntil = first
	}
	world.WaitFor(delay, hasEnded)
	var successes, failures int32
	for !hasEnded() {
		err := in.check(probe.ProbeHandler, seconds(max(1, probe.TimeoutSeconds)))
		if hasEnded() {
			return
		}
		if err == nil {
			successes, failures = successes+1, 0
			if strings.HasPrefix(in.probeFailure, "the "+kind) {
				in.probeFailure = ""
			}
		} else {
			successes, failures = 0, failures+1
			in.probeFailure = fmt.Sprintf("the %s probe fails: %v", kind, err)
		}
		passes := successes >= max(1, probe.SuccessThreshold)
		if (passes || failures >= max(1, probe.FailureThreshold)) && !decide(passes) {
			return
		}
		world.WaitFor(seconds(max(1, probe.PeriodSeconds)), hasEnded)
		if passes {
			in.rest(seconds(probe.PeriodSeconds))
		}
	}
}

// rest lengthens the pause after a successful probe, to half of the time since the last change. Probes cost
// more than most applications. One still runs in the last third of any horizon.
func (in *instance) rest(waited time.Duration) {
	k := in.container.pod.kubelet
	changedAt := k.changedAt
	if left := k.World.Now().Add(-waited).Sub(changedAt)/2 - waited; left > 0 {
		k.World.WaitFor(left, func() bool { return !in.isRunning() || !k.changedAt.Equal(changedAt) })
	}
}

// check returns nil if a probe's action succeeds. For gRPC, it only connects.
func (in *instance) check(action core.ProbeHandler, limit time.Duration) error {
	switch {
	case action.Exec != nil:
		return in.checkCommand(in.expanded(action.Exec.Command), limit)
	case action.HTTPGet != nil:
		return in.checkResponse(action.HTTPGet, limit)
	case action.TCPSocket != nil:
		return in.checkPort(action.TCPSocket.Port)
	case action.GRPC != nil:
		return in.checkPort(intstr.FromInt32(action.GRPC.Port))
	}
	return nil
}

func (in *instance) runHook(hook *core.LifecycleHandler, limit time.Duration) error {
	if hook.Sleep != nil {
		length := time.Duration(hook.Sleep.Seconds) * time.Second
		in.container.world().WaitFor(min(length, limit), func() bool { return !in.isRunning() })
		return nil
	}
	if hook.Exec != nil {
		return in.checkCommand(hook.Exec.Command, limit)
	}
	return in.check(core.ProbeHandler{HTTPGet: hook.HTTPGet}, limit)
}

// expanded returns a probe's command. Only variables with a literal value are replaced there, and none in a hook.
func (in *instance) expanded(words []string) (command []string) {
	literals := map[string]string{}
	for _, variable := range in.container.spec.Env {
		if variable.ValueFrom == nil {
			literals[variable.Name] = variable.Value
		}
	}
	for _, word := range words {
		command = append(command, podfiles.Expand(word, literals))
	}
	return command
}

func (in *instance) checkCommand(command []string, limit time.Duration) error {
	var output bytes.Buffer
	code, err := in.execute(limit, command, nil, &output, nil)
	if err == nil && code != 0 {
		err = fmt.Errorf("exit code %d, after this output: %s", code, lastLines(output.Bytes(), 1))
	}
	return err
}

func (in *instance) dial(port intstr.IntOrString) (*lockstep.Conn, error) {
	c := in.container
	number := port.IntVal
	for _, named := range c.spec.Ports {
		if port.Type == intstr.String && named.Name == port.StrVal {
			number = named.ContainerPort
		}
	}
	conn, err := c.pod.kubelet.Node.Dial(netip.AddrPortFrom(netip.MustParseAddr(c.pod.address), uint16(number)))
	if err != nil {
		return nil, fmt.Errorf("port %s: %w", port.String(), errors.Unwrap(err))
	}
	return conn, nil
}

func (in *instance) checkPort(port intstr.IntOrString) error {
	conn, err := in.dial(port)
	if err == nil {
		conn.Close()
	}
	return err
}

func (in *instance) checkResponse(action *core.HTTPGetAction, limit time.Duration) error {
	conn, err := in.dial(action.Port)
	if err != nil {
		return err
	}
	defer conn.Close()
	world := in.container.world()
	var code int
	isDone := false
	world.Go(nil, func() {
		code, err = get(conn, action, world.Now)
		isDone = true
	})
	switch {
	case !world.WaitFor(limit, func() bool { return isDone }):
		return fmt.Errorf("GET %s: no response within %v", action.Path, limit)
	case err != nil:
		return fmt.Errorf("GET %s: %w", action.Path, err)
	case code < http.StatusOK || code >= http.StatusBadRequest:
		return fmt.Errorf("GET %s: status %d", action.Path, code)
	}
	return nil
}

// get returns the status of a response. Call it in a task.
func get(conn net.Conn, action *core.HTTPGetAction, now func() time.Time) (code int, err error) {
	q, err := http.NewRequest(http.MethodGet, fmt.Sprintf("http://%s/%s", conn.RemoteAddr(), strings.TrimPrefix(action.Path, "/")), nil)
	if err != nil {
		return 0, err
	}
	q.Close = true
	q.Header = http.Header{"User-Agent": {"kube-probe"}, "Accept": {"*/*"}}
	for _, header := range action.HTTPHeaders {
		q.Header.Set(header.Name, header.Value)
	}
	q.Host = cmp.Or(q.Header.Get("Host"), q.Host)
	if action.Scheme == core.URISchemeHTTPS {
		// As in a kubelet, the certificate is not verified. The other settings make the handshake repeat.
		conn = tls.Client(conn, &tls.Config{
			InsecureSkipVerify: true, Rand: constantReader{}, Time: now, CurvePreferences: []tls.CurveID{tls.X25519, tls.CurveP256},
		})
	}
	if err := q.Write(conn); err != nil {
		return 0, err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), q)
	if err != nil {
		return 0, err
	}
	io.Copy(io.Discard, response.Body)
	return response.StatusCode, nil
}

// constantReader is not random. Unlike a seeded generator, it also hides that package crypto sometimes skips
// a byte.
type constantReader struct{}

func (constantReader) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = 0x5a
	}
	return len(b), nil
}
