// Uses a server as Trino's client for Go does: trino-client.go DSN.
package main

import (
	"database/sql"
	"fmt"
	"os"
	"time"

	_ "github.com/trinodb/trino-go-client/trino"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func expect(found any, wanted string) {
	if fmt.Sprint(found) != wanted {
		panic(fmt.Sprintf("found %v instead of %s", found, wanted))
	}
}

func main() {
	db := must(sql.Open("trino", os.Args[1]))
	must(db.Exec("CREATE TABLE golang AS SELECT TIMESTAMP '2025-07-01 12:00' AS time, 'a' AS k, 1 AS v"))

	var local time.Time
	row := db.QueryRow("SELECT time AT TIME ZONE 'Asia/Kolkata' FROM golang WHERE k = ?", "a")
	expect(row.Scan(&local), "<nil>")
	expect(local.Format(time.RFC3339), "2025-07-01T17:30:00+05:30")

	var name, catalog, schema, table, kind string
	var size int64
	var aliased bool
	prepared := sql.Named("X-Trino-Prepared-Statement", "q=SELECT+v+FROM+golang")
	row = db.QueryRow("DESCRIBE OUTPUT q", prepared)
	expect(row.Scan(&name, &catalog, &schema, &table, &kind, &size, &aliased), "<nil>")
	expect([]string{name, table, kind}, "[v golang bigint]")

	expect(must(must(db.Exec("DELETE FROM golang WHERE k = ?", "a")).RowsAffected()), "1")
	must(db.Exec("DROP TABLE golang"))
}
