# Shared by every script here: where things are, the toolchain, small helpers. Sourced, not run.
# shellcheck shell=bash
set -euo pipefail
ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
cd "$ROOT"

say() { printf '== %s\n' "$*" >&2; }
die() { printf 'Error: %s\n' "$*" >&2; exit 1; }

# The bash 3.2 of a Mac must be able to parse everything up to here.
[ "$(uname -s)" = Linux ] || die "RustQueue runs only on Linux. Here, \`docker compose up -d\` starts it in a container, and \`make test\` tests it in one."

# help_if_asked SCRIPT ARGUMENT...: prints the first lines of a script of this folder, and ends it.
help_if_asked() { [[ ${2:-} != @(-h|--help) ]] || exec sed -n '2,/^[^#]/s/^# //p' "scripts/$1"; }

# One job for each core, as long as each has the 1.5 GB that a compiler may take.
JOBS=${JOBS:-$(awk -v cores="$(nproc)" '/^MemTotal/ { fit = int($2 / 1500000); print (fit < 1 ? 1 : fit < cores ? fit : cores) }' /proc/meminfo)}
export CCACHE_DIR=${CCACHE_DIR:-${HOME:+$HOME/.cache/ccache}}
export CCACHE_DIR=${CCACHE_DIR:-$ROOT/build/.ccache}
# A clone in another folder finds what this one has compiled.
export CCACHE_BASEDIR=$ROOT CCACHE_NOHASHDIR=1
# Precompiled headers are only cached when ccache may trust them. It must still look at the times of the files, or a file that is
# saved during its compilation gets the old object from the cache in every later build.
export CCACHE_SLOPPINESS=pch_defines,time_macros
# On a miss, ccache takes the list of headers from the compiler instead of running the preprocessor first.
export CCACHE_DEPEND=1

. scripts/machine/packages.sh
. scripts/machine/apt.sh
. scripts/machine/languages.sh
. scripts/machine/toolchain.sh

