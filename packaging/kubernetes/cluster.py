"""A Kubernetes cluster with one node, for test.py.

Its processes share namespaces of their own, like a container. So they change neither the network nor the mounts of this
machine, and all of them end together.
"""

import json
import os
import pathlib
import subprocess
import time

import yaml

NODE = "node-1"
ADDRESS = "10.0.0.1"
SERVICES, PODS = "10.96.0.0/16", "10.244.0.0/16"
PAUSE = "localhost/pause:1"

# Kubelet changes some settings of the kernel if they have other values. They are those of the whole machine, so it
# sees files with the values that it wants.
PREPARE = f"""
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /var
ln -s /run /var/run
mkdir -p /var/log /var/lib/etcd
for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
    echo ${{setting#*=}} > /run/${{setting##*/}}
    mount --bind /run/${{setting##*/}} /proc/sys/${{setting%=*}}
done
hostname {NODE}
ip link set lo up
ip link add lan type bridge
ip address add {ADDRESS}/24 dev lan
ip link set lan up
ip route add default dev lan
sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
"""

CONTAINERD = """
version = 2
root = "{work}/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{pause}"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "{programs}/lib/cni"
conf_dir = "{work}/cni"
"""

NETWORK = {
    "cniVersion": "0.4.0",
    "name": "pods",
    "plugins": [
        {
            "type": "bridge",
            "bridge": "pods",
            "isGateway": True,
            "ipMasq": True,
            "hairpinMode": True,
            "ipam": {"type": "host-local", "ranges": [[{"subnet": PODS}]], "routes": [{"dst": "0.0.0.0/0"}]},
        }
    ],
}

NAMES = """
cluster.local:53 {{
    bind {address}
    kubernetes {{
        kubeconfig {config}
    }}
    errors
}}
.:53 {{
    bind {address}
    template ANY ANY {{
        rcode NXDOMAIN
    }}
}}
"""


def kubelet_settings(work: pathlib.Path) -> dict:
    return {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "authentication": {"x509": {"clientCAFile": f"{work}/pki/ca.crt"}},
        "cgroupDriver": "cgroupfs",
        "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
        "clusterDNS": [ADDRESS],
        "clusterDomain": "cluster.local",
        "resolvConf": f"{work}/resolv.conf",
        # A full disk of this machine is no reason to refuse pods.
        "evictionHard": {"memory.available": "100Mi", "nodefs.available": "1%"},
        "imageGCHighThresholdPercent": 100,
        "failSwapOn": False,
        "oomScoreAdj": 0,
    }


