// Command nightly is a guest that loads orders into PostgreSQL, like examples/python/nightly.
package main

import (
	"bufio"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"net/http"
	"net/smtp"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/windrow-dev/windrow/sdk/guest"
)

func main() { guest.Main() }

const partSize = 40_000 // bytes. The input of each task in a map has at most 64 KiB

// fetch downloads the orders of a day, and divides them into parts of whole lines.
var _ = guest.Handle("fetch", func(ctx *guest.Context, day string) (parts []string, err error) {
	client := http.Client{Transport: &http.Transport{DialContext: ctx.DialContext}}
	r, err := client.Get("http://shop/orders/" + day + ".csv")
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	lines := bufio.NewScanner(r.Body)
	lines.Scan() // the names of the columns
	var part strings.Builder
	for lines.Scan() {
		if part.Len() > partSize {
			parts = append(parts, part.String())
			part.Reset()
		}
		part.WriteString(lines.Text() + "\n")
	}
	return append(parts, part.String()), lines.Err()
}, guest.Connections("shop"), guest.Memory(512<<20))

// load stores a part of the orders. If it runs again, it replaces the same rows.
var _ = guest.Handle("load", func(ctx *guest.Context, part string) (int, error) {
	rows, err := read(part)
	if err != nil {
		return 0, guest.Fatal(err)
	}
	err = connected(ctx, func(db *pgx.Conn) error {
		return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error { return store(ctx, tx, rows) })
	})
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok && strings.HasPrefix(refused.Code, "23") { // a constraint
		return 0, guest.Fatal(err)
	}
	return len(rows), err
}, guest.Connections("warehouse"))

// report mails the number of orders.
var _ = guest.Handle("report", func(ctx *guest.Context, day string) (count int, err error) {
	err = connected(ctx, func(db *pgx.Conn) error {
		return db.QueryRow(ctx, "SELECT count(*) FROM orders WHERE day = $1", day).Scan(&count)
	})
	if err != nil {
		return 0, err
	}
	conn, err := ctx.Dial("mail")
	if err != nil {
		return 0, err
	}
	server, err := smtp.NewClient(conn, "mail")
	if err != nil {
		return 0, err
	}
	defer server.Close()
	if err := errors.Join(server.Mail("shop@example.com"), server.Rcpt("sales@example.com")); err != nil {
		return 0, err
	}
	text, err := server.Data()
	if err != nil {
		return 0, err
	}
	fmt.Fprintf(text, "Subject: Orders of %s\r\n\r\n%d orders\r\n", day, count)
	return count, text.Close()
}, guest.Connections("warehouse", "mail"))

// connected calls a function with a connection to the database.
func connected(ctx *guest.Context, use func(*pgx.Conn) error) error {
	config, err := pgx.ParseConfig("postgres://any:any@warehouse/")
	if err != nil {
		return err
	}
	config.DialFunc, config.LookupFunc = ctx.DialContext, guest.Lookup
	db, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	defer db.Close(ctx)
	return use(db)
}

// read returns the orders of a part, with the total of each.
func read(part string) (rows [][]any, err error) {
	lines, err := csv.NewReader(strings.NewReader(part)).ReadAll()
	if err != nil {
		return nil, err
	}
	for _, line := range lines {
		count, err := strconv.Atoi(line[4])
		if err != nil {
			return nil, err
		}
		cents, err := strconv.Atoi(strings.Replace(line[5], ",", "", 1))
		if err != nil {
			return nil, err
		}
		rows = append(rows, []any{line[0], line[1], count * cents / 100})
	}
	return rows, nil
}

func store(ctx context.Context, tx pgx.Tx, rows [][]any) error {
	if _, err := tx.Exec(ctx, "CREATE TEMPORARY TABLE part (LIKE orders) ON COMMIT DROP"); err != nil {
		return err
	}
	if _, err := tx.CopyFrom(ctx, pgx.Identifier{"part"}, []string{"id", "day", "total"}, pgx.CopyFromRows(rows)); err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, "DELETE FROM orders USING part WHERE orders.id = part.id"); err != nil {
		return err
	}
	_, err := tx.Exec(ctx, "INSERT INTO orders SELECT * FROM part")
	return err
}
