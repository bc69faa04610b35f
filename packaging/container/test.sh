#!/usr/bin/env bash
# test.sh builds the container image from bin/release and starts the three servers of
# compose.yaml. It runs tasks, also after one server was killed, and removes everything again.
#
# Needed: podman, and docker-compose, which talks to it as to Docker.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

work=$(mktemp -d)
# Without CAP_SYS_RESOURCE, podman cannot raise the limits to its defaults.
cat >"$work/containers.conf" <<CONF
[containers]
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=4096:4096"]
[engine]
runtime = "runc"
CONF
export CONTAINERS_CONF=$work/containers.conf BUILDAH_FORMAT=docker DOCKER_HOST=unix://$work/podman.sock
export WINDROW_IMAGE=localhost/windrow-test:$$ COMPOSE_PROJECT_NAME=windrow-test-$$ WINDROW_PORT=0

podman system service --time=0 "$DOCKER_HOST" >"$work/service.log" 2>&1 &
service=$!
finish() {
	docker-compose down --volumes >/dev/null 2>&1 || true
	podman rmi --force "$WINDROW_IMAGE" >/dev/null 2>&1 || true
	kill $service
	rm -rf "$work"
}
trap finish EXIT

# client NODE ARGUMENTS runs the command line client in a container.
client() {
	docker-compose exec --no-TTY --env WINDROW_TOKEN "$1" windrow "${@:2}"
}

# within SECONDS COMMAND repeats the command until it succeeds.
within() {
	local deadline=$((SECONDS + $1))
	until "${@:2}" >"$work/out" 2>&1; do
		[ $SECONDS -lt $deadline ] || { echo "FAILED: ${*:2}"; cat "$work/out"; docker-compose logs --tail 20; exit 1; }
		sleep 0.2
	done
}

# find_token copies the token from the server that was the first leader.
find_token() {
	local node
	for node in n1 n2 n3; do
		docker-compose cp "$node:/var/lib/windrow/admin.token" "$work/token" && return
	done
	return 1
}

IMAGE=$WINDROW_IMAGE ENGINE=podman ./build.sh >/dev/null
docker-compose up --detach >"$work/up" 2>&1 || { cat "$work/up"; exit 1; }
within 60 find_token
WINDROW_TOKEN=$(cat "$work/token")
export WINDROW_TOKEN
for node in n1 n2 n3; do
	within 60 podman healthcheck run "$COMPOSE_PROJECT_NAME-$node-1"
done
client n1 cluster status

docker-compose cp ../../examples/wasm/word-count/word-count.wasm n1:/var/lib/windrow/word-count.wasm >/dev/null 2>&1
client n1 push /var/lib/windrow/word-count.wasm
leader=$(client n1 cluster status | sed -n 's/^Leader \(n[123]\),.*/\1/p')
docker-compose kill "$leader" >/dev/null 2>&1
for node in n1 n2 n3; do
	[ "$node" = "$leader" ] || within 60 client "$node" task run word-count.main --input '"the cat and the hat"'
done
grep -q '"words":5' "$work/out"
echo "three containers ran tasks, also without their first leader $leader"
