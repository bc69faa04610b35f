#!/usr/bin/env bash
# cluster.sh starts three servers and a worker on this machine, and stops them at Ctrl-C.
# Run it from the folder that contains bin/. Their data and logs stay in bin/cluster/.
#
# PORT is the first HTTP port, 8080 by default. The Raft ports are ten higher.
set -euo pipefail

port=${PORT:-8080}
dir=bin/cluster
names=(n1 n2 n3 w1)
servers=127.0.0.1:$((port + 10)),127.0.0.1:$((port + 11)),127.0.0.1:$((port + 12))
pids=()

running() { [ -n "${pids[$1]:-}" ] && kill -0 "${pids[$1]}" 2>/dev/null; }

# start_missing starts every node that is not running.
start_missing() {
	local i name role
	for i in "${!names[@]}"; do
		if running "$i"; then continue; fi
		name=${names[i]}
		role=(--bootstrap-expect 3 --secrets-key-file "$dir/secrets.key")
		if [ "$name" = w1 ]; then role=(--role worker); fi
		set -m # its own process group, so that Ctrl-C reaches only this script
		bin/windrowd --node-id "$name" --data-dir "$dir/$name" --join "$servers" "${role[@]}" --drain-timeout 1s \
			--http-addr "127.0.0.1:$((port + i))" --raft-addr "127.0.0.1:$((port + 10 + i))" </dev/null >>"$dir/$name.log" 2>&1 &
		set +m
		pids[i]=$!
		disown # or the shell would print the whole command when the node is killed
		echo "${pids[i]}" >"$dir/$name.pid"
	done
}

ready() (
	exec 3<>"/dev/tcp/127.0.0.1/$((port + $1))" || exit
	printf 'GET /readyz HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n' >&3
	read -r _ status _ <&3 && [ "$status" = 200 ]
) 2>/dev/null

wait_until_ready() {
	local i
	until ready 0 && ready 1 && ready 2 && ready 3; do
		for i in "${!names[@]}"; do
			if running "$i"; then continue; fi
			echo "${names[i]} has exited:" >&2
			tail -n 5 "$dir/${names[i]}.log" >&2
			exit 1
		done
		sleep 0.1
	done
}

# stop ends the worker first, so that it can still report to a leader.
stop() {
	local group i
	trap '' INT TERM HUP
	for group in 3 "0 1 2"; do
		for i in $group; do if running "$i"; then kill "${pids[i]}"; fi; done
		for i in $group; do while running "$i"; do sleep 0.1; done; done
	done
	rm -f "$dir"/*.pid
	echo "All nodes have stopped. To start with an empty cluster next time, delete $dir."
}

for offset in 0 1 2 3 10 11 12 13; do
	if (exec 3<>"/dev/tcp/127.0.0.1/$((port + offset))") 2>/dev/null; then
		echo "Port $((port + offset)) is in use. Stop the program that uses it, or run: make cluster PORT=$((port + 100))" >&2
		exit 1
	fi
done

mkdir -p "$dir"
[ -f "$dir/secrets.key" ] || (umask 077 && head -c 32 /dev/urandom | base64 >"$dir/secrets.key")
trap stop EXIT
trap 'exit 0' INT TERM HUP
start_missing
wait_until_ready

cat <<END

The cluster is running. Each address serves the API and the web UI, and the logs are in $dir/.

  server n1   http://127.0.0.1:$port
  server n2   http://127.0.0.1:$((port + 1))
  server n3   http://127.0.0.1:$((port + 2))
  worker w1   http://127.0.0.1:$((port + 3))

To kill a node, run this in another terminal:  kill -9 \$(cat $dir/n2.pid)
Press Enter to restart killed nodes, and Ctrl-C to stop the cluster.
END

while read -r; do
	start_missing
	wait_until_ready
	echo "All nodes are running."
done
while running 0 || running 1 || running 2; do sleep 1; done # there is no terminal
