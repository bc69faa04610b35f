package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
)

// app is one invocation of the program: its streams, the global flags, and the
// client, which is created on first use.
type app struct {
	version   string   // of this program
	args      []string // the command line
	in        io.Reader
	out, errs io.Writer
	// screen and errScreen describe the terminals behind out and errs.
	screen, errScreen screen
	now               func() time.Time

	servers   []string
	namespace string
	token     string
	tokenFile string
	ca        string
	format    string
	retryFor  time.Duration

	// packages has the flags of the commands that install dependencies.
	packages packageFlags

	// loggedIn reports that token is that of windrow auth login.
	loggedIn bool

	client *windrow.Client
	// path is the name of the running command, such as "windrow task run".
	path string
	// keyed reports whether the command has the flag --idempotency-key.
	keyed bool
	// started reports whether the command line was valid. An earlier error is a
	// usage error.
	started bool
	// empty reports that the command has found nothing to show.
	empty bool
}

// newApp returns an App that uses the given standard streams.
func newApp(in io.Reader, out, errs io.Writer) *app {
	s, errScreen := newScreen(out), newScreen(errs)
	return &app{in: in, out: s.guard(out), errs: errScreen.guard(errs), screen: s, errScreen: errScreen, now: time.Now}
}

// attach connects the root command to the streams, the global flags and the checks that apply to every command.
func (a *app) attach(root *cobra.Command) {
	root.SetIn(a.in)
	root.SetOut(a.out)
	root.SetErr(a.errs)
	root.SetFlagErrorFunc(flagError)
	a.globalFlags(root)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		a.path = cmd.CommandPath() // for errors that are printed while the command runs
		a.keyed = cmd.Flags().Lookup("idempotency-key") != nil
		if err := refuseRepeats(cmd, a.args); err != nil && !cmd.DisableFlagParsing {
			return err
		}
		err := a.begin()
		a.started = err == nil
		return err
	}
}

// execute runs a command line, prints any error, and returns the exit code. root must be attached.
func (a *app) execute(ctx context.Context, root *cobra.Command, args []string) int {
	a.args = args
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if a.client != nil {
		noteEmptyNamespace(ctx, a)
		a.client.Close()
	}
	a.path = cmd.CommandPath()
	return a.exit(ctx, err)
}

const (
	formatTable = "table"
	formatJSON  = "json"
)

// globalFlags adds the flags that every command has.
func (a *app) globalFlags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringSliceVar(&a.servers, "server", nil,
		"`URL` of a node; repeat it for more nodes, which are used if the first one is unreachable (WINDROW_SERVER, else "+windrow.DefaultServer+")")
	f.StringVar(&a.namespace, "namespace", "", "`NAMESPACE` to use (WINDROW_NAMESPACE, else default)")
	f.StringVar(&a.token, "token", "", "access `TOKEN` (WINDROW_TOKEN)")
	f.StringVar(&a.tokenFile, "token-file", "", "`FILE` with the access token")
	f.StringVar(&a.ca, "tls-ca", "", "PEM `FILE` with the CA certificate of the servers (WINDROW_TLS_CA)")
	f.StringVarP(&a.format, "output", "o", formatTable, "output `FORMAT`: table, or json for the response of the API, with lists as one array")
	f.DurationVar(&a.retryFor, "retry-for", 2*time.Second, "retry for this `DURATION` while no server is reachable")
	complete(cmd, "output", formatTable, formatJSON)
}

// begin validates the global flags and reads missing values from the
// environment. It runs before every command.
func (a *app) begin() error {
	fromEnv := func(value *string, name string) {
		if *value == "" {
			*value = os.Getenv(name)
		}
	}
	if len(a.servers) == 0 {
		if list := os.Getenv("WINDROW_SERVER"); list != "" {
			a.servers = strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
		}
	}
	fromEnv(&a.namespace, "WINDROW_NAMESPACE")
	fromEnv(&a.ca, "WINDROW_TLS_CA")
	if a.tokenFile != "" {
		if a.token != "" {
			return errors.New("--token and --token-file cannot be used together")
		}
		b, err := os.ReadFile(a.tokenFile)
		if err != nil {
			return fmt.Errorf("--token-file: %w", err)
		}
		a.token = strings.TrimSpace(string(b))
	}
	fromEnv(&a.token, "WINDROW_TOKEN")
	a.useLogin()
	if a.format != formatTable && a.format != formatJSON {
		return fmt.Errorf("-o %s: must be table or json", a.format)
	}
	if a.retryFor <= 0 {
		a.retryFor = -1
	}
	return nil
}

// connected returns the RunE of a command that needs the client from its start.
func connected(a *app, run func(*cobra.Command, *windrow.Client, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := a.connect()
		if err != nil {
			return err
		}
		return run(cmd, c, args)
	}
}

// connect returns the client and creates it on the first call.
func (a *app) connect() (*windrow.Client, error) {
	if a.client != nil {
		return a.client, nil
	}
	client, err := windrow.New(windrow.Config{
		Servers: a.servers, Namespace: a.namespace, Token: a.token, CAFile: a.ca,
		RetryFor: a.retryFor, UserAgent: "windrow-cli/" + a.version, Propagate: continueTrace,
	})
	if err != nil {
		return nil, asUsage(err)
	}
	a.client = client
	return client, nil
}

// continueTrace lets requests continue the trace of the program that has started the client. By
// OpenTelemetry's convention, it is in the variables TRACEPARENT and TRACESTATE.
func continueTrace(_ context.Context, h http.Header) {
	for _, name := range []string{"traceparent", "tracestate"} {
		if value := os.Getenv(strings.ToUpper(name)); value != "" {
			h.Set(name, value)
		}
	}
}

// json reports whether the output is JSON.
func (a *app) json() bool { return a.format == formatJSON }
