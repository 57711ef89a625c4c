// Sandbox holds one Kubernetes control plane and runs one controller at a time before it, as it is built for production. It
// keeps the world after each write, puts any world back, and does to the controller what goes wrong in clusters.
//
// It speaks JSON, a value a line, with the program that searches: see protocol.go. It is written in Go because Kubernetes'
// registry is a Go library (see the package server); all that can be done elsewhere is.
//
// Read run.go for what happens in a run, worlds.go for what a stop leaves, and quiet.go for when a controller is idle.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
)

func main() {
	folder := flag.String("folder", "", "where worlds are kept, shared by all sandboxes of a run; best in memory")
	verbose := flag.Bool("verbose", false, "say on standard error what the API server says")
	flag.Parse()
	if *folder == "" || flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr, "usage: sandbox --folder DIR")
		os.Exit(2)
	}
	signal.Ignore(syscall.SIGINT, syscall.SIGPIPE) // who interrupts the search closes our input, after it has asked for what is known
	if !isEnclosed() {
		os.Exit(enclose(*folder))
	}
	go endWithLauncher()
	if !*verbose {
		klog.SetLogger(logr.Discard())
	}
	out := &answers{to: os.Stdout}
	s := &sandbox{folder: *folder, private: os.Getenv(privateVariable), answers: out}
	if err := s.serve(context.Background(), readRequests(os.Stdin, out)); err != nil {
		out.fail(err)
		os.Exit(1)
	}
}
