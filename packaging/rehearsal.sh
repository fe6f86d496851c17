#!/bin/sh
# Founds a small rehearsal election with three organisations on this machine, runs its nodes, and audits what they
# publish. It uses the installed programs and works in a new folder. The nodes listen on loopback ports 7001 to 7003,
# 8001 to 8003 and 9001 to 9003.
#
#   rehearsal.sh FOLDER [DEFINITION]        DEFINITION is an election's folder (default: a small example, dated today)
#
# With KEEP=1, the nodes keep running and their addresses are printed.
set -eu
folder=${1:?"usage: rehearsal.sh FOLDER [DEFINITION]"}
definition=${2:+$(readlink -f "$2")}
mkdir "$folder"
cd "$folder"

echo "== three organisations found an election"
tamga-node init --rehearsal
if [ -n "$definition" ]; then
    cp -r "$definition" founding/election
else
    tamga election copy example-small-v6 --day today --out founding/election
fi
TAMGA_GENESIS=$(tamga --json ceremony draft founding | sed -n 's/.*"read_aloud": *"\([^"]*\)".*/\1/p')
export TAMGA_GENESIS
echo "election $TAMGA_GENESIS"
tamga ceremony sign founding --key cec/organisation/record.key university/organisation/record.key \
    observers/organisation/record.key >sign.log

echo "== the nodes start"
tamga-node run --config cec/node.toml university/node.toml observers/node.toml &
nodes=$!
stop() {
    kill "$nodes" 2>/dev/null || true
    wait
}
trap stop EXIT
tries=0
until tamga-node doctor --config cec/node.toml >doctor.log 2>&1; do
    tries=$((tries + 1))
    if [ "$tries" -gt 90 ]; then
        cat doctor.log
        tail -n 20 ./*/node.log
        exit 1
    fi
    sleep 1
done
cat doctor.log

echo "== the definition is submitted, and a copy is audited"
tamga election submit http://127.0.0.1:8001 founding/election --key cec/organisation/record.key --records definition.records
tamga download http://127.0.0.1:8002 copy >download.log
tamga audit copy

if [ "${KEEP:-}" = 1 ]; then
    trap - EXIT
    echo "The nodes are still running. Stop them with: kill $nodes"
    echo "In a browser: http://127.0.0.1:8001"
fi
