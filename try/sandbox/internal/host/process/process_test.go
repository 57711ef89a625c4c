package process

import (
	"os/exec"
	"testing"
	"time"
)

func TestExitCodeOfAReapedChild(t *testing.T) {
	child := exec.Command("sleep", "100")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	for len(Threads(child.Process.Pid)) > 0 {
		KillDescendants()
		time.Sleep(time.Millisecond)
	}
	if child.Wait(); ExitCode(child.ProcessState) != 137 {
		t.Errorf("got exit code %d, want 137", ExitCode(child.ProcessState))
	}
}
