from django.core.management.base import BaseCommand
from shop.jobs import app


class Command(BaseCommand):
    def handle(self, **options: object) -> None:
        app.run()
