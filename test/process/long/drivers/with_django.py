import os
import django
from django.conf import settings
from writer import NAME, go, tell
DATABASES = {"default": {
    "ENGINE": "django.db.backends.mysql",
    "HOST": os.environ["DB_host"], "PORT": os.environ["DB_port"], "NAME": os.environ["DB_database"],
    "USER": os.environ["DB_username"], "PASSWORD": os.environ["DB_password"],
    "CONN_MAX_AGE": 600, "CONN_HEALTH_CHECKS": True,
    "OPTIONS": {"ssl": {"ca": "/etc/shop/ca.crt"},
                "connect_timeout": 2, "read_timeout": 5, "write_timeout": 5},
}}
settings.configure(DATABASES=DATABASES)
django.setup()
from django.db import close_old_connections, connection


def ask(statement, values=()):
    with connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchone() if cursor.description else None


def write(n):
    # Django does this before and after each request.
    close_old_connections()
    try:
        if n == 1:
            tell(cipher=ask("SHOW STATUS LIKE 'Ssl_cipher'")[1])
        ask("INSERT INTO written VALUES (%s, %s)", [NAME, n])
    finally:
        close_old_connections()


go(write)
