"""Commands, ports and control groups. Each context manager ends what it started, also on Ctrl-C."""

import contextlib
import os
import pwd
import signal
import socket
import subprocess
import time
from pathlib import Path

CPUS, GIB = 1, 4
CGROUPS = Path("/sys/fs/cgroup")
USER = pwd.getpwnam("nobody")
AS_USER = ["setpriv", f"--reuid={USER.pw_uid}", f"--regid={USER.pw_gid}", "--clear-groups", "--no-new-privs"]
# A background job ignores SIGQUIT. Without a handler here, so would the servers that it must end.
INTERRUPTS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT)
DEADLINE_S = 180


class Failure(Exception):
    """A step failed; the text is for the user."""


@contextlib.contextmanager
def uninterrupted():
    """Puts off Ctrl-C until a clean-up is complete."""
    caught = []
    before = {number: signal.signal(number, lambda *_: caught.append(True)) for number in INTERRUPTS}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
    if caught:
        raise KeyboardInterrupt


@contextlib.contextmanager
def started(*command, end_with=signal.SIGTERM, **options):
    with subprocess.Popen(map(str, command), stdin=subprocess.DEVNULL, text=True, start_new_session=True, **options) as process:
        try:
            yield process
        finally:
            with uninterrupted():
                if process.poll() is None:
                    os.killpg(process.pid, end_with)
                    process.wait()


def run(*command, **options):
    """Returns the command's output."""
    with started(*command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options) as process:
        output, errors = process.communicate()
    if process.returncode:
        raise Failure(f"{' '.join(map(str, command))} failed:\n{output[-1500:]}{errors[-1500:]}")
    return output.strip()


def wait_for(what, condition):
    end = time.monotonic() + DEADLINE_S
    while not condition():
        if time.monotonic() > end:
            raise Failure(f"waited {DEADLINE_S} s for {what}")
        time.sleep(0.1)


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def cgroup_folders(group):
    """One folder with version 2, and one for each hierarchy with version 1."""
    if (CGROUPS / "cgroup.controllers").exists():
        return [CGROUPS / group]
    return sorted({(CGROUPS / controller).resolve() / group for controller in ("cpu", "cpuacct", "memory")})


def processes(group):
    pids = [int(pid) for file in cgroup_folders(group)[0].rglob("cgroup.procs") for pid in file.read_text().split()]
    # Version 2 lists a process of another pid namespace as 0.
    return [pid for pid in pids if pid > 1]


def cpu_seconds(group):
    files = {file.name: file for folder in cgroup_folders(group) for file in folder.iterdir()}
    if "cpuacct.usage" in files:
        return int(files["cpuacct.usage"].read_text()) / 1e9
    return int(dict(line.split() for line in files["cpu.stat"].read_text().splitlines())["usage_usec"]) / 1e6


def join(group):
    for folder in cgroup_folders(group):
        (folder / "cgroup.procs").write_text(str(os.getpid()))


@contextlib.contextmanager
def cgroup(group):
    """Makes a new control group. At the end it kills the processes in that group and removes it."""

    def killed():
        for pid in processes(group):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        for folder in folders:
            with contextlib.suppress(OSError):  # busy until the last thread has ended
                folder.rmdir()
        return not any(folder.exists() for folder in folders)

    folders = cgroup_folders(group)
    if processes(group):
        raise Failure(f"the processes {processes(group)} of another run are in {folders[0]}")
    try:
        for folder in folders:
            folder.mkdir(exist_ok=True)
        cap(group)
        yield
    finally:
        with uninterrupted():
            wait_for(f"the end of {group}", killed)


def cap(group):
    """Sets the caps that a cell has: a quota for every 100 ms, and memory without swap."""
    if (CGROUPS / group).exists():
        (CGROUPS / "cgroup.subtree_control").write_text("+cpu +memory")
        (CGROUPS / group / "cpu.max").write_text(f"{CPUS * 100_000} 100000")
        (CGROUPS / group / "memory.max").write_text(f"{GIB}G")
        swap_file, swap = CGROUPS / group / "memory.swap.max", "0"
    else:
        (CGROUPS / "cpu" / group / "cpu.cfs_quota_us").write_text(f"{CPUS * 100_000}")
        (CGROUPS / "memory" / group / "memory.limit_in_bytes").write_text(f"{GIB}G")
        swap_file, swap = CGROUPS / "memory" / group / "memory.memsw.limit_in_bytes", f"{GIB}G"
    if swap_file.exists():
        swap_file.write_text(swap)
