# Shared by every script here: where things are, the packages, small helpers. Sourced, not run.
# shellcheck shell=bash
set -euo pipefail
ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$ROOT"

JOBS=${JOBS:-$(nproc)}
export CCACHE_DIR=${CCACHE_DIR:-${HOME:+$HOME/.cache/ccache}}
export CCACHE_DIR=${CCACHE_DIR:-$ROOT/build/.ccache}
# Precompiled headers are only cached when ccache may trust them.
# Another clone, in another folder, finds what this one has compiled.
export CCACHE_BASEDIR=$ROOT CCACHE_NOHASHDIR=1
export CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime

# What a program of ours needs to be built, and what the tests need beside it (Debian 12).
BUILD_PACKAGES="g++ cmake ninja-build ccache mold libasio-dev libboost1.81-dev libboost-json1.81-dev libssl-dev libfmt-dev libexpected-dev
  libisal-dev libsnappy-dev zlib1g-dev libre2-dev libtomlplusplus-dev libcli11-dev libyaml-cpp-dev"
TEST_PACKAGES="libgtest-dev librapidcheck-dev clang-14 libclang-rt-14-dev llvm-14 clang-format-14 clang-tidy-14 shellcheck ca-certificates git"
MICRO_PACKAGES="libbenchmark-dev"  # scripts/bench micro and smoke only
OBSERVE_PACKAGES="chromium-headless-shell prometheus"  # scripts/observe only

say() { printf '== %s\n' "$*" >&2; }
die() { printf 'Error: %s\n' "$*" >&2; exit 1; }

# development_config DATA >CONFIG: the example configuration for a developer's machine. New data gets feature level 3, and existing data
# keeps its own.
development_config() {
  local level=3
  [ ! -e "$1/FORMAT" ] || level=$(sed -n 's/.*"active_writer_feature_level": *\([0-9]*\).*/\1/p' "$1/COMPATIBILITY" 2>/dev/null || true)
  sed -f scripts/development.sed -e "s|^data_path = .*|data_path = \"$1\"|" -e "s/^feature_level = .*/feature_level = ${level:-1}/" rustqueued.example.toml
}

