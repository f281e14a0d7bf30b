#!/bin/bash
# cluster.sh COMMAND...: runs the command beside a one-node Kubernetes with a real kubelet, and then removes the cluster.
# Both share new namespaces without a route to the outside, so nothing outlives the command.
# The command gets KUBECONFIG, and CLUSTER_DIR with the logs. It must import the image lab.invalid/pause:1 with ctr.
# With CLUSTER_SWITCH, the network namespace of a host lab's switch, it joins that lab's network, CLUSTER_NET.0/24.
set -euo pipefail

if [ $$ != 1 ]; then
  CLUSTER_DIR=$(mktemp -d -t hoodcloud-cluster-XXXXXX)
  export CLUSTER_DIR
  trap 'find /sys/fs/cgroup -depth -type d -path "*/${CLUSTER_DIR##*/}*" -delete; rm -rf "$CLUSTER_DIR"' EXIT
  unshare --mount --net --uts --ipc --pid --kill-child --mount-proc bash "$0" "$@"
  exit
fi

net=${CLUSTER_NET:-198.18.18}
address=$net.${CLUSTER_SWITCH:+12}1
cgroup=${CLUSTER_DIR##*/}
export KUBECONFIG=$CLUSTER_DIR/kubeconfig KUBECACHEDIR=$CLUSTER_DIR/cache HELM_CACHE_HOME=$CLUSTER_DIR/cache
unset HTTP_PROXY HTTPS_PROXY http_proxy https_proxy

start() { "$@" >"$CLUSTER_DIR/$1.log" 2>&1 & }

await() {
  for _ in $(seq 300); do
    if "$@" >/dev/null 2>&1; then return; fi
    sleep 1
  done
  tail -n 15 "$CLUSTER_DIR"/*.log
  echo "gave up waiting for: $*" >&2
  exit 1
}

isolate() {
  hostname cluster-node
  ip link set lo up
  ip link add node0 type bridge
  ip address add $address/25 dev node0
  ip link set node0 up
  ip route add $net.224/27 dev node0
  if [ -n "${CLUSTER_SWITCH:-}" ]; then
    ip link add uplink type veth peer name cluster netns "$CLUSTER_SWITCH"
    ip link set uplink master node0 up
    ip -n "$CLUSTER_SWITCH" link set cluster master br0 up
    # The lab's hosts take the pods for neighbours.
    echo 1 >/proc/sys/net/ipv4/conf/node0/proxy_arp
    echo 0 >/proc/sys/net/ipv4/neigh/node0/proxy_delay
  fi
  mount --make-rshared /
  for path in /run /var/log /var/lib /usr/libexec; do mount -t tmpfs none $path; done
  # The kubelet insists on these settings, which would apply to the whole machine.
  for path in /proc/sys/vm /proc/sys/kernel; do mount --bind -o ro $path $path; done
  for setting in kernel/panic=10 kernel/panic_on_oops=1 vm/overcommit_memory=1; do
    echo "${setting#*=}" >"${setting#*/}"
    mount --bind "${setting#*/}" "/proc/sys/${setting%=*}"
  done
  if [ -d /sys/fs/cgroup/cpuset ]; then
    for hierarchy in /sys/fs/cgroup/*/; do mkdir -p "$hierarchy$cgroup"; done
    cp /sys/fs/cgroup/cpuset/cpuset.{cpus,mems} "/sys/fs/cgroup/cpuset/$cgroup"
  else
    mkdir "/sys/fs/cgroup/$cgroup"
  fi
}

start_control_plane() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >tokens.csv
  openssl genrsa -out accounts.key 2048
  install -m 600 /dev/stdin kubeconfig <<END
apiVersion: v1
kind: Config
current-context: lab
clusters: [{ name: lab, cluster: { server: "https://$address:6443", certificate-authority: $PWD/tls/apiserver.crt } }]
users: [{ name: lab, user: { token: "$token" } }]
contexts: [{ name: lab, context: { cluster: lab, user: lab } }]
END
  start etcd --data-dir /run/etcd
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $address --cert-dir tls \
    --token-auth-file tokens.csv --authorization-mode RBAC --service-cluster-ip-range $net.224/27 \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
    --service-account-issuer https://lab.invalid --kubelet-preferred-address-types InternalIP
  await kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
    --service-account-private-key-file accounts.key --root-ca-file tls/apiserver.crt
  start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
}

start_node() {
  mkdir cni
  cat >cni/pods.conflist <<END
{ "cniVersion": "0.4.0", "name": "pods", "plugins": [{ "type": "bridge", "bridge": "pods0", "isDefaultGateway": true,
  "ipam": { "type": "host-local", "subnet": "$net.128/26" } }] }
END
  cat >containerd.toml <<END
version = 2
root = "$PWD/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "lab.invalid/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "$PWD/cni" }
registry = { config_path = "$PWD/registries" }
END
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true } }
authorization: { mode: AlwaysAllow }
cgroupDriver: cgroupfs
cgroupRoot: /$cgroup
failSwapOn: false
oomScoreAdj: 0
maxOpenFiles: 20000
resolvConf: ""
makeIPTablesUtilChains: false
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 1Mi }
END
  start containerd --config containerd.toml
  await ctr version
  start kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip $address --root-dir "$PWD/kubelet"
  await kubectl wait --for condition=Ready node/cluster-node
  start kube-proxy --kubeconfig kubeconfig --conntrack-max-per-core 0 --oom-score-adj 0
}

cd "$CLUSTER_DIR"
isolate
start_control_plane
start_node
cd "$OLDPWD"
"$@"
