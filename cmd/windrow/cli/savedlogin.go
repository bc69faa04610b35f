package cli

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

// SavedLogin is the token of a person who has signed in with windrow auth login.
type SavedLogin struct {
	Token     string    `json:"token"`
	Name      string    `json:"name"`
	ExpiresAt time.Time `json:"expires_at"`
}

// LoginsFile returns the file with the logins, which only this user can read.
func LoginsFile() (string, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("find the configuration folder: %w", err)
	}
	return filepath.Join(dir, "windrow", "logins.json"), nil
}

// ReadLogins returns the logins by the address of the server.
func ReadLogins() (map[string]SavedLogin, error) {
	name, err := LoginsFile()
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return map[string]SavedLogin{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the logins: %w", err)
	}
	logins := map[string]SavedLogin{}
	if err := json.Unmarshal(text, &logins); err != nil {
		return nil, fmt.Errorf("%s is damaged: delete it and run windrow auth login: %w", name, err)
	}
	return logins, nil
}

// ChangeLogins changes the stored logins, and removes those that have expired.
func (a *App) ChangeLogins(change func(map[string]SavedLogin)) error {
	logins, err := ReadLogins()
	if err != nil {
		return err
	}
	maps.DeleteFunc(logins, func(_ string, l SavedLogin) bool { return !l.ExpiresAt.After(a.Now()) })
	change(logins)
	name, err := LoginsFile()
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

// ServerNames returns the addresses of the servers in the client's form. They are the keys of the logins, so that no
// server gets the token of another cluster. With wrong options, there are none, and connect says what is wrong.
func (a *App) ServerNames() []string {
	c, err := windrow.New(windrow.Config{Servers: a.Servers, CAFile: a.ca})
	if err != nil {
		return nil
	}
	return c.Servers()
}

// useLogin uses the stored login if no token is given. Without a readable one, commands run as if nobody had
// logged in: many clusters need no token.
func (a *App) useLogin() {
	if a.Token != "" {
		return
	}
	if _, err := LoginsFile(); err != nil {
		return // services often have no $HOME
	}
	logins, err := ReadLogins()
	if err != nil {
		a.Note("running without a login: " + err.Error())
		return
	}
	for _, server := range a.ServerNames() {
		if l, ok := logins[server]; ok && l.ExpiresAt.After(a.Now()) {
			a.Token, a.LoggedIn = l.Token, true
			return
		}
	}
}
