package python

import (
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

// carelessCases are evaluated by tasks that catch every error. want is the start of the result or the failure.
var carelessCases = []struct{ task, code, want string }{
	{"bare", `socket.create_connection(("db", 5432))`, "no_connection: no connection for db:5432"},
	{"bare", `_socket.socket().connect(("db", 5432))`, "no_connection"}, // as a driver in C does
	{"bare", `in_thread(lambda: socket.create_connection(("db", 5432)))`, "no_connection"},
	{"bare", `subprocess.run(["convert"])`, "command_not_found"},
	{"bare", `os.system("convert a b")`, "command_not_found"},
	{"bare", `shutil.which("convert")`, "command_not_found"},
	{"bare", `os.posix_spawnp("convert", ["convert"], {})`, "command_not_found"},
	{"bare", `os.symlink("a", "/tmp/b")`, "unavailable_package"},
	{"bare", `multiprocessing.Pool(2)`, "command_not_found"},
	{"bare", `socket.socket(type=socket.SOCK_DGRAM).sendto(b"a", ("statsd", 8125))`, "no_connection"},
	{"bare", `socket.socket(socket.AF_UNIX)`, "unavailable_package"},
	{"bare", `socket.socket(socket.AF_INET6)`, "unavailable_package"},
	{"bare", `socket.create_server(("", 8000))`, "unavailable_package"},
	{"bare", `socket.getaddrinfo("statsd", 8125, type=socket.SOCK_DGRAM)`, "no_connection"},
	{"bare", `__import__("ctypes").CDLL("libmagic.so.1")`, "unavailable_package"},
	{"bare", `eval(compile("shutil.which('ffmpeg')", "/app/site-packages/video.py", "eval"))`, "command_not_found"},
	{"public", `socket.create_connection(("2606:2800::1", 80))`, "unavailable_package"},

	// Things that are meant to be absent, and the probes of libraries
	{"bare", `socket.create_connection(("a.metrics.example", 80))`, "caught PermissionError"},
	{"bare", `socket.create_connection(("169.254.169.254", 80))`, "caught PermissionError"},
	{"bare", `subprocess.run(["/usr/bin/optipng"])`, "caught OSError"},
	{"bare", `shutil.which("optipng")`, "None"},
	{"bare", `platform.architecture()[0]`, "'32bit'"},
	{"public", `socket.create_connection(("10.0.0.1", 80)).recv(1)`, "caught "},

	// Names
	{"public", `repr(socket.create_connection((CUSTOMER, 80)))[:14]`, "'<socket.socket'"},
	{"public", `socket.gethostbyname(CUSTOMER)`, "'93.184.216.1'"},
	{"public", `ipaddress.ip_address(socket.getaddrinfo(CUSTOMER, 443)[0][4][0]).is_private`, "False"},
	{"public", `socket.gethostbyname("nothing.invalid")`, "caught gaierror"},
	{"public", `socket.gethostbyname("wiki.example")`, "caught gaierror"},
	{"public", `socket.gethostbyaddr("93.184.216.1")[0]`, "'hooks.customer.example'"},
	{"public", `socket.gethostbyaddr("93.184.216.99")`, "caught herror"},
	{"public", `socket.gethostbyaddr("10.0.0.7")`, "no_connection"},
	{"public", `secure(socket.gethostbyname(CUSTOMER)).close()`, "None"},
	{"public", `secure().getpeername()`, "unavailable_package"},
	{"public", `socket.getnameinfo(("93.184.216.1", 443), socket.NI_NUMERICSERV)`, "('hooks.customer.example', '443')"},
	{"public", `secure(socket.gethostbyname(CUSTOMER)).getpeername()`, "('93.184.216.1', 443)"},
	{"listed", `secure(socket.gethostbyname(CUSTOMER)).close()`, "None"},
	{"listed", `socket.gethostbyname("impostor.example")`, "no_connection"},
	{"connected", `socket.gethostbyname("wiki.example")`, "no_connection: <string>:1: the address of wiki.example is not available"},
	{"bare", `socket.gethostbyname(CUSTOMER)`, "no_connection"},
	{"bare", `socket.gethostbyaddr("127.0.0.1")[0], socket.getfqdn()`, "('localhost', 'windrow')"},

	// Certificates
	{"public", `greet(CUSTOMER, ssl.create_default_context())`, "b'HTTP/1.0 200'"},
	{"public", `greet("impostor.example", ssl.create_default_context())`, "caught SSLCertVerificationError"},
	{"public", `greet("impostor.example", ssl._create_default_https_context())`, "caught SSLCertVerificationError"},
	{"public", `greet("impostor.example", ssl._create_unverified_context())`, "b'HTTP/1.0 200'"},
	{"public", `starttls()`, "unavailable_package"},
	{"public", `secure().getpeercert(binary_form=True)`, "unavailable_package"},
	{"public", `secure().getpeercert().get("notAfter")`, "unavailable_package"},
	{"public", `secure().version()`, "unavailable_package"},
	{"bare", `ssl.PEM_cert_to_DER_cert(ssl.DER_cert_to_PEM_cert(b"abc"))`, "b'abc'"},
}

// checkRefusals verifies that code gets a real answer or fails, even if it catches every error.
func checkRefusals(t *testing.T, n *inprocess.Node) {
	c := n.Client()
	m, err := source.Push(t, c, "careless", "job.py", map[string]string{
		"job.py":         docs.Read(t, "testdata/refusals/careless.py"),
		"pyproject.toml": "[tool.windrow]\noptional-hosts = ['*.metrics.example']\noptional-programs = ['optipng']\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	expect(t, strings.Join(m.Warnings, "\n"), `add "git" to optional-programs`)
	expect(t, strings.Join(m.Warnings, "\n"), "the host name in the sandbox")
	if _, err := c.Namespaces.Update(t.Context(), "default", wire.NamespaceSettings{Network: []string{"public"}}); err != nil {
		t.Fatal(err)
	}
	putConnections(t, c, map[string]string{"ledger": `{"type": "tcp", "host": "wiki.example", "port": 9}`})
	for _, want := range carelessCases {
		if got := answer(t, c, "careless."+want.task, want.code); !strings.HasPrefix(got, want.want) {
			t.Errorf("%s: %s: got %q, want %q", want.task, want.code, got, want.want)
		}
	}
	done, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "careless.bare", Args: windrow.JSON([]string{`secure()`})})
	if err != nil || done.Error == nil || done.Attempt != 1 || !strings.Contains(done.Error.Trace, "in secure") {
		t.Errorf("want one attempt, whose trace shows the call: got %+v, %v", done, err)
	}
	if !testing.Short() { // the sandbox ends it after the grace period
		expect(t, answer(t, c, "careless.bare", `in_thread(lambda: _socket.socket().connect(("db", 5432)))`),
			"timeout: the task did not end after this error: no connection for db")
	}
}
