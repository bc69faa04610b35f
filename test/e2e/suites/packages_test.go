package suites

import (
	"fmt"
	"strings"
	"testing"
)

// TestPackageSuites prints the counts of each suite in a sandbox, and each test that fails there. It fails if such a test
// has no known reason, unless it fails directly with the same message.
func TestPackageSuites(t *testing.T) {
	forEach(t, packageSuites, func(t *testing.T, h *harness) {
		got := h.run(t, inSandbox, nil)
		t.Logf("%s: %v", inSandbox, got)
		if got.count("passed") == 0 {
			t.Error("no test has passed")
		}
		unknown := explain(t, h.reasons, got.with("failed"), func(test string) string { return fmt.Sprintf("%s: %v", test, got[test]) })
		if len(unknown) == 0 {
			return
		}
		want := h.run(t, directly, unknown)
		for test, r := range unknown {
			if want[test] == r {
				t.Logf("%s fails directly, too", test)
			} else {
				t.Errorf("%s fails without a known reason; %s %v", test, directly, want[test])
			}
		}
	})
}

// packageSuites lists the cheap ones first. psycopg's suite needs a database, so it is one of driverSuites.
var packageSuites = []suite{
	{
		name: "lxml", archives: []archive{{name: "lxml==6.2.1", files: []string{"src/lxml/tests", "src/lxml/html/tests", "doc", "samples"}}},
		parts: []string{"src/lxml/tests/test_*.py", "src/lxml/html/tests/test_*.py"}, prepare: "lxml", unittest: true,
		packages: []string{"lxml", "cssselect"}, reasons: lxmlReasons,
	},
	{
		name: "pillow", archives: []archive{{name: "pillow==13.0.0", files: []string{"Tests", "conftest.py"}}}, parts: []string{"Tests"},
		packages: []string{"pillow"}, reasons: pillowReasons,
	},
	{
		name: "cryptography", parts: []string{"tests"}, prepare: "cryptography", args: []string{"-pno:subtests", "--ignore=tests/bench"},
		archives: []archive{
			{name: "cryptography==51.0.1", files: []string{"tests"}},
			{name: "cryptography-vectors==50.0.2", sha256: "d99111fe5dd5a8d40650e300aad34b6e6910ca198c674b8008450ca69f8f05c4", files: []string{"cryptography_vectors"}},
		},
		packages: []string{"cryptography", "bcrypt", "certifi", "pretend"}, reasons: cryptographyReasons,
	},
	{
		name: "pydantic", parts: []string{"tests/test_*.py"},
		archives: []archive{{name: "pydantic==2.14.4", sha256: "7c19f1d46f8accf55a4617a6116e1ade64840870f397b846a2c53fb9019414ba", files: []string{"tests"}}},
		args:     []string{"-p", "pytest_mock"},
		packages: []string{"pydantic", "dirty-equals", "pytest-mock", "pytz"}, imports: []string{"pydantic.json_schema", "pydantic.main"}, reasons: pydanticReasons,
	},
	{
		name: "python", parts: pythonParts(), prepare: "python", unittest: true, reasons: pythonReasons,
		leftOut: `backtrack|complexity|test_sniff_.*(single_column|space_delimiter)|test_bad_zones` + // they need corrections of later versions to end
			`|test_logging.*test_listen_|test_write_filtered_python_package`, // they wait for a server, or compile all tests
		archives: []archive{
			{
				name: "p/python3.14/libpython3.14-testsuite_3.14.8-1_all.deb", sha256: "072cc5c4b9468efdc60deceece230c7009bf65e2638a104597202eb32673135f",
				root: "usr/lib/python3.14", files: []string{"test"},
			},
			{
				name: "p/python3.14/libpython3.14-stdlib_3.14.8-1_amd64.deb", sha256: "abfa1b45e311461a4f8ee110d203efbc18808fada340af7036235b0d0c4cfd9a",
				root: "usr/lib/python3.14", files: []string{"test", "_pydecimal.py"}, // test_decimal compares the module in C with that one
			},
		},
	},
	{
		name: "numpy", archives: []archive{{name: "numpy==2.5.5", files: []string{"numpy/tests", "numpy/*/tests"}}}, inPackage: true,
		parts:    prefixed("numpy/", "_core/tests/test_*.py fft lib linalg ma matrixlib polynomial random testing tests"), // f2py and typing need compilers
		args:     []string{"-m", "not slow"},
		packages: []string{"numpy", "hypothesis", "tzdata"}, imports: []string{"numpy.ma", "numpy.random", "numpy.testing", "hypothesis"}, reasons: numpyReasons,
	},
	{
		name: "pandas", archives: []archive{{name: "pandas==3.1.2", files: []string{"pandas/tests"}}}, inPackage: true,
		parts: prefixed("pandas/tests/", `test_*.py api apply arithmetic arrays base computation config construction copy_view dtypes extension frame generic
			groupby indexes indexing internals io libs reductions resample reshape scalar series strings tools tseries tslibs util window`), // plotting needs matplotlib
		args:     []string{"--no-strict-data-files", "-m", "not slow and not network and not db and not clipboard"},
		packages: []string{"pandas", "tzdata"}, imports: []string{"pandas._testing", "numpy.ma", "numpy.random"}, reasons: pandasReasons,
	},
}

// pythonParts returns CPython's tests of the modules that applications use, and of those that depend on our system library.
func pythonParts() []string {
	return prefixed("test/test_", `base64.py binascii.py bz2.py calendar.py cmath.py configparser.py contextlib.py copy.py csv.py dataclasses datetime.py
		decimal.py email enum.py fileio.py float.py fractions.py functools.py glob.py gzip.py hashlib.py hmac.py html.py http_cookies.py int.py ipaddress.py
		json logging.py long.py lzma.py math.py memoryio.py mimetypes.py os.py pathlib pickle.py posixpath.py queue.py random.py re.py secrets.py shutil.py sqlite3
		statistics.py strftime.py strptime.py struct.py tarfile.py tempfile.py thread.py threading_local.py time.py tomllib urlparse.py uuid.py xml_etree_c.py
		zipfile zlib.py zoneinfo asyncio/test_futures.py asyncio/test_locks.py asyncio/test_queues.py asyncio/test_runners.py asyncio/test_taskgroups.py
		asyncio/test_tasks.py asyncio/test_timeouts.py`)
}

// prefixed returns each word of a text with a prefix.
func prefixed(prefix, words string) (all []string) {
	for word := range strings.FieldsSeq(words) {
		all = append(all, prefix+word)
	}
	return all
}
