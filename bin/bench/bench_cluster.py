"""The local cluster that the bench-* scripts measure."""

import argparse
import contextlib
import json
import os
import resource
import signal
import ssl
import subprocess
import sys
import time
import urllib.request

PORTS_PER_CLUSTER = 200
START_SECONDS = 300

STORE_CONFIG = """storage.reserve-space = "0MB"
storage.reserve-raft-space = "0MB"
storage.block-cache.capacity = "{}"
rocksdb.max-open-files = 4096
raftdb.max-open-files = 4096
"""


def run(*command):
    return subprocess.run(list(map(str, command)), check=True, capture_output=True, text=True).stdout


def parse_named(text):
    if "=" not in text:
        raise argparse.ArgumentTypeError(f"{text} does not start with NAME=")
    return text.split("=", 1)


def run_main(main):
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    try:
        main()
    except subprocess.CalledProcessError as failure:
        sys.exit(f"{failure.cmd[0]} failed: {failure.stdout[-500:]}{failure.stderr[-500:]}")
    except FileNotFoundError as missing:
        sys.exit(f"{missing.filename}: no such file")


def create_certificates(directory):
    """Writes ca.pem, and the cert.pem and key.pem that all servers and clients share."""
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes".split()
    run(*new, "-subj", "/CN=ca", "-keyout", directory / "ca.key", "-out", directory / "ca.pem")
    run(*new, "-subj", "/CN=node", "-CA", directory / "ca.pem", "-CAkey", directory / "ca.key",
        "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:false",
        "-keyout", directory / "key.pem", "-out", directory / "cert.pem")


def server(binaries, program):
    launcher = binaries / "rutile"
    return [launcher, program] if launcher.exists() else [binaries / program]


class Cluster:
    """One PD and some stores, on the loopback interface."""

    def __init__(self, name, binaries, directory, port, options, certificates=None):
        self.name, self.binaries, self.port, self.options = name, binaries, port, options
        self.pd_binaries = binaries
        self.store_environment = {}
        self.directory = directory / name
        self.certificates = certificates
        self.scheme = "https" if certificates else "http"
        self.pd = f"127.0.0.1:{port}"
        self.processes, self.stores = [], []

    def start(self, settings=(), pd_settings=(), block_cache="1024MB"):
        """Each extra setting of the stores and of PD is a line of TOML with a dotted key."""
        replicas = 3 if self.options.stores >= 3 else 1
        self.directory.mkdir(parents=True, exist_ok=True)
        (self.directory / "kv.toml").write_text(
            STORE_CONFIG.format(block_cache) + self.security("ca-path") + "\n".join(settings))
        (self.directory / "pd.toml").write_text(
            f"replication.max-replicas = {replicas}\n" + self.security("cacert-path")
            + "\n".join(pd_settings))
        self.spawn("pd", *server(self.pd_binaries, "pd-server"), "--name=pd", "--data-dir=pd",
                   "--config=pd.toml", f"--client-urls={self.scheme}://{self.pd}",
                   f"--peer-urls={self.scheme}://127.0.0.1:{self.port + 1}")
        self.stores = [None] * self.options.stores
        for index in range(self.options.stores):
            self.start_store(index)
            self.wait_for(lambda: self.get(f"{self.status_address(index)}/status"))
        self.wait_for(lambda: self.is_replicated(replicas))

    def address(self, index):
        return f"127.0.0.1:{self.port + 10 * (index + 1)}"

    def status_address(self, index):
        return f"127.0.0.1:{self.port + 10 * (index + 1) + 1}"

    def start_store(self, index):
        name = f"kv{index + 1}"
        self.stores[index] = self.spawn(
            name, *server(self.binaries, "tikv-server"), f"--pd-endpoints={self.pd}",
            f"--addr={self.address(index)}", f"--status-addr={self.status_address(index)}",
            f"--data-dir={name}", "--config=kv.toml", environment=self.store_environment)

    def stop_stores(self, indexes, kill=False):
        """Signals the stores together, and waits for them to exit."""
        stopping = [self.stores[index] for index in indexes]
        for store in stopping:
            store.send_signal(signal.SIGKILL if kill else signal.SIGTERM)
        for store in stopping:
            store.wait()
            self.processes.remove(store)

    def await_ready(self, index):
        self.wait_for(lambda: self.get(f"{self.status_address(index)}/ready"))

    def leader_counts(self):
        stores = json.loads(self.get(f"{self.pd}/pd/api/v1/stores"))["stores"]
        counts = {each["store"]["address"]: each["status"].get("leader_count", 0) for each in stores}
        return [counts[self.address(index)] for index in range(len(self.stores))]

    def security(self, ca_key):
        files = {ca_key: "ca", "cert-path": "cert", "key-path": "key"} if self.certificates else {}
        return "".join(
            f"security.{key} = '{self.certificates}/{name}.pem'\n" for key, name in files.items())

    def get(self, location):
        handlers = [urllib.request.ProxyHandler({})]
        if self.certificates:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_verify_locations(self.certificates / "ca.pem")
            context.load_cert_chain(self.certificates / "cert.pem", self.certificates / "key.pem")
            handlers.append(urllib.request.HTTPSHandler(context=context))
        opener = urllib.request.build_opener(*handlers)
        with opener.open(f"{self.scheme}://{location}", timeout=10) as page:
            return page.read()

    def is_replicated(self, replicas):
        regions = json.loads(self.get(f"{self.pd}/pd/api/v1/regions"))["regions"]
        return bool(regions) and all(len(region["peers"]) >= replicas for region in regions)

    def spawn(self, log, *command, environment=None):
        with open(self.directory / f"{log}.out", "a") as out:
            process = subprocess.Popen(
                list(map(str, command)), cwd=self.directory, stdout=out, stderr=out,
                env=os.environ | (environment or {}))
        self.processes.append(process)
        return process

    def wait_for(self, probe):
        """Repeats the probe while it fails or returns False."""
        deadline = time.monotonic() + START_SECONDS
        while time.monotonic() < deadline and all(p.poll() is None for p in self.processes):
            with contextlib.suppress(OSError, subprocess.CalledProcessError):
                if probe() is not False:
                    return
            time.sleep(1)
        sys.exit(f"{self.name} did not start; its logs are in {self.directory} (see --dir)")

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()
