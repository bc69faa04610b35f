#!/usr/bin/env bash
# celery-tests.sh [PYTEST ARGUMENTS]: runs Celery's own integration tests against a Windrow node.
# The tests come with Celery's source package, and need redis-server to count calls.
# Those that expect a state after a fixed sleep are marked as flaky there, and are repeated as in Celery's own CI.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
version=5.7.0
work=$PWD/bin/celery-tests
export PIP_CONSTRAINT=$PWD/tools/constraints.txt UV_CONSTRAINT=$PWD/tools/constraints.txt
http=18380 redis=18381
command -v redis-server >/dev/null || { echo "redis-server is missing (Debian: apt-get install redis-server)" >&2; exit 1; }

if [ ! -d "$work/celery-$version" ]; then
	mkdir -p "$work"
	{
		python3 -m venv "$work/venv" &&
			"$work/venv/bin/pip" install --quiet "celery==$version" pydantic redis pytest pytest-timeout pytest-subtests pytest-rerunfailures &&
			"$work/venv/bin/pip" download --quiet --no-deps --no-binary celery "celery==$version" --dest "$work"
	} || { echo "Celery cannot be installed" >&2; exit 1; }
	tar xzf "$work/celery-$version.tar.gz" -C "$work"
fi
project=$work/project
rm -rf "$project" "$work/data"
mkdir -p "$project/t"
cp "$work/celery-$version"/t/*.py "$project/t/"
cp -r "$work/celery-$version/t/integration" "$project/t/"
cp tools/celery/conftest.py "$project/t/integration/"
cp tools/celery/app.py "$project/t/integration/windrow_app.py"
printf 'celery==%s\npydantic\nredis\n' "$version" >"$project/requirements.txt"
printf '[pytest]\npython_classes = test_*\naddopts = -p no:cacheprovider --tb=short\n' >"$project/pytest.ini"

redis-server --port $redis --bind 127.0.0.1 --save '' >"$work/redis.log" &
trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT
bin/windrowd --data-dir "$work/data" --http-addr 127.0.0.1:$http --raft-addr 127.0.0.1:18382 --egress-allow 127.0.0.1 --concurrency 4 --prepare-languages=false >"$work/node.log" 2>&1 &
export WINDROW_SERVER=http://127.0.0.1:$http CELERY_LOADER=windrow.celery.Loader REDIS_PORT=$redis PYTHONPATH=$PWD/sdk/python
windrow=$PWD/bin/windrow
cd "$project"
for _ in $(seq 100); do
	"$windrow" cluster status >/dev/null 2>&1 && break
	sleep 0.1
done
"$windrow" connection set redis redis://127.0.0.1:$redis
"$windrow" push t.integration.windrow_app:app >/dev/null
"$windrow" task run t.integration.tasks.add --arg 1 --arg 2 >/dev/null
[ $# -gt 0 ] || set -- t/integration/test_{inspect,loader,beat,tasks,canvas,group_chains}.py
# Without an installed package, nothing else imports it before the first call of a test.
"$work/venv/bin/python" -m pytest -p windrow.celery --timeout 300 -rfEs "$@"
