"""Runs the commands of ClientSession.java with PyPI's tikv-client. The argument is PD's address."""

import asyncio
import sys
import traceback

from tikv_client import RawClient, TransactionClient

# tikv-client expects an event loop, which Python no longer creates by itself.
asyncio.set_event_loop(asyncio.new_event_loop())
raw = RawClient.connect(sys.argv[1:])
txns = TransactionClient.connect(sys.argv[1:])


def run(reads: list[bytes], command: bytes, first: bytes, *rest: bytes) -> None:
    if command == b"put":
        raw.put(first, rest[0])
    elif command == b"get":
        reads.append(raw.get(first) or b"")
    else:
        txn = txns.begin()
        for key in rest:
            reads.append(txn.get(key) or b"")
            txn.put(key, reads[-1] + first + b",")
        txn.commit()


for line in sys.stdin.buffer:
    reads: list[bytes] = []
    try:
        run(reads, *line.split())
        outcome = "ok"
    except Exception:  # The client has no error types.
        traceback.print_exc()
        outcome = "unknown"
    print(">", outcome, *(read.decode() for read in reads), flush=True)
