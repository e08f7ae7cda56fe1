"""Counts its runs in a transaction: python3 counter.py [PD_ADDRESS]"""

import asyncio
import os
import sys

from tikv_client import TransactionClient

# tikv-client expects an event loop, which Python no longer creates by itself.
asyncio.set_event_loop(asyncio.new_event_loop())
client = TransactionClient.connect([sys.argv[1] if len(sys.argv) > 1 else "127.0.0.1:2379"])

txn = client.begin(pessimistic=True)
visits = int(txn.get_for_update(b"visits") or 0) + 1
txn.put(b"visits", str(visits).encode())
txn.commit()

print(visits, flush=True)

# tikv-client can abort if Python shuts down right after a call, so skip the shutdown.
os._exit(0)
