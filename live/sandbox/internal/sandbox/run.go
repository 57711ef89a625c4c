package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unicode"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
)

// run is one start of a controller in one world, until it is killed or ends.
type run struct {
	sandbox   *sandbox
	harm      harm
	began     time.Time
	from      string // the world that it began in
	deadline  time.Time
	processes []*process
	second    func() (*process, error) // starts another one; nil: not wanted, or done
	secondBy  time.Time                // until then the second may take to say anything
	elects    atomic.Bool              // whether the controller asked for a Lease
	tree      *tree
	still     *stillness
	calls     *calls
	watches   watches
	behind    [stages]atomic.Uint64 // lists that take any state get this version

	turn      sync.Mutex // writes are made one at a time, by whomever
	writes    int        // of the controller
	conflicts int        // of a process that acts on an old world
	outdated  int        // its writes while only its own kinds are old
	rest      world      // what is not in etcd
	name      string     // of the world after the last write
	stopped   bool       // nothing counts any more
	ending    bool       // it was asked to end
	recent    []string   // what the controller wrote
	broken    error
}

func (r *run) over() bool {
	r.sandbox.door.mu.Lock()
	defer r.sandbox.door.mu.Unlock()
	return r.sandbox.door.run != r
}

// begin puts the world back, in the state that the harm wants, and starts the controller.
func (s *sandbox) begin(q *runRequest) (*run, error) {
	r := &run{sandbox: s, harm: q.Harm, began: time.Now(), from: q.World, name: q.World}
	r.deadline = r.began.Add(time.Duration(q.LimitMS) * time.Millisecond)
	r.watches.prepare()
	r.tree = &tree{beside: s.besides}
	r.still = &stillness{run: r, tree: r.tree}
	if err := r.putBack(q.World); err != nil {
		return nil, err
	}
	r.calls = newCalls()
	if r.harm.WishFirst {
		if err := r.makeWish(); err != nil {
			return nil, err
		}
	}
	if err := s.temporary.renew(); err != nil {
		return nil, err
	}
	if s.isolated && (q.Second || s.closely) {
		if err := s.openNeighbour(); err != nil {
			return nil, err
		}
	}
	s.door.set(r)
	first, second := spawner, spawner
	if s.neighbour != nil && s.closely {
		first = s.neighbour.spawn
	} else if s.neighbour != nil {
		second = s.neighbour.spawn
	}
	p, err := startIn(first, q.Command, s.environment(q.Environment), nil)
	if err != nil {
		r.end()
		return nil, notStarted(q.Command[0], err)
	}
	r.processes = []*process{p}
	if q.Second {
		r.second = func() (*process, error) { return startIn(second, q.Command, s.environment(q.Environment), nil) }
	}
	return r, nil
}

// elsewhere are the processes that may be in the second network. To look there as well takes its time, so it is not done for all.
func (r *run) elsewhere() []*process {
	if r.sandbox.neighbour == nil {
		return nil
	}
	return r.processes
}

func (r *run) awaitsSecond() bool {
	return time.Now().Before(r.secondBy) && !r.sandbox.neighbour.heard.Load() && !r.processes[len(r.processes)-1].hasEnded()
}

// followElection starts the second process once the first wants to be the leader. Where nobody is elected, a controller is never
// meant to run twice.
func (r *run) followElection() error {
	if r.second == nil || !r.elects.Load() {
		return nil
	}
	if n := r.sandbox.neighbour; n != nil && !r.sandbox.closely {
		n.heard.Store(false)
		r.secondBy = time.Now().Add(patience)
	}
	p, err := r.second()
	r.second = nil
	if err != nil {
		return err
	}
	r.turn.Lock()
	defer r.turn.Unlock()
	r.processes = append(r.processes, p)
	return nil
}

func notStarted(command string, err error) error {
	switch {
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return inputError("%s: there is no such program; build the controller first, and give its path after --", command)
	case errors.Is(err, fs.ErrPermission):
		return inputError("%s is no program that may be run; chmod +x makes it one", command)
	case errors.Is(err, syscall.ENOEXEC):
		return inputError("%s is no program for this machine; build it for linux/amd64, or begin a script with #!", command)
	}
	return failure{"controller", fmt.Sprintf("%s could not be started: %v", command, err)}
}

