from datetime import timedelta
from decimal import Decimal

from bookshop.celery import app
from django.core import mail
from django.core.management import call_command
from django.test import TestCase
from django.utils import timezone

from .models import Book, Category, Order, Report
from .payments import Declined
from .tasks import OutOfStock, cancel_abandoned, checkout, relate_all, report


class Tasks(TestCase):
    @classmethod
    def setUpTestData(cls):
        classics = Category.objects.create(name="Classics")
        cls.emma = Book.objects.create(title="Emma", category=classics, price="9.90", stock=60)
        cls.ulysses = Book.objects.create(title="Ulysses", category=classics, price="20.00", stock=2)

    def setUp(self):
        app.conf.task_always_eager = True  # tasks run in this process, without a broker
        self.addCleanup(app.conf.update, task_always_eager=False)

    def order(self, **counts):
        order = Order.objects.create(customer="ada@example.com")
        for name, count in counts.items():
            order.lines.create(book=getattr(self, name), count=count)
        checkout(order.pk)
        order.refresh_from_db()
        return order

    def stock(self):
        return list(Book.objects.order_by("title").values_list("stock", flat=True))

    def test_order(self):
        order = self.order(emma=1, ulysses=2)
        self.assertEqual((order.state, order.total, self.stock()), (Order.State.PAID, Decimal("49.90"), [59, 0]))
        self.assertEqual(mail.outbox[0].to, ["ada@example.com"])

    def test_failures_cancel_the_order(self):
        for error, counts in [(OutOfStock, {"emma": 1, "ulysses": 3}), (Declined, {"emma": 60})]:
            with self.subTest(error), self.assertRaises(error):
                self.order(**counts)
            self.assertEqual((Order.objects.latest("pk").state, self.stock()), (Order.State.CANCELLED, [60, 2]))

    def test_abandoned(self):
        order = Order.objects.create(customer="bob@example.com")
        Order.objects.update(created=timezone.now() - timedelta(days=1))  # like the sample orders
        cancel_abandoned.delay()
        order.refresh_from_db()
        self.assertEqual(order.state, Order.State.NEW)
        Order.objects.update(created=timezone.now() - timedelta(days=2))
        cancel_abandoned.delay()
        order.refresh_from_db()
        self.assertEqual(order.state, Order.State.CANCELLED)

    def test_report(self):
        self.order(emma=2)
        report.delay(str(timezone.localdate()))
        self.assertEqual(Report.objects.get().sales, {"Classics": "19.80"})

    def test_related_books(self):
        self.order(emma=1, ulysses=1)
        relate_all.delay()
        self.assertEqual(list(self.emma.related.all()), [self.ulysses])

    def test_view(self):
        with self.captureOnCommitCallbacks(execute=True):
            form = {"customer": "eve@example.com", "books": {self.emma.pk: 1}}
            answer = self.client.post("/orders", form, content_type="application/json")
        self.assertEqual(Order.objects.get(pk=answer.json()["order"]).state, Order.State.PAID)

    def test_fill(self):
        call_command("fill", books=10, orders=5, verbosity=0)
        self.assertEqual(Order.objects.count(), 5)
