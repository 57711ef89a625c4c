package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/cluster"
	"stopgap.dev/sandbox/server"
)

// sandbox is the control plane, and all that a controller finds around it.
type sandbox struct {
	folder  string // shared with other sandboxes
	private string // its own
	answers *answers

	isolated      bool
	hasAccount    bool // whether the files of a Pod are there
	address       string
	secureAddress string
	ports         map[int]bool // the door's; nil: every connection is ours
	kubeconfig    string
	temporary     *temporary // nil: the controller shares the machine's

	authority    *authority
	server       *server.Server
	neighbour    *neighbour
	closely      bool  // whether the controller is in that network, so that its talk with what runs beside passes by us
	helpers      []int // processes of the control plane
	door         *door
	kinds        *kinds
	worlds       *worlds
	outside      *outside
	around       *surroundings
	executor     string
	webhookPorts []int64
	start        string // the world that everything begins with
	wishes       [][]*act
	rules        []*rule
}

// serve answers requests until there are no more.
func (s *sandbox) serve(ctx context.Context, requests <-chan request) error {
	s.isolated = settle()
	var err error
	if s.authority, err = newAuthority(); err != nil {
		return err
	}
	for q := range requests {
		switch {
		case q.Open != nil:
			if s.server == nil {
				if err := s.startServer(ctx, q.Open.Assets); err != nil {
					return err
				}
			}
			err = s.prepare(q.Open)
		case s.worlds == nil:
			err = inputError("the first request must be open")
		case q.Run != nil:
			var r *run
			if r, err = s.begin(q.Run); err == nil {
				r.follow(requests)
			}
		case q.Judge != nil:
			err = s.judge(q.Judge)
		default: // meant for a run that has ended meanwhile, which was told
		}
		if err != nil {
			s.answers.fail(err)
		}
	}
	return nil
}

// startServer starts the API server inside this process, or the one in the folder `assets` if that is named.
func (s *sandbox) startServer(ctx context.Context, assets string) error {
	var err error
	folder := filepath.Join(s.private, "etcd")
	if assets == "" {
		s.server, err = server.Start(ctx, folder)
	} else {
		s.server, err = server.StartAssets(ctx, folder, assets, s.startHelper)
	}
	if err != nil {
		return err
	}
	s.door = &door{api: s.server.Handler}
	return s.open()
}

// startHelper starts a part of the control plane.
func (s *sandbox) startHelper(command ...string) (<-chan struct{}, func() string, error) {
	p, err := start(command, nil, nil)
	if err != nil {
		return nil, nil, inputError("KUBEBUILDER_ASSETS has to be a folder with kube-apiserver and etcd in it, as setup-envtest makes it: %v", err)
	}
	s.helpers = append(s.helpers, p.id())
	return p.done, func() string { return last(p.output.lines(1)) }, nil
}

// prepare makes the world that everything begins with: what the user has, and what a cluster makes of it by itself.
func (s *sandbox) prepare(q *openRequest) error {
	var err error
	if s.kinds, err = newKinds(s.server.Config); err != nil {
		return err
	}
	if s.worlds, err = newWorlds(s.folder, s.server); err != nil {
		return err
	}
	input, err := readInput(q)
	if err != nil {
		return err
	}
	for _, m := range append(input.definitions, input.given...) {
		if port := s.redirect(m.object, input.given); port != 0 && !slices.Contains(s.webhookPorts, port) {
			s.webhookPorts = append(s.webhookPorts, port)
		}
	}
	if err := s.define(input.definitions); err != nil {
		return err
	}
	if s.rules, err = compileRules(q.Rules); err != nil {
		return err
	}
	for _, r := range s.rules {
		if r.kind == "" {
			continue
		}
		if _, err := s.kinds.named(r.kind); err != nil {
			return inputError("the rule %q: %v", r.text, err)
		}
	}
	if err := checkUnkind(q.Unkind); err != nil {
		return err
	}
	s.executor = q.Exec
	s.around = &surroundings{pod: q.Pod, failed: map[string]int{}, options: cluster.Options{
		Kinds: cluster.KindsOf(input.definitionObjects()), RootCertificate: string(s.authority.text),
	}}
	s.around.options.PodEnd = s.around.podEnd
	s.outside = &outside{worlds: s.worlds, saver: q.Save, taker: q.Load}
	s.closely = q.Thorough && q.Beside != "" && q.Save != "" && len(s.webhookPorts) == 0 // webhooks are called in our own network
	if err := s.outside.start(q.Beside); err != nil {
		return err
	}
	if s.wishes, err = s.plan(input.wishes); err != nil {
		return err
	}
	name, err := s.fill(q, input.given)
	if err != nil {
		return err
	}
	s.start, s.around.unkind = name, q.Unkind // what is given comes to rest in peace
	s.answers.say("opened", opened{World: name, Isolated: s.isolated, Version: s.version(), PassedOver: input.passedOver, Limits: s.limits()})
	return nil
}

