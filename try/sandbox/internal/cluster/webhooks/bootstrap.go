package webhooks

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/protocol"
)

// firstWait is the shortest time to give a controller that does not serve its webhooks yet.
const firstWait = 100 * time.Millisecond

// UnavailableError is the API server's message about a webhook that it could not call.
type UnavailableError string

func (e UnavailableError) Error() string { return string(e) }

// Request sends one initial object. It returns an UnavailableError if a webhook could not be called.
type Request func() error

// Controller is a run of the controller in which its writes are blocked, unless Bootstrap.Permits them.
type Controller interface {
	// Settle runs the system until it is idle. It returns false if the run is over.
	Settle() bool
	// FireShortTimer advances the clock to a timer that continues the controller's work, if there is one.
	FireShortTimer() bool
	Advance(time.Duration)
	Elapsed() time.Duration
	Replica() *replicas.Replica
	Restart()
	ListensAt(port int64) bool
	// End kills the controller. It returns the error of the whole attempt, given that of the requests.
	End(error) error
}

// Pods describes the controller's Pods; see deployment.Pods.
type Pods interface {
	Mounts(kind, namespace, name string) bool
	InitNote() string
}

// Bootstrap applies the initial objects that need the controller's webhooks.
type Bootstrap struct {
	services *Services
	pods     Pods
	horizon  time.Duration

	mayCertify        bool // whether the controller may install a certificate now
	hasTriedToCertify bool
}

// NewBootstrap returns a Bootstrap that permits no writes outside Admit.
func NewBootstrap(services *Services, pods Pods, horizon time.Duration) *Bootstrap {
	return &Bootstrap{services: services, pods: pods, horizon: horizon}
}

// Permits reports whether a write may proceed: it stores the controller's certificate or makes the API
// server trust it. It is false once the first object is sent, so that no reconcile has an effect.
func (b *Bootstrap) Permits(resource, namespace, name string) bool {
	if !b.InstallsCertificate(resource, namespace, name) {
		return false
	}
	b.hasTriedToCertify = true
	return b.mayCertify
}

// InstallsCertificate reports whether a write of the controller may belong to issuing its certificate.
func (b *Bootstrap) InstallsCertificate(resource, namespace, name string) bool {
	if resource == "secrets" {
		return b.pods.Mounts("Secret", namespace, name) || slices.Contains(b.services.namespaces, namespace)
	}
	return resource == "customresourcedefinitions" || strings.HasSuffix(resource, "webhookconfigurations")
}

// Admit starts the controller and makes the requests. Only if that fails may the controller install a
// certificate, in a second attempt. start must restore the same state each time.
func (b *Bootstrap) Admit(start func() (Controller, error), requests []Request) error {
	b.mayCertify, b.hasTriedToCertify = false, false
	err := b.attempt(start, requests)
	if err == nil || !b.hasTriedToCertify {
		return err
	}
	b.mayCertify = true
	return b.attempt(start, requests)
}

func (b *Bootstrap) attempt(start func() (Controller, error), requests []Request) error {
	c, err := start()
	if err != nil {
		return err
	}
	for _, port := range b.services.ports {
		if err := b.awaitPort(c, port); err != nil {
			return c.End(err)
		}
	}
	for _, request := range requests {
		if err := b.sendWhenServed(c, request); err != nil {
			return c.End(err)
		}
	}
	return c.End(nil)
}

// sendWhenServed makes a request. The first one may wait for the controller to install its certificate.
func (b *Bootstrap) sendWhenServed(c Controller, request Request) error {
	mayWait := b.mayCertify && len(b.services.ports) > 0
	for wait := firstWait; ; wait *= 2 {
		b.mayCertify = false
		err := request()
		if _, isUnavailable := errors.AsType[UnavailableError](err); !isUnavailable {
			return err
		}
		if !mayWait || wait > b.horizon/8 {
			return protocol.InputErrorf("%v", err)
		}
		b.mayCertify = true
		c.Advance(wait)
		if err := b.awaitPort(c, b.services.ports[0]); err != nil {
			return err
		}
	}
}

// awaitPort lets time pass until the controller listens on a port and has no short timers left.
func (b *Bootstrap) awaitPort(c Controller, port int64) error {
	mayRestart := true // some controllers exit after issuing their certificate
	for c.Settle() {
		hasExited := c.Replica().Process.Exited()
		switch {
		case hasExited && mayRestart:
			mayRestart = false
			c.Restart()
		case hasExited:
			return b.notServed(c, port)
		case c.FireShortTimer():
		case c.ListensAt(port):
			return nil
		case c.Elapsed() < replicas.StartupHorizons*b.horizon:
			c.Advance(firstWait + c.Elapsed()/4)
		default:
			return b.notServed(c, port)
		}
	}
	return b.notServed(c, port)
}

func (b *Bootstrap) notServed(c Controller, port int64) error {
	replica := c.Replica()
	reason := fmt.Sprintf("it still does not listen there after %v", c.Elapsed().Round(time.Minute))
	if replica.Process.Exited() {
		reason = fmt.Sprintf("it exited with code %d", replica.Process.ExitCode())
		if note := b.pods.InitNote(); note != "" {
			reason += "; " + note
		}
	}
	lines := append([]string{reason}, replica.Output.Summary(10)...)
	return protocol.InputErrorf("the controller serves no webhook at port %d, the targetPort of its Service: %s",
		port, strings.Join(lines, "\n  "))
}
