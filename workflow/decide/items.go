package decide

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// named is a list with its name. Lists that are elements of a list have no
// name.
type named struct {
	name  string
	items []json.RawMessage
}

// itemsOf returns the items of a map. In the modes product and zip, each item
// combines one element of each list. It is an object if the lists have names,
// and otherwise a list.
func itemsOf(over []byte, mode string) ([]json.RawMessage, error) {
	if over[0] == 'n' { // null is the result of a skipped node, and an empty slice in Go
		return nil, nil
	}
	if over[0] != '[' && over[0] != '{' {
		return nil, fault("map.over", "the result is "+clip(over)+"; it must be a list")
	}
	s := &splitter{}
	if mode == "" || mode == "expand" {
		return s.expand(over)
	}
	lists, err := s.lists(over)
	if err != nil {
		return nil, err
	}
	switch mode {
	case "product":
		return product(lists)
	case "zip":
		return zip(lists)
	case "concat":
		var all []json.RawMessage
		for _, l := range lists {
			all = append(all, l.items...)
		}
		return bounded(all)
	}
	return nil, fault("map.mode", fmt.Sprintf("%.40q is unknown: use expand, product, zip or concat", mode))
}

func bounded(items []json.RawMessage) ([]json.RawMessage, error) {
	if len(items) > MaxItems {
		return nil, tooMany(len(items))
	}
	return items, nil
}

func tooMany(n int) error {
	return fault("map.over", fmt.Sprintf("has %d items; the limit is %d. Map over pages of them", n, MaxItems))
}

// maxParts limits the elements of all lists and objects of a map. Each needs much more memory than
// the shortest JSON.
const maxParts = 5 * MaxItems

// splitter splits the value of one map into its parts, which share its memory.
type splitter struct{ parts int }

// split calls each for every element of a list, or member of an object, in the written order.
func (s *splitter) split(text []byte, each func(name string, value json.RawMessage) error) error {
	d := json.NewDecoder(bytes.NewReader(text))
	if _, err := d.Token(); err != nil {
		return err
	}
	var value json.RawMessage
	for d.More() {
		s.parts++
		if s.parts > maxParts {
			return fault("map.over", fmt.Sprintf("has more than %d elements; the limit is %d items. Map over pages of them", maxParts, MaxItems))
		}
		name := ""
		if text[0] == '{' {
			t, err := d.Token()
			if err != nil {
				return err
			}
			name, _ = t.(string)
		}
		if err := d.Decode(&value); err != nil {
			return err
		}
		end := int(d.InputOffset())
		if err := each(name, text[end-len(value):end:end]); err != nil {
			return err
		}
	}
	return nil
}

// expand returns the elements of a list, or the pairs of name and value of an
// object.
func (s *splitter) expand(over []byte) ([]json.RawMessage, error) {
	var items []json.RawMessage
	err := s.split(over, func(name string, value json.RawMessage) error {
		if over[0] == '{' {
			key, _ := json.Marshal(name) // strings always encode
			value = listed([]json.RawMessage{key, value})
		}
		items = append(items, value)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return bounded(items)
}

// lists decodes an object or a list whose values are lists.
func (s *splitter) lists(over []byte) ([]named, error) {
	var lists []named
	err := s.split(over, func(name string, list json.RawMessage) error {
		if list[0] != '[' {
			return fault("map.over", fmt.Sprintf("has %s instead of a list", clip(list)))
		}
		l := named{name: name}
		err := s.split(list, func(_ string, item json.RawMessage) error { l.items = append(l.items, item); return nil })
		lists = append(lists, l)
		return err
	})
	return lists, err
}

// combine returns n items. Each can repeat large elements or names, so their size is limited.
func combine(n int, item func(i int) json.RawMessage) ([]json.RawMessage, error) {
	out, size := make([]json.RawMessage, n), 0
	for i := range out {
		out[i] = item(i)
		size += len(out[i])
		if size > maxItemBytes {
			return nil, tooLarge("map.over", "items")
		}
	}
	return out, nil
}

func tooLarge(field, what string) error {
	return fault(field, fmt.Sprintf("the %s are larger than %d MiB in total: pass references to large data", what, maxItemBytes>>20))
}

// product combines all elements with each other. The last list varies fastest.
func product(lists []named) ([]json.RawMessage, error) {
	n := min(len(lists), 1)
	for _, l := range lists {
		n *= len(l.items)
		if n > MaxItems {
			return nil, tooMany(n)
		}
	}
	at := make([]int, len(lists))
	return combine(n, func(rest int) json.RawMessage {
		for k := len(lists) - 1; k >= 0; k-- {
			at[k], rest = rest%len(lists[k].items), rest/len(lists[k].items)
		}
		return together(lists, func(k int) json.RawMessage { return lists[k].items[at[k]] })
	})
}

// zip combines the first elements, the second elements, and so on, up to the
// end of the shortest list.
func zip(lists []named) ([]json.RawMessage, error) {
	if len(lists) == 0 {
		return nil, nil
	}
	n := len(lists[0].items)
	for _, l := range lists {
		n = min(n, len(l.items))
	}
	if n > MaxItems {
		return nil, tooMany(n)
	}
	return combine(n, func(i int) json.RawMessage {
		return together(lists, func(k int) json.RawMessage { return lists[k].items[i] })
	})
}

// together builds an item from one element of each list.
func together(lists []named, of func(list int) json.RawMessage) json.RawMessage {
	named := lists[0].name != ""
	b := []byte("[")
	if named {
		b[0] = '{'
	}
	for k := range lists {
		if k > 0 {
			b = append(b, ',')
		}
		if named {
			name, _ := json.Marshal(lists[k].name) // strings always encode
			b = append(append(b, name...), ':')
		}
		b = append(b, of(k)...)
	}
	if named {
		return append(b, '}')
	}
	return append(b, ']')
}