// fill creates what is given, lets the cluster come to rest, and returns the world.
func (s *sandbox) fill(q *openRequest, given []*manifest) (string, error) {
	acts, err := s.planApply(withNamespaces(given))
	if err != nil {
		return "", err
	}
	if acts, err = s.defineWebhooks(acts); err != nil {
		return "", err
	}
	late := []*act{} // those that have to wait for the controller
	for _, a := range acts {
		if err := s.sendGiven(a); err == errNoWebhook {
			late = append(late, a)
		} else if err != nil {
			return "", err
		}
	}
	rest := world{Logs: map[string]string{}}
	if rest.Outside, err = s.outside.save(); err != nil {
		return "", err
	}
	if err := s.letRest(&rest); err != nil {
		return "", err
	}
	if len(late) > 0 {
		if err := s.fillWith(q, late, &rest); err != nil {
			return "", err
		}
	}
	return s.worlds.save(rest)
}

// sendGiven returns errNoWebhook if the request is good and nobody is there to let it in.
func (s *sandbox) sendGiven(a *act) error {
	code, answer, err := s.send(a)
	switch {
	case err != nil:
		return err
	case wantsWebhook(code, answer):
		return errNoWebhook
	case code >= http.StatusBadRequest:
		return a.refused(answer)
	}
	return nil
}

var errNoWebhook = inputError("the controller's webhook does not answer: does it serve all that the webhook configurations name?")

// letRest lets the cluster do all that it does by itself.
func (s *sandbox) letRest(rest *world) error {
	for {
		if _, err := s.worlds.look(); err != nil {
			return err
		}
		next, err := s.nextAct(rest)
		if err != nil || next == nil {
			return err
		}
		code, answer, err := s.perform(next)
		if err != nil {
			return err
		}
		if wantsWebhook(code, answer) || code >= http.StatusBadRequest && !s.around.mayRetry(next, code, answer) {
			return nil // it goes on when the controller runs
		}
	}
}

// limits are what this sandbox cannot do, in words for people.
func (s *sandbox) limits() []string {
	limits := []string{}
	if len(s.helpers) == 0 && s.hasWebhooks() {
		limits = append(limits, "webhooks are not called by this API server: set KUBEBUILDER_ASSETS to the folder of envtest's kube-apiserver, and they are")
	}
	if !s.isolated {
		limits = append(limits, "one controller runs at a time, which takes longer: allow user namespaces (sysctl user.max_user_namespaces, kernel.apparmor_restrict_unprivileged_userns=0), or run it as root")
	}
	if !s.hasAccount {
		limits = append(limits, "a controller that knows only the way from inside a cluster finds no API server here: let it use KUBECONFIG")
	}
	return limits
}

// version is what the API server says of itself.
func (s *sandbox) version() string {
	about, err := s.kinds.client.ServerVersion()
	if err != nil {
		return "of an unknown version"
	}
	return about.GitVersion
}

// hasWebhooks tells whether somebody expects the API server to call the controller.
func (s *sandbox) hasWebhooks() bool {
	return slices.ContainsFunc(s.worlds.all(), func(o *unstructured.Unstructured) bool {
		return o.GetKind() == "MutatingWebhookConfiguration" || o.GetKind() == "ValidatingWebhookConfiguration"
	})
}

// request asks the API past the door, as everybody but the controller does.
func (s *sandbox) request(method, path, contentType string, body []byte) (int, []byte, error) {
	q, err := http.NewRequest(method, server.URL+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	q.Header.Set("Content-Type", contentType)
	q.Header.Set("Accept", "application/json")
	response, err := s.server.Client.Do(q)
	if err != nil {
		return 0, nil, fmt.Errorf("the API server: %w", err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	return response.StatusCode, answer, err
}

// nameOf is how people call an object: KIND/NAMESPACE/NAME.
func nameOf(o *unstructured.Unstructured) string {
	parts := []string{o.GetKind()}
	if o.GetNamespace() != "" {
		parts = append(parts, o.GetNamespace())
	}
	return strings.Join(append(parts, o.GetName()), "/")
}
