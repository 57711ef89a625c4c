package main

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// outside is what belongs to the world but not to the cluster: a database, files. A command beside the controller serves it, and
// two others print its state and read it back.
type outside struct {
	worlds       *worlds
	beside       *process
	saver, taker string
}

func (o *outside) processes() []int {
	if o.beside == nil {
		return nil
	}
	return []int{o.beside.id()}
}

// besides are the processes that are here and do not belong to the controller.
func (s *sandbox) besides() []int { return append(s.outside.processes(), s.helpers...) }

// start runs the command beside, and waits until it answers to `save` and is at rest. Some never are.
func (o *outside) start(command string) error {
	if command != "" {
		p, err := start([]string{"sh", "-c", command}, nil, nil)
		if err != nil {
			return err
		}
		o.beside = p
	}
	began := time.Now()
	for {
		if o.beside != nil && o.beside.hasEnded() {
			return inputError("the command of --beside ended with %d at once: %s", o.beside.code(), last(o.beside.output.lines(1)))
		}
		_, err := o.save()
		if err == nil && (o.beside == nil || o.isAtRest() || time.Since(began) > 5*time.Second) {
			return nil
		}
		if time.Since(began) > 30*time.Second {
			return inputError("the command of --save does not work: %v", err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func last(lines []string) string {
	if len(lines) == 0 {
		return "it said nothing"
	}
	return lines[len(lines)-1]
}

// isAtRest tells whether all that runs beside waits for somebody.
func (o *outside) isAtRest() bool {
	watch, family := threads{}, &tree{beside: o.processes}
	for range 5 {
		_, processes := family.look(time.Now())
		parked, still, _ := watch.look(processes, time.Now())
		if parked && still {
			return true
		}
		time.Sleep(10 * time.Millisecond)
	}
	return false
}

// save returns the digest of the state outside; empty if there is none.
func (o *outside) save() (string, error) {
	if o.saver == "" {
		return "", nil
	}
	command := exec.Command("sh", "-c", o.saver)
	errors := &tail{}
	command.Stderr = errors
	state, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%v: %s", err, last(errors.lines(1)))
	}
	return o.worlds.keepText(state)
}

// load makes the state outside this one again.
func (o *outside) load(digest string) error {
	if o.taker == "" || digest == "" {
		return nil
	}
	if now, err := o.save(); err == nil && now == digest {
		return nil
	}
	state, err := o.worlds.text(digest)
	if err != nil {
		return err
	}
	command := exec.Command("sh", "-c", o.taker)
	command.Stdin = bytes.NewReader(state)
	if output, err := command.CombinedOutput(); err != nil {
		return inputError("the command of --load failed: %v: %s", err, bytes.TrimSpace(output))
	}
	return o.isBack(digest, state)
}

// isBack holds --load to its word: what it leaves out would look like a fault of the controller's.
func (o *outside) isBack(digest string, state []byte) error {
	now, err := o.save()
	if err != nil || now == digest {
		return err
	}
	found, err := o.worlds.text(now)
	if err != nil {
		return err
	}
	return inputError("--load did not bring back what --save had printed: %s", firstDifference(string(state), string(found)))
}

func firstDifference(expected, found string) string {
	a, b := strings.Split(expected, "\n"), strings.Split(found, "\n")
	for i := range max(len(a), len(b)) {
		switch {
		case i >= len(a):
			return fmt.Sprintf("line %d, %q, is new", i+1, b[i])
		case i >= len(b):
			return fmt.Sprintf("line %d, %q, is gone", i+1, a[i])
		case a[i] != b[i]:
			return fmt.Sprintf("line %d is %q and not %q", i+1, b[i], a[i])
		}
	}
	return ""
}

// lookOutside tells what was done outside since the last write: a stop there leaves it done, and the controller's next write
// undone. The controller stands still meanwhile, so that both parts of the world are of one instant.
func (r *run) lookOutside() {
	o := r.sandbox.outside
	if o.saver == "" || r.broken != nil {
		return
	}
	for _, p := range r.processes {
		p.signal(syscall.SIGSTOP)
		defer p.signal(syscall.SIGCONT)
	}
	state, err := o.save()
	if err != nil {
		r.broken = inputError("the command of --save failed: %v", err)
		return
	}
	if state != r.rest.Outside {
		r.rest.Outside = state
		r.tell(did{By: "outside", Verb: "change", Code: 200})
	}
}
