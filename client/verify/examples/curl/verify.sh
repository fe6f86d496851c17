#!/usr/bin/env bash
# Passes on each entry of its input once it is proven to be in a checkpoint that a quorum of organisations has cosigned.
# The input has one entry of /api/v1/entries on each line. Needs curl, jq, OpenSSL 3 and GNU coreutils.
#
#   verify.sh URL POLICY_FILE < entries
set -euo pipefail
site=$1 policy=$2 size=0
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

fail() { echo "verify.sh: $1" >&2; exit 1; }
fetch() { curl --fail --silent --show-error --retry 5 "$site$1"; }
to_hex() { od -An -v -tx1 | tr -d ' \n'; }
from_hex() { tr a-f A-F <<<"$1" | basenc --base16 --decode; }
hash_hex() { from_hex "$1" | sha256sum | cut -c1-64; }

# Succeeds if the note has a valid signature of the verifier key $1 (C2SP signed-note and tlog-cosignature).
is_signed_by() {
    local name id key mark signer line signature
    IFS=+ read -r name id key <<<"$1"
    key=$(base64 -d <<<"$key" | to_hex)
    from_hex "302a300506032b6570032100${key:2}" >"$work/key"
    while read -r mark signer line; do
        [[ $mark = — && $signer = "$name" ]] || continue
        signature=$(base64 -d <<<"$line" | to_hex)
        [[ ${signature:0:8} = "$id" ]] || continue
        # A cosignature also covers its time.
        {
            [[ $key = 01* ]] || printf 'cosignature/v1\ntime %d\n' "0x${signature:8:16}"
            cat "$work/text"
        } >"$work/message"
        from_hex "${signature: -128}" >"$work/signature"
        openssl pkeyutl -verify -rawin -pubin -keyform DER -inkey "$work/key" -in "$work/message" \
            -sigfile "$work/signature" >/dev/null 2>&1 && return
    done <"$work/note"
    return 1
}

# Fetches the checkpoint, verifies it under the policy (C2SP tlog-policy), and sets `size` and `root`.
update_checkpoint() {
    local origin keyword name rest member needed count has_log=0 has_quorum=0 members
    local -A holds=()
    fetch /checkpoint >"$work/note"
    sed '/^$/,$d' "$work/note" >"$work/text"
    { read -r origin; read -r size; read -r root; } <"$work/text"
    while read -r keyword name rest; do
        case $keyword in
        log) if [[ $name = "$origin+"* ]] && is_signed_by "$name"; then has_log=1; fi ;;
        witness) if is_signed_by "${rest%% *}"; then holds[$name]=1; fi ;;
        group)
            read -r -a members <<<"$rest"
            case ${members[0]} in
            any) needed=1 ;;
            all) needed=$((${#members[@]} - 1)) ;;
            *) needed=${members[0]} ;;
            esac
            count=0
            for member in "${members[@]:1}"; do count=$((count + ${holds[$member]:-0})); done
            if [ "$count" -ge "$needed" ]; then holds[$name]=1; fi
            ;;
        quorum) has_quorum=${holds[$name]:-0} ;;
        esac
    done <"$policy"
    [[ $has_log = 1 ]] || fail "the checkpoint lacks the log's signature"
    # Every node has the log's key, so that signature alone proves nothing.
    [[ $has_quorum = 1 ]] || fail "the checkpoint lacks the organisations' quorum"
    [[ $size =~ ^[1-9][0-9]{0,15}$ ]] || fail "the checkpoint has no size"
    root=$(base64 -d <<<"$root" | to_hex)
}

# Verifies that the bytes $2, in hexadecimal, are the entry at leaf $1 (RFC 9162, section 2.1.3.2).
check_inclusion() {
    local index=$1 last=$((size - 1)) hash path sibling
    hash=$(hash_hex "00$2")
    path=$(fetch "/api/v1/proofs/inclusion?leaf=$1&size=$size" | jq -r '.sha256.path[]')
    while read -r sibling; do
        [[ -n $sibling ]] || continue
        [[ $sibling =~ ^[0-9a-f]{64}$ && $last != 0 ]] || fail "the proof of entry $1 is malformed"
        if ((index % 2 == 1 || index == last)); then
            hash=$(hash_hex "01$sibling$hash")
            while ((index % 2 == 0 && index > 0)); do index=$((index / 2)) last=$((last / 2)); done
        else
            hash=$(hash_hex "01$hash$sibling")
        fi
        index=$((index / 2)) last=$((last / 2))
    done <<<"$path"
    [[ $last = 0 && $hash = "$root" ]] || fail "entry $1 is not in the checkpoint"
}

update_checkpoint
while read -r entry; do
    leaf=$(jq -r .leaf <<<"$entry")
    [[ $leaf =~ ^(0|[1-9][0-9]{0,15})$ ]] || fail "the input has a line that is not an entry"
    # A proxy may serve a checkpoint that is a second old.
    for pause in 0 1 2; do ((leaf < size)) || { sleep "$pause"; update_checkpoint; }; done
    ((leaf < size)) || fail "entry $leaf is beyond the checkpoint"
    check_inclusion "$leaf" "$(jq -r .raw <<<"$entry" | base64 -d | to_hex)"
    printf '%s\n' "$entry"
done
