package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"

	"stopgap.dev/sandbox/internal/run/decode"
)

// printDecoded serves try/config/reader.h. It prints each value of standard input as JSON, or an error
// that calls the input title, and returns the exit code.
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
