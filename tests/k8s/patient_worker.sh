#!/bin/sh
# Workers that outlast an outage: patient_worker.sh PROXY NAMES LEASE_SECONDS LOOPS
# A job's body is `NAME SECONDS`. A job whose name begins with "long" also runs until the file `released` exists.
# Each job prints `start NAME ATTEMPTS` and `done NAME`, and `lost NAME` if its lease has ended while it ran.
proxy=$1 names=$2 lease=$3 loops=$4

# post TARGET [ARGUMENT of curl...]
post() {
  target=$1
  shift
  curl -s -X POST --connect-timeout 2 --max-time 60 "$@" "$proxy/v1/$target"
}

# Prints the status.
report() { post "$1$names&receipt=$receipt" -o /dev/null -w '%{http_code}'; }

# Prints the value of a header of the last receive.
header() { sed -n "s/^X-RustQueue-$1: \([0-9a-f-]*\).*/\1/p" "head.$loop"; }

is_running() {
  case $name in long*) [ -e released ] || return 0 ;; esac
  [ "$(date +%s)" -lt "$end" ]
}

run_job() {
  read -r name seconds <"job.$loop"
  receipt=$(header Receipt) end=$(($(date +%s) + seconds))
  echo "start $name $(header Attempts)"
  while sleep 2 && is_running; do
    [ "$(report extend)" != 410 ] || echo "lost $name"
  done
  until report finish | grep -qE '200|410'; do sleep 1; done
  echo "done $name"
}

for loop in $(seq "$loops"); do
  while true; do
    case $(post "receive$names&lease=${lease}000" -D "head.$loop" -o "job.$loop" -w '%{http_code}') in
      200) run_job ;;
      204) ;;
      *) sleep 1 ;;
    esac
  done &
done
wait
