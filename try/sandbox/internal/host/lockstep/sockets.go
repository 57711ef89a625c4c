package lockstep

import (
	"cmp"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/isolate"
)

// Sockets are read only between turns, and in a fixed order. They are IPv4.

// Listener is a TCP or UDP port of the sandbox.
type Listener struct {
	Address netip.AddrPort
	Network *isolate.Network

	world   *World
	fd      int
	serve   func(*Conn)         // for TCP
	respond func([]byte) []byte // for UDP
	isDeaf  bool
}

// Listen serves each connection to address with a task, which closes it when serve returns. Port 0
// selects a free one.
func (w *World) Listen(network *isolate.Network, address netip.AddrPort, serve func(*Conn)) (*Listener, error) {
	return w.listen(&Listener{Address: address, Network: network, serve: serve}, unix.SOCK_STREAM)
}

// ListenUDP responds to each datagram to address at once.
func (w *World) ListenUDP(network *isolate.Network, address netip.AddrPort, respond func([]byte) []byte) (*Listener, error) {
	return w.listen(&Listener{Address: address, Network: network, respond: respond}, unix.SOCK_DGRAM)
}

func (w *World) listen(l *Listener, kind int) (_ *Listener, err error) {
	if l.fd, err = newSocket(l.Network, kind); err != nil {
		return nil, err
	}
	unix.SetsockoptInt(l.fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	err = unix.Bind(l.fd, sockaddrOf(l.Address))
	if err == nil && kind == unix.SOCK_STREAM {
		err = unix.Listen(l.fd, 4096)
	}
	if err != nil {
		unix.Close(l.fd)
		return nil, &os.PathError{Op: "listen at", Path: l.Address.String(), Err: err}
	}
	unix.SetNonblock(l.fd, true)
	l.world = w
	l.Address = localAddress(l.fd)
	w.listeners = append(w.listeners, l)
	slices.SortStableFunc(w.listeners, func(a, b *Listener) int { return a.Address.Compare(b.Address) })
	return l, nil
}

// Close closes the port and its connections.
func (l *Listener) Close() {
	l.StopAccepting()
	for _, c := range slices.Clone(l.world.conns) {
		if c.Listener == l {
			c.Close()
		}
	}
}

// SetDeaf makes the port and its connections drop all packets, or undoes that.
func (l *Listener) SetDeaf(isDeaf bool) (err error) {
	if l.isDeaf == isDeaf {
		return nil
	}
	l.isDeaf = isDeaf
	dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	set := func(fd int) error {
		if isDeaf {
			return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
		}
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_DETACH_FILTER, 0)
	}
	for _, c := range l.world.conns {
		if c.Listener == l {
			err = cmp.Or(err, set(c.fd))
		}
	}
	return cmp.Or(err, set(l.fd))
}

// StopAccepting closes only the port.
func (l *Listener) StopAccepting() {
	unix.Close(l.fd)
	l.world.listeners = slices.DeleteFunc(l.world.listeners, func(other *Listener) bool { return other == l })
}

func newSocket(network *isolate.Network, kind int) (fd int, err error) {
	err = network.Do(func() (err error) {
		fd, err = unix.Socket(unix.AF_INET, kind|unix.SOCK_CLOEXEC, 0)
		return err
	})
	unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	return fd, err
}

func sockaddrOf(address netip.AddrPort) unix.Sockaddr {
	return &unix.SockaddrInet4{Addr: address.Addr().As4(), Port: int(address.Port())}
}

func addressOf(address unix.Sockaddr) netip.AddrPort {
	if a, ok := address.(*unix.SockaddrInet4); ok {
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port))
	}
	return netip.AddrPort{}
}

func localAddress(fd int) netip.AddrPort {
	address, _ := unix.Getsockname(fd)
	return addressOf(address)
}

// Loopback returns the address of a port at 127.0.0.1.
func Loopback(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)
}

// Conn is a net.Conn without deadlines. Write never blocks, and Read suspends the calling task.
type Conn struct {
	Owner    *Process  // the program that connected; nil for the result of Dial
	Listener *Listener // likewise
	// ReadTimeout, if positive, makes Read use World.Await with this limit, and fail after it.
	ReadTimeout time.Duration

	world         *World
	fd            int // -1 after Close
	local, remote netip.AddrPort
	in, out       []byte
	isEnded       bool   // no more input will arrive
	afterOutput   func() // set by Close and CloseWrite, and called once out is sent
}

