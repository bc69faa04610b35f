package testservice

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestPostgres(t *testing.T) {
	s := Postgres(t)
	address := fmt.Sprintf("host=%s port=%d user=%s password=%s dbname=%s ", s.Host, s.Port, s.Login, s.Password, s.Database)
	c, err := pgconn.Connect(t.Context(), address+"sslmode=verify-full sslrootcert="+s.CAFile)
	if err != nil {
		t.Fatalf("%v\n%s", err, s.Log())
	}
	_ = c.Close(t.Context())
	for _, wrong := range []string{"sslmode=disable", "sslmode=require password=wrong"} {
		if c, err := pgconn.Connect(t.Context(), address+wrong); err == nil {
			_ = c.Close(t.Context())
			t.Errorf("%s: accepted", wrong)
		}
	}
}
