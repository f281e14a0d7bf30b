# Enrolls this host. The gateway serves it with `address` and `sha256_<arch>` set above, and the line from
# `hoodctl join-command` saves it in a temporary directory, beside the CA file that it has checked.
# The token is read from stdin. Arguments go to `hoodcloud-agent enroll`.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
stage=
clean_up() {
  [ -z "$stage" ] || rm -rf "$stage"
  rm -f "$here/token" "$here/ca.pem" "$here/join.sh"
  rmdir "$here" 2>/dev/null || true
}
trap clean_up EXIT
trap 'exit 1' HUP INT TERM

refuse() {
  echo "Refused: $*" >&2
  exit 1
}

token=
if [ -f "$here/token" ]; then
  read -r token <"$here/token" || true
  rm -f "$here/token"
else
  read -r token || true # the last line may have no newline
fi
[ -n "$token" ] || refuse "no token was given on stdin"

[ "$(uname -s)" = Linux ] || refuse "the agent runs only on Linux"
[ -d /run/systemd/system ] || refuse "this host does not run systemd; install the agent manually"
case $(uname -m) in
  x86_64) arch=x64 checksum=$sha256_x64 ;;
  aarch64 | arm64) arch=arm64 checksum=$sha256_arm64 ;;
  *) refuse "there is no agent for $(uname -m), only for x86_64 and aarch64" ;;
esac

if [ "$(id -u)" != 0 ]; then
  command -v sudo >/dev/null || refuse "run the command as root"
  # sudo logs arguments and variables, and gives a command the terminal reliably only if stdin is the terminal.
  (umask 077 && echo "$token" >"$here/token")
  input=/dev/null
  if (: </dev/tty) 2>/dev/null; then input=/dev/tty; fi
  sudo sh "$here/join.sh" "$@" <"$input"
  exit
fi

# fetch FILE TARGET prints the HTTP status.
fetch() {
  set -- "https://$address/$1" -o "$2"
  if [ -f "$here/ca.pem" ]; then set -- --cacert "$here/ca.pem" --capath "$here" "$@"; fi
  echo "Authorization: Bearer $token" | curl -sS --http1.1 --speed-limit 1 --speed-time 120 -H @- -w '%{http_code}' "$@"
}

# Unpacks the control plane's agent into $stage.
download() {
  [ -n "$checksum" ] || refuse "the control plane has no agent for linux $arch"
  for tool in tar gzip; do command -v $tool >/dev/null || refuse "this host needs $tool"; done
  # /tmp and /var may be mounted noexec.
  stage=$(mktemp -d /usr/lib/hoodcloud-join.XXXXXX)
  echo "Downloading the agent for linux $arch from $address"
  status=$(fetch "hoodcloud-agent-linux-$arch.tar.gz" "$stage/archive") || refuse "the agent could not be downloaded"
  [ "$status" = 200 ] || refuse "$(head -c 1000 "$stage/archive")"
  [ "$(sha256sum <"$stage/archive")" = "$checksum  -" ] || refuse "the downloaded agent does not match its checksum"
  tar -xzf "$stage/archive" -C "$stage" --no-same-owner
  rm "$stage/archive"
  "$stage/hoodcloud-agent" --version >/dev/null || refuse "the agent does not run on this host; it needs glibc 2.28 or newer"
}

# enroll AGENT FLAG...
enroll() {
  program=$1
  shift
  if [ -f "$here/ca.pem" ]; then set -- --ca-file "$here/ca.pem" "$@"; fi
  echo "$token" | "$program" enroll --gateway "$address" --token-file - "$@"
}

# `hoodctl agent upgrade` prints this line for agents that take no upgrade from the control plane.
if [ "${1:-}" = --upgrade-agent ]; then
  shift
  [ -x /usr/bin/hoodcloud-agent ] || refuse "this host has no agent in /usr/bin to upgrade"
  download
  "$stage/hoodcloud-agent" replace-installed "$@"
  exit
fi

agent=/usr/bin/hoodcloud-agent
has_flag() { "$agent" enroll --help | grep -e "$1"; } >/dev/null 2>&1
if ! { systemctl cat hoodcloud-agent.service >/dev/null 2>&1 && has_flag --token-file; }; then
  download
  agent=$stage/hoodcloud-agent
  set -- --installer "$stage/install.sh" "$@"
elif ! has_flag --reconnect-only &&
  enroll "$agent" --dry-run --no-input "$@" 2>&1 | grep -q -e 'names the gateway' -e 'another CA' -e 'no control_plane.tls'; then
  # An agent of 0.2.0 refuses a new address or CA. The current one makes that change for it, and is not installed.
  download
  enroll "$stage/hoodcloud-agent" --reconnect-only "$@"
  case " $* " in *' --dry-run '*) exit ;; esac
  if enroll "$agent" --dry-run --no-input "$@" 2>&1 | grep -q 'Already joined'; then exit; fi
fi

enroll "$agent" "$@"
has_flag --reconnect-only ||
  echo "Note: this host's agent is too old to notice changed or new nodes. Run \`hoodctl agent upgrade\`, then this line again."
