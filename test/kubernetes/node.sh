#!/usr/bin/env bash
# A single-node Kubernetes that runs real pods, with no registry and no route out.
#
#   node.sh up                  start the node and wait until it is Ready
#   node.sh load IMAGE [NAME]   import an OCI archive; NAME is a further full name for it
#   node.sh net COMMAND...      run a command in the node's network, with its KUBECONFIG
#   node.sh next ADDRESS        give the next pod this address, if it is free
#   node.sh down                end every process of the node and delete its state
#
# Environment
#   NODE_DIR   absolute work folder (required); the state and logs are in NODE_DIR/state.
#              Every user must be able to reach it and the programs.
#   NODE_NAME  name of the node and its cgroups (default lso-node)
#   CNI_DIR    folder of the CNI plugins (default: that of Debian's package)
#
# Requirements (the script "tools" installs the programs)
#   Linux with cgroup v1 and user namespaces, and root. On PATH:
#   - etcd, kube-apiserver, kube-controller-manager, kube-scheduler, kubelet and kubectl
#     (conda-forge: etcd kubernetes-server kubernetes-node kubernetes-client; tried with 1.34)
#   - containerd 1.6, ctr, runc, buildah, a static busybox, ip, openssl, pgrep, util-linux 2.38
#     (Debian 12: containerd runc containernetworking-plugins buildah busybox-static iproute2 procps)
#
# The node is root only in its own user namespace, and has its own process, mount,
# network and cgroup namespaces. The kubelet runs in its rootless mode, so it cannot
# change the machine's kernel settings or see other processes. It is for tests only: etcd
# and the kubelet accept any client inside the node's network namespace.
#
# Pods get addresses in 10.88.0.0/24, and reach programs started with net at 10.88.0.1.
# There is no DNS and no kube-proxy, so Services do not route. Load every image before
# use, and avoid the tag latest, which Kubernetes always pulls.
set -euo pipefail

state=${NODE_DIR:?set NODE_DIR to a work folder}/state
name=${NODE_NAME:-lso-node}
address=10.88.0.1
first_id=1000000 # the machine's user and group ID of the node's root
export KUBECONFIG=$state/kubeconfig CONTAINERD_ADDRESS=/run/containerd/containerd.sock CONTAINERD_NAMESPACE=k8s.io

fail() { echo "node.sh: $*" >&2; exit 1; }

await() { # description, command
  local deadline=$((SECONDS + 180))
  until "${@:2}" > /dev/null 2>&1; do
    ((SECONDS < deadline)) || fail "timed out waiting for $1; see $state/log"
    sleep 0.5
  done
}

hierarchies() { findmnt --noheadings --list --types cgroup,cgroup2 --output TARGET; }

join_cgroups() { for h in $(hierarchies); do echo $BASHPID > "$h/$name/cgroup.procs"; done; }

# Prints the ID of the node's first process, unless it has ended.
node_pid() {
  local pid
  pid=$(cat "$state/pid" 2> /dev/null) && grep -qs ":/$name\$" "/proc/$pid/cgroup" && echo "$pid"
}

on_node() (
  pid=$(node_pid) || fail "the node is not running"
  join_cgroups
  HOME=$state/home exec nsenter --target "$pid" --user --mount --pid --net --uts --ipc --cgroup --wdns="$PWD" "$@"
)

configure() {
  local token cni=${CNI_DIR:-$(dirname "$(dpkg -L containernetworking-plugins | grep '/bridge$')")}
  token=$(openssl rand -hex 16)
  mkdir -p "$state"/{log,cni,home}
  cd "$state"
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj "/CN=$name" -addext "subjectAltName=IP:$address" \
    -keyout key.pem -out cert.pem 2> /dev/null
  echo "$token,admin,admin,system:masters" > tokens.csv
  findmnt --noheadings --list --types cgroup --output TARGET,FS-OPTIONS > hierarchies
  cat > kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: node, cluster: {server: "https://$address:6443", certificate-authority: $state/cert.pem}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: node, context: {cluster: node, user: admin}}]
current-context: node
END
  chmod 600 kubeconfig tokens.csv
  cat > cni/bridge.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods",
  "ipam": {"type": "host-local", "subnet": "10.88.0.0/24", "gateway": "$address"}}]}
END
  cat > containerd.toml <<END
version = 2
root = "$state/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_apparmor = true
restrict_oom_score_adj = true
cni = {bin_dir = "$cni", conf_dir = "$state/cni"}
END
  cat > kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
containerRuntimeEndpoint: unix://$CONTAINERD_ADDRESS
address: $address
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
makeIPTablesUtilChains: false
resolvConf: ""
volumePluginDir: $state/volume-plugins
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: "0%"}
END
  chown -R "$first_id:$first_id" "$state"
}

create_cgroups() {
  for h in $(hierarchies); do
    mkdir "$h/$name"
    for f in cpuset.cpus cpuset.mems; do [ ! -e "$h/$f" ] || cat "$h/$f" > "$h/$name/$f"; done
    chown -R "$first_id:$first_id" "$h/$name"
  done
}

