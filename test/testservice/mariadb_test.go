package testservice

import (
	"context"
	"database/sql"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/redis/go-redis/v9"
)

func TestMariaDB(t *testing.T) {
	s := MariaDB(t)
	for password, fine := range map[string]bool{s.Password: true, "wrong": false} {
		connector, err := mysql.NewConnector(&mysql.Config{
			Net: "tcp", Addr: s.Addr(), User: s.Login, Passwd: password, DBName: s.Database, AllowNativePasswords: true, Logger: &mysql.NopLogger{},
		})
		if err != nil {
			t.Fatal(err)
		}
		db := sql.OpenDB(connector)
		if err := db.PingContext(t.Context()); (err == nil) != fine {
			t.Errorf("%s: %v\n%s", password, err, s.Log())
		}
		_ = db.Close()
	}
}

func TestRedis(t *testing.T) {
	s := Redis(t)
	for password, fine := range map[string]bool{s.Password: true, "wrong": false} {
		c := redis.NewClient(&redis.Options{Addr: s.Addr(), Username: s.Login, Password: password, MaxRetries: -1})
		if err := c.Ping(context.Background()).Err(); (err == nil) != fine {
			t.Errorf("%s: %v\n%s", password, err, s.Log())
		}
		_ = c.Close()
	}
}
