"""Machines for test.py: containers with systemd, SSH and addresses of their own.

Their files are overlays over those of this machine, which does not change.
"""

import pathlib
import shutil
import subprocess
import time

# Programs that a server of a company has, but not each machine that runs the test.
PACKAGES = ["openssh-server", "openssh-client", "sudo", "systemd", "dbus"]
USER = "ann"


def run(*command: str | pathlib.Path, **options) -> str:
    done = subprocess.run(
        [str(c) for c in command], text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options
    )
    if done.returncode != 0:
        raise SystemExit(f"FAILED: {' '.join(map(str, command))}\n{done.stdout}")
    return done.stdout


class Network:
    """A network namespace with a bridge that connects the machines."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.count = 0  # of the machines that were ever connected
        run("ip", "netns", "add", name)
        run("ip", "-n", name, "link", "add", "lan", "type", "bridge")
        run("ip", "-n", name, "link", "set", "lan", "up")

    def connect(self, address: str) -> str:
        """Creates a network namespace with this address on the bridge, and returns its name."""
        self.count += 1
        namespace, port = f"{self.name}-{self.count}", f"port{self.count}"
        run("ip", "netns", "add", namespace)
        run("ip", "-n", namespace, "link", "add", "eth0", "type", "veth", "peer", "name", port, "netns", self.name)
        run("ip", "-n", self.name, "link", "set", port, "master", "lan", "up")
        run("ip", "-n", namespace, "address", "add", f"{address}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            run("ip", "-n", namespace, "link", "set", device, "up")
        return namespace

    def remove(self) -> None:
        run("ip", "netns", "delete", self.name)


class Image:
    """The files that all machines have: those of this machine, and PACKAGES."""

    def __init__(self, work: pathlib.Path) -> None:
        self.work = work
        # Another file system, because the layers of an overlay must not contain each other.
        self.memory = work / "memory"
        self.memory.mkdir()
        run("mount", "-t", "tmpfs", "tmpfs", self.memory)
        self.layer = self.memory / "image"
        root = mount(self.memory, "image", "/")
        try:
            self.prepare(root)
        finally:
            run("umount", root)

    def remove(self) -> None:
        run("umount", "--lazy", self.memory)

    def prepare(self, root: pathlib.Path) -> None:
        missing = [p for p in PACKAGES if subprocess.run(["dpkg", "--status", p], capture_output=True).returncode != 0]
        script = (
            "export DEBIAN_FRONTEND=noninteractive; apt-get -qq update && apt-get -qq install --yes --no-install-recommends "
            + " ".join(missing)
        )
        if missing:
            run(
                "systemd-nspawn",
                "--quiet",
                "--directory",
                root,
                "--register=no",
                "--keep-unit",
                "--as-pid2",
                "--console=pipe",
                "/bin/sh",
                "-c",
                script,
                stdin=subprocess.DEVNULL,
            )
        run("useradd", "--root", root, "--create-home", "--shell", "/bin/bash", USER)
        (root / "etc/sudoers.d").mkdir(exist_ok=True)
        (root / "etc/sudoers.d" / USER).write_text(f"{USER} ALL=(ALL) NOPASSWD: ALL\n")
        ssh = root / "home" / USER / ".ssh"
        ssh.mkdir()
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", ssh / "id_ed25519")
        shutil.copy(ssh / "id_ed25519.pub", ssh / "authorized_keys")
        (ssh / "config").write_text("StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel ERROR\n")
        run("chroot", root, "chown", "-R", f"{USER}:{USER}", f"/home/{USER}/.ssh")
        (root / "etc/machine-id").write_text("")
        # Not multi-user.target: it would start services that this machine happens to have.
        (root / "etc/systemd/system/machine.target").write_text(
            "[Unit]\nRequires=basic.target ssh.service dbus.socket systemd-user-sessions.service\n"
        )


def mount(work: pathlib.Path, name: str, lower: str) -> pathlib.Path:
    """Mounts an overlay whose changes are in the folder `name`."""
    for folder in (name, f"{name}.work", f"{name}.root"):
        (work / folder).mkdir()
    root = work / f"{name}.root"
    run(
        "mount",
        "-t",
        "overlay",
        "overlay",
        "-o",
        f"lowerdir={lower},upperdir={work / name},workdir={work / (name + '.work')}",
        root,
    )
    return root


class Machine:
    """A running container."""

    def __init__(self, image: Image, network: Network, name: str, address: str) -> None:
        self.image, self.address = image, address
        self.id = network.connect(address)
        self.root = mount(image.work, self.id, f"{image.layer}:/")
        (self.root / "etc/hostname").write_text(name + "\n")
        self.name = name
        self.resolve({})
        self.log = (image.work / f"{self.id}.log").open("w")
        # Only the service's unit filters system calls, not the container.
        self.process = subprocess.Popen(
            [
                "systemd-nspawn",
                "--quiet",
                f"--directory={self.root}",
                f"--machine={self.id}",
                f"--hostname={name}",
                "--link-journal=no",
                "--boot",
                f"--network-namespace-path=/run/netns/{self.id}",
                "--register=no",
                "--keep-unit",
                "--console=pipe",
                "--resolv-conf=off",
                "--",
                "--unit=machine.target",
            ],
            env={"SYSTEMD_SECCOMP": "0", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"},
            stdin=subprocess.DEVNULL,
            stdout=self.log,
            stderr=self.log,
        )

    def first_process(self) -> str:
        found = subprocess.run(
            ["pgrep", "--parent", str(self.process.pid)], text=True, stdout=subprocess.PIPE
        ).stdout.split()
        return found[0] if found else ""

    def enter(self, *command: str) -> list[str]:
        """Returns a command that runs the given one in the container."""
        return ["nsenter", "--all", f"--target={self.first_process()}", *command]

    def wait(self) -> None:
        """Waits until the machine has started."""
        deadline = time.monotonic() + 60
        while (
            subprocess.run(self.enter("systemctl", "is-active", "machine.target"), capture_output=True).returncode != 0
        ):
            if time.monotonic() > deadline:
                raise SystemExit(f"FAILED: {self.id} does not start\n{pathlib.Path(self.log.name).read_text()}")
            time.sleep(0.1)

    def resolve(self, names: dict[str, str]) -> None:
        """Gives this machine the addresses of others."""
        known = {"localhost": "127.0.0.1", self.name: "127.0.1.1"} | names
        (self.root / "etc/hosts").write_text("".join(f"{address} {name}\n" for name, address in known.items()))

    def destroy(self) -> None:
        """Switches the machine off without a warning, and deletes its disk."""
        run("kill", "-KILL", self.first_process())
        self.process.wait()
        self.log.close()
        run("ip", "netns", "delete", self.id)
        run("umount", "--lazy", self.root)
        for folder in (self.id, f"{self.id}.work"):
            shutil.rmtree(self.image.work / folder, ignore_errors=True)
