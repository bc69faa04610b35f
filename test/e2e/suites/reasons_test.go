package suites

import (
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode/docs"
)

// TestReasons_areDocumented checks that each reason starts a cell of a table in the docs.
func TestReasons_areDocumented(t *testing.T) {
	for page, suites := range map[string][]suite{"connections.md": driverSuites, "python-packages.md": packageSuites} {
		text := docs.Read(t, "../../../docs/guides/"+page)
		for _, s := range suites {
			for _, r := range s.reasons {
				if _, err := regexp.Compile(r.pattern); err != nil || !strings.Contains(text, "| "+r.text) {
					t.Errorf("%s: docs/guides/%s lacks %q, or the pattern is wrong: %v", s.name, page, r.text, err)
				}
			}
		}
	}
}

// Most suites have tests with these reasons.
var (
	noProcesses = reason{`a task cannot start (programs|processes)`, "there are no processes"}
	noServers   = reason{`PermissionError.* <- \w+\.bind\(`, "a task cannot be a server"}
	noUnix      = reason{`AF_UNIX|open_unix_connection|Unix domain sockets not supported`, "there are no Unix sockets"}
)

const (
	anyPassword    = "a wrong password is accepted"
	otherDatabases = "other databases are refused"
	narrow         = "sizes have 32 bits"
	notLinux       = "the system is not Linux"
	wideIntegers   = "default integers are wider than indices"
	otherVersion   = "the tests are for another version"
)

var (
	postgresReasons = []reason{
		noProcesses, noServers,
		{`test_wait_r_nowait`, noServers.text},
		{`test connection needs no password|::test_used_password:`, anyPassword},
		{`does not exist in this connection`, otherDatabases},
		{`::test_(nodb_cursor|create_test_db):`, otherDatabases}, // Django asks for the database postgres
		{`::test_resolve_error_host`, "a host without a connection is refused"},
		{`::test_empty_query: .*ProgrammingError not raised`, "an empty query raises no error"},
		{`::test_socket_closed\[.*connection pointer is NULL`, "the error has another text"},
		{`::test_(copy_from_insane_size|seek_tell_truncate_greater_than_2gb):`, narrow},
		{`sys.platform [!=]= 'linux'|hasattr\(select, 'epoll'\)|can't open the number of files`, notLinux},
		{`libpq libname not found|pq.__impl__ != "binary"|::test_pgconn_ptr:`, "libpq is a part of the wheel"},
		{`'psycopg_c._psycopg' has no attribute 'connect'`, otherVersion},
	}
	mysqlReasons = []reason{
		noProcesses, noUnix,
		{`::test_issue_36:`, "`thread_id()` of the driver can be the id of a closed session"},
		{`is for database`, otherDatabases},
	}
	redisReasons = []reason{
		noProcesses, noServers, noUnix,
		{`wait forever.* <- with _SHARED_SSL_CONTEXTS_LOCK`, noProcesses.text}, // a test takes this lock, and fails to fork
		{`is refused for tasks`, "commands for administration are refused"},
		{`::test_auth: .*DID NOT RAISE`, anyPassword},
		{`::test_network_connection_failure: .*is for another port`, "a host without a connection is refused"},
		{`a task cannot use client certificates`, "client certificates are refused"},
		{`Could not allocate high file descriptor`, notLinux},
	}
)

var (
	lxmlReasons         = []reason{noProcesses}
	pillowReasons       = []reason{noProcesses, {`/timeout-\w+\.\w+\]: failed: MemoryError`, narrow}}
	cryptographyReasons = []reason{noProcesses, {`FileNotFoundError.*/cryptography_vectors/`, otherVersion}}
	numpyReasons        = []reason{
		noProcesses,
		{`::test_(default_dtypes|arrfuncs_zeros\[arg\w+-0\]):|TestArgmaxArgminCommon.*from dtype\('int64'\) to dtype\('int32'\)`, wideIntegers},
		{`test_ufunc.py::TestUfunc::test_(axis_argument|operand_flags|cumsum_scalar_out_shape_mismatch):`, wideIntegers},
		{`::test_choice_return_dtype: .*np.long`, wideIntegers},
	}
	pandasReasons = []reason{
		noProcesses,
		{`"dtype" are different \[left\]: U?[iI]nt64 \[right\]: U?[iI]nt32|XPASS\(strict\).*32bit`, wideIntegers},
		{`test_construction_interval\[.*expected_subtype`, wideIntegers}, // it expects np.arange to return np.intp
	}
	pydanticReasons = []reason{noProcesses}
	pythonReasons   = []reason{
		noProcesses,
		{`test_logging.(HTTP|SMTP|SysLog)HandlerTest`, noServers.text},
		{`test_logging.MiscTestCase.test__all__: .*'basicConfig'`, "Windrow replaces `logging.basicConfig`"},
		{`test_chmod_follow_symlinks_true: .*linkA`, "there are no links"},
		{`test_copy_(dir|file)_preserve_metadata: .*st_atime`, "`os.utime` keeps only microseconds"},
		{`test_time.TimeTestCase.test_(get_clock_info|pthread_getcpuclockid|thread_time):`, "threads have no clocks of their own"},
		{`'email/__init__.pyc' not found|test_exit_exception_traceback`, "the standard library has no source files"},
		// These fail on Linux, too, but with another message or only by chance.
		{`test_(reader_reentrant_iterator|crlf_boundary_detection|current_indent_level|emit_(re)?open_error|invalid_array_size):`, otherVersion},
		{`test_(autocommit_delete|authorizer_concurrent_mutation\w+|invalid_transition_index):|test_email.*out_of_range`, otherVersion},
	}
)
