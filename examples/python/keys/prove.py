"""The proof system of a counter rollup, as a command that lignum runs (docs/rollup/proof-systems.md).

The rollup's state is a number. A block increments it once for each unit of prover gas. The proof of a block consists of the counter before
it, the header before it, and its own header. Verifiers execute the block again: this program does, and on L1 the contract
CounterVerifier.sol.
"""

import json
import sys

import poseidon2

# The fields of a header in the order of its hash, and the number that each of them is below.
HASH, UINT64, UINT96 = poseidon2.ORDER, 2**64, 2**96
FIELDS = {
    "parentHash": HASH,
    "number": UINT64,
    "stateRoot": HASH,
    "transactionsRoot": HASH,
    "inbox": HASH,
    "proverGasUsed": UINT64,
    "proverPrice": UINT64,
    "proverFees": UINT96,
    "signalMultiplier": UINT64,
    "timestamp": UINT64,
}


class Invalid(Exception):
    """The block cannot be proven, or the proof is wrong."""


def require(condition, reason):
    if not condition:
        raise Invalid(reason)


def number(value):
    """Reads a number, a decimal text or a hexadecimal text."""
    return int(str(value), 0)


def words_of(header):
    """The header's fields as numbers."""
    return [number(header[field]) for field in FIELDS]


def hash_of(words):
    """The hash of the block with this header."""
    *fields, signal_multiplier, timestamp = words
    return poseidon2.hash([*fields, (signal_multiplier << 64) + timestamp])


def state_root(counter):
    return poseidon2.node((counter, 0, 0, 0))


def to_hex(words):
    return "0x" + "".join(f"{word:064x}" for word in words)


def execute(statement, counter, before, block):
    """Executes a block again, and checks everything that the statement says about it."""
    # L1 refuses larger numbers, although some of them give the same hash.
    limits = [*FIELDS.values()]
    require(counter < HASH and all(word < limit for word, limit in zip(before + block, limits + limits)), "a number is too large")
    require(hash_of(before) == number(statement["parentHash"]), "the header before is not that of the parent")
    require(hash_of(block) == number(statement["blockHash"]), "the header is not that of the block")
    before, block = dict(zip(FIELDS, before)), dict(zip(FIELDS, block))
    require(block["parentHash"] == number(statement["parentHash"]), "the block has another parent")
    require(block["number"] == before["number"] + 1, "the block does not have the next number")
    require(before["stateRoot"] == state_root(counter), "the state before is another counter")
    require(block["stateRoot"] == state_root(counter + block["proverGasUsed"]), "the state is not the incremented counter")
    require(block["proverFees"] == block["proverGasUsed"] * block["proverPrice"], "the fees are not the gas times the price")
    require(block["proverGasUsed"] == number(statement["proverGas"]), "the statement has other prover gas")
    require(block["proverFees"] == number(statement["proverFees"]), "the statement has other prover fees")


def prove(request):
    witness = request["witness"]
    counter, before, block = number(witness["data"]["counter"]), words_of(witness["parent"]), words_of(witness["header"])
    execute(request["statement"], counter, before, block)
    return {"proof": to_hex([counter, *before, *block])}


def read(proof):
    """The counter, the header before and the header of a block's proof."""
    require(len(proof) == 2 + 64 * (1 + 2 * len(FIELDS)), "the proof has the wrong length")
    counter, *words = (int(proof[at : at + 64], 16) for at in range(2, len(proof), 64))
    return counter, words[: len(FIELDS)], words[len(FIELDS) :]


def verify(request):
    execute(request["statement"], *read(request["proof"]))
    return {"valid": True}


def encode(request):
    """Encodes `(uint256 counter, Header[] headers)` for the contract: the headers from the block before the update to the checkpoint."""
    blocks = [read(block["proof"]) for block in request["blocks"]]
    counter, before, _ = blocks[0]
    headers = [before, *(block for _, _, block in blocks), *map(words_of, request["ancestry"])]
    return {"proof": to_hex([counter, 64, len(headers), *(word for header in headers for word in header)])}


if __name__ == "__main__":
    request = json.load(sys.stdin)
    try:
        answer = {"prove": prove, "verify": verify, "encode": encode}[request["request"]](request)
    except Invalid as reason:
        answer = {"invalid": str(reason)}
    json.dump(answer, sys.stdout)
