// Package recipes holds the dependencies that Stopgap ships. A recipe is a directory of scripts for the keys
// dependency and dependency-dump, so a user can copy it for another server.
//
// See docs/try/applications.md.
package recipes

import (
	"embed"
	"fmt"
	"path/filepath"
	"strings"

	"stopgap.dev/sandbox/internal/protocol"
)

// Files has a directory for each recipe.
//
//go:embed postgres
var Files embed.FS

// Postgres returns the values of dependency and dependency-dump. dir must have a copy of Files.
func Postgres(p *protocol.Postgres, dir string) (serve, dump string) {
	arguments := append([]string{fmt.Sprint(p.GetPort()), p.GetUser(), p.GetPassword(), p.GetSetup()}, p.GetDatabases()...)
	return commandOf(filepath.Join(dir, "postgres/serve.sh"), arguments...), commandOf(filepath.Join(dir, "postgres/dump.sh"))
}

func commandOf(script string, arguments ...string) string {
	command := "exec sh"
	for _, word := range append([]string{script}, arguments...) {
		command += " '" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	return command
}
