# Configuration of `make lint`. It only includes linters that find faults or enforce
# the code style in CONTRIBUTING.md. test/importrules tests which package may
# import which.
version: "2"

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    # Faults.
    - bodyclose          # response bodies left open
    - copyloopvar        # copies that Go 1.22 made needless
    - durationcheck      # a duration times a duration
    - errorlint          # == and type switches on errors, %v where %w belongs
    - exptostd           # golang.org/x/exp where the standard library has it
    - fatcontext         # contexts growing in loops
    - forcetypeassert    # a type assertion that can panic
    - gocheckcompilerdirectives
    - gosec              # what a reviewer of security looks for
    - makezero           # append to a slice made with a length
    - nilerr             # an error seen and nil returned
    - nilnesserr         # another error's nil returned
    - nosprintfhostport  # breaks with IPv6
    - predeclared        # a variable called len
    - reassign           # another package's variable changed
    - rowserrcheck
    - sqlclosecheck
    - unconvert
    - unparam            # parameters and results that never vary
    - wastedassign
    # Code style.
    - exhaustive         # a switch over states names them all, or has a default
    - forbidigo          # see below
    - gochecknoinits     # nothing happens before main
    - godox              # no markers for later: do it, or file it
    - interfacebloat     # an interface belongs to its reader and is small
    - intrange
    - lll                # see below
    - misspell
    - modernize
    - nakedret
    - nolintlint         # an exception names its linter and says why
    - recvcheck          # one kind of receiver a type
    - revive             # see below
    - sloglint           # see below
    - usestdlibvars
    - usetesting         # t.TempDir, t.Context, t.Setenv
  settings:
    recvcheck:
      exclusions: ["*.decode"] # needs a pointer, like UnmarshalJSON, which the linter knows
    errcheck:
      exclude-functions:
        # A file that was only read has nothing to lose at Close.
        - (*os.File).Close
        - (io.Closer).Close
        - (io.ReadCloser).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (*github.com/hashicorp/yamux.Session).Close
        # Writing to a person's terminal, or to a buffer.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    exhaustive:
      default-signifies-exhaustive: true
      ignore-types: ['^reflect\.Kind$', '^github\.com/hashicorp/'] # not our states
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for a signal, poll with a deadline, or use testing/synctest
        - pattern: ^(fmt\.Print.*|log\..*|print|println)$
          msg: write to a writer or a logger that was handed in
    gosec:
      excludes:
        - G103 # unsafe is rare and reviewed
        - G104 # errcheck's subject
        - G115 # conversions of sizes that were checked before
        - G204 # starting programs is this program's work
        - G301 # modes of folders are chosen where they matter
        - G302
        - G304 # file names come from the operator
        - G306
        - G122
        - G404 # jitter needs no cryptography
        - G703 # see G304
    govet:
      enable:
        - nilness
        - unusedwrite
    interfacebloat:
      max: 12
    lll:
      line-length: 160
    modernize:
      disable: [slicesbackward, stditerators] # no clearer than what they replace
    nolintlint:
      require-explanation: true
      require-specific: true
    predeclared:
      ignore: [min, max] # a bound is best called what it is
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF*]
    revive:
      rules:
        - name: line-length-limit # also for tests, whose tables lll leaves out
          arguments: [200]
        - name: exported
          arguments: [disableStutteringCheck, disableChecksOnConstants, disableChecksOnVariables]
        - name: package-comments
        - name: blank-imports
        - name: context-as-argument
          arguments: [{allowTypesBefore: "*fiber.Ctx,*testing.T,*testing.B,testing.TB"}]
        - name: context-keys-type
        - name: dot-imports
        - name: error-return
        - name: error-strings
        - name: indent-error-flow
        - name: range-val-address
        - name: receiver-naming
        - name: superfluous-else
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: waitgroup-by-value
    sloglint:
      no-global: all # the logger is handed in
      static-msg: true
      key-naming-case: snake
  exclusions:
    generated: strict
    presets:
      - common-false-positives
    rules:
      # Tests may panic by a type assertion, shell out, and be long lists.
      - path: _test\.go$
        linters: [forcetypeassert, gosec, lll, unparam, bodyclose, exhaustive, usestdlibvars]
      # A test that is its own child process talks to its parent by printing.
      - path: _test\.go$
        text: use of `fmt.Print
      # A change of the shell needs a new build of its committed module.
      - path: (^|/)(jq|programs|bash_test)\.go$
        text: line is|line-length-limit
      # Named after the type of the field that they write and read.
      - path: ^cluster/command/
        text: exported method (Writer|Reader)\.\w+ should have comment
      # An interface's method returns what the interface says.
      - linters: [unparam]
        text: Marshal(JSON|Text|Binary)
      # Examples, generators and measuring programs print: it is their work.
      - path: ^(examples|test/bench)/
        linters: [forbidigo]

formatters:
  enable: [gofmt]

run:
  timeout: 1h # CI runs it with the lowest priority
  relative-path-mode: gomod

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

output:
  formats:
    text:
      path: stdout
      print-linter-name: true
      colors: false
