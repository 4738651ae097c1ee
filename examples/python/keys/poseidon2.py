"""Poseidon2 over the BN254 scalar field, the hash of lignum's block headers (docs/spec/encodings.md)."""

ORDER = 21888242871839275222246405745257275088548364400416034343698204186575808495617

FULL_ROUNDS, PARTIAL_ROUNDS = 8, 56

# The internal matrix has ones everywhere, plus this diagonal.
DIAGONAL = (
    0x10DC6E9C006EA38B04B1E03B4BD9490C0D03F98929CA1D7FB56821FD19D3B6E7,
    0x0C28145B6A44DF3E0149B3D0A30B3BB599DF9756D4DD9B84A86B38CFB45A740B,
    0x00544B8338791518B2C7645A50392798B21F75BB60E3596170067D00141CAC15,
    0x222C01175718386F2E2E82EB122789E352E105A3B8FA852613BC534433EE428B,
)


def _round_constants():
    """Computes the constants as the Poseidon paper defines them, by a shift register (Grain) that starts from the hash's parameters."""
    parameters = ((1, 2), (0, 4), (254, 12), (4, 12), (FULL_ROUNDS, 10), (PARTIAL_ROUNDS, 10), (2**30 - 1, 30))
    register = int("".join(f"{value:0{width}b}" for value, width in parameters), 2)
    chunks = []
    for _ in range(8000):  # 18 bits at a time, because the last tap is 18 bits before the end
        fresh = (register >> 62 ^ register >> 49 ^ register >> 39 ^ register >> 24 ^ register >> 11 ^ register) & 2**18 - 1
        register = (register << 18 | fresh) & 2**80 - 1
        chunks.append(f"{fresh:018b}")
    bits = "".join(chunks)[160:]
    # The first bit of each pair says whether the second one counts.
    bits = "".join(bit for keep, bit in zip(bits[::2], bits[1::2]) if keep == "1")
    numbers = (int(bits[at : at + 254], 2) for at in range(0, len(bits) - 253, 254))
    constants = [number for number in numbers if number < ORDER]
    return constants[: 4 * FULL_ROUNDS + PARTIAL_ROUNDS]


CONSTANTS = _round_constants()


def _mix(a, b, c, d):
    return (5 * a + 7 * b + c + 3 * d) % ORDER, (4 * a + 6 * b + c + d) % ORDER, (a + 3 * b + 5 * c + 7 * d) % ORDER, (a + b + 4 * c + 6 * d) % ORDER


def permute(state):
    """Permutes four field elements."""
    constants = iter(CONSTANTS)
    state = _mix(*state)
    for number in range(FULL_ROUNDS):
        if number == FULL_ROUNDS // 2:
            for _ in range(PARTIAL_ROUNDS):
                state = (pow(state[0] + next(constants), 5, ORDER), *state[1:])
                total = sum(state)
                state = tuple((total + factor * element) % ORDER for factor, element in zip(DIAGONAL, state))
        state = _mix(*(pow(element + next(constants), 5, ORDER) for element in state))
    return state


def hash(inputs):
    """Hashes a list of field elements."""
    state = (0, 0, 0, len(inputs) << 64)
    for at in range(0, len(inputs), 3):
        chunk = [*inputs[at : at + 3], 0, 0, 0]
        state = permute(((state[0] + chunk[0]) % ORDER, (state[1] + chunk[1]) % ORDER, (state[2] + chunk[2]) % ORDER, state[3]))
    return state[0]


def node(children):
    """Hashes the four children of a tree's node."""
    return (permute(children)[0] + children[0]) % ORDER
