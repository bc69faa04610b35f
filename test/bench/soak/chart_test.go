//go:build linux

package soak

import (
	"bytes"
	"fmt"
	"slices"
	"time"
)

// The layout of the chart, in pixels.
const (
	columns                 = 2
	panelWidth, panelHeight = 440, 170
	plotWidth, plotHeight   = 370, 110
	plotLeft, plotTop       = 50, 60

	serverColor, workerColor = "#2563eb", "#ea580c"
)

// chart draws a panel for each gauge, as SVG. The first curves of each gauge are those of servers.
func chart(gauges []*gauge, servers int, duration time.Duration) []byte {
	var b bytes.Buffer
	rows := (len(gauges) + columns - 1) / columns
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="12">`+"\n",
		columns*panelWidth, rows*panelHeight+plotTop/2)
	fmt.Fprintln(&b, `<rect width="100%" height="100%" fill="white"/>`)
	fmt.Fprintf(&b, `<text x="%d" y="20"><tspan fill=%q>servers</tspan> and <tspan fill=%q>workers</tspan></text>`+"\n", plotLeft, serverColor, workerColor)
	for i, g := range gauges {
		fmt.Fprintf(&b, `<g transform="translate(%d %d)">`+"\n", i%columns*panelWidth+plotLeft, i/columns*panelHeight+plotTop)
		drawPanel(&b, g, servers, duration)
		fmt.Fprintln(&b, "</g>")
	}
	fmt.Fprintln(&b, "</svg>")
	return b.Bytes()
}

func drawPanel(b *bytes.Buffer, g *gauge, servers int, duration time.Duration) {
	top := slices.Max(append(slices.Concat(g.curves...), 1))
	fmt.Fprintf(b, `<text y="-12" font-weight="bold">%s</text>`+"\n", g.title)
	fmt.Fprintf(b, `<path d="M0 0V%dH%d" fill="none" stroke="gray"/>`+"\n", plotHeight, plotWidth)
	fmt.Fprintf(b, `<g text-anchor="end"><text x="-5" y="4">%.0f</text><text x="-5" y="%d">0</text><text x="%d" y="%d">%.0f minutes</text></g>`+"\n",
		top, plotHeight+4, plotWidth, plotHeight+16, duration.Minutes())
	for node, curve := range g.curves {
		color := workerColor
		if node < servers {
			color = serverColor
		}
		fmt.Fprintf(b, `<polyline fill="none" stroke=%q points="`, color)
		for i, value := range curve {
			fmt.Fprintf(b, "%d,%.0f ", i*plotWidth/samples, (1-value/top)*plotHeight)
		}
		fmt.Fprintln(b, `"/>`)
	}
}