// Dial connects to a program's port. If from is valid, it is the source address.
func (w *World) Dial(network *isolate.Network, from netip.Addr, to netip.AddrPort) (*Conn, error) {
	return w.DialFrom(network, netip.AddrPortFrom(from, 0), to)
}

// DialFrom is like Dial, and also chooses the source port unless that is 0. The error wraps EADDRINUSE if
// the port is not free.
func (w *World) DialFrom(network *isolate.Network, from, to netip.AddrPort) (*Conn, error) {
	fd, err := newSocket(network, unix.SOCK_STREAM)
	if err != nil {
		return nil, err
	}
	if from.IsValid() {
		if err := unix.Bind(fd, sockaddrOf(from)); err == unix.EADDRINUSE {
			unix.Close(fd)
			return nil, &net.OpError{Op: "bind", Net: "tcp", Addr: net.TCPAddrFromAddrPort(from), Err: err}
		}
	}
	unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_SNDTIMEO, &unix.Timeval{Sec: 1}) // a full backlog stays full
	_, err = uninterrupted(func() (int, error) { return 0, unix.Connect(fd, sockaddrOf(to)) })
	if err != nil && err != unix.EISCONN { // an interrupted attempt may have succeeded
		if !slices.Contains(w.FailedDials, to) {
			w.FailedDials = append(w.FailedDials, to)
		}
		unix.Close(fd)
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: net.TCPAddrFromAddrPort(to), Err: err}
	}
	unix.SetNonblock(fd, true)
	c := &Conn{world: w, fd: fd, local: localAddress(fd), remote: to}
	w.conns = append(w.conns, c)
	w.wakeAll()
	return c, nil
}

// IsFromStub reports whether a program other than a Controller has made the connection.
func (c *Conn) IsFromStub() bool { return c.Owner != nil && c.Owner.Role != Controller }

// Buffered returns the input that Read has not returned yet.
func (c *Conn) Buffered() []byte { return c.in }

// Take removes and returns that input.
func (c *Conn) Take() []byte {
	taken := c.in
	c.in = nil
	return taken
}

// Ended reports whether the peer or the sandbox has closed the connection.
func (c *Conn) Ended() bool { return c.isEnded }

// Readable reports whether Read would return at once.
func (c *Conn) Readable() bool { return len(c.in) > 0 || c.isEnded }

func (c *Conn) Read(b []byte) (int, error) {
	switch {
	case c.Readable():
	case c.ReadTimeout <= 0:
		c.world.Wait(Immediate, c.Readable)
	case !c.world.Await(c.ReadTimeout, c.Readable):
		return 0, cmp.Or(c.world.Err(), os.ErrDeadlineExceeded)
	}
	if len(c.in) == 0 {
		return 0, io.EOF
	}
	n := copy(b, c.in)
	c.in = c.in[n:]
	return n, nil
}

func (c *Conn) Write(b []byte) (int, error) {
	if !c.isWritable() {
		return 0, net.ErrClosed
	}
	c.out = append(c.out, b...)
	c.flush()
	return len(b), nil
}

func (c *Conn) flush() {
	if len(c.out) > 0 {
		n, err := unix.SendmsgN(c.fd, c.out, nil, nil, unix.MSG_NOSIGNAL)
		if err == unix.EAGAIN {
			return
		}
		if err != nil { // the peer is gone
			n = len(c.out)
		}
		c.out = c.out[n:]
	}
	c.world.wakeAll()
	if len(c.out) == 0 && c.afterOutput != nil {
		c.afterOutput()
	}
}

// CloseWrite ends the output after the bytes written so far.
func (c *Conn) CloseWrite() {
	if c.isWritable() {
		c.afterOutput = func() { unix.Shutdown(c.fd, unix.SHUT_WR) }
		c.flush()
	}
}

// Close ends the input at once, and the output after the bytes written so far.
func (c *Conn) Close() error {
	if c.IsReleased() {
		return nil
	}
	c.in = nil
	c.isEnded = true
	c.afterOutput = c.release
	if c.world.Err() != nil {
		c.out = nil
	}
	c.flush()
	return nil
}

func (c *Conn) release() {
	unix.Close(c.fd)
	c.fd = -1
	c.world.conns = slices.DeleteFunc(c.world.conns, func(other *Conn) bool { return other == c })
}

// IsReleased reports whether the sandbox has closed the connection, and sent all its output.
func (c *Conn) IsReleased() bool { return c.fd < 0 }

