package calendar

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/robfig/cron/v3"
	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

func TestParse_namesErrors(t *testing.T) {
	long := strings.Repeat("0,", 600) + "0 * * * *"
	many := `{"at": ["` + strings.Repeat(`2027-01-01T00:00:00Z","`, 1000) + `2027-01-01T00:00:00Z"]}`
	cases := []struct{ rule, field, says string }{
		{`{}`, "", "use one of cron"},
		{`{"at": ""}`, "", "use one of cron"},
		{`{"cron": "* * * * *", "every": "5m"}`, "every", "together with cron"},
		{`{"every": "5m", "solar": {"event": "sunrise"}}`, "solar", "two schedules"},
		{`{"cron": "* * * *"}`, "cron", "has 4 fields: use five"},
		{`{"cron": "* * * * * * *"}`, "cron", "has 7 fields"},
		{`{"cron": " "}`, "cron", "has 0 fields"},
		{`{"cron": "60 * * * *"}`, "cron", `minute cannot be "60": use numbers from 0 to 59`},
		{`{"cron": "0 24 * * *"}`, "cron", "hour"},
		{`{"cron": "0 0 0 * *"}`, "cron", "day of month"},
		{`{"cron": "0 0 * foo *"}`, "cron", `names such as "jan"`},
		{`{"cron": "0 0 * * 8"}`, "cron", "day of week"},
		{`{"cron": "0 0 L-31 * *"}`, "cron", "L-1 to L-30"},
		{`{"cron": "0 0 32W * *"}`, "cron", "1W to 31W"},
		{`{"cron": "0 0 1-5W * *"}`, "cron", "1W to 31W"},
		{`{"cron": "0 0 * * L"}`, "cron", `"friL"`},
		{`{"cron": "0 0 * * 9L"}`, "cron", `"friL"`},
		{`{"cron": "0 0 * * mon#6"}`, "cron", `"mon#2"`},
		{`{"cron": "0 0 * * foo#1"}`, "cron", `"mon#2"`},
		{`{"cron": "L * * * *"}`, "cron", "minute"},
		{`{"cron": "0 0 31W 2 *"}`, "cron", "nothing would ever run"},
		{`{"cron": "*/0 * * * *"}`, "cron", "step must be between 1 and 60"},
		{`{"cron": "*/90 * * * *"}`, "cron", "step must be between 1 and 60"},
		{`{"cron": "*/+5 * * * *"}`, "cron", "step"},
		{`{"cron": "*-5 * * * *"}`, "cron", "cannot start a range"},
		{`{"cron": "1-2-3 * * * *"}`, "cron", "minute"},
		{`{"cron": "-1 * * * *"}`, "cron", "minute"},
		{`{"cron": "5, * * * *"}`, "cron", "minute"},
		{`{"cron": "99999999999999999999 * * * *"}`, "cron", "minute"},
		{`{"cron": "TZ=0"}`, "cron", `use "timezone"`},
		{`{"cron": "TZ=Europe/Berlin 0 0 * * *"}`, "cron", `use "timezone"`},
		{`{"cron": "CRON_TZ=Asia/Tokyo 0 0 * * *"}`, "cron", `use "timezone"`},
		{`{"cron": "@every 5m"}`, "cron", `"every"`},
		{`{"cron": "@reboot"}`, "cron", "cluster"},
		{`{"cron": "@noon"}`, "cron", "@daily"},
		{`{"cron": "0 0 30 2 *"}`, "cron", "nothing would ever run"},
		{`{"cron": "0 0 31 4,6,9,11 *"}`, "cron", "nothing would ever run"},
		{`{"cron": "` + long + `"}`, "cron", "the limit is 1024"},
		{`{"cron": "* * * * *", "days": "all"}`, "days", `"either" or "both"`},
		{`{"every": "5m", "days": "both"}`, "days", "leave it out"},
		{`{"every": "soon"}`, "every", "use a number with a unit"},
		{`{"every": ["5m"]}`, "every", "use a number with a unit"},
		{`{"every": "-5m"}`, "every", "is not a valid duration"},
		{`{"every": "50ms"}`, "every", "at least 100ms"},
		{`{"every": 0}`, "every", "at least 100ms"},
		{`{"every": 1e300}`, "every", "is not a valid duration"},
		{`{"every": "NaN"}`, "every", "is not a valid duration"},
		{`{"every": "40000d"}`, "every", "at most"},
		{`{"every": "9999999999d"}`, "every", "is not a valid duration"},
		{`{"every": "1d-5h"}`, "every", "is not a valid duration"},
		{`{"every": "106751d2562047h"}`, "every", "is not a valid duration"},
		{`{"at": "tomorrow"}`, "at", "use an offset"},
		{`{"at": "2027-01-31T09:00:00"}`, "at", "use an offset"},
		{`{"at": ["2027-01-31T09:00:00Z", "2027-02-31T09:00:00Z"]}`, "at[1]", "use an offset"},
		{`{"at": "3027-01-31T09:00:00Z"}`, "at", "from 1900 to 2261"},
		{`{"at": []}`, "at", "is empty"},
		{`{"at": 5}`, "at", "must be a time or a list"},
		{many, "at", "the limit is 1000"},
		{`{"cron": "@daily", "timezone": "Berlin"}`, "timezone", "Europe/Berlin"},
		{`{"cron": "@daily", "timezone": "Local"}`, "timezone", "IANA"},
		{`{"cron": "@daily", "timezone": "../../etc/passwd"}`, "timezone", "IANA"},
		{`{"cron": "@daily", "start": "monday"}`, "start", "use an offset"},
		{`{"cron": "@daily", "start": "2027-01-01T00:00:00Z", "end": "2026-01-01T00:00:00Z"}`, "end", "before start"},
		{`{"cron": "@daily", "jitter": "25h"}`, "jitter", "at most 24h"},
		{`{"cron": "@daily", "jitter": "a bit"}`, "jitter", "is not a valid duration"},
		{`{"every": "10s", "jitter": "11s"}`, "jitter", "longer than every"},
		{`{"solar": {"event": "sunset", "latitude": 91}}`, "solar.latitude", "use -90"},
		{`{"solar": {"event": "sunset", "longitude": -181}}`, "solar.longitude", "use -180"},
		{`{"solar": {"event": "teatime"}}`, "solar.event", "dusk_astronomical"},
		{`{"solar": {"event": "sunset", "latitude": 90}}`, "solar.latitude", "one degree from a pole"},
		{`{"solar": {"event": "dusk_astronomical", "latitude": -90}}`, "solar.latitude", "one degree from a pole"},
	}
	for _, c := range cases {
		var r Rule
		err := json.Unmarshal([]byte(c.rule), &r)
		if err == nil {
			_, err = Parse(r)
		}
		var fault *Error
		if !errors.As(err, &fault) || fault.Field != c.field || !strings.Contains(fault.Reason, c.says) {
			t.Errorf("%.200s: got %v, want field %q, saying %q", c.rule, err, c.field, c.says)
		}
	}
}