func (r *run) putBack(name string) error {
	w := r.sandbox.worlds
	if r.harm.Behind != nil {
		older, err := w.load(r.harm.Behind.World)
		if err != nil {
			return err
		}
		if err := w.putBack(older, nil); err != nil {
			return err
		}
		for at := range r.behind {
			r.behind[at].Store(older.Version)
		}
	}
	kept, err := w.load(name)
	if err != nil {
		return err
	}
	var change func([]byte) []byte
	if r.harm.AbsentS != 0 {
		change = func(text []byte) []byte { return age(text, time.Duration(r.harm.AbsentS)*time.Second) }
	}
	if err := w.putBack(kept, change); err != nil {
		return err
	}
	r.rest = kept.clone()
	if r.harm.Spared {
		r.rest.Happened = append([]string{}, r.sandbox.around.unkind...)
	}
	return r.sandbox.outside.load(kept.Outside)
}

// follow answers what the controller and all others do, until the run is over.
func (r *run) follow(requests <-chan request) {
	s := r.sandbox
	for {
		why := r.settle()
		if why == "" && r.ending {
			why = "stopped" // it was asked to end, and won't
		}
		if why != "" {
			r.tellEnd(why)
			return
		}
		if r.goesOn() {
			continue
		}
		r.tellQuiet()
		select {
		case <-r.processes[0].done:
			continue
		case q := <-requests:
			switch {
			case q.Wish != nil:
				if err := r.makeWish(); err != nil {
					s.answers.fail(err)
				}
			case q.Wait != nil:
				r.wait(time.Duration(q.Wait.MS) * time.Millisecond)
			case q.Finish != nil:
				r.tellEnd("finished")
				return
			default:
				s.answers.fail(inputError("a run is open: only wish, wait and finish may follow"))
			}
		}
	}
}

// goesOn does what comes next when the controller is quiet, and tells whether there was anything: a refusal is lifted, the
// cluster acts, or what was held back is told. That comes last: what the controller does itself is the least that it can learn
// of too late.
func (r *run) goesOn() bool {
	r.turn.Lock()
	isLifted := r.harm.Refuse.lift()
	name := r.name
	r.turn.Unlock()
	if isLifted {
		r.sandbox.answers.say("lifted", lifted{name})
		return true
	}
	return r.clusterActs() || r.releaseHeld()
}

// settle waits until the controller is quiet. Otherwise it returns why the run is over.
func (r *run) settle() string {
	r.still.stir(time.Now())
	for {
		if err := r.followElection(); err != nil {
			r.broken = err
			return "limit"
		}
		if r.ended() {
			if r.ending {
				return "stopped"
			}
			return "exited"
		}
		if time.Now().After(r.deadline) {
			return "limit"
		}
		if isQuiet, _ := r.still.look(); isQuiet && !r.awaitsSecond() {
			return ""
		}
		time.Sleep(lookEvery)
	}
}

func (r *run) ended() bool {
	return !slices.ContainsFunc(r.processes, func(p *process) bool { return !p.hasEnded() })
}

// wait lets time pass, which does not count towards the limit.
func (r *run) wait(d time.Duration) {
	r.deadline = r.deadline.Add(d)
	select {
	case <-r.processes[0].done:
	case <-time.After(d):
	}
}

func (r *run) tellQuiet() {
	_, due := r.still.look() // before the process is stopped for a look outside, which ends its waits
	r.turn.Lock()
	r.lookOutside()
	name := r.name
	r.turn.Unlock()
	q := quiet{World: name, WishesLeft: len(r.sandbox.wishes) - r.rest.Wishes, Watched: r.watches.all(), Broken: r.sandbox.broken()}
	if due < farthestTimer {
		ms := max(0, due.Milliseconds())
		q.NextTimerMS = &ms
	}
	r.sandbox.answers.say("quiet", q)
}

// farthestTimer: what is due later is nothing that anybody waits for.
const farthestTimer = 61 * time.Second

// terminate asks the process to end, as a rollout does: the first process of a container, and nobody else.
func (r *run) terminate() {
	r.ending = true
	for _, p := range r.processes {
		syscall.Kill(p.id(), syscall.SIGTERM)
	}
}

