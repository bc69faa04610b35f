#!/usr/bin/env bash
# test-inside.sh is the part of test.sh that runs in the container.
set -euo pipefail
cd /test
export DEBIAN_FRONTEND=noninteractive HOME=/root
unset WINDROW_SERVER WINDROW_TOKEN

fail() {
	echo "FAILED: $1"
	journalctl --no-pager --quiet --unit windrowd | tail -n 30
	exit 1
}
trap 'fail "line $LINENO: $BASH_COMMAND"' ERR

# ready waits until the node answers requests.
ready() {
	local deadline=$((SECONDS + 120))
	until curl -fsS http://127.0.0.1:8080/readyz >/dev/null 2>&1; do
		[ $SECONDS -lt $deadline ] || fail "the node is not ready"
		[ "$(systemctl show --property NRestarts --value windrowd)" -lt 3 ] || fail "the node does not start"
		sleep 0.2
	done
}

systemctl start dbus.socket
apt-get install --quiet --yes ./windrow.deb
! systemctl is-active --quiet windrowd || fail "the service runs before the administrator has configured it"
man --where windrowd windrow-task-run >/dev/null
bash -n /usr/share/bash-completion/completions/windrow

systemctl enable --now --quiet windrowd
curl -fsS http://127.0.0.1:8080/readyz >/dev/null || fail "the service has started, but is not ready"
[ "$(ps -o user= -C windrowd | sort -u)" = windrow ]
! runuser -u nobody -- ls /var/lib/windrow 2>/dev/null || fail "other users can read the data"
! windrow task list 2>/dev/null || fail "no token was needed"
WINDROW_TOKEN=$(cat /var/lib/windrow/admin.token)
export WINDROW_TOKEN

# The unit must not switch off any layer of the sandbox.
layers=$(journalctl --quiet --unit windrowd --grep 'layers=' --output cat | sed 's/.*layers="\[\(.*\)\]".*/\1/')
echo "sandbox layers: $layers"
for layer in namespaces nice oom_score no_new_privs undumpable parent_death descriptors rlimits landlock mdwe seccomp; do
	[[ " $layers " = *" $layer "* ]] || fail "the sandbox has no layer $layer"
done

windrow push word-count.wasm >/dev/null
[[ $(windrow task run word-count.main --input '"the cat and the hat"') = *'"words":5'* ]]
cat >hello.py <<'PY'
from windrow import task

@task
def greet(name: str) -> str:
    return f"Hello, {name}!"
PY
windrow push hello.py >/dev/null
[ "$(windrow task run hello.greet --arg you)" = '"Hello, you!"' ]

started=$(systemctl show --property ActiveEnterTimestampMonotonic windrowd)
echo "# changed" >>/etc/windrow/windrowd.yaml
apt-get install --reinstall --quiet --yes ./windrow.deb
ready
[ "$started" != "$(systemctl show --property ActiveEnterTimestampMonotonic windrowd)" ] || fail "an upgrade did not restart the service"
tail -n 1 /etc/windrow/windrowd.yaml | grep -q changed || fail "an upgrade replaced the configuration"
[ "$(windrow task run hello.greet --arg again)" = '"Hello, again!"' ]

dpkg --remove windrow
! systemctl is-active --quiet windrowd || fail "the service still runs"
[ "$(systemctl show --property Result windrowd 2>/dev/null)" != "Result=timeout" ]
dpkg --purge windrow
[ -d /var/lib/windrow ] || fail "the data is gone"
echo "installed, started, upgraded and removed"
touch passed
