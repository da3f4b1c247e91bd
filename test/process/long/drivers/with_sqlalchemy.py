import os
from sqlalchemy import create_engine, text
from writer import NAME, go, tell
engine = create_engine(
    os.environ["DB_uri"].replace("mysql:", "mysql+pymysql:"),
    pool_pre_ping=True, pool_recycle=600,
    connect_args={"ssl_ca": "/etc/shop/ca.crt", "ssl_verify_cert": True, "ssl_verify_identity": True,
                  "connect_timeout": 2, "read_timeout": 5, "write_timeout": 5},
)


def write(n):
    with engine.begin() as connection:
        if n == 1:
            tell(cipher=connection.execute(text("SHOW STATUS LIKE 'Ssl_cipher'")).fetchone()[1])
        connection.execute(text("INSERT INTO written VALUES (:name, :n)"), {"name": NAME, "n": n})


go(write)
