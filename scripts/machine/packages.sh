# The groups of packages that scripts/setup knows, by their names in Debian and Ubuntu. Sourced by lib.sh.
# shellcheck shell=bash

is_debian_12() { grep -qsx 'VERSION_CODENAME=bookworm' /etc/os-release; }

# unless_found PROGRAM PACKAGE...: a program that is on PATH is used as it is, wherever it came from.
unless_found() { command -v "$1" >/dev/null || echo "${@:2}"; }

# packages_of GROUP: the packages to install. None of them may contain a server. It fails for an unknown group.
packages_of() {
  case $1 in
    build)
      echo ca-certificates binutils libc6-dev make ninja-build ccache mold libasio-dev libssl-dev libfmt-dev libisal-dev \
        libsnappy-dev zlib1g-dev libre2-dev libtomlplusplus-dev libcli11-dev libyaml-cpp-dev
      # Debian 12's default Boost is too old.
      if grep -qs '^12' /etc/debian_version; then echo libboost1.81-dev libboost-json1.81-dev; else echo libboost-dev libboost-json-dev; fi
      ;;
    run) packages_of build && unless_found curl curl && unless_found python3 python3 ;;
    python | go | node) echo ca-certificates ;;
    test) packages_of run && echo libgtest-dev librapidcheck-dev openssl && unless_found git git && unless_found jq jq ;;
    lint) unless_found shellcheck shellcheck && { ! is_debian_12 || echo clang-format-22; } ;;
    llvm) ! is_debian_12 || echo clang-22 libclang-rt-22-dev llvm-22 clang-tidy-22 ;;
    clients) packages_of go && unless_found javac default-jdk-headless && unless_found mvn maven ;;
    browser) packages_of node && { ! grep -qsx ID=debian /etc/os-release || echo chromium-headless-shell; } ;;
    api-server) packages_of go && echo iproute2 openssl curl ;;
    # Only root can start the Nodes of k8s/cluster.
    nodes) packages_of api-server && { [ "$(id -u)" != 0 ] || echo iptables conntrack ipset socat kmod procps e2fsprogs libseccomp2 jq; } ;;
    volumes) echo bindfs btrfs-progs e2fsprogs xfsprogs ;;
    bench) echo libbenchmark-dev iproute2 e2fsprogs ;;
    docs) packages_of go && echo jq iproute2 ;;
    images) echo skopeo ;;
    chroots) echo debootstrap iproute2 ;;
    builder) echo buildah ;;
    prometheus | postgres | nginx) ;;
    *) return 1 ;;
  esac
}

# unpacked_of GROUP: the packages that are only unpacked. Installed, they would enable a service, or replace Docker's containerd or
# the busybox of the machine's initramfs.
unpacked_of() {
  case $1 in
    prometheus) echo prometheus ;;
    postgres) echo postgresql ;;
    nginx) echo nginx ;;
    nodes) [ "$(id -u)" != 0 ] || echo containerd runc containernetworking-plugins busybox-static ;;
  esac
}
