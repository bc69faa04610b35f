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

func TestFinds_pathsAndLists(t *testing.T) {
	const call = `f(customer={"note": "} id=3", "pin": ***, "shop": {"id": 8}, "id": 7, "name": "Bo Li"}, ids=[1, 2], lines=[{"sku": "a"}], n=9)`
	for want, searches := range map[bool][]string{
		true:  {"customer.id=7", "customer.shop.id=8", "shop.id=8", "customer.name='bo li'", "name='Bo Li'", "ids=2", "lines.sku=a"},
		false: {"customer.id=8", "customer.id=3", "shop.id=7", "omer.id=7", "customer.name=bo", "ids=9", "lines=a", "customer=7"},
	} {
		for _, search := range searches {
			if Finds(search, call) != want {
				t.Errorf("%s: want %t", search, want)
			}
		}
	}
}
