"""An SQLAlchemy pool whose connections last one second. Each reads its password from a pod's mounted Secret."""
import glob
import json
import os
import random
import threading
import time
from sqlalchemy import create_engine, event, text

counts = {"logins": 0, "rejectedLogins": 0, "otherErrors": 0}
engine = create_engine(os.environ["ADDRESS"], pool_size=4, pool_recycle=0.5)


@event.listens_for(engine, "do_connect")
def with_password(_dialect, _record, _args, parameters):
    counts["logins"] += 1
    with open(random.choice(glob.glob(os.environ["PODS"] + "/*/password")), encoding="utf-8") as file:
        parameters["password"] = file.read()


def work():
    while True:
        try:
            with engine.connect() as connection:
                connection.execute(text("DO 1"))
        except Exception as error:  # Each library has its own exception types.
            counts["rejectedLogins" if "(1045," in str(error) else "otherErrors"] += 1
        time.sleep(0.1)


for _ in range(4):
    threading.Thread(target=work, daemon=True).start()
while True:
    print(json.dumps(counts), flush=True)
    time.sleep(1)
