import unittest

from windrow import secret, task, testing, variable


@task(secrets=["signing"])
def read_secret(name: str) -> int:
    return len(secret(name))


@task
def read_variables() -> list:
    return [variable("limits"), variable("nothing"), variable("region", "eu")]


class Settings(unittest.TestCase):
    def test_a_task_reads_the_secrets_that_it_names(self):
        node = testing.Node(secrets={"signing": "abc", "other": "x"})
        self.assertEqual(read_secret.describe()["capabilities"], ["secret:signing"])
        self.assertEqual(node.run(read_secret, "signing").result, 3)
        self.assertIn('add secrets=["other"]', node.run(read_secret, "other").error.message)
        self.assertIn("no secret signing", testing.run(read_secret, "signing").error.message)

    def test_variables(self):
        node = testing.Node(variables={"limits": {"rows": 3}, "nothing": None})
        self.assertEqual(node.run(read_variables).result, [{"rows": 3}, None, "eu"])
        self.assertIn("windrow variable set limits", testing.run(read_variables).error.message)
