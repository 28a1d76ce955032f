# What the scripts here share: places, names, addresses and small helpers. Sourced, not run.
# shellcheck shell=bash
# shellcheck disable=SC2034  # used by those that source it
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# `scripts/setup nodes` puts containerd, runc, the network plugins and busybox there.
UNPACKED=${HERE%/k8s/cluster}/build/unpacked
PATH=$UNPACKED/usr/bin:$UNPACKED/usr/sbin:$PATH
export K8S_DIR=${K8S_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/k8s}
# Clusters run side by side if each has its own K8S_CLUSTER: nothing for the first one, or a digit from 2 to 9.
CLUSTER=${K8S_CLUSTER:-}
if [[ $CLUSTER != ?([2-9]) ]]; then
  echo "Error: K8S_CLUSTER must be empty or a digit from 2 to 9, not \"$CLUSTER\"" >&2
  exit 1
fi
BIN=$K8S_DIR/bin IMAGES=$K8S_DIR/images$CLUSTER RUN=${RUN:-$K8S_DIR/run$CLUSTER}
export RUN

# Up to nine nodes, each a set of namespaces on this machine.
NODES=${NODES:-$(cat "$RUN/nodes.txt" 2>/dev/null || echo n1 n2)}
export NODES
CONTROL=k8s$CLUSTER-control          # the network namespace of the control plane
# Addresses that exist only inside the namespaces. Node N has ${NET}1N, and its Pods are in $(pods_of N). IPV6=1 gives them no IPv4 address.
IPV6=${IPV6:-$(cat "$RUN/ipv6.txt" 2>/dev/null || echo 0)}
export IPV6
if [ "$IPV6" = 1 ]; then
  NET=fd00:89:: NET_BITS=64 PODS=fd00:244::/32 SERVICES=fd00:96::/112 API_SERVICE=fd00:96::1 ANY=:: CONTROL_HOST="[${NET}1]"
  pods_of() { echo "fd00:244:$1::/64"; }
else
  NET=10.89.0. NET_BITS=24 PODS=10.244.0.0/16 SERVICES=10.96.0.0/16 API_SERVICE=10.96.0.1 ANY=0.0.0.0 CONTROL_HOST=${NET}1
  pods_of() { echo "10.244.$1.0/24"; }
fi
API_PORT=${API_PORT:-$((6442 + ${CLUSTER:-1}))} # inside the namespace, and relayed to 127.0.0.1 of the machine
NODE_GRACE=${NODE_GRACE:-20s}        # until a silent node counts as gone; Kubernetes' own default is 50s
TOLERATE=${TOLERATE:-15}             # seconds that a Pod stays bound to such a node; its default is 300
PAUSE_IMAGE=localhost/pause:3.10
export KUBECONFIG=$RUN/admin.kubeconfig PATH=$BIN:$PATH

say() { printf '%s %s\n' "$(date +%T)" "$*" >&2; }
die() { printf 'Error: %s\n' "$*" >&2; exit 1; }
# Under set -e, a command that fails without a message would end the script without one.
name_failures() {
  set -E
  trap 'say "${BASH_SOURCE[0]##*/}, line $LINENO: status $? from: $BASH_COMMAND"' ERR
}

# number_of NODE: 1 to 9, part of its addresses.
number_of() {
  local at=0 name
  for name in $NODES; do
    at=$((at + 1))
    if [ "$name" = "$1" ]; then echo "$at"; return; fi
  done
  die "no node $1; there are: $NODES"
}

in_control() { nsenter --net="/run/netns/$CONTROL" "$@"; }

# make_router NAMESPACE: a new network namespace that forwards packets. Its IPv6 addresses are usable at once.
make_router() {
  ip netns add "$1"
  nsenter --net="/run/netns/$1" ip link set lo up
  nsenter --net="/run/netns/$1" sysctl -qw net.ipv4.ip_forward=1
  [ "$IPV6" != 1 ] || nsenter --net="/run/netns/$1" sysctl -qw net.ipv6.conf.all.forwarding=1 net.ipv6.conf.{all,default}.accept_dad=0
}

# A zombie is gone: who should reap it may take seconds.
gone() { ! grep -qE '^State:[[:space:]]+[^ZX[:space:]]' "/proc/$1/status" 2>/dev/null; }
# Numbers of processes are used again: after a restart of the machine one in a file may be anybody's.
ours() { tr '\0' ' ' <"/proc/$1/cmdline" | grep -qE "$BIN/|socat|nsenter|node-init"; } 2>/dev/null
alive() { [ -s "$1" ] && ! gone "$(cat "$1")" && ours "$(cat "$1")"; }

# wait_for SECONDS COMMAND...
wait_for() {
  local end=$((SECONDS + $1))
  shift
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || { say "not within its time: $*"; return 1; }
    sleep 0.2
  done
}
