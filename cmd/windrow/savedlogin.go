package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/windrow-dev/windrow/internal/secretfile"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// savedLogin is the token of a person who has signed in with windrow auth login.
type savedLogin struct {
	Token     string    `json:"token"`
	Name      string    `json:"name"`
	ExpiresAt time.Time `json:"expires_at"`
}

// loginsFile returns the file with the logins, which only this user can read.
func loginsFile() (string, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("find the configuration folder: %w", err)
	}
	return filepath.Join(dir, "windrow", "logins.json"), nil
}

// readLogins returns the logins by the address of the server.
func readLogins() (map[string]savedLogin, error) {
	name, err := loginsFile()
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return map[string]savedLogin{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the logins: %w", err)
	}
	logins := map[string]savedLogin{}
	if err := json.Unmarshal(text, &logins); err != nil {
		return nil, fmt.Errorf("%s is damaged: delete it and run windrow auth login: %w", name, err)
	}
	return logins, nil
}

// changeLogins changes the stored logins, and removes those that have expired.
func (a *app) changeLogins(change func(map[string]savedLogin)) error {
	logins, err := readLogins()
	if err != nil {
		return err
	}
	maps.DeleteFunc(logins, func(_ string, l savedLogin) bool { return !l.ExpiresAt.After(a.now()) })
	change(logins)
	name, err := loginsFile()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return fmt.Errorf("store the login: %w", err)
	}
	text, err := json.MarshalIndent(logins, "", "  ")
	if err != nil {
		return err
	}
	if err := secretfile.Replace(name, string(text)+"\n"); err != nil {
		return fmt.Errorf("store the login: %w", err)
	}
	return nil
}

// serverNames returns the addresses of the servers in the client's form. They are the keys of the logins, so that no
// server gets the token of another cluster. With wrong options, there are none, and connect says what is wrong.
func (a *app) serverNames() []string {
	c, err := windrow.New(windrow.Config{Servers: a.servers, CAFile: a.ca})
	if err != nil {
		return nil
	}
	return c.Servers()
}

// useLogin uses the stored login if no token is given. Without a readable one, commands run as if nobody had
// logged in: many clusters need no token.
func (a *app) useLogin() {
	if a.token != "" {
		return
	}
	if _, err := loginsFile(); err != nil {
		return // services often have no $HOME
	}
	logins, err := readLogins()
	if err != nil {
		a.note("running without a login: " + err.Error())
		return
	}
	for _, server := range a.serverNames() {
		if l, ok := logins[server]; ok && l.ExpiresAt.After(a.now()) {
			a.token, a.loggedIn = l.Token, true
			return
		}
	}
}
