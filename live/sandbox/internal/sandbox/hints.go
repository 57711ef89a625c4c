package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A hint is what a person would do about the last words of a controller.
type hint struct {
	said  *regexp.Regexp
	tell  string
	waits bool // it may go on waiting for this, and look as if it had nothing to do
}

// hints: the first that fits is told.
var hints = []hint{
	{regexp.MustCompile(`listen tcp\S* \S*:(\d+): bind: address already in use|EADDRINUSE\S* .*:(\d+)`), "the port $1$2, which it wants, is taken: give it another one with its flags", false},
	{regexp.MustCompile(`(?i)address already in use`), "a port that it wants is taken: give it another one with its flags", false},
	{regexp.MustCompile(`no matches for kind \\?"([^"\\]+)\\?" in version \\?"([^"\\]+)\\?"`), "it wants the kind $1 of $2, which is not served: name its CustomResourceDefinition with --crds", true},
	{regexp.MustCompile(`the server could not find the requested resource|404 page not found`), "it wants a kind that is not served: name its CustomResourceDefinition with --crds", true},
	{regexp.MustCompile(`([^\s":]*(?:tls\.crt|tls\.key|ca\.crt|\.pem))\S* no such file or directory`), "it finds no certificate at $1: there is one in $$TMPDIR/" + certificatesFolder + ", where it looks if no flag says otherwise; else switch its webhooks off", true},
	{regexp.MustCompile(`(?i)flag provided but not defined: (\S+)|unknown flag: (\S+)|unrecognized arguments?: (.+)`), "it does not know the flag $1$2$3", false},
	{regexp.MustCompile(`(?i)environment variable "?(\w+)"? .*(?:not set|must be set|required)|(\w+) (?:must be set|is not set|env.* not set)`), "it wants the environment variable $1$2: set it before the command", false},
	{regexp.MustCompile(`unable to find leader election namespace|not running in-cluster, please specify`), "it wants to know its namespace: name it with its flag for leader election, or switch that off", false},
	{regexp.MustCompile(`unable to load in-cluster config|no configuration has been provided|[Ss]ervice host/port is not set`), "it wants to be inside a cluster, which cannot be shown here without user namespaces: let it use KUBECONFIG, or allow them", false},
	{regexp.MustCompile(`(?i)successfully acquired lease`), "", true}, // which it told before it waited for it
	{regexp.MustCompile(`(?i)attempting to acquire leader lease|not the leader\. waiting`), "it waits to become the leader: switch leader election off with its flag", true},
	{regexp.MustCompile(`(\S+): (?:command )?not found`), "$1 is not installed here", false},
	{regexp.MustCompile(`error while loading shared libraries: (\S+):`), "it needs the library $1, which is not installed here", false},
}

// hintFor returns what to do about the last of these lines that says something known; empty if none does.
func hintFor(lines []string, onlyWaits bool) string {
	for _, line := range slices.Backward(lines) {
		for _, h := range hints {
			if at := h.said.FindStringSubmatchIndex(line); at != nil && (h.waits || !onlyWaits) {
				return string(h.said.ExpandString(nil, h.tell, line, at))
			}
		}
	}
	return ""
}

// isStuck tells whether a controller that is quiet waits in vain and has not even begun. Only where everything begins can that
// be told from one that has nothing to do.
func (r *run) isStuck(lines []string) bool {
	isPlain := r.from == r.sandbox.start && r.harm == harm{}
	return isPlain && r.writes == 0 && hintFor(lines, true) != ""
}

// hintAt says in one line what to do about the end of a run, or nothing.
func (r *run) hintAt(why string, code int, lines []string) string {
	if why == "finished" || why == "stopped" {
		return ""
	}
	if known := hintFor(lines, false); known != "" {
		return known
	}
	switch {
	case why == "exited" && code == 0:
		return "a controller has to stay; is this the right command?"
	case why == "exited":
		return "its last words say why"
	case r.writes == 0:
		return "it was busy until the limit and wrote nothing: its last words may say what it waits for"
	}
	return fmt.Sprintf("it made %d writes, of late %s: does it write a time or a counter in each pass?", r.writes, strings.Join(r.latest(), ", "))
}
