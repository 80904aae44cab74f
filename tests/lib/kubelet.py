"""The machines of a Kubernetes cluster for tests: each a real kubelet with containerd, and one kube-proxy for all.

They share the test's network namespace. Each has its own for processes and mounts, so its pods end with it. Pods stay
below the test's control groups, so their limits are not enforced. Neither are network policies.
"""

import json
import pathlib
import resource
import shutil

import containers
import processes
from apache_kafka import Unavailable
from control_plane import MACHINE_SUBNET, ZONE_LABEL, ZONES
from hosts import run

PLUGINS = "/usr/lib/cni"
PAUSE_IMAGE = "localhost/pause:latest"
POD_NETWORK = "10.88"
NAMESPACES = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "--mount", "--uts")
# Arguments: the machine's folder, the folder of images, and the command of the kubelet.
BOOT_SCRIPT = """
cd "$1"; images=$2; shift 2
for directory in /run /var/log /var/lib; do mount -t tmpfs tmpfs $directory; done
# The kubelet would change these settings of the whole machine, unless they seem to have its values.
for directory in /proc/sys/vm /proc/sys/kernel; do mount --bind --read-only $directory $directory; done
for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
  file=$(mktemp -p /run); echo ${setting#*=} >$file; mount --bind $file /proc/sys/${setting%=*}
done
mount --make-rshared /
containerd --config containerd.toml &
while [ ! -S /run/containerd/containerd.sock ]; do kill -0 $!; sleep 0.1; done
for archive in "$images"/*.tar; do ctr --namespace k8s.io images import "$archive"; done
"$@"
"""


def prepare(images):
    """Adds the image for the sandboxes of pods to that folder. Raises Unavailable."""
    if not shutil.which("containerd") or not shutil.which(f"{PLUGINS}/ptp"):
        raise Unavailable("containerd or the CNI plugins are not installed; './dev soak containers' installs them")
    sources = images / "pause"
    (sources / "docker").mkdir(parents=True)
    (sources / "docker/Dockerfile").write_text('ARG BASE\nFROM $BASE\nENTRYPOINT ["sleep", "infinity"]\n')
    containers.build_image(images / "pause.tar", PAUSE_IMAGE, sources)


def create_network():
    """Packets to the former address of a pod vanish on the default route, as they do in a cloud."""
    run("ip", "link", "add", "machines", "type", "veth", "peer", "name", "nowhere")
    run("ip", "link", "set", "machines", "up", "arp", "off")
    run("ip", "link", "set", "nowhere", "up")
    for number, _ in enumerate(ZONES, 1):
        run("ip", "address", "add", f"{MACHINE_SUBNET}.{number}/24", "dev", "machines")
    run("ip", "route", "add", "default", "via", f"{MACHINE_SUBNET}.254")
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


def _configure_runtime(folder, number):
    (folder / "networks").mkdir(parents=True)
    addresses = {"type": "host-local", "subnet": f"{POD_NETWORK}.{number}.0/24", "routes": [{"dst": "0.0.0.0/0"}]}
    network = {"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": addresses}]}
    (folder / "networks/pods.conflist").write_text(json.dumps(network))
    (folder / "containerd.toml").write_text(f"""
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{PAUSE_IMAGE}"
restrict_oom_score_adj = true
disable_apparmor = true
disable_cgroup = true
cni = {{bin_dir = "{PLUGINS}", conf_dir = "{folder}/networks"}}
""")


def _configure_kubelet(folder, address):
    settings = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "address": address,
        "healthzPort": 0,
        "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"},
        "clusterDNS": [containers.NAME_SERVER],
        "clusterDomain": "cluster.local",
        "podLogsDir": str(folder / "pods"),
        "volumePluginDir": str(folder / "plugins"),
        "syncFrequency": "10s",  # a changed secret reaches its pods so late
        "cgroupDriver": "cgroupfs",
        "cgroupsPerQOS": False,
        "enforceNodeAllocatable": [],
        "failSwapOn": False,
        "oomScoreAdj": int(pathlib.Path("/proc/self/oom_score_adj").read_text()),
        "maxOpenFiles": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
        "featureGates": {"KubeletInUserNamespace": True},
        "evictionHard": {"memory.available": "0%"},
        "imageGCHighThresholdPercent": 100,
    }
    (folder / "kubelet.json").write_text(json.dumps(settings))


def start_machines(api, images):
    """Starts one in each zone, with the archives in the folder `images`. They end with the control plane."""
    servers = []
    for number, zone in enumerate(ZONES, 1):
        name, address = f"machine-{number}", f"{MACHINE_SUBNET}.{number}"
        folder = api.folder / name
        _configure_runtime(folder, number)
        _configure_kubelet(folder, address)
        flags = (f"--hostname-override={name}", f"--node-ip={address}", f"--node-labels={ZONE_LABEL}={zone}")
        files = (f"--kubeconfig={api.config}", "--config=kubelet.json")
        prefix = (*NAMESPACES, "bash", "-ec", BOOT_SCRIPT, name, folder, images)
        servers.append(api.start("kubelet", *flags, *files, prefix=prefix, name=name))

    def count_ready():
        conditions = (
            each for node in api.call("GET", "/api/v1/nodes")["items"] for each in node["status"]["conditions"]
        )
        return sum((each["type"], each["status"]) == ("Ready", "True") for each in conditions)

    processes.wait_until(lambda: count_ready() == len(ZONES), "the machines", 3 * processes.DEADLINE_S, 0.5, servers[0])
    # 0 leaves each of these settings of the kernel as it is.
    untouched = ("max-per-core", "tcp-timeout-established", "tcp-timeout-close-wait")
    flags = (*(f"--conntrack-{name}=0" for name in untouched), "--oom-score-adj=0")
    api.start("kube-proxy", f"--kubeconfig={api.config}", "--hostname-override=machine-1", *flags)