// TestRule_survivesEncoding checks that a decoded rule is encoded in the same way.
func TestRule_survivesEncoding(t *testing.T) {
	for _, text := range []string{
		`{"cron":"0 9 * * mon-fri","days":"both","timezone":"Europe/Berlin","start":"2027-01-01T00:00:00Z","end":"2028-01-01T00:00:00+01:00","jitter":"30s"}`,
		`{"every":"1h30m"}`,
		`{"at":"2027-01-31T09:00:00+01:00"}`,
		`{"at":["2027-01-31T09:00:00+01:00","2027-02-28T09:00:00+01:00"]}`,
		`{"solar":{"event":"sunset","latitude":52.52,"longitude":13.405}}`,
	} {
		var r Rule
		if err := json.Unmarshal([]byte(text), &r); err != nil {
			t.Fatal(err)
		}
		must(t, r)
		if again, err := json.Marshal(r); err != nil || string(again) != text {
			t.Errorf("got %s, %v\nwant %s", again, err, text)
		}
	}
}

func TestParse_readsSpans(t *testing.T) {
	for text, want := range map[string]time.Duration{
		`"250ms"`: 250 * time.Millisecond, `"1h30m"`: 90 * time.Minute, `"7d"`: 7 * 24 * time.Hour,
		`"1d12h"`: 36 * time.Hour, `90`: 90 * time.Second, `0.5`: time.Second / 2, `"90"`: 90 * time.Second,
	} {
		var s Span
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		if got, ok := spanOf(string(s)); !ok || got != want {
			t.Errorf("%s: got %v, %v, want %v", text, got, ok, want)
		}
	}
}

