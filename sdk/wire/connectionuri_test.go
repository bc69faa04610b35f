package wire

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestConnectionSettings_ReadURI(t *testing.T) {
	for uri, want := range map[string]string{
		"postgresql://etl:p%40ss@db.example.com:5433/shop?sslmode=require&connect_timeout=10": `{"type":"postgres","host":"db.example.com","port":5433,"schema":"shop","login":"etl",` +
			`"password":"p@ss",` +
			`"extra":{"connect_timeout":10,"sslmode":"require"}}`,
		"postgres://db.example.com":                `{"type":"postgres","host":"db.example.com"}`,
		"postgresql+psycopg2://u:a+b:c@[::1]/x/":   `{"type":"postgres","host":"::1","schema":"x","login":"u","password":"a+b:c"}`,
		"mysql://u:@db:3306/":                      `{"type":"mysql","host":"db","port":3306,"login":"u","password":""}`,
		"redis://:pw@cache:6379/2":                 `{"type":"redis","host":"cache","port":6379,"schema":"2","password":"pw"}`,
		"rediss://cache":                           `{"type":"redis","host":"cache","extra":{"tls":"verify"}}`,
		"smtps://u:p@mail":                         `{"type":"smtp","host":"mail","port":465,"login":"u","password":"p","extra":{"tls":"verify"}}`,
		"https://u:p@api.example.com:444/v1/":      `{"type":"http","base_url":"https://api.example.com:444/v1","login":"u","password":"p"}`,
		"http://api.example.com:444/https":         `{"type":"http","host":"api.example.com","port":444,"schema":"https"}`,
		"http://https://u:p@api.example.com:444/":  `{"type":"http","host":"https://api.example.com","port":444,"login":"u","password":"p"}`,
		"http://api.example.com%2Fv1/https":        `{"type":"http","host":"api.example.com/v1","schema":"https"}`,
		"aws://AKIA:a%2Fb@/?region_name=eu-west-1": `{"type":"aws","login":"AKIA","password":"a/b","extra":{"region_name":"eu-west-1"}}`,
		"google-cloud-platform://?__extra__=%7B%22project%22%3A%20%22p%22%2C%20%22n%22%3A%20%5B1%5D%7D": `{"type":"google_cloud_platform","extra":{"n":[1],"project":"p"}}`,
		"tcp://host:0099?zip=0123&on=true": `{"type":"tcp","host":"host","port":99,"extra":{"on":true,"zip":"0123"}}`,
	} {
		s := ConnectionSettings{URI: uri}
		err := s.ReadURI()
		got, _ := json.Marshal(s)
		if err != nil || string(got) != want {
			t.Errorf("%s\ngot  %s, %v\nwant %s", uri, got, err, want)
		}
	}
}

func TestConnectionSettings_ReadURI_errorsHideThePassword(t *testing.T) {
	for _, uri := range []string{"db.example.com", "postgres:secret", "://u:secret@h", "postgres://u:secret/x@h", "postgres://u:secret#x@h", "postgres://u:secret%zz@h", "postgres://u:secret@h:port/x",
		"postgres://u:secret@h?x=%zz", "postgres://u:secret@h?__extra__=secret"} {
		s := ConnectionSettings{URI: uri}
		if err := s.ReadURI(); err == nil || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), "uri") {
			t.Errorf("%s: %v, %+v", uri, err, s)
		}
	}
}

func TestConnectionSettings_ReadURI_keepsOtherFields(t *testing.T) {
	password := "new"
	s := ConnectionSettings{URI: "mysql://u:old@h:1/x?a=1&b=2", Password: &password, Port: 2, Extra: map[string]json.RawMessage{"a": json.RawMessage("3")}}
	if err := s.ReadURI(); err != nil || *s.Password != "new" || s.Port != 2 || s.Host != "h" || string(s.Extra["a"]) != "3" || string(s.Extra["b"]) != "2" {
		t.Errorf("%+v, %v", s, err)
	}
}
