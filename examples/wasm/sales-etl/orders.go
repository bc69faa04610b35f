package main

import (
	"encoding/csv"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
)

// Order is a line of the export. Amounts are in cents, so that sums are exact.
type Order struct {
	ID       string `json:"id"`
	Day      string `json:"day"`
	Customer string `json:"customer"`
	Item     string `json:"item"`
	Quantity int    `json:"quantity"`
	Cents    int    `json:"cents"` // price of one item
}

// Broken is an invalid line.
type Broken struct {
	Line   int      `json:"line"`
	Fields []string `json:"fields"`
	Reason string   `json:"reason"`
}

// Orders contains the orders of an export and its invalid lines.
type Orders struct {
	Rows   []Order  `json:"rows"`
	Broken []Broken `json:"broken"`
}

// Customer is a line of the other export.
type Customer struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Country string `json:"country"`
	Kind    string `json:"kind"`
}

const errNoCSV = "no_csv"

// records parses the lines after the header. All must have the given number of
// fields.
func records(text string, fields int) ([][]string, error) {
	r := csv.NewReader(strings.NewReader(text))
	r.FieldsPerRecord = fields
	all, err := r.ReadAll()
	if err != nil {
		return nil, guest.Fatal(guest.Errorf(errNoCSV, "%w", err))
	}
	return all[min(1, len(all)):], nil
}

const orderFields = 6

func parseOrders(text string) (Orders, error) {
	o := Orders{Rows: []Order{}, Broken: []Broken{}}
	lines, err := records(text, orderFields)
	for i, fields := range lines {
		o.add(i+2, fields)
	}
	return o, err
}

// add adds a line to the orders or to the invalid lines.
func (o *Orders) add(line int, fields []string) {
	order, err := parseOrder(fields)
	if err != nil {
		o.Broken = append(o.Broken, Broken{Line: line, Fields: fields, Reason: err.Error()})
		return
	}
	o.Rows = append(o.Rows, order)
}

func parseOrder(f []string) (Order, error) {
	o := Order{ID: f[0], Day: f[1], Customer: f[2], Item: f[3]}
	if _, err := time.Parse(time.DateOnly, o.Day); err != nil {
		return o, fmt.Errorf("%q is not a day", o.Day)
	}
	if o.Item != strings.ToLower(strings.TrimSpace(o.Item)) {
		return o, fmt.Errorf("%q is written in another way", o.Item)
	}
	var err error
	o.Quantity, err = strconv.Atoi(f[4])
	if err != nil || o.Quantity < 1 {
		return o, fmt.Errorf("%q is not a quantity", f[4])
	}
	price, err := strconv.ParseFloat(f[5], 64)
	if err != nil || price < 0 {
		return o, fmt.Errorf("%q is not a price", f[5])
	}
	o.Cents = int(math.Round(price * 100))
	return o, nil
}

// mend tries to repair invalid lines. It accepts commas in prices, dates that
// begin with the day, and names in capitals.
func mend(broken []Broken) Orders {
	o := Orders{Rows: []Order{}, Broken: []Broken{}}
	for _, b := range broken {
		f := append([]string(nil), b.Fields...)
		if day, err := time.Parse("02.01.2006", f[1]); err == nil {
			f[1] = day.Format(time.DateOnly)
		}
		f[3] = strings.ToLower(strings.TrimSpace(f[3]))
		f[5] = strings.Replace(f[5], ",", ".", 1)
		o.add(b.Line, f)
	}
	return o
}

const customerFields = 4

func parseCustomers(text string) ([]Customer, error) {
	lines, err := records(text, customerFields)
	all := make([]Customer, len(lines))
	for i, f := range lines {
		all[i] = Customer{ID: f[0], Name: f[1], Country: f[2], Kind: f[3]}
	}
	return all, err
}
