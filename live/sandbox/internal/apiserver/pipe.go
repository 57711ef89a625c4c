package apiserver

import (
	"context"
	"net"
)

// pipeListener accepts in-process connections without a port.
type pipeListener chan net.Conn

func (i pipeListener) Accept() (net.Conn, error) { return <-i, nil }
func (i pipeListener) Close() error              { return nil }
func (i pipeListener) Addr() net.Addr            { return &net.UnixAddr{Name: "inside", Net: "pipe"} }

func (i pipeListener) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case i <- theirs:
		return ours, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
