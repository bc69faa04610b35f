package schema

import "testing"

func TestTextFormats_acceptWhatPythonReads(t *testing.T) {
	for format, texts := range map[string]map[any]bool{
		"decimal":       {"12.50": true, "-.5": true, "0E-8": true, "NaN": true, 1.5: true, nil: true, "9,5": false, "abc": false, "": false},
		"timedelta":     {"1h30m": true, "-0.5ms": true, "3d": true, "3 days": false, "90": false},
		"iso-time":      {"09:00": true, "09:00:00.5+01:00": true, "9am": false, "25:00": false},
		"iso-date-time": {"2027-01-31": true, "2027-01-31 09:00": true, "2027-01-31T09:00:00Z": true, "2027-02-30": false, "2027-01-31 9am": false, "": false},
	} {
		s, err := compile(map[string]any{"format": format})
		if err != nil {
			t.Fatal(err)
		}
		for text, valid := range texts {
			if err := s.Validate(text); (err == nil) != valid {
				t.Errorf("%s %v: %v", format, text, err)
			}
		}
	}
}
