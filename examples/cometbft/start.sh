#!/usr/bin/env bash
# Starts a CometBFT chain of four validators, and lets `lignum devnet` settle it. Each run begins a new chain in run/.
set -euo pipefail
cd "$(dirname "$0")"

# A clone brings its own Node and anvil.
clone="$(cd ../.. && pwd)"
export PATH="$PWD/bin:$clone/node_modules/.bin:$PATH"
lignum=(lignum)
[[ -f "$clone/src/main.ts" ]] && lignum=(node "$clone/src/main.ts")

peer_ports=(26650 26651 26652 26653) rpc_ports=(26660 26661 26662 26663)

fail() { echo "start.sh: $*" >&2 && exit 2; }
for program in go curl "${lignum[0]}"; do
  command -v "$program" > /dev/null || fail "$program is missing: see README.md"
done
for port in "${peer_ports[@]}" "${rpc_ports[@]}"; do
  if (: < "/dev/tcp/127.0.0.1/$port") 2> /dev/null; then fail "port $port is in use: stop the program that has it"; fi
done

echo "building CometBFT, which takes minutes the first time"
go build -o bin/ tool
rm -rf run && mkdir run && cp rollup.json run && cd run
trap 'kill -CONT $(jobs -p) 2> /dev/null || true; kill $(jobs -p) 2> /dev/null || true; wait' EXIT

# start NAME COMMAND… runs a program until this script ends, and writes NAME.log and NAME.pid.
start() {
  "${@:2}" > "$1.log" 2>&1 &
  echo $! > "$1.pid"
}
ask_chain() { curl --silent --fail --noproxy '*' --output /dev/null "http://127.0.0.1:${rpc_ports[0]}/$1"; }
send_transactions() { while sleep 0.5; do ask_chain "broadcast_tx_async?tx=%22key$RANDOM=$SECONDS%22" || true; done; }

echo "starting the chain"
cometbft testnet --v 4 --o chain --populate-persistent-peers=false > /dev/null
peers=""
for i in 0 1 2 3; do peers+="$(cometbft show-node-id --home "chain/node$i")@127.0.0.1:${peer_ports[i]},"; done
for i in 0 1 2 3; do
  start "cometbft-$i" cometbft start --home "chain/node$i" --proxy_app persistent_kvstore \
    --p2p.pex=false --p2p.persistent_peers "${peers%,}" \
    --p2p.laddr "tcp://127.0.0.1:${peer_ports[i]}" --rpc.laddr "tcp://127.0.0.1:${rpc_ports[i]}"
done
start users send_transactions
deadline=$((SECONDS + 120))
until ask_chain "header?height=2"; do
  ((SECONDS < deadline)) || fail "the chain makes no blocks: see run/cometbft-0.log"
  sleep 1
done

"${lignum[@]}" devnet --source "http://127.0.0.1:${rpc_ports[0]}" --data . &
wait $!
