# The compilers and runtimes that we need are newer than Debian's. One that is missing or too old comes from conda-forge, into the
# user's cache, and still builds against the system's libraries. Sourced by lib.sh.
# shellcheck shell=bash
RQ_LANGUAGES=${RQ_LANGUAGES:-${XDG_CACHE_HOME:-${HOME:-$ROOT/build}/.cache}/rustqueue/languages}
[[ :$PATH: == *:"$RQ_LANGUAGES"/bin:* ]] || PATH=$RQ_LANGUAGES/bin:$PATH
# A program that a test compiles by itself has no RPATH to the compiler's libraries.
[[ ! -d $RQ_LANGUAGES/lib || :${LD_LIBRARY_PATH:-}: == *:"$RQ_LANGUAGES"/lib:* ]] ||
  export LD_LIBRARY_PATH=$RQ_LANGUAGES/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
declare -A LOWEST_VERSION=([g++]=16 [cmake]=4.4 [python3]=3.15 [node]=26 [go]=1.27)

# languages_of GROUP: the programs that a group of packages.sh needs.
languages_of() {
  case $1 in
    build | run) echo g++ cmake ;;
    test) echo g++ cmake python3 ;;
    python) echo python3 ;;
    node | browser) echo node ;;
    go | api-server | nodes) echo python3 go ;;
    clients | docs) echo python3 go node ;;
  esac
}

is_recent() {
  local flag=--version version
  [ "$1" != g++ ] || flag=-dumpfullversion
  [ "$1" != go ] || flag=version
  version=$(GOTOOLCHAIN=local "$1" "$flag" 2>/dev/null) && [[ $version =~ [0-9]+(\.[0-9]+)+ ]] &&
    printf '%s\n' "${LOWEST_VERSION[$1]}" "${BASH_REMATCH[0]}" | sort -VC
}

# conda_create FOLDER PACKAGE...
conda_create() {
  local program log=build/setup.log
  program=$(conda_program) || die "installing ${*:2} needs micromamba, mamba or conda on PATH"
  mkdir -p build
  rm -rf "$1"
  "$program" create --yes --prefix "$1" --override-channels --channel conda-forge "${@:2}" >"$log" 2>&1 </dev/null ||
    { tail -n 20 "$log" >&2; die "${program##*/} failed (whole output in $log)"; }
}

# install_gcc FOLDER PLATFORM VERSION: a compiler for linux-64 or linux-aarch64, for use with --sysroot.
install_gcc() {
  conda_create "$1" "gxx_impl_$2>=$3"
  rm -f "$1"/lib/gcc/*/*/specs  # It would write this folder into the RPATH of every program.
}

install_language() {
  local prefix=$RQ_LANGUAGES/$1 version=${LOWEST_VERSION[$1]} processor name commands=("$1")
  case $1 in
    g++)
      processor=$(uname -m)
      install_gcc "$prefix" "linux-${processor/x86_64/64}" "$version"
      for name in g++ c++ gcc cc; do
        printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' "$prefix/bin/$processor-conda-linux-gnu-$name" >"$RQ_LANGUAGES/bin/$name"
        chmod +x "$RQ_LANGUAGES/bin/$name"
      done
      mkdir -p "$RQ_LANGUAGES/lib"
      ln -sf "$prefix"/lib/lib{stdc++,*san}.so.* "$RQ_LANGUAGES/lib/"
      return
      ;;
    cmake) conda_create "$prefix" "cmake=$version" && commands+=(ctest) ;;
    python3) conda_create "$prefix" "python=$version" ;;
    node) conda_create "$prefix" "nodejs=$version" && commands+=(npm npx) ;;
    go) conda_create "$prefix" "go-nocgo=$version" && commands+=(gofmt) ;;
  esac
  for name in "${commands[@]}"; do ln -sf "$prefix/bin/$name" "$RQ_LANGUAGES/bin/"; done
}

# install_languages PROGRAM...: installs those that are missing or too old. With CXX, the user has chosen the compiler.
install_languages() (
  local name
  for name; do
    if { [ "$name" = g++ ] && [ -n "${CXX:-}" ]; } || is_recent "$name"; then continue; fi
    conda_program >/dev/null || die "this needs $name ${LOWEST_VERSION[$name]} or newer. Install it, or put micromamba, mamba or conda" \
      "on PATH and run this again, which then installs it from conda-forge."
    mkdir -p "$RQ_LANGUAGES/bin"
    exec 8>"$RQ_LANGUAGES/lock"  # Stages that run side by side take turns.
    flock 8
    hash -r
    is_recent "$name" && continue
    say "installing $name ${LOWEST_VERSION[$name]} from conda-forge into $RQ_LANGUAGES"
    install_language "$name"
  done
)
