package lockstep

import (
	"encoding/binary"
	"net/netip"
	"slices"
)

// RelayHooks lets the caller of Relay observe a connection, and inject faults.
type RelayHooks struct {
	// AtBoundary is called between a response and the client's next request.
	AtBoundary func()
	// Loses receives each request. If it returns true, the connection ends instead.
	Loses func(request []byte) bool
}

// Relay copies bytes in both directions until server ends, and closes it. Call it in the task of
// client. hooks may be nil.
func (w *World) Relay(client, server *Conn, hooks *RelayHooks) {
	defer server.Close()
	hasResponded, isClientOpen := false, true
	hasRequest := func() bool { return isClientOpen && client.Readable() }
	endResponse := func() {
		if hasResponded && hooks != nil {
			hooks.AtBoundary()
		}
		hasResponded = false
	}
	for {
		w.Wait(Immediate, func() bool { return server.Readable() || hasRequest() })
		if len(server.in) > 0 {
			client.Write(server.in)
			server.in = nil
			hasResponded = true
		}
		if hasRequest() {
			endResponse()
			if client.IsReleased() { // it has crashed at this boundary, so the server must not see the request
				return
			}
			if hooks != nil && len(client.in) > 0 && hooks.Loses(client.in) {
				return
			}
			server.Write(client.in)
			client.in = nil
			if client.isEnded {
				isClientOpen = false
				server.CloseWrite()
			}
		}
		isServerDone := server.isEnded && len(server.in) == 0
		if isServerDone || client.IsReleased() {
			endResponse()
			return
		}
	}
}

// LoseInput ends the connection that a program has made from an address. Its other end, which is the sandbox's
// or a program's, never gets the bytes that it has not read yet. It needs virtual time.
func (w *World) LoseInput(from netip.AddrPort) {
	if i := slices.IndexFunc(w.conns, func(c *Conn) bool { return c.remote == from }); i >= 0 {
		w.conns[i].Close()
		return
	}
	address := from.Addr().As4()
	w.page.lostSender.Store(uint64(binary.BigEndian.Uint32(address[:]))<<16 | uint64(from.Port()))
}
