package apiserver

import (
	"context"
	"fmt"
	"os/exec"

	"stopgap.dev/sandbox/internal/protocol"
)

// oldestMinor is the first version that serves all APIs that the built-in controllers write to.
const oldestMinor = 21

// minorOf returns a kube-apiserver's minor version, or 0 if it prints none, as a development build
// does. An unsupported version is an input error.
func minorOf(ctx context.Context, program string) (minor int, err error) {
	command := append(WithLoader(program), "--version")
	output, _ := exec.CommandContext(ctx, command[0], command[1:]...).Output() // the start reports a failure
	if _, err := fmt.Sscanf(string(output), "Kubernetes v1.%d", &minor); err == nil && minor < oldestMinor {
		return 0, protocol.InputErrorf("%s is Kubernetes 1.%d, but the oldest supported version is 1.%d; change or unset KUBEBUILDER_ASSETS", program, minor, oldestMinor)
	}
	return minor, nil
}