# The node's first process. When it ends, the kernel ends the others and drops their mounts.
init() {
  # The kubelet tries to set these. Go on only if it cannot.
  for f in vm/overcommit_memory kernel/panic kernel/panic_on_oops; do
    [ ! -w "/proc/sys/$f" ] || fail "the node could change $f"
  done
  for d in /run /var/lib /var/log; do mount -t tmpfs tmpfs "$d"; done
  mount --make-rshared /
  ip netns add node
  exec nsenter --net=/run/netns/node bash "$state/node.sh" _services
}

services() {
  cd "$state"
  hostname "$name"
  mount -t sysfs sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r target options; do
    mkdir "$target"
    mount -t cgroup -o "$options" cgroup "$target"
  done < hierarchies
  ip link set lo up
  ip link add pods address 02:00:00:00:00:01 type bridge
  ip address add "$address/24" dev pods
  ip link set pods up

  start() { "$@" > "log/$1.log" 2>&1 & }
  start containerd --config containerd.toml
  start etcd --data-dir /run/etcd
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address $address --advertise-address $address \
    --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-account-key-file key.pem --service-account-signing-key-file key.pem --service-account-issuer "$name" \
    --service-cluster-ip-range 10.89.0.0/24 --kubelet-preferred-address-types InternalIP
  await containerd ctr version
  ctr images import pause.tar
  await "the API server" kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
    --service-account-private-key-file key.pem --root-ca-file cert.pem --flex-volume-plugin-dir volume-plugins
  start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  start kubelet --config kubelet.yaml --kubeconfig kubeconfig --root-dir "$state/kubelet" --node-ip $address --v 2
  while true; do sleep 3600 & wait $!; done
}

build_pause() {
  local buildah=(buildah --root "$state/build/root" --runroot "$state/build/run" --storage-driver vfs) container
  container=$("${buildah[@]}" from scratch)
  "${buildah[@]}" copy --quiet "$container" "$(command -v busybox)" /busybox
  "${buildah[@]}" config --user 65535:65535 --cmd '' --entrypoint '["/busybox", "sleep", "inf"]' "$container"
  "${buildah[@]}" commit --quiet "$container" "oci-archive:$state/pause.tar:localhost/pause:1" > /dev/null
  rm -rf "$state/build"
}

up() {
  [ ! -e "$state" ] || fail "$state exists; run down first"
  [ -n "$(findmnt --types cgroup --options memory)" ] || fail "cgroup v1 is required"
  for h in $(hierarchies); do [ ! -e "$h/$name" ] || fail "the name $name is in use; set NODE_NAME"; done
  install -D "${BASH_SOURCE[0]}" "$state/node.sh"
  build_pause
  configure
  create_cgroups

  # A placeholder keeps the user namespace until the node has entered it.
  unshare --user --net sleep 600 &
  local placeholder=$! parent
  await "the user namespace" grep -qx sleep "/proc/$placeholder/comm"
  for map in uid_map gid_map; do echo "0 $first_id 65536" > "/proc/$placeholder/$map"; done
  (
    join_cgroups
    HOME=$state/home exec setsid nsenter --target $placeholder --user --net \
      unshare --mount --pid --uts --ipc --cgroup --fork --mount-proc bash "$state/node.sh" _init
  ) > log/node.log 2>&1 < /dev/null &
  parent=$!
  await "the first process" pgrep --parent $parent
  pgrep --parent $parent > pid
  kill $placeholder

  await "the node" on_node kubectl wait --for condition=Ready "node/$name" --timeout 5s
  await "the default service account" on_node kubectl get serviceaccount default
  on_node kubectl get nodes
}

load() { # archive, further name
  local imported
  imported=$(on_node ctr images import - < "$1" | awk '$1 == "unpacking" { print $2; exit }')
  echo "$imported"
  [ -z "${2:-}" ] || on_node ctr images tag --force "$imported" "$2"
}

# The allocator continues after the address that it gave last.
next() {
  local pid
  pid=$(node_pid) || fail "the node is not running"
  printf %s "${1%.*}.$((${1##*.} - 1))" |
    nsenter --target "$pid" --user --mount tee /var/lib/cni/networks/pods/last_reserved_ip.0 > /dev/null
}

down() {
  local pid
  [ -e "$state/node.sh" ] || fail "$state holds no node"
  if pid=$(node_pid); then
    kill -KILL "$pid"
    await "the node to end" test ! -e "/proc/$pid/cgroup"
  fi
  for h in $(hierarchies); do
    [ ! -d "$h/$name" ] || await "the cgroups to empty" find "$h/$name" -depth -type d -delete
  done
  rm -rf "$state"
}

case ${1:-} in
  up) up ;;
  load) load "${2:?name an OCI archive}" "${3:-}" ;;
  net) pid=$(node_pid) || fail "the node is not running"; exec nsenter --target "$pid" --net "${@:2}" ;;
  next) next "${2:?name an address}" ;;
  down) down ;;
  _init) init ;;
  _services) services ;;
  *) sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; exit 2 ;;
esac
