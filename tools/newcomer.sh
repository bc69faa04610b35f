#!/usr/bin/env bash
# newcomer.sh tests the README. It clones the repository, runs the commands in
# the sections that a new user reads first, checks their output, and prints the
# duration of each step. Only the ports differ, so that it can run beside a node.
#
#   newcomer.sh         uses existing build caches
#   newcomer.sh -cold   starts with an empty build cache
#   newcomer.sh -bare   also downloads the Go modules
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
how=${1-}
here=$PWD
place=$(mktemp -d)
node=
finish() {
	if [ -n "$node" ]; then kill "$node" 2>/dev/null && wait "$node" || true; fi
	chmod -R u+w "$place" # fetched modules are read-only
	rm -rf "$place"
}
trap finish EXIT

case $how in
"") ;;
-cold) export GOCACHE=$place/cache ;;
-bare) export GOCACHE=$place/cache GOMODCACHE=$place/modules ;;
*)
	echo "usage: newcomer.sh [-cold|-bare]" >&2
	exit 2
	;;
esac
# The cache folder of windrow must be empty. Go's caches would move with it, so
# fix their location first.
GOCACHE=$(go env GOCACHE)
export GOCACHE XDG_CACHE_HOME=$place/xdg

free() {
	local port
	while port=$((20000 + RANDOM % 12000)) && (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do :; done
	echo $port
}
PORT=$(free)
export PORT WINDROW_SERVER=http://127.0.0.1:$PORT

# spent prints the processor time of all child processes so far, in
# milliseconds.
spent() {
	local table minutes seconds sum=0
	times >"$place/times"
	table=$(tail -n 1 "$place/times")
	for part in $table; do
		minutes=${part%%m*} seconds=${part##*m} seconds=${seconds%s}
		sum=$((sum + minutes * 60000 + 10#${seconds%%.*} * 1000 + 10#${seconds##*.}))
	done
	worked_so_far=$sum
}

# seconds formats milliseconds as seconds.
seconds() { printf '%d.%d' $(($1 / 1000)) $(($1 % 1000 / 100)); }

# step NAME COMMAND: runs a command. It prints the duration and the processor
# time, which is more reliable on a busy machine.
total=0
step() {
	local name=$1 begun ended took worked
	shift
	name=${name%%$'\n'*}
	printf '\n$ %s\n' "$name"
	spent
	worked=$worked_so_far
	begun=$(date +%s%N)
	"$@" >"$place/out" 2>&1 </dev/null || {
		cat "$place/out"
		echo "newcomer: the README's \"$name\" fails"
		exit 1
	}
	ended=$(date +%s%N)
	spent
	took=$(((ended - begun) / 1000000))
	total=$((total + took))
	cat "$place/out" >>"$place/printed"
	tail -n 4 "$place/out" | cut -c 1-150
	steps+=("$(printf '%8s s %8s s  %s' "$(seconds $took)" "$(seconds $((worked_so_far - worked)))" "$name")")
}
steps=()

step "git clone" git clone --quiet "$here" "$place/windrow"
cd "$place/windrow"

# commands prints the commands in a section of the README, except the tests.
commands() {
	awk -v title="## $1" '/^## /{ on = $0 == title }
		/^```/{ code = on && !code && /^```sh/; next }
		code' README.md | sed -e "s/:8080/:$PORT/; s/:8081/:$((PORT + 1))/" -e 's/  *# .*//' -e '/^$/d' -e '/^make test/d'
}
export PATH=$PWD/bin:$PATH

# The loop joins here documents, and lines that end with \.
whole= end=
while IFS= read -r line; do
	whole+=$line
	if [[ $line == *"<<'"* ]]; then end=${line##*<<\'} end=${end%%\'*}; fi
	if [[ -n $end && $line != "$end" ]] || [[ $line == *\\ ]]; then
		whole+=$'\n'
		continue
	fi
	end=
	command=$whole
	whole=
	case $command in
	'make cluster')
		make cluster </dev/null >"$place/cluster.log" 2>&1 &
		node=$!
		step "$command" timeout 300 bash -c "until grep -q Ctrl-C '$place/cluster.log'; do kill -0 $node || exit 1; sleep 0.1; done"
		;;
	cd\ * | export\ *)
		eval "$command"
		printf '\n$ %s\n' "$command"
		;;
	*) step "$command" bash -euo pipefail -c "$command" ;;
	esac
done < <(commands "Two commands" && commands "Run a workflow on a cluster" && commands "Write tasks in Python")

# Code blocks without a language show output.
while IFS= read -r line; do
	if ! grep -qF -- "$line" "$place/printed"; then
		echo "newcomer: the README shows $line, but no command has printed it"
		exit 1
	fi
done < <(awk '/^```/{ code = !code; output = code && $0 == "```"; next } output' README.md)

printf '\n%10s %10s\n' took worked
printf '%s\n' "${steps[@]}"
spent
printf '%8s s %8s s  all (%s build cache; load %s)\n' "$(seconds $total)" "$(seconds $worked_so_far)" \
	"$([ -n "$how" ] && echo empty || echo used)" "$(cut -d' ' -f1 /proc/loadavg 2>/dev/null || echo unknown)"
