#!/usr/bin/env bash
# What a commit must pass before it is released: `scripts/test all`, and then the checks that take long and rarely fail.
#   scripts/release-gate.sh                     tries Kubernetes only with one Broker
#   K8S_ACCEPTANCE=1 scripts/release-gate.sh    also runs the Kubernetes acceptances with the optimised programs, and skips nothing
#   KODO_ACCEPTANCE=1 scripts/release-gate.sh   also tests the Kodo profile: on Kubernetes if K8S_ACCEPTANCE=1, and with Kodo's own code if
#                                               KODO_SOURCE_DIR names its source
#   scripts/release-gate.sh --resume            leaves out the stages that have passed on this commit, which build/gate records
#   scripts/release-gate.sh STAGE...            runs and records only these stages, and names those that remain
# On a host that is not Linux, or with CONTAINER=1, it runs in the toolchain image, and skips the stages that need root.
# shellcheck source=scripts/machine/host.sh
. "$(dirname "$0")/machine/host.sh"
if wants_container; then
  if [ "${K8S_ACCEPTANCE:-0}" != 0 ]; then
    echo "Error: K8S_ACCEPTANCE starts its own Nodes, which needs root on Linux. Run the gate without it, and then: make k8s-acceptance" >&2
    exit 1
  fi
  exec "$(dirname "$0")/container" --all scripts/release-gate.sh "$@"
fi
[[ -z ${KODO_SOURCE_DIR:-} ]] || KODO_SOURCE_DIR=$(realpath -m "$KODO_SOURCE_DIR")
# shellcheck source=scripts/lib.sh
. "$(dirname "$0")/lib.sh"
[[ ${K8S_ACCEPTANCE:-0} == [01] ]] || die "K8S_ACCEPTANCE must be 0 or 1, not \"$K8S_ACCEPTANCE\""
[[ ${KODO_ACCEPTANCE:-0} == [01] ]] || die "KODO_ACCEPTANCE must be 0 or 1, not \"$KODO_ACCEPTANCE\""
export RQ_WERROR=${RQ_WERROR:-ON}
exec scripts/test gate "$@"