// FuzzParse checks that any input gives either a valid schedule or a helpful
// error.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		`{"cron":"TZ=0"}`, `{"cron":"CRON_TZ="}`, `{"cron":"*/15 22-2 1,15 jan-mar fri-mon","timezone":"Europe/Berlin"}`,
		`{"cron":"0 0 0 29 2 *","days":"both","timezone":"America/St_Johns"}`, `{"cron":"@daily","timezone":"Pacific/Apia","start":"2011-12-29T00:00:00Z"}`,
		`{"every":"100ms","start":"1900-01-01T00:00:00Z"}`, `{"every":3153600000,"end":"2261-12-31T23:59:59.999999999Z"}`,
		`{"at":["2027-01-31T09:00:00+01:00","1900-01-01T00:00:00Z"],"jitter":"5s"}`,
		`{"solar":{"event":"dawn_civil","latitude":89,"longitude":-180}}`, `{"solar":{"event":"sunset","latitude":65.72,"longitude":180}}`,
	} {
		f.Add(seed, int64(1_800_000_000), uint32(7))
	}
	f.Fuzz(func(t *testing.T, text string, second int64, nano uint32) {
		var r Rule
		if json.Unmarshal([]byte(text), &r) != nil {
			return
		}
		var s Schedule
		var err error
		peakmem.Check(t, 4<<20+48*int64(len(text)), func() { s, err = Parse(r) })
		if err != nil {
			var fault *Error
			if !errors.As(err, &fault) || fault.Reason == "" {
				t.Fatalf("an error without a reason: %v", err)
			}
			return
		}
		checkOrder(t, s, time.Unix(second%20_000_000_000, int64(nano)), 5)
	})
}

// checkOrder checks the properties that all schedules have at all times.
func checkOrder(t interface {
	Helper()
	Fatalf(string, ...any)
}, s Schedule, after time.Time, n int) {
	t.Helper()
	previous := after
	for i := range n {
		tick, ok := s.Next(previous)
		if !ok {
			return
		}
		if !tick.After(previous) {
			t.Fatalf("Next(%s) = %s is not after it", previous, tick)
		}
		if again, ok := s.Next(tick.Add(-1)); !ok || !again.Equal(tick) {
			t.Fatalf("Next just before %s = %s, %v", tick, again, ok)
		}
		back, ok := s.Prev(tick.Add(1))
		if !ok || !back.Equal(tick) {
			t.Fatalf("Prev just after %s = %s, %v", tick, back, ok)
		}
		if i > 0 {
			back, ok = s.Prev(tick)
			if !ok || !back.Equal(previous) {
				t.Fatalf("Prev(%s) = %s, %v, want %s", tick, back, ok, previous)
			}
		}
		if d := s.Delay("name", tick); d < 0 || d > 0 && d >= s.jitter {
			t.Fatalf("Delay = %s with a jitter of %s", d, s.jitter)
		}
		if start, end := s.Interval(tick); start.After(end) || !end.Equal(tick) {
			t.Fatalf("Interval(%s) = %s, %s", tick, start, end)
		}
		previous = tick
	}
}

// TestCron_agreesWithLibrary compares the ticks with those of the library, in a zone without
// clock changes.
func TestCron_agreesWithLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawCron(t)
		theirs, err := cron.ParseStandard("CRON_TZ=UTC " + c.text)
		if err != nil {
			t.Fatal(err)
		}
		after := time.Unix(rapid.Int64Range(0, 4e9).Draw(t, "after"), 0).UTC()
		ours, err := Parse(Rule{Cron: c.text})
		if err != nil {
			if never := theirs.Next(after); !never.IsZero() {
				t.Fatalf("%q: %v, but it is due at %s", c.text, err, never)
			}
			return
		}
		for range 10 {
			got, ok := ours.Next(after)
			want := theirs.Next(after) // the zero time if there is no tick within five years
			if want.IsZero() && ok && got.Before(after.AddDate(5, 0, 0)) || !want.IsZero() && !got.Equal(want) {
				t.Fatalf("%q after %s: got %s, want %s", c.text, after, got, want)
			}
			if want.IsZero() {
				return
			}
			after = got
		}
	})
}