# with_admin_token <CONFIG >CONFIG: adds an admin token to a Broker's configuration, and creates the token where rustqueuectl finds it.
with_admin_token() {
  local token=${XDG_STATE_HOME:-$HOME/.local/state}/rustqueue/admin.token
  if [ ! -s "$token" ]; then
    mkdir -p "${token%/*}"
    (umask 077 && od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$token")
  fi
  TOKEN_KEY="admin_token_file = '''$token'''" awk '
    { print }
    /^[ \t]*\[security\]/ { print ENVIRON["TOKEN_KEY"]; added = 1 }
    END { if (!added) print "[security]\n" ENVIRON["TOKEN_KEY"] }'
}

# A seed that the commit decides: each one is tried with draws of its own, and what passed once passes again.
commit_seed() {
  local commit
  commit=$(git rev-parse HEAD 2>/dev/null || echo 1)
  printf '%d\n' $((16#${commit:0:8}))
}

# Prints those of its arguments that are not installed.
missing_packages() {
  local installed name
  installed=$(dpkg-query -W -f='${Package} ${db:Status-Status}\n' 2>/dev/null | awk '$2 == "installed" {print $1}')
  for name in "$@"; do
    grep -qxF -- "$name" <<<"$installed" || printf '%s\n' "$name"
  done
}

# install_packages NAME...: one apt-get command, and only when something is missing.
install_packages() {
  local missing sudo=() log
  mapfile -t missing < <(missing_packages "$@")
  [ ${#missing[@]} -eq 0 ] && return 0
  command -v apt-get >/dev/null || die "needs Debian packages: ${missing[*]}"
  if [ "$(id -u)" != 0 ]; then
    command -v sudo >/dev/null || die "run as root or install sudo; missing packages: ${missing[*]}"
    sudo=(sudo)
  fi
  say "installing ${missing[*]}"
  mkdir -p build
  log=build/setup.log
  # Stages that run side by side take turns at apt.
  if ! { flock 8 && "${sudo[@]}" apt-get -o Acquire::Retries=5 update -q && "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive \
      apt-get -o Acquire::Retries=5 install -y -q --no-install-recommends "${missing[@]}"; } 8>build/setup.lock >"$log" 2>&1 </dev/null; then
    tail -n 20 "$log" >&2
    die "apt-get failed (whole output in $log)"
  fi
}

# A python3 that can make virtual environments, and a go, are taken as they are; otherwise Debian's are installed.
tool_packages() {
  command -v go >/dev/null || printf 'golang-go\n'
  if ! command -v python3 >/dev/null; then
    printf 'python3\npython3-venv\n'
  elif ! python3 -c 'import ensurepip, venv' 2>/dev/null; then
    printf 'python3-venv\n'
  fi
}

# For a Kubernetes on this machine (k8s/cluster) and its images.
k8s_packages() {
  printf '%s\n' containerd runc containernetworking-plugins busybox-static iptables conntrack ipset socat kmod procps iproute2 openssl curl e2fsprogs
}

# For the clients and tools of scripts/compat; what is there is taken as it is.
compat_packages() {
  tool_packages
  { command -v node && command -v npm; } >/dev/null || printf 'nodejs\nnpm\n'
  command -v javac >/dev/null || printf 'default-jdk-headless\n'
  command -v mvn >/dev/null || printf 'maven\n'
  command -v openssl >/dev/null || printf 'openssl\n'
}

# configure PRESET: runs CMake the first time and when the presets have changed. Ninja notices every other change by itself.
configure() {
  if [ -f "build/$1/build.ninja" ] && cmp -s CMakePresets.json "build/$1/presets.json"; then return 0; fi
  cmake --preset "$1" >"build/$1/configure.log" 2>&1 || { tail -n 30 "build/$1/configure.log" >&2; die "cmake --preset $1 failed"; }
  cp CMakePresets.json "build/$1/presets.json"
}

# progress: passes ninja's output on and says how far it is, on the terminal in one line, elsewhere once in 30 seconds. PROGRESS_FD is
# where to, since a stage of scripts/test keeps the rest in a file.
progress() {
  local line began=$SECONDS told=$SECONDS fd=${PROGRESS_FD:-2} left start='' end='\n'
  [ -t "$fd" ] && start='\r\033[K' end=
  while IFS= read -r line; do
    printf '%s\n' "$line"
    [[ $line =~ ^\[([0-9]+)/([0-9]+)\]\  ]] || continue
    [ -t "$fd" ] || [ $((SECONDS - told)) -ge 30 ] || continue
    told=$SECONDS left=
    # Behind the first files, since the precompiled headers come before all others.
    [ "${BASH_REMATCH[1]}" -lt 10 ] || left=", about $(((SECONDS - began) * (BASH_REMATCH[2] - BASH_REMATCH[1]) / BASH_REMATCH[1] + 1)) s left"
    printf "$start   building: %d of %d steps%s$end" "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}" "$left" >&"$fd"
  done
  [ ! -t "$fd" ] || printf '\r\033[K' >&"$fd"
}

# build PRESET [TARGET...]: says how far it is; its whole output is in a file, and what failed is shown. Stages that run side by side
# take turns at a build directory.
build() (
  local preset=$1 log
  shift
  mkdir -p "build/$preset"
  exec 9>"build/$preset/lock"
  flock 9
  configure "$preset"
  log=build/$preset/build.log
  say "building $preset ${*:-}"
  if ! ninja -C "build/$preset" -j"$JOBS" -k 20 "$@" 2>&1 </dev/null | progress >"$log"; then
    grep -E -A 30 '^FAILED|error:|^ninja: error' "$log" | head -n 120 >&2
    die "build $preset failed (whole output in $log)"
  fi
)

# build_released COMMIT [PROGRAM...]: optimised programs of a released commit of this repository, in build/released/COMMIT. Without names: Broker, discovery and proxy.
build_released() (
  local commit=$1 folder=build/released/$1 program missing=()
  shift
  [ $# -gt 0 ] || set -- rustqueued rustqueue-discovery rustqueue-proxy
  mkdir -p "$folder"
  exec 7>"$folder/lock"  # stages that run side by side take turns
  flock 7
  for program; do [ -x "$folder/$program" ] || missing+=("$program"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  git cat-file -e "$commit^{commit}" 2>/dev/null || die "the released commit $commit is not in this clone; a shallow one needs git fetch --unshallow"
  mkdir -p "$folder/source"
  git archive "$commit" | tar -x -C "$folder/source"
  bash -c '. "$1/scripts/lib.sh"; shift; build release "$@"' - "$folder/source" "${missing[@]}"
  for program in "${missing[@]}"; do cp "$folder/source/build/release/bin/$program" "$folder/"; done
)

fuzz_targets() { basename -s .cc fuzz/*_fuzz.cc; }
build_fuzzers() {
  local targets
  mapfile -t targets < <(fuzz_targets)
  build fuzz "${targets[@]}"
}

# The Python that drives a browser, with its modules in build/ui-tests.
ui_python() {
  python3 -c 'import sys; sys.path.insert(0, "tests/support"); import modules
print(modules.environment("build/ui-tests/venv", "tests/ui/requirements.txt") / "python")'
}
