# For the scripts that also start on a host that is not Linux. Sourced before lib.sh, by any shell.
# shellcheck shell=sh

# Whether the work belongs into the toolchain image: with CONTAINER=1, which is the default on a host that is not Linux.
wants_container() {
  case ${CONTAINER:-$(uname -s)} in
    Linux | 0 | no | false) return 1 ;;
  esac
}
