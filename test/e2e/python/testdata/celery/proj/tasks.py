import contextlib
import datetime
import decimal
import pathlib
import platform
import subprocess
import sys
import threading
import time

from celery import Task, shared_task, signals, signature
from celery.exceptions import Reject
from pydantic import BaseModel
from windrow import state


class NoStock(Exception):
    def __init__(self, item, count):
        super().__init__(item, count)
        self.item, self.count = item, count


class Logged(Task):
    abstract = True

    def on_success(self, retval, task_id, args, kwargs):
        print("on_success", retval)


@signals.task_prerun.connect
def before(task, **_):
    print("task_prerun", task.name)


settings = {}


@signals.celeryd_init.connect
def configure(conf, **_):
    settings["queue"] = conf.task_default_queue


@shared_task
def configured():
    return settings


@shared_task(base=Logged)
def add(x, y):
    """Adds two numbers."""
    return x + y


class Address(BaseModel):
    city: str
    number: int = 1


@shared_task(pydantic=True, pydantic_context={"source": "test"}, pydantic_dump_kwargs={"exclude_none": True})
def moved(address: Address) -> Address:
    return Address(city=address.city.upper(), number=address.number + 1)


@shared_task(pydantic=True, pydantic_strict=True)
def strict(address: Address) -> int:
    return address.number


@shared_task
def total(numbers):
    return sum(numbers)


@shared_task(bind=True, max_retries=2)
def flaky(self, wait=0):
    if self.request.retries < 2:
        raise self.retry(countdown=0.01)
    return self.request.retries


@shared_task(bind=True)
def other_arguments(self, n, step=1):
    if n < 3:
        raise self.retry(args=(n + step,), kwargs={"step": step}, countdown=0)
    return n


@shared_task(bind=True, max_retries=3)
def other_options(self, seen, fails=False):
    """Retries with other headers, then in another queue, and then without a change."""
    request = self.request
    seen = [*seen, [request.id, request.retries, request.delivery_info["routing_key"], request.timelimit[0], request.headers]]
    if request.retries == 3 and not fails:
        return seen
    options = [{"headers": {"step": 1}}, {"queue": "slow", "time_limit": 99}, {}, {}][request.retries]
    raise self.retry((seen, fails), exc=NoStock("tea", request.retries), countdown=0, **options)


@shared_task(bind=True, max_retries=20)
def restless(self):
    """Changes its queue in each retry, more often than tasks can nest."""
    if self.request.retries < 20:
        raise self.retry(queue=f"queue-{self.request.retries % 2}", priority=10, countdown=0)
    return self.request.stamps


@shared_task(bind=True)
def late(self, text):
    """Retries with a header, and then too late."""
    raise self.retry(headers={"n": 1}, **({"countdown": 0.2, "expires": 0.1} if self.request.retries else {"countdown": 0}))


@shared_task
def on_error(request, error, traceback):
    count.delay(f"caught-{type(error).__name__}", 1)


@shared_task(bind=True)
def reports(self, key):
    """Reports a state, and waits until the caller has seen it."""
    self.update_state(state="PROGRESS", meta={"current": 1})
    time.sleep(0.2)
    if not state.shared.get(key):
        raise self.retry(countdown=0, max_retries=1000)


@shared_task(autoretry_for=(ConnectionError,), max_retries=1, default_retry_delay=0)
def never():
    raise ConnectionResetError("the other side has gone")


@shared_task
def order(item, count):
    raise NoStock(item, count)


@shared_task(bind=True, acks_late=True)
def rejected(self):
    if self.request.delivery_info["redelivered"]:
        return "redelivered"
    raise Reject("not now", requeue=True)


@shared_task(bind=True)
def replaced(self, n):
    raise self.replace(add.s(n, n) | add.s(1))


@shared_task
def prices(day):
    return {"day": day + datetime.timedelta(days=1), "price": decimal.Decimal("1.50")}


@shared_task(bind=True)
def send_mail(self, to):
    return [to, self.request.delivery_info["routing_key"], self.request.headers]


@shared_task
def starts_another():
    return add.delay(20, 22).id


@shared_task
def count(key, add=0):
    """Adds to a number in the state, and returns it."""
    state.shared.add(key, add)
    return state.shared.get(key, 0)


@shared_task
def alarms(key, n):
    """Starts more tasks than an attempt of this SDK can, and fails."""
    for _ in range(n):
        count.delay(key, 1)
    raise NoStock("tea", 0)


@shared_task(bind=True)
def again(self, n):
    """Starts itself again and again, as periodic tasks without beat do."""
    if n:
        again.delay(n - 1)
    else:
        count.delay(f"again-{self.request.root_id}", 1)
    return self.request.root_id


@shared_task(name="send_email")
def send_letter(to):
    return f"Dear {to}"


@shared_task
def starts(canvases, fails=False):
    for canvas in canvases:
        signature(canvas).apply_async()
    if fails:
        raise NoStock("tea", 1)


@shared_task
def writes(path, reads=False):
    pathlib.Path(path).write_text("rows")
    return pathlib.Path(path).read_text() if reads else ""


@shared_task
def edits(text):
    with open(__file__, "r+") as file:
        return file.write(text)


@shared_task(bind=True)
def hands_over(self):
    return self.AsyncResult("other")


@shared_task
def exits(name):
    timer = threading.Timer(0.01, count.delay, (name, 1))
    timer.daemon = True
    timer.start()
    sys.exit(0)


@shared_task
def converts(itself):
    with contextlib.suppress(Exception):
        subprocess.run(["convert"]) if itself else platform.processor()  # which can do without uname


@shared_task
def state_of(id):
    result = waits.AsyncResult(id)
    return [result.state, result.info, result.retries]


@shared_task(bind=True)
def waits(self):
    self.update_state(state="PROGRESS", meta={"step": 1})
    return [state_of.apply_async((self.request.id,), countdown=0.1).get(disable_sync_subtasks=False) for _ in range(2)]
