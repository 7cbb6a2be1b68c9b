"""How each server is installed, configured and started.

A server has a `title`, `rows` (each row's title, with the load program's options), `install()`, and the
context manager `running()`, which yields the server's control group.
"""

import contextlib
import functools
import os
import re
import secrets
import shutil
import signal
from pathlib import Path

import host

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
NATS, RABBITMQ, QUEEN_MQ = "2.15.4", "4.2.5", "1.3.0"
PASSWORD = secrets.token_hex(16)
GO_ENV = os.environ | {"CGO_ENABLED": "0"}


@functools.cache
def java():
    """The Java that a cell would run on."""
    return host.run("bash", "-c", 'source tools/lib/prelude.sh; find_jdk; echo "$JAVA"', "peers.py", cwd=ROOT)


class Cell:
    """A built checkout. Its home keeps jars, caches and tenants between runs; each start deletes its messages."""

    syncs = warms_up = True

    def __init__(self, options, label, checkout):
        self.checkout, self.port = checkout, options.port_base
        self.title = f"Queen Cell ({label})"
        self.home = options.work / f"cell-{label}-{self.port}"
        ways = {
            "proxy": ("through the proxy", "-system", "proxy"),
            "broker": ("at the broker", "-system", "broker"),
            "ordered": ("through the proxy, in order", "-system", "proxy", "-ordered"),
            "ack-and-pop": ("through the proxy; acks go with the next pop", "-system", "proxy", "-ack-and-pop"),
            "sqs": ("as SQS through the proxy", "-system", "sqs"),
        }
        overloads = [flag for factor in options.overloads for flag in ("-overload", factor)]
        # -keep: a cell deletes a queue in the background, which would slow the next search.
        self.rows = {
            f"{self.title} {title}": [*flags, *overloads, "-home", self.home, "-keep"]
            for row, (title, *flags) in ways.items()
            if row in options.rows
        }

    def install(self):
        """The first `up` installs a cell."""

    @contextlib.contextmanager
    def running(self):
        script = self.checkout / "vm-cell.sh"
        # The load generators send no token, to any peer. The checkout may be of a release without one.
        opened = ["--broker-auth", "0"] if "--broker-auth" in script.read_text() else []
        is_used = self.home.exists()
        # A load would end the warm-up. A used cell gets it from the reset.
        warm = ["--warm"] if "--warm" in script.read_text() and not is_used else []
        # Of the caller's settings, only those that shorten the start apply.
        kept = [f"{name}={os.environ[name]}" for name in ("QUEENCELL_WARM_UP_MS", "QUEENCELL_AOT") if name in os.environ]
        try:
            host.run(ROOT / "tests/runner/environment.sh", "env", *kept,
                     script, "up", "--home", self.home, "--port-base", self.port, "--no-build",
                     "--cell-cpus", host.CPUS, "--cell-mem", host.GIB, *opened, *warm)
            group = re.search("QUEENCELL_CGROUP='(.*)'", (self.home / "cell.env").read_text())[1]
            if not group:
                raise host.Failure(f"the cell in {self.home} runs without a cap")
            if is_used:
                reset = self.checkout / "reset-cell-db.sh"
                # The checkout may be any release.
                consent = ["--destroy-data"] if "--destroy-data" in reset.read_text() else []
                host.run(reset, "--home", self.home, *consent)
            host.run(self.checkout / "loader.sh", "--home", self.home, "-mode", "provision", "-tenants", 4)
            yield group
        finally:
            with host.uninterrupted():
                if (self.home / "cell.env").exists():
                    host.run(script, "down", "--home", self.home)


