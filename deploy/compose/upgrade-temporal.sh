#!/bin/sh
# Upgrades the Temporal 1.28 of release 0.1.0 one minor version at a time, as Temporal requires. Takes 30 minutes; rollouts go on.
# If it is interrupted, run it again: .env holds the version reached. COMPOSE sets the Compose command, as for backup.sh.
set -eu
cd "$(dirname "$0")/.."
compose=${COMPOSE:-docker compose -f compose.yaml}
unset TEMPORAL_VERSION
touch .env

# Sets the version in .env, or removes it. The file keeps its mode.
pin() {
  others=$(grep -v '^TEMPORAL_VERSION=' .env || true)
  printf '%s\n' ${others:+"$others"} ${1:+"TEMPORAL_VERSION=$1"} >.env
}

reached=$(sed -n 's/^TEMPORAL_VERSION=//p' .env)
case $reached in '' | 1.29.* | 1.30.* | 1.31.*) ;; *) echo ".env sets Temporal $reached; nothing was changed" >&2 && exit 1 ;; esac
if [ -z "$reached" ]; then
  $compose up -d --wait postgres
  status=0
  said=$($compose run -T --rm --no-deps temporal-check </dev/null 2>&1) || status=$?
  case $status in
    28) ;; # the data is from 1.28
    0) echo "Temporal needs no upgrade in steps" && exit 0 ;;
    *) echo "$said" >&2 && exit 1 ;;
  esac
  $compose exec -T postgres sh -c 'PGPASSWORD=$(cat /run/secrets/database-password) exec pg_dumpall -h 127.0.0.1 -U hoodcloud' \
    </dev/null | (umask 077 && cat >before-temporal-upgrade.sql)
  tail -n 10 before-temporal-upgrade.sql | grep -q 'cluster dump complete' || { echo "the backup failed; nothing was changed" >&2; exit 1; }
  echo "saved every database to $PWD/before-temporal-upgrade.sql"
  reached=1.28
fi

for version in 1.29.7 1.30.6 1.31.2; do
  [ "$(echo "$version" | cut -d. -f2)" -ge "$(echo "$reached" | cut -d. -f2)" ] || continue
  echo "Temporal $version"
  pin "$version"
  $compose up -d --wait temporal
  sleep "${SETTLE_SECONDS:-600}" # Temporal's advice, so that every shard is loaded by each version
done
pin ""
$compose up -d --wait temporal
echo "Temporal is upgraded"
