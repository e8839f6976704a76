# SPDX-License-Identifier: Apache-2.0
"""steady.py STOP-FILE HOST@ADDRESS:PORT...: send POSTs to each target until that file exists.

Nothing is retried. Prints each failure, and then "N requests, M failed".
"""
import concurrent.futures
import http.client
import os
import sys
import time

PAUSE_S = 0.1


def post(target):
    """Return why the request has failed, or None."""
    host, _, address = target.partition("@")
    connection = http.client.HTTPConnection(address, timeout=60)
    try:
        connection.request("POST", "/slow", headers={"Host": host})
        response = connection.getresponse()
        body = response.read()
        return None if response.status == 200 else f"{response.status} {body}"
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


def keep_posting(target):
    sent = failed = 0
    while not os.path.exists(sys.argv[1]):
        failure = post(target)
        sent += 1
        if failure:
            failed += 1
            print(time.strftime("%T", time.gmtime()), target, failure, flush=True)
        time.sleep(PAUSE_S)
    return sent, failed


with concurrent.futures.ThreadPoolExecutor(len(sys.argv)) as pool:
    print("%d requests, %d failed" % tuple(map(sum, zip(*pool.map(keep_posting, sys.argv[2:])))))
