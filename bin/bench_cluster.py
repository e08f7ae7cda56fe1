"""The local cluster that bench-duel and bench-tail measure."""

import contextlib
import subprocess
import sys
import time
import urllib.request

START_SECONDS = 300
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))

STORE_CONFIG = """[storage]
reserve-space = "0MB"
reserve-raft-space = "0MB"
[storage.block-cache]
capacity = "1024MB"
[rocksdb]
max-open-files = 4096
"""


def run(*command):
    return subprocess.run(list(map(str, command)), check=True, capture_output=True, text=True).stdout


def run_main(main):
    try:
        main()
    except subprocess.CalledProcessError as failure:
        sys.exit(f"{failure.cmd[0]} failed: {failure.stdout[-500:]}{failure.stderr[-500:]}")
    except FileNotFoundError as missing:
        sys.exit(f"{missing.filename}: no such file")


class Cluster:
    """One PD and some stores, on the loopback interface."""

    def __init__(self, name, binaries, directory, port, options):
        self.name, self.binaries, self.port, self.options = name, binaries, port, options
        self.directory = directory / name
        self.pd = f"127.0.0.1:{port}"
        self.processes, self.stores = [], []

    def start(self):
        self.directory.mkdir(parents=True, exist_ok=True)
        (self.directory / "kv.toml").write_text(STORE_CONFIG)
        self.spawn("pd", *self.server("pd-server"), "--name=pd", "--data-dir=pd",
                   f"--client-urls=http://{self.pd}", f"--peer-urls=http://127.0.0.1:{self.port + 1}")
        for i in range(1, self.options.stores + 1):
            address, status = (f"127.0.0.1:{self.port + 10 * i + offset}" for offset in (0, 1))
            self.stores.append(self.spawn(
                f"kv{i}", *self.server("tikv-server"), f"--pd-endpoints={self.pd}", f"--addr={address}",
                f"--status-addr={status}", f"--data-dir=kv{i}", "--config=kv.toml"))
            self.wait_for(lambda: HTTP.open(f"http://{status}/status", timeout=10).close())
        if self.options.stores < 3:
            self.wait_for(lambda: HTTP.open(
                f"http://{self.pd}/pd/api/v1/config", b'{"max-replicas":1}', timeout=10).close())

    def server(self, program):
        launcher = self.binaries / "rutile"
        return [launcher, program] if launcher.exists() else [self.binaries / program]

    def spawn(self, log, *command):
        with open(self.directory / f"{log}.out", "w") as out:
            process = subprocess.Popen(
                list(map(str, command)), cwd=self.directory, stdout=out, stderr=out)
        self.processes.append(process)
        return process

    def wait_for(self, probe):
        deadline = time.monotonic() + START_SECONDS
        while time.monotonic() < deadline and all(p.poll() is None for p in self.processes):
            with contextlib.suppress(OSError, subprocess.CalledProcessError):
                return probe()
            time.sleep(1)
        sys.exit(f"{self.name} did not start; its logs are in {self.directory} (see --dir)")

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()