class Cluster:
    """The cluster. Its files are in the folder `work`, and its programs in `programs`."""

    def __init__(self, programs: pathlib.Path, work: pathlib.Path) -> None:
        self.programs, self.work = programs, work
        self.config = work / "super-admin.conf"
        (work / "log").mkdir()
        log = work / "log/machine"
        with log.open("w") as file:
            self.machine = subprocess.Popen(
                [
                    "unshare",
                    "--mount",
                    "--net",
                    "--pid",
                    "--uts",
                    "--ipc",
                    "--fork",
                    "--kill-child",
                    "--mount-proc",
                    "catatonit",
                    "--",
                    "sleep",
                    "infinity",
                ],
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
            )
        until(10, "the machine starts", lambda: self.first_process(), log.read_text)

    def first_process(self) -> str:
        found = subprocess.run(
            ["pgrep", "--parent", str(self.machine.pid), "catatonit"], text=True, stdout=subprocess.PIPE
        ).stdout.split()
        return found[0] if found else ""

    def enter(self, *command: str, folder: pathlib.Path | None = None) -> list[str]:
        """Returns a command that runs the given one on the node."""
        path = f"PATH={self.work}/bin:{self.programs}/bin:{os.environ['PATH']}"
        return [
            "nsenter",
            "--all",
            f"--target={self.first_process()}",
            "env",
            f"--chdir={folder or self.work}",
            path,
            f"KUBECONFIG={self.config}",
            *command,
        ]

    def run(self, *command: str, **options) -> str:
        done = subprocess.run(
            self.enter(*command), text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options
        )
        if done.returncode != 0:
            raise SystemExit(f"FAILED: {' '.join(command)}\n{done.stdout}")
        return done.stdout

    def kubectl(self, *arguments: str, **options) -> str:
        return self.run("kubectl", *arguments, **options)

    def apply(self, *objects: dict) -> None:
        self.kubectl("apply", "--filename=-", input=yaml.safe_dump_all(objects))

    def daemon(self, name: str, *arguments: str) -> None:
        with (self.work / "log" / name).open("w") as log:
            subprocess.Popen(self.enter(name, *arguments), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start(self, images: pathlib.Path) -> None:
        """Starts all processes, and imports images from an archive."""
        self.run("bash", "-euc", PREPARE)
        self.create_certificates()
        self.start_control_plane()
        self.start_node(images)

    def create_certificates(self) -> None:
        pki = [
            "--cert-dir",
            f"{self.work}/pki",
            "--apiserver-advertise-address",
            ADDRESS,
            "--kubernetes-version",
            self.run("kubelet", "--version").split()[1],
        ]
        self.run("kubeadm", "init", "phase", "certs", "all", "--service-cidr", SERVICES, *pki)
        self.run(
            "kubeadm",
            "init",
            "phase",
            "kubeconfig",
            "all",
            "--node-name",
            NODE,
            "--kubeconfig-dir",
            str(self.work),
            *pki,
        )

    def start_control_plane(self) -> None:
        pki = self.work / "pki"
        self.daemon("etcd", "--data-dir=/var/lib/etcd")
        self.daemon(
            "kube-apiserver",
            f"--advertise-address={ADDRESS}",
            "--etcd-servers=http://127.0.0.1:2379",
            f"--service-cluster-ip-range={SERVICES}",
            "--authorization-mode=Node,RBAC",
            "--enable-admission-plugins=NodeRestriction",
            f"--client-ca-file={pki}/ca.crt",
            f"--tls-cert-file={pki}/apiserver.crt",
            f"--tls-private-key-file={pki}/apiserver.key",
            f"--kubelet-client-certificate={pki}/apiserver-kubelet-client.crt",
            f"--kubelet-client-key={pki}/apiserver-kubelet-client.key",
            "--kubelet-preferred-address-types=InternalIP",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-key-file={pki}/sa.pub",
            f"--service-account-signing-key-file={pki}/sa.key",
        )
        until(
            60,
            "the API server is ready",
            lambda: subprocess.run(self.enter("kubectl", "get", "--raw=/readyz"), capture_output=True).returncode == 0,
        )
        self.daemon(
            "kube-controller-manager",
            f"--kubeconfig={self.work}/controller-manager.conf",
            "--leader-elect=false",
            "--use-service-account-credentials",
            f"--service-account-private-key-file={pki}/sa.key",
            f"--root-ca-file={pki}/ca.crt",
        )
        self.daemon("kube-scheduler", f"--kubeconfig={self.work}/scheduler.conf", "--leader-elect=false")
        # The API server uses this group to reach kubelet.
        self.kubectl(
            "create",
            "clusterrolebinding",
            "kubeadm:cluster-admins",
            "--clusterrole=cluster-admin",
            "--group=kubeadm:cluster-admins",
        )

    def start_node(self, images: pathlib.Path) -> None:
        (self.work / "cni").mkdir()
        (self.work / "cni/pods.conflist").write_text(json.dumps(NETWORK))
        (self.work / "containerd.toml").write_text(
            CONTAINERD.format(work=self.work, programs=self.programs, pause=PAUSE)
        )
        (self.work / "resolv.conf").write_text(f"nameserver {ADDRESS}\n")
        (self.work / "kubelet.yaml").write_text(yaml.safe_dump(kubelet_settings(self.work)))
        (self.work / "Corefile").write_text(NAMES.format(address=ADDRESS, config=self.config))
        self.daemon("containerd", f"--config={self.work}/containerd.toml")
        until(
            30,
            "containerd is ready",
            lambda: subprocess.run(self.enter("ctr", "version"), capture_output=True).returncode == 0,
        )
        self.run("ctr", "--namespace=k8s.io", "images", "import", str(images))
        self.daemon("coredns", f"-conf={self.work}/Corefile")
        self.daemon(
            "kube-proxy",
            f"--kubeconfig={self.config}",
            f"--cluster-cidr={PODS}",
            f"--hostname-override={NODE}",
            "--conntrack-max-per-core=0",
            "--conntrack-tcp-timeout-established=0",
            "--conntrack-tcp-timeout-close-wait=0",
        )
        self.daemon(
            "kubelet",
            f"--config={self.work}/kubelet.yaml",
            f"--kubeconfig={self.work}/kubelet.conf",
            f"--root-dir={self.work}/kubelet",
            f"--hostname-override={NODE}",
            f"--node-ip={ADDRESS}",
        )
        until(
            60,
            "the node is ready",
            lambda: (
                "True"
                in self.kubectl(
                    "get", "nodes", "--output=jsonpath={.items[*].status.conditions[?(@.type=='Ready')].status}"
                )
            ),
        )

    def add_disks(self, count: int) -> None:
        """Creates disks for claims of the default storage class."""
        self.apply(
            {
                "apiVersion": "storage.k8s.io/v1",
                "kind": "StorageClass",
                "provisioner": "kubernetes.io/no-provisioner",
                "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
                "volumeBindingMode": "WaitForFirstConsumer",
            }
        )
        for i in range(count):
            folder = self.work / f"disk-{i}"
            folder.mkdir()
            self.apply(
                {
                    "apiVersion": "v1",
                    "kind": "PersistentVolume",
                    "metadata": {"name": folder.name},
                    "spec": {
                        "capacity": {"storage": "100Gi"},
                        "accessModes": ["ReadWriteOnce"],
                        "storageClassName": "local",
                        "local": {"path": str(folder)},
                        "persistentVolumeReclaimPolicy": "Retain",
                        "nodeAffinity": {
                            "required": {
                                "nodeSelectorTerms": [
                                    {
                                        "matchExpressions": [
                                            {"key": "kubernetes.io/hostname", "operator": "In", "values": [NODE]}
                                        ]
                                    }
                                ]
                            }
                        },
                    },
                }
            )

    def stop(self) -> None:
        """Ends all processes. With them, the namespaces and their mounts vanish."""
        subprocess.run(["kill", "-KILL", self.first_process()])
        self.machine.wait()
        for folder in sorted(pathlib.Path("/sys/fs/cgroup").glob("**/kubepods/**/"), reverse=True):
            folder.rmdir()


def until(seconds: float, what: str, done, explain=lambda: "") -> None:
    deadline = time.monotonic() + seconds
    while not done():
        if time.monotonic() > deadline:
            raise SystemExit(f"FAILED: {what}\n{explain()}")
        time.sleep(0.2)
