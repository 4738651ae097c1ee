//! A stand-in for other programs in tests. It commits its input, and then panics if the input
//! begins with "panic", which it does not commit.
#![no_main]

sp1_zkvm::entrypoint!(main);

fn main() {
    let input = sp1_zkvm::io::read_vec();
    let rest = input.strip_prefix(b"panic");
    sp1_zkvm::io::commit_slice(rest.unwrap_or(&input));
    assert!(rest.is_none(), "the program panics after its commit");
}
