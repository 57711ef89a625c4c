package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"sync"
)

// What is asked and answered, one JSON object a line. Each has one field, which names it.

type request struct {
	Open   *openRequest
	Run    *runRequest
	Wish   *struct{}
	Wait   *waitRequest
	Finish *struct{}
	Judge  *judgeRequest
}

type openRequest struct {
	CRDs   []string `json:"crds"`
	Given  []string `json:"given"`
	Wishes []wish   `json:"wishes"`
	Beside string   `json:"beside"` // started in each sandbox before the controller
	Save   string   `json:"save"`   // prints the state of what is outside the cluster
	Load   string   `json:"load"`   // reads it back
	Pod    string   `json:"pod"`    // says what a Pod does
	Exec   string   `json:"exec"`   // says what a command in a Pod does
	Assets string   `json:"assets"` // folder of a kube-apiserver and an etcd to use instead
	Rules  []string `json:"rules"`
	Unkind []string `json:"unkind"` // what the cluster does to the controller once, see misfortunes

	Thorough bool `json:"thorough"` // also a stop between two requests to what runs beside is a place to go on from

	Command     []string          `json:"command"` // the controller, whose webhooks may be needed for what is given
	Environment map[string]string `json:"environment"`
}

// wish is one thing that the user wants once all is quiet.
type wish struct {
	Apply  string `json:"apply"`  // a file
	Delete string `json:"delete"` // KIND/NAME or KIND/NAMESPACE/NAME
}

type runRequest struct {
	World       string            `json:"world"`
	Command     []string          `json:"command"`
	Environment map[string]string `json:"environment"`
	Harm        harm              `json:"harm"`
	Second      bool              `json:"second"`
	LimitMS     int               `json:"limit_ms"`
}

type waitRequest struct {
	MS int `json:"ms"`
}

type judgeRequest struct {
	World string `json:"world"`
}

type opened struct {
	World      string       `json:"world"`
	Isolated   bool         `json:"isolated"`
	Version    string       `json:"version"`
	PassedOver []passedOver `json:"passed_over"`
	Limits     []string     `json:"limits"`
}

type passedOver struct {
	File string `json:"file"`
	Why  string `json:"why"`
}

// did is one write, by anybody.
type did struct {
	Number      int    `json:"number"` // among the controller's own, from 1; 0 for others
	By          string `json:"by"`     // controller, cluster, user or outside
	Actor       string `json:"actor,omitempty"`
	Verb        string `json:"verb"`
	Group       string `json:"group"`
	Kind        string `json:"kind"`
	Namespace   string `json:"namespace"`
	Name        string `json:"name"`
	Generated   string `json:"generated"`
	Subresource string `json:"subresource"`
	Code        int    `json:"code"`              // 0: the request was lost
	Message     string `json:"message,omitempty"` // what the server said if it refused
	World       string `json:"world"`
	MS          int64  `json:"ms"`
}

type quiet struct {
	World       string   `json:"world"`
	NextTimerMS *int64   `json:"next_timer_ms"`
	WishesLeft  int      `json:"wishes_left"`
	Watched     []string `json:"watched"`
	Broken      []judged `json:"broken,omitempty"` // the user's rules that do not hold
}

// lifted tells the world in which a refusal that lasted ended.
type lifted struct {
	World string `json:"world"`
}

type ended struct {
	Why    string   `json:"why"` // finished, exited, limit or stopped
	Code   int      `json:"code"`
	World  string   `json:"world"`
	MS     int64    `json:"ms"`
	Output []string `json:"output"`
	Hint   string   `json:"hint"`
}

type judged struct {
	Rule   string `json:"rule"`
	Holds  bool   `json:"holds"`
	Object string `json:"object"` // the first that breaks it: KIND/NAMESPACE/NAME
	Why    string `json:"why,omitempty"`
}

// failure answers any request that could not be met. Its message says what to do.
type failure struct {
	Who     string `json:"who"` // input, server or controller
	Message string `json:"message"`
}

func (f failure) Error() string { return f.Message }

func inputError(format string, arguments ...any) error {
	return failure{"input", fmt.Sprintf(format, arguments...)}
}

// answers writes them, one at a time.
type answers struct {
	mu sync.Mutex
	to io.Writer
}

func (a *answers) say(name string, value any) {
	line, err := json.Marshal(map[string]any{name: value})
	if err != nil {
		panic(err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.to.Write(append(line, '\n'))
}

func (a *answers) fail(err error) {
	f, ok := err.(failure)
	if !ok {
		f = failure{"server", err.Error()}
	}
	a.say("failed", f)
}

// readRequests ends the program when the input ends: whoever asked is gone, and what is under way is of no use to anybody.
func readRequests(from io.Reader, out *answers) <-chan request {
	requests := make(chan request)
	go func() {
		lines := bufio.NewReaderSize(from, 1<<20)
		for {
			line, err := lines.ReadBytes('\n')
			if err != nil {
				leave()
			}
			var r request
			if err := json.Unmarshal(line, &r); err != nil {
				out.fail(inputError("this request is no JSON object that is known here: %v", err))
				continue
			}
			requests <- r
		}
	}()
	return requests
}
