// This program sends three requests at once to the URL in its argument.
package main

import (
	"os"

	"example.dev/operator/work"
)

func main() {
	work.Start(os.Args[1])
	select {}
}
