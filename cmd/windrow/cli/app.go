// Package cli contains what all commands share: the global flags, the client, output, shell completion
// and exit codes. It defines no command itself.
package cli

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

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// App is one invocation of the program: its streams, the global flags, and the
// client, which is created on first use.
type App struct {
	Version  string   // of this program
	args     []string // the command line
	In       io.Reader
	Out, Err io.Writer
	// Screen and ErrScreen describe the terminals behind Out and Err.
	Screen, ErrScreen terminal.Screen
	Now               func() time.Time

	Servers   []string
	Namespace string
	Token     string
	TokenFile string
	ca        string
	format    string
	RetryFor  time.Duration

	// Packages has the flags of the commands that install dependencies.
	Packages PackageFlags

	// LoggedIn reports whether Token comes from windrow auth login.
	LoggedIn bool

	client *windrow.Client
	// Path is the name of the running command, such as "windrow task run".
	Path string
	// keyed reports whether the command has the flag --idempotency-key.
	keyed bool
	// started reports whether the command line was valid. An earlier error is a
	// usage error.
	started bool
	// Empty reports that the command has found nothing to show.
	Empty bool
}

// NewApp returns an App that uses the given standard streams.
func NewApp(in io.Reader, out, errs io.Writer) *App {
	s, errScreen := terminal.NewScreen(out), terminal.NewScreen(errs)
	return &App{In: in, Out: s.Guard(out), Err: errScreen.Guard(errs), Screen: s, ErrScreen: errScreen, Now: time.Now}
}

// Attach connects the root command to the streams, the global flags and the checks that apply to every command.
func (a *App) Attach(root *cobra.Command) {
	root.SetIn(a.In)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	root.SetFlagErrorFunc(flagError)
	a.globalFlags(root)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		a.Path = cmd.CommandPath() // for errors that are printed while the command runs
		a.keyed = cmd.Flags().Lookup("idempotency-key") != nil
		if err := checkCommandLine(cmd, a.args); err != nil && !cmd.DisableFlagParsing {
			return err
		}
		err := a.Begin()
		a.started = err == nil
		return err
	}
}

// Execute runs a command line, prints any error, and returns the exit code. root must be attached.
func (a *App) Execute(ctx context.Context, root *cobra.Command, args []string) int {
	a.args = args
	KeepFlagOrder(root)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if a.client != nil {
		noteEmptyNamespace(ctx, a)
		a.client.Close()
	}
	a.Path = cmd.CommandPath()
	return a.Exit(ctx, err)
}

const (
	formatTable = "table"
	formatJSON  = "json"
)

// globalFlags adds the flags that every command has.
func (a *App) globalFlags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringSliceVar(&a.Servers, "server", nil,
		"`URL` of a node; repeat to add fallback nodes (env WINDROW_SERVER, default "+windrow.DefaultServer+")")
	f.StringVar(&a.Namespace, "namespace", "", "`NAMESPACE` to use (env WINDROW_NAMESPACE, default \"default\")")
	f.StringVar(&a.Token, "token", "", "access `TOKEN` (env WINDROW_TOKEN)")
	f.StringVar(&a.TokenFile, "token-file", "", "`FILE` with the access token")
	f.StringVar(&a.ca, "tls-ca", "", "PEM `FILE` with the CA certificate of the servers (env WINDROW_TLS_CA)")
	f.StringVarP(&a.format, "output", "o", formatTable, "output `FORMAT`: table or json")
	f.DurationVar(&a.RetryFor, "retry-for", 2*time.Second, "retry for this `DURATION` while no server is reachable")
	Complete(cmd, "output", formatTable, formatJSON)
}

// Begin validates the global flags and reads missing values from the
// environment. It runs before every command.
func (a *App) Begin() error {
	fromEnv := func(value *string, name string) {
		if *value == "" {
			*value = os.Getenv(name)
		}
	}
	if len(a.Servers) == 0 {
		if list := os.Getenv("WINDROW_SERVER"); list != "" {
			a.Servers = strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
		}
	}
	fromEnv(&a.Namespace, "WINDROW_NAMESPACE")
	fromEnv(&a.ca, "WINDROW_TLS_CA")
	if a.TokenFile != "" {
		if a.Token != "" {
			return errors.New("--token and --token-file cannot be used together")
		}
		b, err := os.ReadFile(a.TokenFile)
		if err != nil {
			return fmt.Errorf("--token-file: %w", err)
		}
		a.Token = strings.TrimSpace(string(b))
	}
	fromEnv(&a.Token, "WINDROW_TOKEN")
	a.useLogin()
	if a.format != formatTable && a.format != formatJSON {
		return fmt.Errorf("-o %s: must be table or json", a.format)
	}
	if a.RetryFor <= 0 {
		a.RetryFor = -1
	}
	return nil
}

// Connect returns the client and creates it on the first call.
func (a *App) Connect() (*windrow.Client, error) {
	if a.client != nil {
		return a.client, nil
	}
	client, err := windrow.New(windrow.Config{
		Servers: a.Servers, Namespace: a.Namespace, Token: a.Token, CAFile: a.ca,
		RetryFor: a.RetryFor, UserAgent: "windrow-cli/" + a.Version, Propagate: continueTrace,
	})
	if err != nil {
		return nil, AsUsage(err)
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

// JSON reports whether the output is JSON.
func (a *App) JSON() bool { return a.format == formatJSON }
