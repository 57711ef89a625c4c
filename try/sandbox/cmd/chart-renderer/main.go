// Command chart-renderer prints a Helm chart for try/config/bundle.cc. Warnings and errors
// go to standard error.
//
// With this setting, keys are generated from the random numbers that the program provides.
//
//go:debug cryptocustomrand=1
package main

import (
	"flag"
	"fmt"
	"log/slog"
	"os"
	"time"

	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/run/chart"
)

func main() {
	o := chart.Options{Warnings: os.Stderr}
	repeated := func(name, usage string, list *[]string) {
		flag.Func(name, usage, func(value string) error { *list = append(*list, value); return nil })
	}
	flag.StringVar(&o.Path, "chart", "", "the chart's directory or archive")
	flag.StringVar(&o.Release, "release", "", "the name of the release")
	flag.StringVar(&o.Namespace, "namespace", "", "the namespace of the release")
	flag.StringVar(&o.Kubernetes, "kubernetes", "", "the server's version, such as 1.34")
	flag.StringVar(&o.ClaimedVersion, "kube-version", "", "the version that the chart sees")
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
		os.Exit(1)
	}
}
