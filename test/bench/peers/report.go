package main

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"slices"
	"strings"
)

// report collects rates, in the order in which they were first measured.
type report struct{ panels []*panel }

// panel compares the systems for one workload.
type panel struct {
	title string
	bars  []*bar
}

type bar struct {
	name  string
	rates []float64 // per second, one for each round
}

func (r *report) add(title, name string, rate float64) {
	log.Printf("%s: %s: %s/s", title, name, format(rate))
	i := slices.IndexFunc(r.panels, func(p *panel) bool { return p.title == title })
	if i < 0 {
		i, r.panels = len(r.panels), append(r.panels, &panel{title: title})
	}
	r.panels[i].add(name, rate)
}

func (p *panel) add(name string, rate float64) {
	i := slices.IndexFunc(p.bars, func(b *bar) bool { return b.name == name })
	if i < 0 {
		i, p.bars = len(p.bars), append(p.bars, &bar{name: name})
	}
	p.bars[i].rates = append(p.bars[i].rates, rate)
}

func (b *bar) median() float64 {
	sorted := slices.Sorted(slices.Values(b.rates))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func format(rate float64) string {
	if rate >= 100 {
		return fmt.Sprintf("%.0f", rate)
	}
	return fmt.Sprintf("%.3g", rate)
}

func (r *report) printTable(w io.Writer) {
	const row = "%-44s %8s %8s %8s\n"
	fmt.Fprintf(w, row, "per second", "median", "least", "most")
	for _, p := range r.panels {
		fmt.Fprintln(w, p.title)
		for _, b := range p.bars {
			fmt.Fprintf(w, row, "  "+b.name, format(b.median()), format(slices.Min(b.rates)), format(slices.Max(b.rates)))
		}
	}
}

// The layout of the chart, in pixels.
const (
	columns    = 2
	margin     = 16
	panelWidth = 430
	nameWidth  = 190
	barWidth   = 175
	lineHeight = 17
)

// chart draws the medians as SVG. Each panel has its own scale, which starts at zero.
func (r *report) chart() []byte {
	var body bytes.Buffer
	y := margin + 2*lineHeight
	for row := range slices.Chunk(r.panels, columns) {
		lines := 0
		for column, p := range row {
			fmt.Fprintf(&body, `<g transform="translate(%d %d)">`+"\n", margin+column*panelWidth, y)
			p.draw(&body)
			fmt.Fprintln(&body, "</g>")
			lines = max(lines, len(p.bars)+2)
		}
		y += lines * lineHeight
	}
	return fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="12">
<rect width="100%%" height="100%%" fill="white"/>
<text x="%[3]d" y="%[3]d">Completed per second. Longer is better.</text>
%s</svg>
`, margin+columns*panelWidth, y, margin, &body)
}

func (p *panel) draw(w io.Writer) {
	var longest float64
	for _, b := range p.bars {
		longest = max(longest, b.median())
	}
	fmt.Fprintf(w, `<text font-weight="bold">%s</text>`+"\n", p.title)
	for i, b := range p.bars {
		color := "#9ca3af"
		if strings.HasPrefix(b.name, "Windrow") {
			color = "#2563eb"
		}
		y, width := (i+1)*lineHeight, max(1, b.median()/longest*barWidth)
		fmt.Fprintf(w, `<text y="%d">%s</text>`, y, b.name)
		fmt.Fprintf(w, `<rect x="%d" y="%d" width="%.0f" height="12" fill=%q/>`, nameWidth, y-10, width, color)
		fmt.Fprintf(w, `<text x="%.0f" y="%d">%s</text>`+"\n", nameWidth+width+5, y, format(b.median()))
	}
}
