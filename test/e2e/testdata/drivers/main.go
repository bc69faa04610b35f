// Command drivers is a guest that uses the usual drivers for databases.
package main

import (
	"context"
	"database/sql"
	"io"
	"net"
	"net/http"
	"sync"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"github.com/windrow-dev/windrow/sdk/guest"
)

func main() { guest.Main() }

var connections = guest.Connections("postgres", "mysql", "redis", "site")

// postgres sums up numbers in a table of its own, in two connections at once.
var _ = guest.Handle("postgres", func(ctx *guest.Context, numbers []int) ([]int, error) {
	config, err := pgx.ParseConfig("postgres://any:any@postgres/?sslmode=prefer")
	if err != nil {
		return nil, err
	}
	config.DialFunc, config.LookupFunc = ctx.DialContext, guest.Lookup
	sums, faults := make([]int, 2), make([]error, 2)
	var work sync.WaitGroup
	for i := range sums {
		work.Go(func() { sums[i], faults[i] = sum(ctx, config, numbers) })
	}
	work.Wait()
	for _, err := range faults {
		if err != nil {
			return nil, err
		}
	}
	return sums, nil
}, connections)

func sum(ctx context.Context, config *pgx.ConnConfig, numbers []int) (total int, err error) {
	db, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return 0, err
	}
	defer db.Close(ctx)
	if _, err := db.Exec(ctx, "create temporary table numbers (n int)"); err != nil {
		return 0, err
	}
	rows := make([][]any, len(numbers))
	for i, n := range numbers {
		rows[i] = []any{n}
	}
	if _, err := db.CopyFrom(ctx, pgx.Identifier{"numbers"}, []string{"n"}, pgx.CopyFromRows(rows)); err != nil {
		return 0, err
	}
	err = db.QueryRow(ctx, "select sum(n) from numbers where n > $1", 0).Scan(&total)
	return total, err
}

// mysql adds two numbers.
var _ = guest.Handle("mysql", func(ctx *guest.Context, numbers []int) (total int, err error) {
	mysql.RegisterDialContext("windrow", func(dial context.Context, addr string) (net.Conn, error) {
		return ctx.DialContext(dial, "tcp", addr)
	})
	db, err := sql.Open("mysql", "any:any@windrow(mysql)/")
	if err != nil {
		return 0, err
	}
	defer db.Close()
	err = db.QueryRowContext(ctx, "select ? + ?", numbers[0], numbers[1]).Scan(&total)
	return total, err
}, connections)

// redis counts the calls.
var _ = guest.Handle("redis", func(ctx *guest.Context, key string) (int64, error) {
	db := redis.NewClient(&redis.Options{Addr: "redis", Dialer: ctx.DialContext})
	defer db.Close()
	return db.Incr(ctx, key).Result()
}, connections)

// web reads a page through a connection of the type http.
var _ = guest.Handle("web", func(ctx *guest.Context, path string) (string, error) {
	client := http.Client{Transport: &http.Transport{DialContext: ctx.DialContext}}
	r, err := client.Get("http://site/" + path)
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	return string(b), err
}, connections)
