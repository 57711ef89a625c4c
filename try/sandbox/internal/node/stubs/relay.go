package stubs

import (
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/podnet"
	"stopgap.dev/sandbox/internal/node/postgres"
)

// RelayDependency copies bytes in both directions until server ends, and closes it. Call it in the task of client.
// It records each change before the controller or a Pod gets the response, and ends early if a fault loses that
// or a request.
func (s *Stubs) RelayDependency(client, server *lockstep.Conn) {
	defer server.Close()
	connection := s.dependency.traffic.NewConnection()
	defer connection.Close()
	isClientOpen := true
	hasRequest := func() bool { return isClientOpen && client.Readable() }
	for s.world.Err() == nil && !client.IsReleased() {
		s.world.Wait(lockstep.Immediate, func() bool { return server.Readable() || hasRequest() })
		r := s.runOf(client)
		if !server.Readable() {
			request := client.Take()
			if r != nil {
				if len(request) > 0 && connection.IsOfOtherProtocol(request) {
					command := proxy.Command{Label: podnet.LabelOf(request), To: "the dependency"}
					if r.session.LosesCommand(command, r.config.State.External) {
						return
					}
				}
				request = connection.Intercept(request, func(one postgres.Statement) bool {
					return r.session.FailsStatement(one.Shape, one.IsWrite, r.config.State.External)
				})
			}
			connection.Request(request)
			if r != nil {
				r.beforeRequest()
			}
			if client.IsReleased() { // the controller may have crashed meanwhile
				return
			}
			server.Write(request)
			if isClientOpen = !client.Ended(); !isClientOpen {
				server.CloseWrite()
			}
			if r != nil { // otherwise the requests of two connections would share a crash point
				s.world.SettlePods()
			}
		}
		if response := server.Take(); len(response) > 0 {
			if outcome := connection.Response(response); r != nil {
				r.noteResponse(outcome)
			} else if s.run != nil && client.Owner.Role == lockstep.Pod && !client.Owner.IsClient {
				s.run.noteResponseToPod(client.Owner, outcome)
			}
			if s.run != nil && s.run.session.LosesCommitResponse() {
				return
			}
			client.Write(response)
		}
		if server.Ended() && len(server.Buffered()) == 0 {
			return
		}
	}
}

// futileMax is how often a transaction must leave one state as it is before it no longer causes a dump. Many
// controllers repeat their GRANTs in each reconcile. A dump still precedes the next write and the next jump.
const futileMax = 2

func (r *Run) noteResponse(outcome postgres.Outcome) {
	for _, text := range outcome.Errors {
		r.calls.failed[text] = true
	}
	if !outcome.MayHaveCommitted || !r.stubs.watchesCommits || r.config.Journal.HasChanges() {
		return
	}
	if outcome.Transaction != "" {
		if r.futile[outcome.Transaction]++; r.futile[outcome.Transaction] > futileMax {
			return
		}
	}
	r.recordCommit(outcome)
}

// noteResponseToPod records a Pod's SQL commit. Pods run during a dump, and send many queries, so only a response that
// follows a write to the journal causes one. Poll finds any other change.
func (r *Run) noteResponseToPod(p *lockstep.Process, outcome postgres.Outcome) {
	d := r.stubs.dependency
	isSQL := outcome.Transaction != ""
	if !isSQL || !r.stubs.watchesCommits || d.isDumping || r.config.Journal.HasChanges() {
		return
	}
	if d.journal == nil || d.journal.hasWrites() {
		r.recordChangeBy(r.config.ContainerOf(p), outcome.Command, r.save)
		r.stubs.world.Wake()
	}
}
