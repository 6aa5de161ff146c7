from django.core.management.base import BaseCommand
from shop.jobs import start_billing
from shop.models import Order


class Command(BaseCommand):
    def handle(self, **options: object) -> None:
        for order in Order.objects.filter(billed=False).iterator():
            start_billing(order)
