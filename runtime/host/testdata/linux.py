"""What Python does on Linux. The same tests run in a sandbox, and with this machine's Python, which decides what is right."""

import asyncio
import concurrent.futures
import contextvars
import ctypes
import datetime
import errno
import getpass
import hashlib
import io
import json
import mimetypes
import mmap
import os
import pwd
import queue
import random
import resource
import select
import shutil
import signal
import socket
import sqlite3
import stat
import sys
import tempfile
import threading
import time
import unittest
import zoneinfo

try:
    import greenlet
except ImportError:
    greenlet = None


class Threads(unittest.TestCase):
    def test_producer_and_consumer_take_turns(self):
        items, got = queue.Queue(maxsize=1), []
        consumer = threading.Thread(target=lambda: got.extend(iter(items.get, None)))
        consumer.start()
        for item in (1, 2, 3, None):
            items.put(item)
        consumer.join()
        self.assertEqual(got, [1, 2, 3])

    def test_pool_runs_its_workers_together(self):
        barrier = threading.Barrier(8)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.assertEqual(sorted(pool.map(lambda _: barrier.wait(), range(8))), list(range(8)))

    def test_computing_thread_is_interrupted(self):
        stop = []

        def spin():
            while not stop:
                pass

        spinner = threading.Thread(target=spin)
        spinner.start()
        stop.append(True)
        spinner.join()

    def test_each_has_its_own_state(self):
        local, variable, seen = threading.local(), contextvars.ContextVar("v", default=0), {}
        barrier = threading.Barrier(3)

        def work(n):
            local.n = n
            variable.set(n)
            barrier.wait()
            seen[threading.get_ident()] = (local.n, variable.get(), n)

        threads = [threading.Thread(target=work, args=[n]) for n in (1, 2, 3)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(sorted(seen.values()), [(1, 1, 1), (2, 2, 2), (3, 3, 3)])

    def test_waits_time_out(self):
        self.assertFalse(threading.Event().wait(0.001))
        done = threading.Event()
        thread = threading.Thread(target=done.wait)
        thread.start()
        thread.join(0.001)
        self.assertTrue(thread.is_alive())
        done.set()
        thread.join()

    def test_asyncio_calls_threads_and_back(self):
        async def main():
            loop = asyncio.get_running_loop()
            return await asyncio.to_thread(lambda: asyncio.run_coroutine_threadsafe(asyncio.sleep(0, 7), loop).result())

        self.assertEqual(asyncio.run(main()), 7)

    def test_deep_recursion_in_a_thread(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertIsInstance(pool.submit(json.loads, "[" * 500_000).exception(), RecursionError)


@unittest.skipUnless(greenlet, "needs greenlet")
class Greenlets(unittest.TestCase):
    def test_values_and_exceptions_pass(self):
        main = greenlet.getcurrent()

        def child(*args, **options):
            try:
                main.switch(main.switch(*args, **options))
            except KeyError as e:
                raise ValueError(greenlet.getcurrent() is one) from e

        one = greenlet.greenlet(child)
        self.assertEqual((bool(one), one.switch(1, a=2), one.switch(3), bool(one)), (False, ((1,), {"a": 2}), 3, True))
        self.assertRaisesRegex(ValueError, "True", one.throw, KeyError)
        self.assertEqual((one.dead, one.switch(), one.switch(4)), (True, (), 4))
        self.assertIsInstance(greenlet.greenlet(child).throw(), greenlet.GreenletExit)

    def test_functions_wait_for_coroutines_as_in_sqlalchemy(self):
        variable = contextvars.ContextVar("v")

        def work(n):
            wait = greenlet.getcurrent().parent.switch
            try:
                raise KeyError(n)
            except KeyError:
                return wait(asyncio.sleep(0.001, n)) + wait(asyncio.sleep(0, variable.get())) + sys.exception().args[0]

        async def spawn(n):
            variable.set(10 * n)
            child = greenlet.greenlet(work)
            child.gr_context = greenlet.getcurrent().gr_context
            result = child.switch(n)
            while not child.dead:
                result = child.switch(await result)
            return result

        async def main():
            return await asyncio.gather(*map(spawn, range(20)))

        self.assertEqual(asyncio.run(main()), list(range(0, 240, 12)))

    def test_belongs_to_its_thread(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertIsInstance(pool.submit(greenlet.getcurrent().switch).exception(), greenlet.error)
            self.assertEqual(pool.submit(lambda: greenlet.greenlet(time.sleep).switch(0.001)).result(), None)


class Signals(unittest.TestCase):
    def interrupts(self, wait):
        def handler(*_):
            raise TimeoutError

        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, handler))
        with self.assertRaises(TimeoutError):
            signal.setitimer(signal.ITIMER_REAL, 0.005)
            wait()

    def test_alarm_interrupts(self):
        a, b = socket.socketpair()
        with a, b:
            self.interrupts(lambda: a.recv(1))
        self.interrupts(lambda: time.sleep(100))
        self.interrupts(threading.Event().wait)
        self.interrupts(lambda: any(False for _ in iter(int, 1)))

    def test_alarm_is_cancelled(self):
        self.assertEqual((signal.alarm(100), signal.alarm(0), signal.alarm(0)), (0, 100, 0))


class Time(unittest.TestCase):
    def zone(self, name):
        self.addCleanup(time.tzset)
        self.addCleanup(os.environ.pop, "TZ", None)
        os.environ["TZ"] = name
        time.tzset()

    def test_local_time(self):
        self.zone("Pacific/Auckland")
        self.assertEqual((time.tzname, time.timezone, time.altzone, time.daylight), (("NZST", "NZDT"), -43200, -46800, 1))
        self.assertEqual(datetime.datetime.fromtimestamp(1_700_000_000), datetime.datetime(2023, 11, 15, 11, 13, 20))
        self.assertEqual(time.strftime("%Z %z %s", time.localtime(1_700_000_000)), "NZDT +1300 1700000000")
        self.assertEqual(datetime.datetime(2023, 7, 1).astimezone().isoformat(), "2023-07-01T00:00:00+12:00")

    def test_times_around_a_change(self):
        for name in ("Europe/Berlin", "CET-1CEST,M3.5.0,M10.5.0/3"):
            self.zone(name)
            self.assertEqual([time.mktime((2023, 10, 29, 2, 30, 0, 0, 0, summer)) for summer in (1, 0)], [1698539400, 1698543000])
            self.assertEqual(time.mktime((2023, 3, 26, 2, 30, 0, 0, 0, -1)), 1679794200)
            self.assertEqual(time.mktime((2023, 1, 1, 12, 0, 0, 0, 0, 1)), 1672567200)
            self.assertEqual(time.mktime((2023, 14, 0, 0, 0, 0, 0, 0, -1)), 1706655600)

    def test_calendar(self):
        epoch = datetime.datetime(1970, 1, 1)
        for seconds in range(-62_000_000_000, 250_000_000_000, 1_234_567_891):
            self.assertEqual(time.gmtime(seconds)[:8], (epoch + datetime.timedelta(seconds=seconds)).timetuple()[:8])

    def test_strftime(self):
        moment = datetime.datetime(2026, 3, 5, 7, 8, 9)
        self.assertEqual(moment.strftime("%k|%l|%P|%-d|%_m|%^a|%#b|%#p|%10A|%010d|%-k|%0e"), " 7| 7|am|5| 3|THU|MAR|am|  Thursday|0000000005|7|05")
        self.assertEqual(moment.strftime("%Q|%Ey|%Od|%F %T|%c|%j %V|é%%|%"), "%Q|26|05|2026-03-05 07:08:09|Thu Mar  5 07:08:09 2026|064 10|é%|%")

    def test_zones(self):
        self.assertEqual(datetime.datetime(2040, 7, 1, tzinfo=zoneinfo.ZoneInfo("America/New_York")).tzname(), "EDT")
        self.assertIn("Asia/Kolkata", zoneinfo.available_timezones())

    @unittest.skipUnless(sys.platform == "wasi", "other systems can have other files")
    def test_zones_have_version_1(self):
        """dateutil 2 reads only that part of a file."""
        with open("/usr/share/zoneinfo/America/New_York", "rb") as file:
            zone = zoneinfo.ZoneInfo.from_file(io.BytesIO(b"TZif\0" + file.read()[5:]))
        for year in (1990, 2037):
            self.assertEqual([datetime.datetime(year, month, 1, tzinfo=zone).strftime("%z%Z") for month in (1, 7)], ["-0500EST", "-0400EDT"])


class Files(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)

    def test_folders(self):
        os.makedirs("a/b")
        names = {f"file-{n}" for n in range(50)}
        for name in names:
            with open(f"a/b/{name}", "w") as file:
                file.write(name)
        shutil.copytree("a", "c")
        os.chdir("c/b")
        self.assertEqual((os.getcwd(), set(os.listdir())), (os.path.realpath(self.folder) + "/c/b", names))
        with self.assertRaises(OSError) as raised:
            os.rmdir("../../a")
        self.assertEqual(raised.exception.errno, errno.ENOTEMPTY)

    def test_listing_ends_although_files_are_renamed(self):
        with tempfile.TemporaryDirectory() as folder:
            for name in range(30):
                open(os.path.join(folder, str(name)), "w").close()
            for entry in os.scandir(folder):
                os.rename(entry.path, entry.path + ".done")
            self.assertEqual(set(os.listdir(folder)), {f"{name}.done" for name in range(30)})

    def test_modes_and_times(self):
        os.close(os.open("f", os.O_CREAT | os.O_WRONLY, 0o640))
        self.assertEqual(stat.filemode(os.stat("f").st_mode), "-rw-r-----")
        os.chmod("f", 0o755)
        os.utime("f", (1, 2))
        self.assertEqual((os.access("f", os.X_OK), os.stat("f").st_mtime), (True, 2))

    def test_mapping_is_the_file(self):
        with open("f", "w+b", buffering=0) as file:
            file.write(b"abcd")
            with mmap.mmap(file.fileno(), 0) as shared, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY) as private:
                private[0], shared[1] = b"XY"
                os.pwrite(file.fileno(), b"Z", 2)
                self.assertEqual((shared[:], os.pread(file.fileno(), 4, 0)), (b"aYZd", b"aYZd"))

    def test_pipes_and_pairs(self):
        read, write = os.pipe()
        self.assertEqual(select.select([read], [], [], 0)[0], [])
        os.write(write, b"ab")
        os.close(write)
        with open(read, "rb") as file:
            self.assertEqual(file.read(), b"ab")
        a, b = socket.socketpair()
        with a, b:
            a.sendmsg([b"x", b"y"])
            self.assertEqual((b.recv(1, socket.MSG_PEEK), b.recv(9)), (b"x", b"xy"))

    def test_sqlite(self):
        first, second = sqlite3.connect("db"), sqlite3.connect("db")
        first.executescript("PRAGMA journal_mode=WAL; CREATE TABLE t (n); INSERT INTO t VALUES (1), (2)")
        self.assertEqual(second.execute("SELECT sum(n) FROM t").fetchall(), [(3,)])
        first.close()
        second.close()


