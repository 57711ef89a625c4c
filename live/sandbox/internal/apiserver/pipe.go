package server

import (
	"context"
	"net"
)

// inside is a listener that can be reached from this process alone, without a port.
type inside chan net.Conn

func (i inside) Accept() (net.Conn, error) { return <-i, nil }
func (i inside) Close() error              { return nil }
func (i inside) Addr() net.Addr            { return &net.UnixAddr{Name: "inside", Net: "pipe"} }

func (i inside) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case i <- theirs:
		return ours, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
