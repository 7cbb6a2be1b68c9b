from django.db import transaction
from django.http import HttpRequest, JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path

from .models import Order, OutboxMessage


def place(request: HttpRequest) -> JsonResponse:
    if not request.POST.get("item"):
        return JsonResponse({"error": "post an item"}, status=400)
    with transaction.atomic():
        order = Order.objects.create(item=request.POST["item"])
        OutboxMessage.objects.create(queue="orders", data=order.id)
    return JsonResponse({"id": order.id}, status=202)


def show(_request: HttpRequest, order_id: int) -> JsonResponse:
    return JsonResponse({"confirmed": get_object_or_404(Order, id=order_id).confirmed})


urlpatterns = [path("orders", place), path("orders/<int:order_id>", show)]