class Peer:
    """A server that starts in an empty folder. `configure()` fills the folder and returns the command."""

    syncs, warms_up = True, False
    end_with = signal.SIGKILL  # the data is thrown away

    def __init__(self, options, title, system, *flags):
        self.title, self.work, self.port = title, options.work, options.port_base
        self.folder, self.log = self.work / "running", self.work / f"{system}.log"
        self.address, self.group = f"127.0.0.1:{self.port}", f"queencell-peers-{self.port}"
        self.env = {"PATH": os.defpath, "HOME": str(self.folder), "LANG": "C.UTF-8"}
        self.rows = {title: ["-system", system, "-address", self.address, "-cgroup", self.group, *flags]}

    def write(self, name, *lines):
        with open(self.folder / name, "a") as file:
            print(*lines, sep="\n", file=file)
        return self.folder / name

    def run(self, *command):
        host.run(*host.AS_USER, *command, cwd=self.folder, env=self.env)

    def ready(self):
        return host.listens(self.port)

    @contextlib.contextmanager
    def running(self):
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(mode=0o700)
        with contextlib.ExitStack() as stack:
            stack.callback(shutil.rmtree, self.folder)
            os.chown(self.folder, host.USER.pw_uid, host.USER.pw_gid)
            stack.enter_context(host.cgroup(self.group))
            log = stack.enter_context(open(self.log, "w"))
            process = stack.enter_context(
                host.started(*host.AS_USER, *self.configure(), cwd=self.folder, env=self.env, stdout=log, stderr=log,
                             preexec_fn=lambda: host.join(self.group), end_with=self.end_with))
            host.wait_for(f"the server; see {self.log}", lambda: process.poll() is not None or self.ready())
            if process.poll() is not None:
                raise host.Failure(f"the server did not start; see {self.log}")
            yield self.group


class Nats(Peer):
    def __init__(self, options, syncs):
        title = f"NATS JetStream {NATS}, " + ("`sync_interval: always`" if syncs else "default")
        super().__init__(options, title, "nats", f"-atomic={syncs}")
        self.syncs, self.program = syncs, self.work / f"nats-{NATS}" / "nats-server"

    def install(self):
        if not self.program.exists():
            host.run("go", "install", f"github.com/nats-io/nats-server/v2@v{NATS}",
                     env=GO_ENV | {"GOBIN": str(self.program.parent)})

    def configure(self):
        sync = "sync_interval: always" if self.syncs else ""
        return self.program, "-c", self.write("nats.conf", f"listen: {self.address}", "jetstream {", "store_dir: data", sync, "}")


class RabbitMq(Peer):
    def __init__(self, options):
        super().__init__(options, f"RabbitMQ {RABBITMQ}, quorum queues", "rabbitmq")
        self.prefix = self.work / f"rabbitmq-{RABBITMQ}"

    def install(self):
        if not (self.prefix / "installed").exists():
            shutil.rmtree(self.prefix, ignore_errors=True)
            host.run("micromamba", "create", "-y", "-q", "-p", self.prefix, "--override-channels", "-c", "conda-forge",
                     f"rabbitmq-server={RABBITMQ}")
            (self.prefix / "installed").touch()

    def configure(self):
        settings = self.write(
            "rabbitmq.conf", f"listeners.tcp.1 = {self.address}", "default_user = peers", f"default_pass = {PASSWORD}",
            f"total_memory_available_override_value = {host.GIB}GiB", "log.console.level = warning")
        return (
            "env", f"PATH={self.prefix}/bin:{os.defpath}", f"RABBITMQ_CONFIG_FILE={settings}",
            f"RABBITMQ_ENABLED_PLUGINS_FILE={self.write('plugins', '[].')}", "RABBITMQ_NODENAME=peers@localhost",
            f"RABBITMQ_MNESIA_BASE={self.folder}/data", f"RABBITMQ_LOG_BASE={self.folder}", "RABBITMQ_LOGS=-",
            f"RABBITMQ_DIST_PORT={self.port + 1}", f"ERL_EPMD_PORT={self.port + 2}", "ERL_EPMD_ADDRESS=127.0.0.1",
            # Schedulers that wait busily would use up the CPU quota.
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=+sbwt none +sbwtdcpu none +sbwtdio none"
            " -kernel inet_dist_use_interface {127,0,0,1}",
            "rabbitmq-server")


