# The groups of packages that scripts/setup knows, by their names in Debian and Ubuntu. Sourced by lib.sh.
# shellcheck shell=bash

is_debian_12() { grep -qsx 'VERSION_CODENAME=bookworm' /etc/os-release; }

# unless_found PROGRAM PACKAGE...: a program that is on PATH is used as it is, wherever it came from.
unless_found() { command -v "$1" >/dev/null || echo "${@:2}"; }

has_pytest() { python3 -c 'import _pytest; assert _pytest.version_tuple >= (7, 2)' 2>/dev/null; }

# packages_of GROUP: the packages to install. None of them may contain a server. It fails for an unknown group.
packages_of() {
  case $1 in
    build)
      echo g++ make cmake ninja-build ccache mold libasio-dev libssl-dev libfmt-dev libexpected-dev libisal-dev libsnappy-dev zlib1g-dev \
        libre2-dev libtomlplusplus-dev libcli11-dev libyaml-cpp-dev
      # Debian 12's default Boost is too old.
      if grep -qs '^12' /etc/debian_version; then echo libboost1.81-dev libboost-json1.81-dev; else echo libboost-dev libboost-json-dev; fi
      ;;
    run) packages_of build && unless_found curl curl && unless_found python3 python3 ;;
    python) echo ca-certificates && { python3 -c 'import ensurepip, venv' 2>/dev/null || echo python3 python3-venv; } ;;
    test)
      packages_of run && packages_of python && echo libgtest-dev librapidcheck-dev openssl && unless_found git git && unless_found jq jq
      has_pytest || echo python3-pytest
      ;;
    lint) unless_found shellcheck shellcheck && { ! is_debian_12 || echo clang-format-14; } ;;
    llvm) ! is_debian_12 || echo clang-14 libclang-rt-14-dev llvm-14 clang-tidy-22 ;;
    go) packages_of python && unless_found go golang-go ;;
    node) echo ca-certificates && unless_found node nodejs && unless_found npm npm ;;
    clients) packages_of go && packages_of node && unless_found javac default-jdk-headless && unless_found mvn maven ;;
    browser) packages_of node && { ! grep -qsx ID=debian /etc/os-release || echo chromium-headless-shell; } ;;
    api-server) packages_of go && echo iproute2 openssl curl ;;
    # Only root can start the Nodes of k8s/cluster.
    nodes) packages_of api-server && { [ "$(id -u)" != 0 ] || echo iptables conntrack ipset socat kmod procps e2fsprogs libseccomp2 jq; } ;;
    volumes) echo bindfs btrfs-progs e2fsprogs xfsprogs ;;
    bench) echo libbenchmark-dev iproute2 e2fsprogs ;;
    docs) packages_of go && packages_of node && echo jq iproute2 ;;
    images) echo skopeo ;;
    chroots) echo debootstrap iproute2 ;;
    builder) echo buildah ;;
    prometheus | postgres) ;;
    *) return 1 ;;
  esac
}

# unpacked_of GROUP: the packages that are only unpacked. Installed, they would enable a service, or replace Docker's containerd or
# the busybox of the machine's initramfs.
unpacked_of() {
  case $1 in
    prometheus) echo prometheus ;;
    postgres) echo postgresql ;;
    nodes) [ "$(id -u)" != 0 ] || echo containerd runc containernetworking-plugins busybox-static ;;
  esac
}