func (r *run) tellEnd(why string) {
	r.end()
	code, lines := r.processes[0].code(), r.processes[0].output.lines(20)
	if why == "finished" && r.isStuck(lines) {
		why = "limit"
	}
	if r.broken != nil {
		r.sandbox.answers.fail(r.broken)
		return
	}
	r.sandbox.answers.say("ended", ended{
		Why: why, Code: code, World: r.name, MS: time.Since(r.began).Milliseconds(), Output: lines, Hint: r.hintAt(why, code, lines),
	})
}

// end kills what is left and closes the door. A write that is under way is finished first, and not answered.
func (r *run) end() {
	for _, p := range r.processes {
		p.signal(syscall.SIGKILL)
	}
	r.sandbox.door.set(nil)
	for _, p := range r.processes {
		p.kill(r.tree)
	}
	r.turn.Lock()
	defer r.turn.Unlock()
	r.lookOutside()
}

// describe says what a request is about to do.
func (r *run) describe(info *apirequest.RequestInfo, verb string) did {
	return did{
		Verb: verb, Group: info.APIGroup, Kind: r.sandbox.kinds.kindOf(resourceIn(info)),
		Namespace: info.Namespace, Name: info.Name, Subresource: info.Subresource,
	}
}

func (r *run) kindIn(info *apirequest.RequestInfo) string {
	return info.APIGroup + "/" + r.sandbox.kinds.kindOf(resourceIn(info))
}

// record keeps the world as it is after a write, and tells both. It is called with the turn.
func (r *run) record(what did) {
	changed, err := r.sandbox.worlds.look()
	if err != nil {
		r.broken = err
		return
	}
	for _, o := range changed {
		kind := o.parsed.GroupVersionKind()
		if kind.Kind == what.Kind && kind.Group == what.Group && (what.Name == "" || what.Name == o.parsed.GetName()) {
			what.Name, what.Generated = o.parsed.GetName(), o.parsed.GetGenerateName()
		}
	}
	if what.Code < http.StatusMultipleChoices {
		r.calls.changed()
	}
	r.tell(what)
}

func (r *run) tell(what did) {
	name, err := r.sandbox.worlds.save(r.rest)
	if err != nil {
		r.broken = err
		return
	}
	if what.By == "controller" {
		r.recent = append(r.recent, what.Verb+" "+what.Kind+" "+what.Name)
	}
	r.name = name
	what.World, what.MS = name, time.Since(r.began).Milliseconds()
	r.sandbox.answers.say("did", what)
}

// makeWish does the next thing that the user wants.
func (r *run) makeWish() error {
	if r.rest.Wishes == len(r.sandbox.wishes) {
		return inputError("the user has no wish left")
	}
	r.turn.Lock()
	defer r.turn.Unlock()
	next := r.sandbox.wishes[r.rest.Wishes]
	for i, act := range next {
		code, answer, err := r.sandbox.send(act)
		if err != nil {
			return err
		}
		if wantsWebhook(code, answer) { // the user tries again later
			return nil
		}
		if i == len(next)-1 { // after a stop before that, the user does it all again
			r.rest.Wishes++
		}
		r.record(did{
			By: "user", Verb: act.verb, Group: act.kind.Group, Kind: act.kind.Kind, Namespace: act.namespace, Name: act.name, Code: code,
		})
		if code >= http.StatusBadRequest && code != http.StatusNotFound {
			return act.refused(answer)
		}
	}
	return nil
}

// messageIn is what the API server says in its answer. That comes as the client wanted it: in JSON, or in Protocol Buffers.
func messageIn(answer []byte) string {
	o, _, err := legacyscheme.Codecs.UniversalDeserializer().Decode(answer, nil, nil)
	if status, ok := o.(*metav1.Status); err == nil && ok && status.Message != "" {
		return status.Message
	}
	return strings.Map(func(c rune) rune {
		if unicode.IsPrint(c) {
			return c
		}
		return -1
	}, string(answer))
}

// latest are the controller's last writes, for people.
func (r *run) latest() []string { return r.recent[max(0, len(r.recent)-3):] }
