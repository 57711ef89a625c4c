// Command chart-renderer prints a Helm chart for try/config/bundle.cc. Warnings and errors
// go to standard error. If the chart does not accept the server's version, the exit code is 3, and the
// output is a value of the key `kubernetes` that it accepts, or empty.
//
// With this setting, keys are generated from the random numbers that the program provides.
//
//go:debug cryptocustomrand=1
package main

import (
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"time"

	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/run/chart"
)

func main() {
	o := chart.Options{Assets: os.Getenv("KUBEBUILDER_ASSETS"), Warnings: os.Stderr}
	repeated := func(name, usage string, list *[]string) {
		flag.Func(name, usage, func(value string) error { *list = append(*list, value); return nil })
	}
	flag.StringVar(&o.Path, "chart", "", "the chart's directory or archive")
	flag.StringVar(&o.Release, "release", "", "the name of the release")
	flag.StringVar(&o.Namespace, "namespace", "", "the namespace of the release")
	flag.StringVar(&o.Kubernetes, "kubernetes", "", "the server's version, such as 1.34, unless KUBEBUILDER_ASSETS is set")
	flag.BoolVar(&o.HasRealClock, "real-time", false, "generate certificates that are always valid")
	flag.Func("date", "the day on which the virtual clock starts", func(text string) error {
		day, err := time.Parse(time.DateOnly, text)
		o.Now = convergence.StartTime(day)
		return err
	})
	repeated("values", "a file of values", &o.Values)
	repeated("set", "KEY=VALUE", &o.Set)
	repeated("crds", "a file or directory of CRDs that the cluster has", &o.CRDs)
	flag.Usage = func() {} // an error of a flag goes into a message for the user
	flag.Parse()
	slog.SetDefault(slog.New(slog.DiscardHandler))
	bundle, err := chart.Render(o)
	if err == nil {
		_, err = os.Stdout.Write(bundle)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		if refusal, ok := errors.AsType[*chart.VersionError](err); ok {
			fmt.Print(refusal.Alternative)
			os.Exit(3)
		}
		os.Exit(1)
	}
}