class OnPostgres(Peer):
    """A peer on the cell's PostgreSQL. `configure_postgres(port)` returns the command of that server."""

    end_with = signal.SIGQUIT  # ends at once, and frees the shared memory
    snapshot = None  # a folder from `save` to start with, instead of an empty database

    def install(self):
        self.programs = Path(host.run(java(), "-jar", ROOT / "cell/target/cell.jar", "pg", "install"))

    def configure_postgres(self, port):
        if self.snapshot:
            host.run("cp", "-a", self.snapshot / "data", self.snapshot / "password", self.folder)
            os.sync()
        else:
            self.run(self.programs / "initdb", "-D", "data", "-U", "peers", "-A", "scram-sha-256", "-E", "UTF8",
                     "--locale=C", "--pwfile", self.write("password", PASSWORD))
        self.write(
            "data/postgresql.conf", "listen_addresses = '127.0.0.1'", f"port = {port}", "unix_socket_directories = ''",
            # As in a cell of this size.
            "shared_buffers = 1GB", "effective_cache_size = 2380MB", "work_mem = 16MB", "random_page_cost = 1.1",
            "min_wal_size = 512MB", "max_wal_size = 2GB", "checkpoint_timeout = 15min", "io_method = sync",
            "jit = off", "max_parallel_workers_per_gather = 0", "update_process_title = off",
            # Every message leaves two dead rows.
            "autovacuum_naptime = 5s", "autovacuum_vacuum_cost_delay = 0")
        return self.programs / "postgres", "-D", "data"

    def save(self, snapshot):
        """Shuts PostgreSQL down, and moves its files to the new folder `snapshot`."""
        self.run(self.programs / "pg_ctl", "stop", "-D", "data", "--timeout", host.DEADLINE_S)
        self.folder.rename(snapshot)
        self.folder.mkdir()


class Pgmq(OnPostgres):
    def __init__(self, options):
        super().__init__(options, "pgmq on the cell's PostgreSQL", "pgmq", "-pgmq-sql", options.pgmq_sql)

    def configure(self):
        return self.configure_postgres(self.port)

    def ready(self):
        return "ready to accept connections" in self.log.read_text()


class QueenMq(OnPostgres):
    """Queen MQ's own server, under one cap with its database."""

    def __init__(self, options, pool=64, tenants=True):
        super().__init__(options, f"Queen MQ {QUEEN_MQ} on the cell's PostgreSQL", "queen-mq", "-keep")
        self.prefix = self.work / f"queen-mq-{QUEEN_MQ}"
        self.pool, self.tenants = pool, tenants

    def install(self):
        super().install()
        if not (self.prefix / "bin/queen").exists():
            host.run("cargo", "install", "queen-engine", "--version", QUEEN_MQ, "--locked", "--root", self.prefix)

    def configure(self):
        postgres = self.configure_postgres(self.port + 1)
        self.write("data/postgresql.conf", f"max_connections = {self.pool + 56}")
        password = (self.folder / "password").read_text().strip()
        # Without the first two settings it listens on all addresses.
        self.env |= {
            "QUEEN_BIND_ADDR": "127.0.0.1", "QUEEN_SYNC_ENABLED": "false", "PORT": str(self.port),
            "PG_HOST": "127.0.0.1", "PG_PORT": str(self.port + 1), "PG_USER": "peers", "PG_PASSWORD": password,
            "PG_DATABASE": "postgres", "DB_POOL_SIZE": str(self.pool), "FILE_BUFFER_DIR": f"{self.folder}/buffer",
        }
        if self.tenants:
            self.env |= {"QUEEN_TENANCY_HEADER": "true", "QUEEN_KV_TRUSTED_PROXY": "1"}
        both = '"$@" & until grep -qs ^ready data/postmaster.pid; do sleep 0.1; done; exec "$0"'
        return "sh", "-c", both, self.prefix / "bin/queen", *postgres


PEERS = {
    "rabbitmq": RabbitMq,
    "nats-sync": functools.partial(Nats, syncs=True),
    "queen-mq": QueenMq,
    "pgmq": Pgmq,
    "nats": functools.partial(Nats, syncs=False),
}
