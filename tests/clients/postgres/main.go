// Runs SQL statements through a Go driver of PostgreSQL, each on a connection of its own.
//
//	sql pq|pgx URL STATEMENT...
//
// Both drivers send a connection's startup parameters in a random order.
package main

import (
	"database/sql"
	"log"
	"os"

	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/lib/pq"
)

func main() {
	sql.Register("pq", pq.Driver{})
	db, err := sql.Open(os.Args[1], os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	db.SetMaxIdleConns(0)
	for _, statement := range os.Args[3:] {
		if _, err := db.Exec(statement); err != nil {
			log.Fatal(err)
		}
	}
}
