// Command sandbox hosts a Kubernetes control plane and runs one unmodified controller at a time
// against it. It takes a snapshot after each write, and injects faults.
//
// `stopgap try` drives it over standard input and output; see try/sandbox/sandbox.proto. It is written in
// Go because it uses Kubernetes' client libraries.
//
// With this setting, the proxy's TLS handshakes use the random numbers that it provides.
//
//go:debug cryptocustomrand=1
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"syscall"

	"github.com/go-logr/logr"
	"google.golang.org/protobuf/encoding/protojson"
	"k8s.io/klog/v2"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/sandbox"
)

func main() {
	dir := flag.String("directory", "", "directory that all sandboxes share, preferably on tmpfs")
	verbose := flag.Bool("verbose", false, "write the client libraries' log to standard error")
	forward := flag.Bool("forward", false, "only relay connections from the host to a paused sandbox")
	source := flag.String("image", "", "only fetch this image, a config.Image in JSON")
	decoded := flag.String("decode", "", "only print standard input as JSON; errors give it this name")
	flag.Parse()
	if *decoded != "" {
		os.Exit(printDecoded(*decoded))
	}
	if *source != "" {
		os.Exit(fetchImage(*source))
	}
	if *dir == "" || flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr, "usage: sandbox --directory DIR")
		os.Exit(2)
	}
	// The client handles interruptions, and stops the sandbox by closing its input.
	signal.Ignore(syscall.SIGINT, syscall.SIGPIPE)
	if *forward {
		if err := sandbox.Forward(*dir, os.Stdin, protocol.NewWriter(os.Stdout)); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if !isolate.IsChild() {
		os.Exit(isolate.Reexec(*dir))
	}
	go isolate.ExitWithLauncher()
	runtime.GOMAXPROCS(1) // All work is sequential, so further threads would only spin.
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400) // The heap is small, so the default would collect very often.
	}
	if !*verbose {
		klog.SetLogger(logr.Discard())
	}
	out := protocol.NewWriter(os.Stdout)
	if err := sandbox.Serve(context.Background(), *dir, os.Stdin, out); err != nil {
		out.Fail(err)
		os.Exit(1)
	}
}

// fetchImage writes a FetchedImage or a Failure, and returns the exit code.
func fetchImage(text string) int {
	out := protocol.NewWriter(os.Stdout)
	source := &protocol.Image{}
	if err := protojson.Unmarshal([]byte(text), source); err != nil {
		out.Fail(err)
		return 2
	}
	dir, err := os.UserCacheDir()
	if err != nil && source.GetDirectory() == "" {
		out.Fail(fmt.Errorf("there is no directory for the cache of images: %w", err))
		return 1
	}
	fetched, err := image.Cache{Dir: filepath.Join(dir, "stopgap", "images"), Progress: os.Stderr}.Fetch(source)
	if err != nil {
		out.Fail(err)
		return 1
	}
	out.Send(fetched)
	return 0
}
