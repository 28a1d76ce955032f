#!/usr/bin/env bash
# What a commit must pass before it is released: `scripts/test all`, and then the checks that take long and rarely fail.
#   scripts/release-gate.sh                     needs no Kubernetes beyond what that tries
#   K8S_ACCEPTANCE=1 scripts/release-gate.sh    also runs the Kubernetes acceptances with the optimised programs, and skips nothing
#   KODO_ACCEPTANCE=1 scripts/release-gate.sh   also tests the Kodo profile: on Kubernetes if K8S_ACCEPTANCE=1, and with Kodo's own code if
#                                               KODO_SOURCE_DIR names its source
#   scripts/release-gate.sh --resume            leaves out the stages that have passed on this commit, which build/gate records
#   scripts/release-gate.sh STAGE...            runs and records only these stages, and names those that remain
[[ -z ${KODO_SOURCE_DIR:-} ]] || KODO_SOURCE_DIR=$(realpath -m "$KODO_SOURCE_DIR")
# shellcheck source=scripts/lib.sh
. "$(dirname "$0")/lib.sh"
[[ ${K8S_ACCEPTANCE:-0} == [01] ]] || die "K8S_ACCEPTANCE must be 0 or 1, not \"$K8S_ACCEPTANCE\""
[[ ${KODO_ACCEPTANCE:-0} == [01] ]] || die "KODO_ACCEPTANCE must be 0 or 1, not \"$KODO_ACCEPTANCE\""
export RQ_WERROR=${RQ_WERROR:-ON}
exec scripts/test gate "$@"
