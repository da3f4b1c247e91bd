"""Writes numbered rows with PyMySQL, without setting any timeout. See index.ts."""
import json
import os
import ssl
import threading
import time

import pymysql

SETTINGS = json.loads(os.environ["SETTINGS"])
TLS = ssl.create_default_context(cadata=SETTINGS["ca"])
TLS.check_hostname = False  # The host is the Service's IP address.
OUTPUT = threading.Lock()


def write_rows(writer):
    connection = None
    for seq in range(SETTINGS["maxRows"]):
        result = {"outcome": "ok"}
        try:
            connection = connection or pymysql.connect(**SETTINGS["login"], ssl=TLS, autocommit=True)
            connection.cursor().execute(SETTINGS["insert"].replace("?", "%s"), (SETTINGS["run"], writer, seq))
        except (pymysql.MySQLError, OSError) as error:
            connection = None
            result = {"outcome": "unknown", "error": str(error)}
        with OUTPUT:
            print(json.dumps({"writer": writer, "seq": seq, "at": int(time.time() * 1000), **result}), flush=True)
        time.sleep(SETTINGS["pauseMs"] / 1000)


for number in range(SETTINGS["writers"]):
    threading.Thread(target=write_rows, args=(number,)).start()
