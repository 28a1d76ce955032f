# Gets Debian packages without removing one or starting a service. Sourced by lib.sh.
# shellcheck shell=bash
UNPACKED=$ROOT/build/unpacked
[[ :$PATH: == *:"$UNPACKED"/usr/bin:* ]] || PATH=$UNPACKED/usr/bin:$UNPACKED/usr/sbin:$PATH

# Prints those of its arguments that are not installed.
missing_packages() {
  printf '%s\n' "$@" | sort -u | grep -vxFf <(echo; dpkg-query -W -f='${db:Status-Status} ${Package}\n' 2>/dev/null | sed -n 's/^installed //p') || true
}

# Whether this user is root or may use sudo. It never asks for a password.
may_be_root() {
  local answer
  [ "$(id -u)" = 0 ] || answer=$(LC_ALL=C sudo -n -v 2>&1) || [[ $answer == *' is required'* ]]
}

# install_packages NAME...: installs those that are missing.
install_packages() {
  local missing sudo=() log=build/setup.log
  local without_apt='To leave the system as it is, put micromamba, mamba or conda on PATH and set RQ_TOOLCHAIN=conda, or use a container.'
  mapfile -t missing < <(missing_packages "$@")
  [ ${#missing[@]} -gt 0 ] || return 0
  command -v apt-get >/dev/null || die "this needs apt, for the Debian packages ${missing[*]}"
  say "installing with apt, which removes nothing and starts no service: ${missing[*]}"
  if [ "$(id -u)" != 0 ]; then
    sudo=(sudo)
    { may_be_root && sudo true; } || die "installing needs root, and sudo did not grant it. Answer sudo in a terminal, or have root run:
  scripts/machine/install ${missing[*]}
$without_apt"
  fi
  mkdir -p build
  # Stages that run side by side take turns at apt.
  if ! { flock 8 && "${sudo[@]}" scripts/machine/install "${missing[@]}" >"$log" 2>&1; } 8>build/setup.lock; then
    tail -n 20 "$log" >&2
    ! grep -q 'remove is disabled' "$log" || die "nothing was installed, because apt would have to remove:
$(sed -n '/will be REMOVED/,/^[^ ]/{/^ /p}' "$log")
$without_apt"
    die "apt-get failed (whole output in $log)"
  fi
  # After Ctrl-C, apt can exit with 0.
  [ -z "$(missing_packages "$@")" ] || die "the installation is incomplete (see $log); run this again"
}

# unpack_packages NAME...: puts their files, and those of the dependencies that the machine lacks, into build/unpacked, whose programs
# are on PATH. It needs no root, and runs no script of a package.
unpack_packages() (
  local name missing=() needed apt work
  mkdir -p "$UNPACKED/control"
  exec 8>"$UNPACKED/lock"
  flock 8
  for name; do [ -s "$UNPACKED/control/$name" ] || missing+=("$name"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  command -v apt-get >/dev/null || die "this needs apt, for the Debian packages ${missing[*]}"
  say "unpacking into build/unpacked, without installing: ${missing[*]}"
  work=$UNPACKED/download
  rm -rf "$work"
  mkdir -p "$work/lists/partial"
  cd "$work" || return
  apt=(apt-get -q -o Acquire::Retries=5 -o "APT::Sandbox::User=$(id -un)" -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work")
  "${apt[@]}" update >log 2>&1 || true  # A broken source of other software must not stop this.
  mapfile -t needed < <("${apt[@]}" install --simulate --no-install-recommends "${missing[@]}" 2>>log | awk '$1 == "Inst" && $3 ~ /^\(/ {print $2}')
  "${apt[@]}" download "${missing[@]}" "${needed[@]}" >>log 2>&1 || { tail -n 20 log >&2; die "cannot download ${missing[*]}"; }
  for name in *.deb; do dpkg-deb --extract "$name" "$UNPACKED" || die "cannot unpack $name"; done
  for name in *.deb; do dpkg-deb --field "$name" >"$UNPACKED/control/${name%%_*}"; done
  rm -rf "$work"
)
