package main

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"html"
	"net"
	"net/http"
	"os/exec"
	"runtime"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// loginTime is the time for a person to sign in.
const loginTime = 15 * time.Minute

// loginResult is the end of a sign-in in the browser.
type loginResult struct {
	token *wire.Token
	err   error
}

// signInWithBrowser opens a page of the server, and waits until the browser brings a code.
func (a *app) signInWithBrowser(ctx context.Context, c *windrow.Client, token string) (*wire.Token, error) {
	ctx, cancel := context.WithTimeout(ctx, loginTime)
	defer cancel()
	var listen net.ListenConfig
	ln, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the browser: %w", err)
	}
	state, userCode, ended := rand.Text(), windrow.NewUserCode(), make(chan loginResult, 1)
	srv := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if subtle.ConstantTimeCompare([]byte(query.Get("state")), []byte(state)) != 1 {
			http.NotFound(w, r) // another page, or the icon of this one
			return
		}
		s, err := c.Auth.CompleteSignIn(ctx, wire.SignInCode{Token: token, Code: query.Get("code"), UserCode: userCode})
		if err == nil && s.Token == nil {
			err = errors.New("the server sent no token")
		}
		if err != nil {
			sendLoginPage(w, "Sign-in failed", err.Error())
			ended <- loginResult{err: err}
			return
		}
		sendLoginPage(w, "You are signed in", "You can close this page and return to the terminal.")
		ended <- loginResult{token: s.Token}
	})}
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = srv.Serve(ln) // ends at the shutdown
	}()
	defer func() {
		last, stop := context.WithTimeout(context.WithoutCancel(ctx), time.Second) // the browser gets its page
		defer stop()
		_ = srv.Shutdown(last)
		<-served
	}()
	port := ln.Addr().(*net.TCPAddr).Port //nolint:forcetypeassert // of a TCP listener
	page := c.Auth.SignInURL(token, port, state)
	fmt.Fprintf(a.errs, "Sign in on this page, "+
		"which should open in your browser:\n  %s\nThen enter the code %s there.\nThis machine has no browser? Use windrow auth login --device.\n", page, userCode)
	openBrowser(ctx, page)
	select {
	case r := <-ended:
		return r.token, r.err
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the browser: %w", ctx.Err())
	}
}

// openBrowser opens a page. The user can also open it by hand, so errors do not matter.
func openBrowser(ctx context.Context, page string) {
	program := map[string][]string{"darwin": {"open"}, "windows": {"rundll32", "url.dll,FileProtocolHandler"}}[runtime.GOOS]
	if program == nil {
		program = []string{"xdg-open"}
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), program[0], append(program[1:], page)...)
	if cmd.Start() == nil {
		go func() { _ = cmd.Wait() }()
	}
}

func sendLoginPage(w http.ResponseWriter, title, text string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'")
	w.Header().Set("Connection", "close")
	fmt.Fprintf(w, `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="color-scheme" content="light dark"><title>%[1]s - Windrow</title>
<style>body{font:16px/1.5 system-ui,sans-serif;max-width:32rem;margin:14vh auto 0;padding:0 1rem}</style>
<h1>%[1]s</h1><p>%[2]s</p></html>`, html.EscapeString(title), html.EscapeString(text))
}
