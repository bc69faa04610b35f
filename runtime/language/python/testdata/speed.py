"""Measures numpy and pandas. Run it in both ways to compare them:

    windrow push speed.py && windrow task run speed.measure --memory 400MiB
    python3 -c 'import speed; print(speed.measure())'
"""

import io
import time

import numpy as np
import pandas as pd

from windrow import task

N = 100_000


def _orders() -> pd.DataFrame:
    numbers = np.random.default_rng(1)
    return pd.DataFrame(
        {
            "day": pd.Timestamp("2026-01-01") + pd.to_timedelta(numbers.integers(0, 365, N), unit="D"),
            "shop": numbers.choice(["Berlin", "Paris", "Rome", "Oslo"], N),
            "customer": numbers.integers(0, 5000, N),
            "price": numbers.normal(20, 5, N).round(2),
        }
    )


@task
def measure() -> dict[str, float]:
    """Returns the milliseconds of each operation, the best of five."""
    orders = _orders()
    csv = orders.to_csv(index=False)
    customers = pd.DataFrame({"customer": range(5000), "country": ["DE", "FR"] * 2500})
    numbers = orders["price"].to_numpy()
    matrix = numbers[:40_000].reshape(200, 200)
    operations = {
        "numpy: arithmetic": lambda: (numbers * 1.2 + numbers) / 2,
        "numpy: sum, mean, std": lambda: (numbers.sum(), numbers.mean(), numbers.std()),
        "numpy: exp, log": lambda: np.log(np.exp(numbers / 10)),
        "numpy: sort": lambda: np.sort(numbers),
        "numpy: matrix product, 200 × 200": lambda: matrix @ matrix,
        "pandas: read_csv": lambda: pd.read_csv(io.StringIO(csv), parse_dates=["day"]),
        "pandas: to_csv": lambda: orders.to_csv(index=False),
        "pandas: groupby": lambda: orders.groupby("shop")["price"].agg(["sum", "mean"]),
        "pandas: merge": lambda: orders.merge(customers, on="customer"),
        "pandas: sort_values": lambda: orders.sort_values(["shop", "price"]),
        "pandas: resample": lambda: orders.set_index("day")["price"].resample("W").sum(),
        "pandas: str.upper": lambda: orders["shop"].str.upper(),
    }
    return {name: round(min(_milliseconds(operation) for _ in range(5)), 2) for name, operation in operations.items()}


def _milliseconds(operation) -> float:
    began = time.perf_counter()
    operation()
    return (time.perf_counter() - began) * 1000
