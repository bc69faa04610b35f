package auth

import (
	"slices"
	"testing"
)

func TestAccess_coversOnlyWhatItAllows(t *testing.T) {
	of := func(role string, extra Right, namespaces ...string) *Access {
		r, err := RoleOf(role)
		if err != nil {
			t.Fatal(err)
		}
		return &Access{Grants: []Grant{{role, r.Rights | extra, namespaces}}}
	}
	sales := of(NamespaceAdmin, 0, "sales")
	for _, x := range []struct {
		of, other *Access
		want      bool
	}{
		{Admin(), sales, true},
		{Admin(), of(MetricsReader, 0, "*"), true},
		{sales, of(Viewer, Connections, "sales"), true},
		{sales, sales, true},
		{sales, of(Viewer, 0, "ops"), false},
		{sales, of(Viewer, 0, "sales", "ops"), false},
		{sales, of(Viewer, 0, "*"), false},
		{sales, of(MetricsReader, 0, "sales"), false},
		{sales, Admin(), false},
		{of(Operator, 0, "*"), of(Developer, 0, "sales"), false},
	} {
		if got := x.of.Covers(x.other); got != x.want {
			t.Errorf("%s in %v covers %s in %v: %v", x.of.Roles(), x.of.Namespaces(), x.other.Roles(), x.other.Namespaces(), got)
		}
	}
}

// TestAccess_hasEachRoleInItsOwnNamespaces gives a person two roles.
func TestAccess_hasEachRoleInItsOwnNamespaces(t *testing.T) {
	r := &StoredToken{Name: "ann", Role: Developer, Namespaces: []string{"sales"}, MoreRoles: []GivenRole{{Viewer, []string{"ops", "sales"}}}, Person: true}
	a, err := r.Access("x")
	if err != nil {
		t.Fatal(err)
	}
	if got := a.Namespaces(); !slices.Equal(got, []string{"ops", "sales"}) || a.Roles() != "developer, viewer" {
		t.Error(got, a.Roles())
	}
	if read := a.With(Read); read != a {
		t.Error("both roles can read")
	}
	if upload := a.With(Upload); !upload.Sees("sales") || upload.Sees("ops") {
		t.Errorf("the role developer applies in %v", upload.Namespaces())
	}
	if a.Can(Operate) || a.Sees("hr") || a.SeesAll() {
		t.Error("the roles allow too much")
	}
	token := func(role string, namespaces ...string) *Access {
		r, err := RoleOf(role)
		if err != nil {
			t.Fatal(err)
		}
		return &Access{Grants: []Grant{{role, r.Rights, namespaces}}}
	}
	if !a.Covers(token(Developer, "sales")) || a.Covers(token(Developer, "ops")) || a.Covers(token(Viewer, "hr")) || token(Developer, "sales").Covers(a) {
		t.Error("it covers what it does not allow")
	}
}

// TestAccess_forgottenRightNeedsAnAdministrator protects an endpoint that names no right.
func TestAccess_forgottenRightNeedsAnAdministrator(t *testing.T) {
	if operator, _ := RoleOf(NamespaceAdmin); (&Access{Grants: []Grant{{Rights: operator.Rights}}}).Can(0) || !Admin().Can(0) {
		t.Error("an endpoint without a right is open")
	}
}

func TestRights_haveNames(t *testing.T) {
	if got := Admin().Grants[0].Rights.String(); got != "read, submit, configure, upload, operate, connections, manage, cluster, metrics, records" {
		t.Error(got)
	}
	if _, err := RightsOf([]string{"upload", "manage"}); err == nil {
		t.Error("a token can get any right without its role")
	}
	if r, err := RightsOf([]string{"upload"}); err != nil || r != Upload {
		t.Error(r, err)
	}
}
