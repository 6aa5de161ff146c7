from django.db import transaction
from django.http import HttpRequest, JsonResponse
from django.urls import path

from .jobs import start_billing
from .models import Order


def place_order(request: HttpRequest, tenant: str) -> JsonResponse:
    with transaction.atomic():
        order = Order.objects.create(tenant=tenant, total=int(request.POST["total"]))
        transaction.on_commit(lambda: start_billing(order), robust=True)
    return JsonResponse({"order": order.pk}, status=202)


urlpatterns = [path("<slug:tenant>/orders", place_order)]
