#!/usr/bin/env bash
# Starts L1, a CometBFT chain of four validators, and all that settles it. Each run begins a new chain in run/.
set -euo pipefail
cd "$(dirname "$0")"

# A clone brings its own Node and anvil.
clone="$(cd ../.. && pwd)"
export PATH="$PWD/bin:$clone/node_modules/.bin:$PATH"
lignum=(lignum)
[[ -f "$clone/src/main.ts" ]] && lignum=(node "$clone/src/main.ts")

l1=http://127.0.0.1:8545
peer_ports=(26650 26651 26652 26653) rpc_ports=(26660 26661 26662 26663) ledger_ports=(4600 4601 4602 4603)

fail() { echo "start.sh: $*" >&2 && exit 2; }
for program in go curl anvil "${lignum[0]}"; do
  command -v "$program" > /dev/null || fail "$program is missing: see README.md"
done
for port in 8545 4610 4611 "${peer_ports[@]}" "${rpc_ports[@]}" "${ledger_ports[@]}"; do
  if (: < "/dev/tcp/127.0.0.1/$port") 2> /dev/null; then fail "port $port is in use: stop the program that has it"; fi
done

echo "building CometBFT, which takes minutes the first time"
go build -o bin/ tool
rm -rf run && mkdir run && cp -r keys node.json rollup.json run && cd run
trap 'kill -CONT $(jobs -p) 2> /dev/null || true; kill $(jobs -p) 2> /dev/null || true; wait' EXIT

# start NAME COMMAND… runs a program until this script ends, and writes NAME.log and NAME.pid.
start() {
  "${@:2}" > "$1.log" 2>&1 &
  echo $! > "$1.pid"
}
ask_chain() { curl --silent --fail --noproxy '*' --output /dev/null "http://127.0.0.1:${rpc_ports[0]}/$1"; }
send_transactions() { while sleep 0.5; do ask_chain "broadcast_tx_async?tx=%22key$RANDOM=$SECONDS%22" || true; done; }

echo "starting L1 and the chain"
start l1 anvil --port 8545 --block-time 2 --silent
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

# The chain exists. All that follows is what its team adds to settle it. The two L1 keys are anvil's, and are public.
umask 077
echo 0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80 > l1.key
echo 0x59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d > prover.key
for i in 0 1 2 3; do
  "${lignum[@]}" validator create --key-file "validator-$i.key" --url "http://127.0.0.1:${ledger_ports[i]}" > "validator-$i.json"
done
"${lignum[@]}" deploy --config rollup.json --source "http://127.0.0.1:${rpc_ports[0]}"
for i in 0 1 2 3; do
  start "validator-$i" "${lignum[@]}" validator run --join join.json --key-file "validator-$i.key" \
    --source "http://127.0.0.1:${rpc_ports[i]}" --l1 "$l1" --data "validator-$i" --port "${ledger_ports[i]}"
done
start post "${lignum[@]}" post --config rollup.json --port 4610
"${lignum[@]}" register --config node.json
start prover "${lignum[@]}" node --config node.json --api-port 0

echo "the logs are in $PWD, and Ctrl-C stops everything"
"${lignum[@]}" watch --join join.json --l1 "$l1" --port 4611 &
wait $!
