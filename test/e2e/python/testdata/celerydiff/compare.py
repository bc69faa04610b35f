"""compare.py [CASE…] asks the questions in cases.py of a real Celery worker and of Windrow, and compares the answers and journals.

celerydiff_test.go starts the servers, uploads the application, and sets the environment.
"""

import collections
import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import traceback

ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
PATIENCE = float(os.environ.get("PATIENCE", 60))  # seconds for the last events


def ask(names):
    """Prints the answer to each question."""
    if os.environ["SYSTEM"] == "windrow":
        import windrow.celery  # noqa: F401
    from application import app

    app.loader.import_default_modules()
    import cases

    for name, case in cases.CASES.items():
        if name in names or not names:
            try:
                answer = repr(case())
            except Exception:
                answer = f"{os.environ['SYSTEM']} has failed: {traceback.format_exc(limit=-1)}"
            print(json.dumps([name, ID.sub("<id>", answer)]), flush=True)


def journal(system):
    """Returns how often each sequence of events has happened to a task."""
    import redis
    from application import url

    sequences = collections.defaultdict(list)
    for n, (id, event) in enumerate(map(json.loads, redis.from_url(url).lrange(f"journal:{system}", 0, -1))):
        sequences[id or n].append(ID.sub("<id>", event))
    # Two threads of Celery's worker report a time limit, in any order.
    return collections.Counter(tuple(sorted(set(one)) if "failure TimeLimitExceeded" in one else one) for one in sequences.values())


@contextlib.contextmanager
def running(env, log, *command):
    loader = ["--loader", "windrow.celery.Loader"] if env["SYSTEM"] == "windrow" else []
    process = subprocess.Popen([sys.executable, "-m", "celery", *loader, "-A", "application", *command], env=env, stdout=log, stderr=log)
    try:
        yield
    finally:
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(10)
        process.kill()


def compare(names):
    """Returns the differences."""
    from application import QUEUES, VARIANT, redis

    redis("FLUSHALL")
    envs = {system: {**os.environ, "SYSTEM": system, "C_FORCE_ROOT": "1"} for system in ("celery", "windrow")}
    envs["celery"]["DATABASE_NAME"] = "celery"
    with contextlib.ExitStack() as stack, tempfile.TemporaryFile("w+") as log:
        if "DJANGO_SETTINGS_MODULE" in os.environ:
            for env in envs.values():
                subprocess.run([sys.executable, __file__, "--migrate"], env=env, check=True)
        options = ["-Q", ",".join(QUEUES), "--concurrency=3", "--without-mingle", "--without-gossip", "--without-heartbeat"]
        stack.enter_context(running(envs["celery"], log, "worker", *options))
        if VARIANT == "side":
            stack.enter_context(running(envs["windrow"], log, "worker", *options))
        if VARIANT == "django":
            stack.enter_context(running(envs["celery"], log, "beat", "--scheduler=django"))
        programs = [
            subprocess.Popen([sys.executable, __file__, "--ask", *names], env={**env, "PROGRAM": "1"}, stdout=subprocess.PIPE)
            for env in envs.values()
        ]
        wanted, got = (dict(map(json.loads, program.communicate()[0].splitlines())) for program in programs)
        found = [f"{name}:\n  Celery:  {wanted[name]}\n  Windrow: {got.get(name)}" for name in wanted if wanted[name] != got.get(name)]
        if not wanted or any(program.returncode for program in programs):
            log.seek(0)
            return [*found, f"a program has failed. The log of the worker:\n{log.read()[-3000:]}"]
        end = time.monotonic() + PATIENCE
        while (events := journal("celery")) != (own := journal("windrow")) and time.monotonic() < end:
            time.sleep(0.1)
    print(f"{VARIANT}: {len(wanted)} cases, {sum(len(sequence) * n for sequence, n in events.items())} events")
    found += [f"only in Celery, {n} times: {', '.join(sequence)}" for sequence, n in (events - own).items()]
    return found + [f"only in Windrow, {n} times: {', '.join(sequence)}" for sequence, n in (own - events).items()]


def migrate():
    """Creates the database of a system, with its tables."""
    import application  # noqa: F401 names the settings
    import django
    from django.core.management import call_command
    from django.db import connection

    django.setup()
    with connection._nodb_cursor() as cursor, contextlib.suppress(django.db.ProgrammingError):
        cursor.execute(f"CREATE DATABASE {os.environ['DATABASE_NAME']}")
    call_command("migrate", verbosity=0)
    call_command("createcachetable")


if __name__ == "__main__":
    if sys.argv[1:2] == ["--ask"]:
        ask(sys.argv[2:])
    elif sys.argv[1:2] == ["--migrate"]:
        migrate()
    else:
        sys.exit("\n".join(compare(sys.argv[1:])) or None)
