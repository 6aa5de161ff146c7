from django.db import models


class Order(models.Model):
    tenant = models.TextField()
    total = models.IntegerField()
    billed = models.BooleanField(default=False)


class Invoice(models.Model):
    tenant = models.TextField()
    order = models.OneToOneField(Order, models.PROTECT)
