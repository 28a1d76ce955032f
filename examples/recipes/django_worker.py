"""A worker for a Django project. Run it with DJANGO_SETTINGS_MODULE set, or make it a management command."""
import django
import rustqueue
from django.contrib.auth import get_user_model
from django.db import close_old_connections


def deactivate(job: rustqueue.Job) -> None:
    close_old_connections()  # Django does this around each web request.
    try:
        get_user_model().objects.filter(pk=job.json()["user"]).update(is_active=False)
    finally:
        close_old_connections()


if __name__ == "__main__":
    django.setup()
    rustqueue.Client().worker("departures", "accounts", deactivate).run()
