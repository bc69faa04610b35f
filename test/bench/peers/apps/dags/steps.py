from airflow.sdk import dag, task


@task
def add(n):
    return n + 1


@dag
def steps():
    n = 0
    for _ in range(5):
        n = add(n)


steps()
