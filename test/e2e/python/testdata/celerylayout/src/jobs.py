import contextlib
from pathlib import Path

import git  # it runs a program
import ldap  # it has no wheel for any system
from celery import Celery

app = Celery("jobs")
ROOT = Path(__file__).resolve().parents[1]


@app.task
def rate(name):
    return "".join(file.read_text() for file in ROOT.glob(f"rates/{name}.*"))


@app.task
def branch(path):
    with contextlib.suppress(Exception):
        return git.Repo(path).active_branch.name


@app.task
def whoami(url):
    with contextlib.suppress(Exception):
        return ldap.initialize(url).whoami_s()
