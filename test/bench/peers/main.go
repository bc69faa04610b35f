// Command peers measures Windrow beside River, Restate, Temporal, Airflow and wasmtime. It prints a table, and draws a chart.
//
// Start it with make bench-peers, which installs the peers, and runs it in a network namespace that has only loopback.
// So all ports are fixed. It is a module of its own, so that Windrow does not depend on the libraries of the peers.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

var (
	binFlag    = flag.String("bin", "", "absolute path of the folder with windrowd, wasm/ and peers/")
	roundsFlag = flag.Int("rounds", 3, "how often each system is started and measured")
	onlyFlag   = flag.String("only", "", "regular expression for the names of the systems")
	timeFlag   = flag.Duration("time", 3*time.Second, "for how long clients send requests in each measurement")
)

// system is something that is measured while it has the machine to itself.
type system struct {
	name    string
	needs   []string // files in bin/peers/; without one of them, it is left out
	once    bool     // it takes minutes, so only the first round includes it
	measure func(context.Context, *trial) error
}

var systems = []system{
	{name: "windrow", measure: measureWindrow},
	{name: "river", needs: []string{"postgres"}, measure: measureRiver},
	{name: "restate", needs: []string{"restate-server", "node/bin/node"}, measure: measureRestate},
	{name: "temporal", needs: []string{"temporal/bin/temporal"}, measure: measureTemporal},
	{name: "airflow", needs: []string{"postgres", "airflow/bin/airflow"}, once: true, measure: measureAirflow},
	{name: "wasmtime", needs: []string{"wasmtime"}, measure: measureComputing},
}

// installed returns the path of a file that run.sh has installed.
func installed(name string) string { return filepath.Join(*binFlag, "peers", name) }

func (s system) checkInstalled() error {
	for _, name := range s.needs {
		if _, err := os.Stat(installed(name)); err != nil {
			return err
		}
	}
	return nil
}

func (s system) run(figures *report) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Minute)
	defer cancel()
	t, err := newTrial(figures)
	if err != nil {
		return err
	}
	err = s.measure(ctx, t)
	t.stop()
	if err != nil {
		return fmt.Errorf("%s: %w (its logs are in %s)", s.name, err, t.dir)
	}
	return os.RemoveAll(t.dir)
}

func main() {
	flag.Parse()
	only, err := regexp.Compile(*onlyFlag)
	if err != nil {
		log.Fatal(err)
	}
	var figures report
	var selected []system
	for _, s := range systems {
		if !only.MatchString(s.name) {
			continue
		}
		if err := s.checkInstalled(); err != nil {
			fmt.Printf("Left out: %s, which could not be installed (%v)\n", s.name, err)
			continue
		}
		selected = append(selected, s)
	}
	for round := range *roundsFlag {
		for _, s := range selected {
			if round == 0 || !s.once {
				err = errors.Join(err, s.run(&figures))
			}
		}
	}
	figures.printTable(os.Stdout)
	if err = errors.Join(err, os.WriteFile(filepath.Join(*binFlag, "peers.svg"), figures.chart(), 0o644)); err != nil {
		log.Fatal(err)
	}
}
