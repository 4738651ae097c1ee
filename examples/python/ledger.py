"""The sequencer of a counter rollup. It makes blocks, serves them to provers (docs/rollup/ledger.md) and follows L1 (docs/rollup/sequencer.md).

Each of these requests increments the counter in the next block: curl -X POST http://127.0.0.1:4600/increment
"""

import argparse
import http.client
import json
import pathlib
import queue
import shlex
import sqlite3
import subprocess
import sys
import threading
import time
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

# The rollup's rules are in the key folder, which is all that a prover's confined program can read.
sys.path.insert(0, str(pathlib.Path(__file__).parent / "keys"))
from prove import Invalid, hash_of, prove, state_root, to_hex, words_of

UNREACHABLE = (OSError, http.client.HTTPException)
SECONDS = {"nano": 1e-9, "micro": 1e-6, "milli": 1e-3, "second": 1, "minute": 60, "hour": 3600, "day": 86400, "week": 604800}


class Chain(list):
    """Items whose end can be replaced. The cuts tell readers how far they must go back."""

    def __init__(self, first):
        super().__init__([first])
        self.cuts = []

    def keep(self, count):
        if count < len(self):
            del self[count:]
            self.cuts.append(count)


class Ledger:
    """Blocks and checkpoints. All of it follows from events, which are stored first, because L1 never forgets a checkpoint."""

    def __init__(self, file, genesis, genesis_id, interval):
        self.interval = interval
        self.headers = Chain(genesis)
        self.witnesses = [{"data": {"counter": "0", "increments": "0"}}]
        self.checkpoints = Chain({"id": genesis_id, "checkpoint": {"number": 0, "totalProverFees": "0", "totalProverGas": "0"}})
        self.increments = 0  # those that no block has
        self.generation = 0  # of the last revert
        self.reverted = 0  # the newest block that must not get its old checkpoint again
        self.changed = threading.Condition()
        self.database = sqlite3.connect(file, check_same_thread=False)
        self.database.execute("CREATE TABLE IF NOT EXISTS events (kind TEXT, event TEXT)")
        for kind, event in self.database.execute("SELECT kind, event FROM events ORDER BY rowid"):
            self.apply(kind, json.loads(event))

    def record(self, kind, event):
        with self.changed:
            with self.database:
                self.database.execute("INSERT INTO events VALUES (?, ?)", (kind, json.dumps(event)))
            self.apply(kind, event)
            self.changed.notify_all()

    def apply(self, kind, event):
        if kind == "increments":
            self.increments += event
        elif kind == "block":
            self.increments -= int(event["data"]["increments"])
            self.witnesses.append(event)
            self.headers.append(event["header"])
        elif kind == "checkpoint":
            self.checkpoints.append(event)
        elif kind == "revert":
            self.generation = event["generation"]
            self.increments += sum(int(witness["data"]["increments"]) for witness in self.witnesses[event["blocks"] :])
            del self.witnesses[event["blocks"] :]
            self.headers.keep(event["blocks"])
            self.reverted = self.checkpoints[event["checkpoints"]]["checkpoint"]["number"]
            self.checkpoints.keep(event["checkpoints"])

    def add_block(self, post):
        """Makes the next block from the waiting increments. `lignum post` knows the other fields of its header."""
        parent, last, increments = self.headers[-1], self.witnesses[-1]["data"], self.increments
        request = urllib.request.Request(f"{post}/next-header", json.dumps(parent).encode(), {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=10) as answer:
            fields = json.load(answer)
        counter = int(last["counter"]) + int(last["increments"])
        header = {
            **parent,
            **fields,
            "stateRoot": to_hex([state_root(counter + increments)]),
            "proverGasUsed": str(increments),
            "proverFees": str(increments * int(fields["proverPrice"])),
        }
        self.record("block", {"parent": parent, "header": header, "data": {"counter": str(counter), "increments": str(increments)}})

    def add_checkpoints(self, validators):
        """Makes the checkpoints that are due, and lets one validator after the other sign them."""
        while True:
            last, before = self.checkpoints[-1]["id"], self.checkpoints[-1]["checkpoint"]
            number = (max(before["number"], self.reverted) // self.interval + 1) * self.interval
            if number >= len(self.headers):
                return
            blocks = self.headers[before["number"] + 1 : number + 1]
            checkpoint = {
                "parent": last,
                "number": number,
                "blockHash": to_hex([hash_of(words_of(blocks[-1]))]),
                "stateRoot": blocks[-1]["stateRoot"],
                "totalProverFees": str(int(before["totalProverFees"]) + sum(int(block["proverFees"]) for block in blocks)),
                "totalProverGas": str(int(before["totalProverGas"]) + sum(int(block["proverGasUsed"]) for block in blocks)),
            }
            line = json.dumps({"checkpoint": checkpoint}) + "\n"
            for validator in validators:
                validator.stdin.write(line)
                validator.stdin.flush()
                line = validator.stdout.readline()
            self.record("checkpoint", json.loads(line))

    def follow(self, revert):
        """Drops the checkpoints that L1 has reverted, and the blocks from the first one on that cannot be proven."""
        if revert["generation"] <= self.generation:
            return
        blocks = revert["tip"]["number"] + 1
        while blocks < len(self.witnesses) and is_provable(self.witnesses[blocks]):
            blocks += 1
        checkpoints = 1 + [checkpoint["id"] for checkpoint in self.checkpoints].index(revert["head"])
        self.record("revert", {"generation": revert["generation"], "blocks": blocks, "checkpoints": checkpoints})


def is_provable(witness):
    header = witness["header"]
    statement = {
        "parentHash": header["parentHash"],
        "blockHash": to_hex([hash_of(words_of(header))]),
        "proverFees": header["proverFees"],
        "proverGas": header["proverGasUsed"],
    }
    try:
        prove({"statement": statement, "witness": witness})
        return True
    except Invalid:
        return False


def seconds_of(duration):
    """Reads a duration of join.json, such as "6 seconds" or "500 millis"."""
    count, unit = duration.split()
    return float(count) * SECONDS[unit.removesuffix("s")]


def read_reverts(post, ledger, reverts):
    while True:
        try:
            with urllib.request.urlopen(f"{post}/reverts?after={ledger.generation}", timeout=30) as lines:
                for line in lines:
                    if line.strip():
                        reverts.put(json.loads(line))
        except UNREACHABLE:
            pass
        time.sleep(1)


def handler_of(ledger):
    class Handler(BaseHTTPRequestHandler):
        def answer(self, status, body):
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(body).encode() + b"\n")

        def stream(self, chain, start):
            """Sends the items from a position on, then each new one, and an empty line whenever there was none for five seconds."""
            with ledger.changed:
                seen, position = len(chain.cuts), start()
            self.send_response(200)
            self.send_header("Content-Type", "application/x-ndjson")
            # Without these, proxies may keep lines back.
            self.send_header("Cache-Control", "no-store")
            self.send_header("X-Accel-Buffering", "no")
            self.end_headers()
            while True:
                with ledger.changed:
                    ledger.changed.wait_for(lambda: len(chain) > position or len(chain.cuts) > seen, timeout=5)
                    position = min([position, *chain.cuts[seen:]])
                    seen = len(chain.cuts)
                    new = chain[position:]
                self.wfile.write("".join(json.dumps(item) + "\n" for item in new).encode() or b"\n")
                position += len(new)

        def do_GET(self):
            path, _, number = self.path.partition("=")
            if path != "/genesis" and not number.isdecimal():
                self.answer(404, {"reason": "ask for /genesis, /blocks?from=N, /witness?block=N or /checkpoints?after=N"})
            elif path == "/genesis":
                self.answer(200, ledger.headers[0])
            elif path == "/blocks?from":
                self.stream(ledger.headers, lambda: int(number))
            elif path == "/checkpoints?after":
                self.stream(ledger.checkpoints, lambda: sum(each["checkpoint"]["number"] <= int(number) for each in ledger.checkpoints))
            elif path == "/witness?block" and 0 < int(number) < len(ledger.witnesses):
                self.answer(200, ledger.witnesses[int(number)])
            else:
                self.answer(404, {"reason": f"the newest block is {len(ledger.witnesses) - 1}"})

        def do_POST(self):
            if self.path != "/increment":
                return self.answer(404, {"reason": "only /increment can be posted to"})
            ledger.record("increments", 1)
            self.answer(202, {})

        def handle(self):
            try:
                super().handle()
            except ConnectionError:
                pass  # The reader has gone.

        def log_request(self, *_):
            pass

    return Handler


def main():
    parser = argparse.ArgumentParser(description="Make the blocks of a counter rollup, and serve them to provers.")
    parser.add_argument("config", type=pathlib.Path, help="the deployed rollup.json")
    parser.add_argument("--post", required=True, help="URL at which `lignum post` answers")
    parser.add_argument("--validator", action="append", required=True, help="command that signs checkpoints, such as `lignum validator certify …`")
    options = parser.parse_args()

    genesis = json.loads(options.config.read_text())["genesis"]
    join = json.loads(options.config.with_name("join.json").read_text())
    block_time = seconds_of(join["rollup"]["blockTime"])
    ledger = Ledger(options.config.with_name("ledger.db"), genesis, join["genesis"], join["rollup"]["checkpointInterval"])
    validators = [subprocess.Popen(shlex.split(each), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) for each in options.validator]
    reverts = queue.SimpleQueue()
    server = ThreadingHTTPServer(("127.0.0.1", urllib.parse.urlsplit(join["ledger"]["url"]).port), handler_of(ledger))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    threading.Thread(target=read_reverts, args=(options.post, ledger, reverts), daemon=True).start()
    while True:
        time.sleep(block_time - time.time() % block_time)
        try:
            while not reverts.empty():
                ledger.follow(reverts.get())
            ledger.add_block(options.post)
        except UNREACHABLE as reason:
            print(f"no block in this slot, because lignum post has no answer: {reason}", file=sys.stderr)
        ledger.add_checkpoints(validators)


if __name__ == "__main__":
    main()
