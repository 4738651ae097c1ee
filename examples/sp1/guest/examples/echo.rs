//! A stand-in for a team's range program in tests. It proves nothing, and commits its input.
#![no_main]

sp1_zkvm::entrypoint!(main);

fn main() {
    sp1_zkvm::io::commit_slice(&sp1_zkvm::io::read_vec());
}
