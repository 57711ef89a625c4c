package apiserver

import (
	"context"
	"fmt"
	"os/exec"
	"strings"

	"stopgap.dev/sandbox/internal/protocol"
)

// oldestMinor is the first version that serves all APIs that the built-in controllers write to.
const oldestMinor = 21

// unwantedFeatures has the feature gates that are turned off, each from the first version that turns it on.
// An older server would refuse a gate that it does not know.
var unwantedFeatures = []struct {
	gate  string
	minor int
}{
	{"APIServerIdentity", oldestMinor},          // it renews a Lease in the background
	{"UnknownVersionInteroperabilityProxy", 36}, // it depends on the former
	{"WebhookRoundTripLoadBalancing", 37},       // the tunnel would get an address instead of the Service's name
	{"ShardedListAndWatch", 38},                 // the proxy serves watches itself, and would not agree with lists
}

// VersionIn returns the version of the kube-apiserver in the directory assets, such as "1.34.3". It is empty
// if the program prints none. A missing program and an unsupported version are input errors.
func VersionIn(ctx context.Context, assets string) (string, error) {
	program, err := findProgram(assets)
	if err != nil {
		return "", err
	}
	version, _, err := versionOf(ctx, program)
	return version, err
}

// versionOf returns a kube-apiserver's version and its minor number, or zero values if it prints none, as a
// development build does. An unsupported version is an input error.
func versionOf(ctx context.Context, program string) (version string, minor int, err error) {
	command := append(WithLoader(program), "--version")
	output, _ := exec.CommandContext(ctx, command[0], command[1:]...).Output() // the start reports a failure
	if _, err := fmt.Sscanf(string(output), "Kubernetes v1.%d", &minor); err != nil {
		return "", 0, nil
	}
	if minor < oldestMinor {
		return "", 0, protocol.InputErrorf("%s is Kubernetes 1.%d, but the oldest supported version is 1.%d; change or unset KUBEBUILDER_ASSETS", program, minor, oldestMinor)
	}
	return strings.TrimPrefix(strings.Fields(string(output))[1], "v"), minor, nil
}

// IsAtLeast reports whether the server has the behaviour of a minor version. An unknown version is the newest.
func (s *Server) IsAtLeast(minor int) bool { return s.Minor == 0 || s.Minor >= minor }

// featureGates returns the value of that flag.
func (s *Server) featureGates() string {
	var gates []string
	for _, feature := range unwantedFeatures {
		if s.IsAtLeast(feature.minor) {
			gates = append(gates, feature.gate+"=false")
		}
	}
	return strings.Join(gates, ",")
}
