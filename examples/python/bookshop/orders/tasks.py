import datetime
from decimal import Decimal

from celery import chain, chord, group, shared_task
from celery.utils.log import get_task_logger
from django.core.mail import send_mail
from django.db import OperationalError, transaction
from django.db.models import Count, F, Sum
from django.utils import timezone

from . import payments
from .models import Book, Category, Line, Order, Report

logger = get_task_logger(__name__)


class OutOfStock(Exception):
    pass


def checkout(order_id):
    """Starts the tasks for a new order. If one of them fails, the order is cancelled."""
    steps = chain(reserve.s(order_id), charge.s(), send_receipt.s())
    return steps.apply_async(link_error=cancel.si(order_id))


@shared_task(acks_late=True, autoretry_for=(OperationalError,), retry_backoff=True)
def reserve(order_id):
    """Takes the books of an order from the stock, and computes its total."""
    with transaction.atomic():
        order = Order.objects.select_for_update().get(pk=order_id)
        if order.state != Order.State.NEW:  # the task has run before
            return order_id
        for line in order.lines.select_related("book").order_by("book"):
            if not Book.objects.filter(pk=line.book_id, stock__gte=line.count).update(stock=F("stock") - line.count):
                raise OutOfStock(line.book.title)
            order.total += line.count * line.book.price
        order.state = Order.State.RESERVED
        order.save()
    return order_id


@shared_task(bind=True, max_retries=5)
def charge(self, order_id):
    """Lets the customer pay. The provider is often busy."""
    order = Order.objects.get(pk=order_id, state=Order.State.RESERVED)
    try:
        payments.charge(order, attempt=self.request.retries)
    except payments.Busy as e:
        raise self.retry(exc=e, countdown=2**self.request.retries)
    order.state = Order.State.PAID
    order.save()
    return order_id


@shared_task(autoretry_for=(OSError,), retry_backoff=10, max_retries=8, rate_limit="100/s")
def send_receipt(order_id):
    order = Order.objects.get(pk=order_id)
    send_mail(f"Your {order}", f"You have paid {order.total} EUR. Thank you!", None, [order.customer])
    return str(order.total)


@shared_task
def cancel(order_id):
    """Cancels an order, and returns its books to the stock."""
    with transaction.atomic():
        order = Order.objects.select_for_update().get(pk=order_id)
        if order.state == Order.State.RESERVED:
            for line in order.lines.all():
                Book.objects.filter(pk=line.book_id).update(stock=F("stock") + line.count)
        if order.state != Order.State.PAID:
            order.state = Order.State.CANCELLED
            order.save()
    logger.info("%s is %s", order, order.state)


@shared_task(ignore_result=True)
def cancel_abandoned(hours=48):
    """Cancels the orders that nobody has paid."""
    before = timezone.now() - datetime.timedelta(hours=hours)
    old = Order.objects.filter(state__in=[Order.State.NEW, Order.State.RESERVED], created__lt=before)
    group(cancel.s(pk) for pk in old.values_list("pk", flat=True)).delay()


def yesterday():
    return str(timezone.localdate() - datetime.timedelta(days=1))


@shared_task
def report(day=None):
    """Stores the sales of a day, by default yesterday. The categories are counted in parallel."""
    day = day or yesterday()
    categories = Category.objects.order_by("name").values_list("name", flat=True)
    return chord(sales_of.s(name, day) for name in categories)(store_report.s(day)).id


@shared_task
def sales_of(category, day=None):
    """Returns what customers have paid for a category on a day, by default yesterday."""
    paid = Order.objects.filter(state=Order.State.PAID, created__date=day or yesterday())
    lines = Line.objects.filter(order__in=paid, book__category__name=category)
    return category, lines.aggregate(sum=Sum(F("count") * F("book__price"), default=Decimal(0)))["sum"]


@shared_task
def store_report(sales, day):
    total = sum(amount for _, amount in sales)
    Report.objects.update_or_create(
        day=day, defaults={"sales": {category: str(amount) for category, amount in sales}, "total": total}
    )
    return total


@shared_task
def relate(book_id):
    """Finds the three books that customers most often buy together with a book."""
    others = Book.objects.filter(line__order__lines__book=book_id).exclude(pk=book_id)
    found = others.annotate(times=Count("line")).order_by("-times", "pk")[:3]
    Book.objects.get(pk=book_id).related.set(found)


@shared_task
def relate_all():
    """Updates the related books of all books, ten in each task."""
    books = Book.objects.order_by("pk").values_list("pk")
    relate.chunks(books, 10).delay()
