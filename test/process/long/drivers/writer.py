"""Writes numbered rows indefinitely, retrying each until it exists. `write(n)` makes one attempt."""
import json
import os
import time

NAME = os.environ["WRITER"]


def tell(**what):
    print(json.dumps({**what, "at": int(time.time() * 1000)}), flush=True)


def go(write):
    n = 1
    while True:
        try:
            write(n)
        except Exception as error:  # Each library has its own exception types.
            if "1062" not in str(error):
                tell(error=str(error).split("\n")[0])
                time.sleep(0.2)
                continue
        tell(n=n)
        n += 1
        time.sleep(int(os.environ["PAUSE_MS"]) / 1000)
