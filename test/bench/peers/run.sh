#!/usr/bin/env bash
# run.sh [FLAG …] installs the peers in bin/peers/, and measures them. The flags are those of main.go.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
root=$(cd ../../.. && pwd)
peers=$root/bin/peers
export GOWORK=off
[ "$(id -u)" -eq 0 ] || { echo "the benchmark needs root, to keep the peers off the network" >&2; exit 1; }
mkdir -p "$peers"

install_postgres() {
	local initdb
	initdb=$(compgen -G '/usr/lib/postgresql/*/bin/initdb' | tail -n 1) && ln -sfn "${initdb%/*}" "$peers/postgres"
}

# from_conda PROGRAM PACKAGE
from_conda() {
	[ -x "$peers/$1/bin/$1" ] || micromamba create --yes --quiet --prefix "$peers/$1" --channel conda-forge "$2"
}

install_restate() {
	from_conda node nodejs=24.16.0 && # its SDK needs a newer Node.js than Windrow's build does
		SCARF_ANALYTICS=false "$root/tools/npm-ci.sh" apps/restate &&
		ln -sf "$PWD"/apps/restate/node_modules/@restatedev/restate-server-*/bin/restate-server "$peers/"
}

install_temporal() {
	from_conda temporal temporalio-cli=1.7.0
}

install_airflow() {
	[ ! -x "$peers/airflow/bin/airflow" ] || return 0
	python3 -m venv "$peers/airflow" && "$peers/airflow/bin/pip" install --quiet 'apache-airflow[postgres]==3.3.2'
}

install_wasmtime() {
	[ -d "$peers/wasmtime" ] || python3 -m pip install --quiet --target "$peers/wasmtime" --constraint "$root/test/wasi/testdata/requirements.txt" wasmtime
}

for peer in postgres restate temporal airflow wasmtime; do
	"install_$peer" || echo "cannot install $peer" >&2
done

"$peers/postgres/postgres" --version || true # it is the system's own

work=$root/runtime/sandbox/testdata/work
rm -f "$peers"/*.cwasm
cp "$work"/*.wasm "$peers/"
GOOS=wasip1 GOARCH=wasm go build -o "$peers/go.wasm" "$work/work.go"
go build -o "$peers/measure" .

# In these namespaces, there is no network except loopback, and nothing outlives the benchmark.
exec unshare --net --ipc --pid --kill-child --mount-proc bash -c 'ip link set lo up && "$@"; exit' - "$peers/measure" -bin "$root/bin" "$@"