# development_config DATA >CONFIG: a configuration for a developer's machine.
development_config() {
  cat <<END
# For development only: this Broker may fill the disk. docs/reference/configuration.md lists every key.
[storage]
data_path = "$1"
min_free_bytes = "64MiB"
disk_high_watermark_percent = 100
disk_low_watermark_percent = 99
END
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

# configure PRESET: runs CMake the first time, and again when the clone's path, the presets, the toolchain or CXX have
# changed. Ninja notices every other change by itself.
configure() {
  local settings log=build/$1/configure.log
  settings="$ROOT $RQ_TOOLCHAIN ${CMAKE_PREFIX_PATH:-} ${CXX:-} $(<CMakePresets.json)"
  if [ -f "build/$1/build.ninja" ] && [ "$(cat "build/$1/settings" 2>/dev/null)" = "$settings" ]; then return 0; fi
  rm -f "build/$1/settings"
  if ! cmake --preset "$1" --fresh >"$log" 2>&1; then
    tail -n 30 "$log" >&2
    [ "$RQ_TOOLCHAIN" != system ] || without_toolchain "CMake did not find what it needs"
    die "cmake --preset $1 failed"
  fi
  printf '%s\n' "$settings" >"build/$1/settings"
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

# warned_objects LOG: the objects whose compilation has printed a warning.
warned_objects() {
  awk '/^\[[0-9]+\/[0-9]+\] / { object = ($2 == "Building" ? $NF : "") } object && / warning: / { print object; object = "" }' "$1"
}

# build PRESET [TARGET...]: says how far it is; its whole output is in a file, and what failed is shown. Stages that run side by side
# take turns at a build directory. With RQ_WERROR=ON a warning fails the build. That does not use -Werror, because another compiler
# command would find nothing in the cache.
build() (
  local preset=$1 log strict=false
  [[ ${RQ_WERROR:-} != @([Oo][Nn]|1|TRUE|true|YES|yes) ]] || strict=true
  shift
  mkdir -p "build/$preset"
  exec 9>"build/$preset/lock"
  flock 9
  configure "$preset"
  log=build/$preset/build.log
  [ ! -f "$log" ] || warned_objects "$log" >>"build/$preset/warned"
  # Ninja says nothing about an object that is up to date. Once that is removed, ccache restores it and repeats its warnings.
  if $strict && [ -f "build/$preset/warned" ]; then (cd "build/$preset" && xargs rm -f warned <<<"$(<warned)"); fi
  say "building $preset ${*:-}"
  if ! ninja -C "build/$preset" -j"$JOBS" -k 20 "$@" 2>&1 </dev/null | progress >"$log"; then
    grep -E -A 30 '^FAILED|error:|^ninja: error' "$log" | head -n 120 >&2
    die "build $preset failed (whole output in $log)"
  fi
  # The next build overwrites the log.
  grep -F ' warning: ' "$log" | tee -a "build/$preset/warnings.log" >&2 || true
  ! $strict || [ -z "$(warned_objects "$log")" ] || die "build $preset has warnings, and RQ_WERROR is on (whole output in $log)"
)

# The commit of the one release that this tree must work beside. The Python tests read the same file.
previous_release() { cat tests/previous_release.txt; }

# build_released COMMIT [PROGRAM...]: puts optimised programs of a released commit into build/released/COMMIT, by default the Broker,
# discovery and the proxy. A release never changes, so the user's cache keeps its programs for every clone on the same system.
build_released() (
  local commit=$1 folder=build/released/$1 system cache program missing=()
  shift
  [ $# -gt 0 ] || set -- rustqueued rustqueue-discovery rustqueue-proxy
  git cat-file -e "$commit^{commit}" 2>/dev/null || die "the released commit $commit is not in this clone; a shallow one needs git fetch --unshallow"
  system=$({ cat /etc/os-release; uname -m; echo "$RQ_TOOLCHAIN ${CMAKE_PREFIX_PATH:-} ${CXX:-}"; } | sha256sum)
  cache=${XDG_CACHE_HOME:-${HOME:-$ROOT/build}/.cache}/rustqueue-released/$(git rev-parse "$commit^{commit}")-${system:0:8}
  mkdir -p "$folder" "$cache"
  exec 7>"$cache/lock"  # Stages and clones that run side by side take turns.
  flock 7
  for program; do [ -x "$cache/$program" ] || missing+=("$program"); done
  if [ ${#missing[@]} -gt 0 ]; then
    mkdir -p "$folder/source"
    git archive "$commit" | tar -x -C "$folder/source"
    RQ_WERROR=OFF bash -c '. "$1/scripts/lib.sh"; shift; build release "$@"' - "$folder/source" "${missing[@]}"
  fi
  for program in "${missing[@]}"; do
    cp "$folder/source/build/release/bin/$program" "$cache/partial"
    mv "$cache/partial" "$cache/$program"
  done
  for program; do cmp -s "$cache/$program" "$folder/$program" || cp "$cache/$program" "$folder/"; done
  # The cache has only the programs, which look for libstdc++ in ../lib/rustqueue.
  [ -e build/released/lib/rustqueue/libstdc++.so.6 ] ||
    install -Ds "$("${CXX:-c++}" -print-file-name=libstdc++.so)" build/released/lib/rustqueue/libstdc++.so.6
)

fuzz_targets() { basename -s .cc fuzz/*_fuzz.cc; }
build_fuzzers() {
  local targets
  mapfile -t targets < <(fuzz_targets)
  # No fuzzer links the last three, but tests/lint/headers.py relies on this build to compile each of their files alone.
  build fuzz "${targets[@]}" rq_operator rq_simkube rq_cluster
}

# python_with NAME [REQUIREMENTS...]: prints the path of a Python in build/NAME that has pytest and the modules of these files.
python_with() { python3 -m tests.support.modules "$ROOT/build/$1/venv" tests/requirements.txt "${@:2}"; }
ui_python() { python_with ui-tests tests/ui/requirements.txt; }

# counted COMMAND...: runs a command whose last line is `N passed, N failed`, and adds that to what print_count reports.
passed=0 failed=0 skipped=0
counted() {
  local line status=0
  { line=$("$@" 2>&1 </dev/null | awk 'NR > 1 { print last | "cat >&5" } { last = $0 } END { print last }') || status=$?; } 5>&1
  if [[ $line =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed(,\ ([0-9]+)\ skipped)?$ ]] && ((status == 0 || BASH_REMATCH[2] > 0)); then
    passed=$((passed + BASH_REMATCH[1])) failed=$((failed + BASH_REMATCH[2])) skipped=$((skipped + ${BASH_REMATCH[4]:-0}))
  else
    printf 'FAIL %s: %s\n' "$*" "$line"
    failed=$((failed + 1))
  fi
}
print_count() {
  printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
  [ "$failed" = 0 ]
}
