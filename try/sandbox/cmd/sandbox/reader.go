package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"stopgap.dev/sandbox/internal/run/decode"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// These serve try/config/reader.h. Each prints lines or an error to standard output, and returns the exit code.

// printDecoded prints each value of standard input as JSON. Errors call the input title.
func printDecoded(title string) int {
	values, problem := decode.Values(decode.Stream(os.Stdin))
	if problem != nil {
		fmt.Println(problem.In(title))
		return 1
	}
	for _, value := range values {
		var line bytes.Buffer
		if err := json.Compact(&line, value); err != nil {
			fmt.Println(err)
			return 1
		}
		fmt.Println(&line)
	}
	return 0
}

func printAPIVersions(version string, crds []string) int {
	names, err := manifest.APIVersions(version, crds)
	if err != nil {
		fmt.Println(err)
		return 1
	}
	fmt.Println(strings.Join(names, "\n"))
	return 0
}
