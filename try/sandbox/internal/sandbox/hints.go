package sandbox

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/protocol"
)

// hint maps a line of controller output to advice for the user.
type hint struct {
	pattern *regexp.Regexp
	advice  string
	waits   bool // the controller may wait indefinitely after this line, and so appear idle
}

// The first matching hint is used.
var hints = []hint{
	{regexp.MustCompile(`listen tcp\S* \S*:(\d+): bind: address already in use|EADDRINUSE\S* .*:(\d+)`), "port $1$2 is in use; configure the controller to use another port", false},
	{regexp.MustCompile(`(?i)address already in use`), "a port is in use; configure the controller to use another port", false},
	{regexp.MustCompile(`no matches for kind \\?"([^"\\]+)\\?" in version \\?"([^"\\]+)\\?"`), "the kind $1 of $2 is not served; pass its CustomResourceDefinition with --crds", true},
	{regexp.MustCompile(`the server could not find the requested resource|404 page not found`), "a requested kind is not served; pass its CustomResourceDefinition with --crds", true},
	{regexp.MustCompile(`([^\s":]*(?:tls\.crt|tls\.key|ca\.crt|\.pem))\S* no such file or directory`), "no certificate at $1, but there is one in $$TMPDIR/" + isolate.WebhookCertDir + "; use that one or disable the controller's webhooks", true},
	{regexp.MustCompile(`(?i)flag provided but not defined: (\S+)|unknown flag: (\S+)|unrecognized arguments?: (.+)`), "the controller does not accept the flag $1$2$3", false},
	{regexp.MustCompile(`(?i)environment variable "?(\w+)"? .*(?:not set|must be set|required)|(\w+) (?:must be set|is not set|env.* not set)`), "the controller requires the environment variable $1$2; pass it with --env", false},
	{regexp.MustCompile(`unable to find leader election namespace|not running in-cluster, please specify`), "set the controller's leader election namespace, or disable leader election", false},
	{regexp.MustCompile(`unable to load in-cluster config|no configuration has been provided|[Ss]ervice host/port is not set`), "in-cluster configuration requires user namespaces; allow them, or make the controller use KUBECONFIG", false},
	{regexp.MustCompile(`(?i)successfully acquired lease`), "", true}, // cancels the next hint
	{regexp.MustCompile(`(?i)attempting to acquire leader lease|not the leader\. waiting`), "the controller is waiting for the leader lease; disable leader election", true},
	{regexp.MustCompile(`(\S+): (?:command )?not found`), "$1 is not installed", false},
	{regexp.MustCompile(`error while loading shared libraries: (\S+):`), "the shared library $1 is not installed", false},
}

// hintFor returns the advice for the last line that matches a hint, or "".
func hintFor(lines []string, onlyWaits bool) string {
	for _, line := range slices.Backward(lines) {
		for _, h := range hints {
			if at := h.pattern.FindStringSubmatchIndex(line); at != nil && (h.waits || !onlyWaits) {
				return string(h.pattern.ExpandString(nil, h.advice, line, at))
			}
		}
	}
	return ""
}

// isStuck reports whether an idle controller is blocked during startup. Only a reference run shows
// this; in other runs it may have nothing to do.
func (r *run) isStuck(lines []string) bool {
	isPlain := r.request.Snapshot == r.sandbox.start && (r.injects(protocol.Fault_NONE) || r.injects(protocol.Fault_SECOND_PROCESS))
	return isPlain && r.session.Writes() == 0 && hintFor(lines, true) != ""
}

// hintAt returns one line of advice for a run that failed, and "" for other runs.
func (r *run) hintAt(reason protocol.Ended_Reason, code int, lines []string) string {
	if reason == protocol.Ended_FINISHED || reason == protocol.Ended_TERMINATED {
		return ""
	}
	if known := hintFor(lines, false); known != "" {
		return known
	}
	switch {
	case reason == protocol.Ended_EXITED && code == 0:
		return "a controller must keep running; check the command"
	case reason == protocol.Ended_EXITED && len(r.sandbox.pods.notRun) > 0:
		return "it may need the init container " + r.sandbox.pods.notRun[0] + ", which does not run"
	case reason == protocol.Ended_EXITED:
		return "see the controller's output"
	case r.startup.phase == beforeFirstRequest:
		return "it never requested a resource; check that it uses KUBECONFIG or in-cluster configuration"
	case len(r.journal.own) == 0:
		return "it made no writes before the timeout; see the controller's output"
	}
	return fmt.Sprintf("it made %d writes, most recently %s; does every reconcile write a timestamp or counter?", len(r.journal.own), strings.Join(r.latest(), ", "))
}
