"""Tests the tasks without a node: python3 -m unittest"""

import unittest
from pathlib import Path

from windrow import testing

try:
    import sales
except ModuleNotFoundError as e:
    raise unittest.SkipTest(f"install the dependencies first: {e}") from e

ORDERS = Path(__file__).with_name("orders.csv").read_text()


class SalesTest(unittest.TestCase):
    def test_summarize(self):
        report = testing.run(sales.summarize, ORDERS).result
        self.assertEqual(report["orders"], 200)
        self.assertAlmostEqual(sum(report["by_category"].values()), report["revenue"], places=1)
        self.assertEqual(len(report["best_customers"]), 3)

    def test_export(self):
        node = testing.Node(http={"shop": lambda request: testing.response(body=ORDERS.encode())})
        self.assertEqual(node.run(sales.export, "2026-12-01").result, ORDERS)


if __name__ == "__main__":
    unittest.main()
