"""relay.py FROM TO: forwards connections. Each end is a loopback port or the path of a Unix socket."""

import asyncio
import contextlib
import sys

source, target = sys.argv[1:]


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(1 << 16):
            writer.write(data)
            await writer.drain()


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        if target.isdigit():
            replies, requests = await asyncio.open_connection("127.0.0.1", int(target))
        else:
            replies, requests = await asyncio.open_unix_connection(target)
        await asyncio.gather(copy(reader, requests), copy(replies, writer))


async def main() -> None:
    if source.isdigit():
        server = await asyncio.start_server(forward, "127.0.0.1", int(source))
    else:
        server = await asyncio.start_unix_server(forward, source)
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
