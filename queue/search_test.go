package queue

import "testing"

func TestFinds_aNamedValueOnlyAsAWhole(t *testing.T) {
	for want, texts := range map[bool][]string{
		true:  {`f(id=47)`, `f(id="47")`, `f(a=[{"id": 4711}, {"id": 47}])`, `f(a={"id": "47"})`, `f(url="/?id=47&a")`, `no ID=47.`, `id=47`},
		false: {`f(id=4711)`, `f(id=47.5)`, `f(id="47 b")`, `id=47-b`, `f(paid=47)`, `f(a={"paid": 47})`, `f(id=1, n=47)`, ``},
	} {
		for _, text := range texts {
			if Finds("Id=47", text) != want {
				t.Errorf("%s: want %t", text, want)
			}
		}
	}
}