class Library(unittest.TestCase):
    def test_keys(self):
        self.assertEqual(hashlib.pbkdf2_hmac("sha256", b"p" * 70, b"NaCl", 1000, 40).hex()[-24:], "e51e0b6029f4edf67ebef0e4")
        self.assertEqual(hashlib.pbkdf2_hmac("sha512", b"p", b"NaCl", 9).hex()[-24:], "d2211ab74d63e243b9536472")
        self.assertEqual(hashlib.scrypt(b"password", salt=b"NaCl", n=64, r=8, p=2).hex()[-24:], "7628be75fbb9421658846747")

    def test_deep_data(self):
        with self.assertRaises(RecursionError):
            json.loads("[" * 500_000)
        deep = []
        for _ in range(300_000):
            deep = [deep]
        self.assertRaises(RecursionError, repr, deep)
        self.assertEqual(len(json.dumps(json.loads("[" * 900 + "]" * 900))), 1800)

    def test_system(self):
        self.assertEqual(pwd.getpwnam(getpass.getuser()).pw_uid, os.getuid())
        self.assertRaises(ProcessLookupError, os.kill, 1 << 23, 0)
        self.assertGreater(resource.getrusage(resource.RUSAGE_SELF).ru_maxrss, 1000)
        self.assertEqual(socket.getservbyname("https", "tcp"), 443)
        self.assertEqual(mimetypes.guess_type("report.xlsx")[0], "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet")

    def test_types_that_only_the_system_knows(self):
        if os.path.exists("/etc/mime.types") or sys.platform == "wasi":
            self.assertEqual(mimetypes.guess_type("invitation.ics")[0], "text/calendar")

    def test_random_draws_from_long_ranges(self):
        self.assertEqual(random.Random(1).sample(range(10**10), 3), [9167024629, 3280387012, 1095513148])
        self.assertEqual(random.Random(1).choice(range(10**12, 0, -7)), 856778206628)

    def test_modules_that_packages_import(self):
        for name in "dbm fcntl termios grp multiprocessing pydoc shelve webbrowser".split():
            with self.subTest(name):
                __import__(name)

    def test_ctypes(self):
        c, text = ctypes.CDLL(None), ctypes.create_string_buffer(40)
        c.snprintf.argtypes = [ctypes.c_char_p, ctypes.c_size_t, ctypes.c_char_p]
        c.snprintf(text, 40, b"%d %s %.1f", 7, b"a", ctypes.c_double(1.5))
        self.assertEqual((text.value, c.strlen(b"abc")), (b"7 a 1.5", 3))


def run():
    """Returns the output of the tests if one fails."""
    out = io.StringIO()
    tests = unittest.defaultTestLoader.loadTestsFromName(__name__)
    return "" if unittest.TextTestRunner(out).run(tests).wasSuccessful() else out.getvalue()


if __name__ == "__main__":
    unittest.main()
else:
    from windrow import task

    task(run)
