package command

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// blanks returns an empty command of every type.
func blanks() []Command {
	var all []Command
	for v := 1; v < len(verbs); v++ {
		all = append(all, verbs[v].blank())
	}
	return all
}

// TestVerbs_areCompleteAndOrdered checks the table of commands. Commands are
// added at its end, so later ones cannot be older.
func TestVerbs_areCompleteAndOrdered(t *testing.T) {
	if len(verbByType) != len(verbs)-1 {
		t.Error("verbs.go lists a command twice")
	}
	since := uint32(FirstVersion)
	for _, c := range blanks() {
		if now := Since(c); now < since {
			t.Errorf("verbs.go: %T is supported since version %d, but older commands since version %d: use the value of state.Version", c, now, since)
		} else {
			since = now
		}
	}
}

// TestCommands_surviveEncoding encodes and decodes random commands of every verb.
func TestCommands_surviveEncoding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for _, c := range blanks() {
			v := reflect.ValueOf(c).Elem()
			fill(t, v)
			if calls := v.FieldByName("Calls"); calls.IsValid() {
				mend(calls.Addr().Interface().(*Calls))
			}
			switch c := c.(type) {
			case *Submit:
				for i := range c.Runs {
					mendRun(&c.Runs[i])
				}
			case *Stage:
				for i := range c.Runs {
					mendRun(&c.Runs[i])
				}
			}
			switch c := c.(type) {
			case *Complete:
				mendOutcomes(c)
			case *Decide:
				mendOutcome(&c.Outcome)
				c.Outcome.Files, c.Outcome.Record = "", nil // only a worker reports these
				mendHold(c.Suspend)
			case *PutDocument:
				mendFlow(c)
			case *PutWorkflow:
				mendFlow(&c.Workflow)
				if c.Schedule != nil {
					mendFlow(c.Schedule)
				}
			case *PutModule:
				mendFlow(&c.Module)
				for _, list := range [][]PutDocument{c.Workflows, c.Schedules} {
					for i := range list {
						mendFlow(&list[i])
					}
				}
			}
			raw := Encode(7, c)
			if shard, err := Shard(raw); err != nil || shard != 7 {
				t.Fatalf("shard %d, %v", shard, err)
			}
			got, err := Decode(raw)
			if err != nil {
				t.Fatalf("%T: %v", c, err)
			}
			if !bytes.Equal(raw, Encode(7, got)) {
				t.Fatalf("%T: %+v became %+v", c, c, got)
			}
			normal(v)
			normal(reflect.ValueOf(got).Elem())
			for i := range v.NumField() {
				if want, got := v.Field(i).Interface(), reflect.ValueOf(got).Elem().Field(i).Interface(); !reflect.DeepEqual(want, got) {
					t.Fatalf("%T: %s was %+v and is decoded as %+v: its methods write and read must encode the field", c, v.Type().Field(i).Name, want, got)
				}
			}
		}
	})
}

// fill sets all fields to random values.
func fill(t *rapid.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			fill(t, v.Field(i))
		}
		if e, ok := reflect.TypeAssert[*queue.Error](v.Addr()); ok && e.Reason.Code != "" {
			e.Message = e.Reason.String()
		} else if ok {
			e.Reason.Details = ""
		}
	case reflect.Pointer:
		if rapid.Bool().Draw(t, "set") {
			v.Set(reflect.New(v.Type().Elem()))
			fill(t, v.Elem())
		}
	case reflect.Interface: // a command inside another
		v.Set(reflect.ValueOf(&RevokeToken{}))
		fill(t, v.Elem().Elem())
	case reflect.Slice:
		n := rapid.IntRange(0, 3).Draw(t, "len")
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			fill(t, v.Index(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(t, v.Index(i))
		}
	case reflect.String:
		v.SetString(rapid.StringN(0, 8, 16).Draw(t, "string"))
	case reflect.Bool:
		v.SetBool(rapid.Bool().Draw(t, "bool"))
	case reflect.Int64, reflect.Int32:
		n := rapid.Int64().Draw(t, "int")
		if v.Kind() == reflect.Int32 {
			n = int64(int32(n))
		}
		v.SetInt(n)
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		n := rapid.Uint64().Draw(t, "uint")
		v.SetUint(n >> (64 - 8*v.Type().Size()))
	default:
		t.Fatalf("a field of kind %s needs a filler", v.Kind())
	}
}

// mend makes references to specs valid, and removes fields that are not
// encoded.
func mend(c *Calls) {
	if len(c.Specs) == 0 {
		c.List = nil
	}
	for i := range c.List {
		call := &c.List[i]
		call.Spec %= uint32(len(c.Specs))
		if call.FairnessKey == "" && call.UniqueKey == "" && call.ConcurrencyKey == "" {
			call.ConcurrencyLimit = 0
		}
		if call.Debounce.Key == "" {
			call.Debounce = Debounce{}
		}
		if call.Throttle.Key == "" {
			call.Throttle = Throttle{}
		}
	}
}

