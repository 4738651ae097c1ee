//! Runs lignum's statement inside SP1. A program is `guest::program!(its_range_function)`.

pub use sp1_zkvm;
use statement::{Range, Vm};

#[macro_export]
macro_rules! program {
    ($range:path) => {
        fn run() {
            $crate::run($range)
        }
        $crate::sp1_zkvm::entrypoint!(run);
    };
}

/// SP1 also proves a run that panicked, with whatever it had committed until then, and some
/// verifiers ignore the exit code. So the program commits once, after its last check.
pub fn run(range: Range) {
    let input = sp1_zkvm::io::read_vec();
    match statement::run(&input, range, &mut Sp1) {
        Ok(public_values) => sp1_zkvm::io::commit_slice(&public_values),
        Err(reason) => panic!("{reason}"),
    }
}

struct Sp1;

impl Vm for Sp1 {
    fn verify(&mut self, key: &[u32; 8], public_values: &[u8]) {
        sp1_zkvm::lib::verify::verify_sp1_proof(key, &statement::sha256(public_values));
    }
}
