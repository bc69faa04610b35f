package authcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// AuditCommand returns the command "audit".
func (g *Group) AuditCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "audit",
		Short: "List and verify the audit log",
		Example: `  windrow cluster audit list --search ann --since 7d
  windrow cluster audit list --limit 0 -o json > audit.json
  windrow cluster audit verify`,
	})
	cmd.AddCommand(g.auditList(), g.auditVerify())
	return cmd
}

func auditFlags(cmd *cobra.Command, f *windrow.AuditFilter) {
	cmd.Flags().StringVar(&f.Search, "search", "", "only entries that contain this `TEXT`: a token's name, an address, or a part of the path")
	cmd.Flags().StringVar(&f.Since, "since", "", "only entries at or after this `TIME`, or a duration such as 7d for that long ago")
	cmd.Flags().StringVar(&f.Until, "until", "", "only entries before this `TIME`, or a duration such as 1d for that long ago")
}

func (g *Group) auditList() *cobra.Command {
	var f windrow.AuditFilter
	limit := 50
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List changes and rejected requests, newest first",
		Example: "  windrow cluster audit list --search /v1/tokens",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("TIME", "TOKEN", "FROM", "REQUEST", "NAMESPACE", ">STATUS", ">MORE", "DETAIL")
			return cli.ShowList(g.app, c.Audit.List(cmd.Context(), f), limit, t, func(r wire.AuditRecord) []string {
				var e wire.AuditEntry
				if err := json.Unmarshal(r.Entry, &e); err != nil {
					return []string{"", "", "", err.Error()}
				}
				more := ""
				if e.Count > 0 {
					more = fmt.Sprint(e.Count)
				}
				return []string{g.app.Ago(e.At.Time), e.Token, e.From, terminal.Short(e.Method+" "+e.Path, 60), e.Namespace, fmt.Sprint(e.Status), more, e.Detail}
			})
		}),
	}
	auditFlags(cmd, &f)
	cmd.Flags().IntVar(&limit, "limit", limit, "show up to `N` entries, 0 for all")
	return cmd
}

func (g *Group) auditVerify() *cobra.Command {
	return &cobra.Command{
		Use:   "verify [FILE]",
		Short: "Check that no entry of the audit log was changed or removed",
		Long: `Check that no entry of the audit log was changed or removed. The entries form a hash chain,
so if you store the latest hash somewhere safe, you can prove later that the log is intact.
Pass FILE to check an exported log. Your token needs access to all namespaces.`,
		Example: "  windrow cluster audit verify\n  windrow cluster audit verify audit.json",
		Args:    cli.ArgCount(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				f, err := os.Open(args[0])
				if err != nil {
					return cli.AsUsage(err)
				}
				defer f.Close()
				return g.verifyAudit(readAudit(f))
			}
			c, err := g.app.Connect()
			if err != nil {
				return err
			}
			return g.verifyAudit(c.Audit.List(cmd.Context(), windrow.AuditFilter{}))
		},
	}
}

// readAudit reads the JSON array that audit list prints, one record at a time.
func readAudit(from io.Reader) iter.Seq2[wire.AuditRecord, error] {
	return func(yield func(wire.AuditRecord, error) bool) {
		damaged := cli.FailCheck(errors.New("the file is not a complete export: create one with windrow cluster audit list --limit 0 -o json"))
		d := json.NewDecoder(from)
		if start, err := d.Token(); err != nil || start != json.Delim('[') {
			yield(wire.AuditRecord{}, damaged)
			return
		}
		for d.More() {
			var r wire.AuditRecord
			if d.Decode(&r) != nil {
				yield(r, damaged)
				return
			}
			if !yield(r, nil) {
				return
			}
		}
		if _, err := d.Token(); err != nil {
			yield(wire.AuditRecord{}, damaged)
		}
	}
}

// verifyAudit checks records from the newest to the oldest.
func (g *Group) verifyAudit(records iter.Seq2[wire.AuditRecord, error]) error {
	var newest, later *wire.AuditRecord
	count := 0
	for r, err := range records {
		if err != nil {
			return err
		}
		if later != nil && !later.Follows(&r) {
			return cli.FailCheck(fmt.Errorf("entry %d does not follow entry %d: one was changed, or entries between them are missing", later.Number, r.Number))
		}
		later = &r
		if newest == nil {
			newest = later
		}
		count++
	}
	if newest == nil {
		return g.app.Say(map[string]int{"entries": 0}, "the audit log is empty")
	}
	return g.app.Say(map[string]any{"entries": count, "oldest": later.Number, "newest": newest.Number, "hash": newest.Hash},
		"%d entries are complete, from %d to %d. The newest hash is %s", count, later.Number, newest.Number, newest.Hash)
}