// mendRun removes the fields that a node of its kind does not have.
func mendRun(x *NewRun) {
	x.Workflow, x.Assets = "", nil // only in run templates
	p := &x.Part
	for i := range p.Nodes {
		n := &p.Nodes[i]
		n.Kind %= 3
		slices.Sort(n.Ups)
		if n.Kind == workflow.Join || len(p.Specs) == 0 {
			n.Kind, n.Call = workflow.Join, Call{}
		} else {
			n.Listed, n.First = 0, 0
			n.Call.ID = queue.ID{}
			calls := Calls{Specs: p.Specs, List: []Call{n.Call}}
			mend(&calls)
			n.Call = calls.List[0]
		}
		if n.Kind != workflow.Map {
			n.Size, n.Chunk = 0, 0
		}
	}
}

func mendHold(h *Suspend) {
	if h == nil {
		return
	}
	if h.OnTimeout != nil {
		mendOutcome(h.OnTimeout)
		h.OnTimeout.Files, h.OnTimeout.Record = "", nil // only a worker reports these
	}
	for i := range h.Runs {
		mendRun(&h.Runs[i])
	}
	for i := range h.Starts {
		h.Starts[i].Alone = false // child runs cannot have it
	}
}

func mendFlow(c *PutDocument) {
	if c.Workflow == nil {
		c.Graph, c.Stage, c.Parts = nil, queue.ID{}, 0
	}
	if c.Workflow == nil && len(c.Attributes.FullNames) > 0 {
		c.Kind = KindModule
	} else {
		c.Attributes.FullNames, c.Attributes.Parts = nil, nil // only modules have them
	}
	if c.Kind != KindModule && !c.Attributes.Token.SignIn && c.Attributes.Owner != "" {
		c.Kind = KindBackfill
	} else {
		c.Attributes.Owner = "" // only backfills have one
	}
	if c.Kind != KindModule && c.Attributes.Token.SignIn {
		c.Kind = KindToken
	} else {
		c.Attributes.Token = TokenAttributes{} // only tokens have them
	}
	if c.Graph != nil {
		x := NewRun{Part: *c.Graph}
		mendRun(&x)
		*c.Graph = x.Part
	}
}

func mendOutcomes(c *Complete) {
	for i := range c.Results {
		mendOutcome(&c.Results[i].Outcome)
		for n := range c.Results[i].Runs {
			mendRun(&c.Results[i].Runs[n])
		}
	}
}

func mendOutcome(o *queue.Outcome) {
	if o.OK = o.OK || o.Error == nil; o.OK {
		o.Error = nil
	}
}

// normal replaces empty slices by nil, because the encoding does not
// distinguish them.
func normal(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			normal(v.Field(i))
		}
	case reflect.Pointer:
		if !v.IsNil() {
			normal(v.Elem())
		}
	case reflect.Slice:
		if v.Len() == 0 {
			v.SetZero()
		}
		for i := range v.Len() {
			normal(v.Index(i))
		}
	}
}

func FuzzDecodeBatch(f *testing.F) {
	b := AppendBatch(nil, 5, 2)
	b = AppendCommand(b, Encode(0, &Submit{Namespace: "n", Calls: Calls{
		Specs: []queue.Spec{queue.DefaultSpec("n", "m", "t")}, List: []Call{{Payload: []byte("p"), UniqueKey: "u"}}}}))
	b = AppendCommand(b, Encode(0, &Complete{Results: []TaskResult{{Outcome: queue.Outcome{OK: true, Result: []byte("1")}}}}))
	f.Add(b)
	for _, c := range blanks() {
		f.Add(AppendCommand(AppendBatch(nil, 1, 1), Encode(0, c)))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		batch, err := DecodeBatch(raw)
		if err != nil {
			return
		}
		again := AppendBatch(nil, batch.T, len(batch.Commands))
		for _, c := range batch.Commands {
			again = AppendCommand(again, Encode(0, c))
		}
		if _, err := DecodeBatch(again); err != nil {
			t.Fatalf("what was read cannot be read again: %v", err)
		}
	})
}

func FuzzDecodeResult(f *testing.F) {
	f.Add((&Result{Code: CodeDuplicate, IDs: []queue.ID{{1}}, Refused: []uint32{1}}).Append(nil))
	f.Fuzz(func(t *testing.T, raw []byte) {
		r, err := DecodeResult(raw)
		if err != nil {
			return
		}
		if again, err := DecodeResult(r.Append(nil)); err != nil || !reflect.DeepEqual(r, again) {
			t.Fatalf("%+v became %+v, %v", r, again, err)
		}
	})
}

func TestDecode_refusesInvalidCommands(t *testing.T) {
	for name, raw := range map[string][]byte{
		"nested twice": Encode(0, &Authorized{Command: blankAuthorized()}),
		"empty":        {}, "unknown verb": {0, 200}, "shard only": {0}, "cut short": Encode(0, &Revoke{Namespace: "n"})[:5],
	} {
		if _, err := Decode(raw); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}
