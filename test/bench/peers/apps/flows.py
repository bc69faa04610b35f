from windrow import task, workflow


@task
def add(n):
    return n + 1


@workflow
def python():
    n = 0
    for _ in range(5):
        n = add(n)
