from windrow import secret, task, variable, wait_for, workflow


@task
def version() -> int:
    return VERSION  # the test appends its definition


@task(secrets=["token"])
def settings() -> str:
    return f"{len(secret('token'))} characters in {variable('region')}"


@task
def waits() -> int:
    before = 40
    return before + wait_for("go")


@workflow(name="py-flow")
def flow():
    version()