func (c *Conn) isWritable() bool { return !c.IsReleased() && c.afterOutput == nil }

// These complete net.Conn.

func (c *Conn) LocalAddr() net.Addr              { return net.TCPAddrFromAddrPort(c.local) }
func (c *Conn) RemoteAddr() net.Addr             { return net.TCPAddrFromAddrPort(c.remote) }
func (c *Conn) SetDeadline(time.Time) error      { return nil }
func (c *Conn) SetReadDeadline(time.Time) error  { return nil }
func (c *Conn) SetWriteDeadline(time.Time) error { return nil }

// poll waits up to d for any socket or pipe, and returns those that are ready.
func (w *World) poll(d time.Duration) map[int]bool {
	var all []unix.PollFd
	add := func(fd int, events int16) { all = append(all, unix.PollFd{Fd: int32(fd), Events: events}) }
	for _, l := range w.listeners {
		add(l.fd, unix.POLLIN)
	}
	for _, c := range w.conns {
		if !c.isEnded {
			add(c.fd, unix.POLLIN)
		}
		if len(c.out) > 0 {
			add(c.fd, unix.POLLOUT)
		}
	}
	for _, p := range w.processes {
		for _, one := range p.outputs {
			add(one.fd, unix.POLLIN)
		}
	}
	timeout := unix.NsecToTimespec(int64(d))
	uninterrupted(func() (int, error) { return unix.Ppoll(all, &timeout, nil) })
	ready := map[int]bool{}
	for _, one := range all {
		if one.Revents != 0 {
			ready[int(one.Fd)] = true
		}
	}
	return ready
}

// collect takes the connections and the output that have arrived during a turn of p.
func (w *World) collect(p *Process) {
	ready := w.poll(0)
	if len(ready) == 0 {
		return
	}
	for _, c := range slices.Clone(w.conns) {
		if !ready[c.fd] {
			continue
		}
		if !c.isEnded {
			c.receive()
		}
		if len(c.out) > 0 {
			c.flush()
		}
	}
	for _, one := range w.processes {
		one.outputs = slices.DeleteFunc(one.outputs, func(o *pipe) bool {
			isEnded := ready[o.fd] && w.drain(o.fd, func(b []byte) { o.to.Write(b) })
			if isEnded {
				unix.Close(o.fd)
			}
			return isEnded
		})
	}
	for _, l := range w.listeners {
		for ready[l.fd] && l.accept(p) {
		}
	}
}

func (c *Conn) receive() {
	// The tracer turns Nagle's algorithm off, but kube-rs turns it on again. The peer then holds small
	// writes until earlier ones are acknowledged, which the kernel would delay by a real time.
	unix.SetsockoptInt(c.fd, unix.IPPROTO_TCP, unix.TCP_QUICKACK, 1)
	c.isEnded = c.world.drain(c.fd, func(b []byte) { c.in = append(c.in, b...) })
}

// drain reads what is available, and reports whether the input has ended.
func (w *World) drain(fd int, take func([]byte)) (isEnded bool) {
	for {
		n, err := rawRead(fd, w.buffer)
		if n <= 0 {
			return err != unix.EAGAIN
		}
		take(w.buffer[:n])
		if n >= os.Getpagesize() { // the writer may have been blocked
			w.wakeAll()
		}
	}
}

// accept takes one connection or datagram, and reports whether there was one.
func (l *Listener) accept(owner *Process) bool {
	w := l.world
	if l.respond != nil {
		n, from, err := unix.Recvfrom(l.fd, w.buffer, 0)
		if err == nil {
			unix.Sendto(l.fd, l.respond(w.buffer[:n]), 0, from)
			w.wakeAll()
		}
		return err == nil
	}
	fd, from, err := unix.Accept4(l.fd, unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
	if err != nil {
		return err == unix.ECONNABORTED
	}
	c := &Conn{Owner: owner, Listener: l, world: w, fd: fd, local: localAddress(fd), remote: addressOf(from)}
	if m, ok := w.machine.(*freeRunning); ok {
		if i := slices.IndexFunc(w.processes, func(p *Process) bool { return m.owns(p, c) }); i >= 0 {
			c.Owner = w.processes[i]
		}
	}
	w.conns = append(w.conns, c)
	c.receive()
	w.Go(c.Owner, func() {
		defer c.Close()
		l.serve(c)
	})
	return true
}
