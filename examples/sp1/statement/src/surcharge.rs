//! Whether a header may state more prover gas than its blocks have used.
//!
//! Validators count a surcharge for costly work in their own nodes. If the program counted it too,
//! each difference between the two would make a signed batch unprovable. So the program only checks
//! that the surcharge is not negative. A mark before the rollup's rules says that it allows one.

const MARK: &[u8] = b"lignum: with a surcharge\n";

/// A program's file has these words if it knows the mark.
pub const TOO_LITTLE: &str = "the header's proverGasUsed is below the gas of its blocks";

pub fn mark(rules: &[u8]) -> Vec<u8> {
    [MARK, rules].concat()
}

/// The rules as the range function gets them, and whether they allow a surcharge.
pub fn split(rules: &[u8]) -> (&[u8], bool) {
    rules.strip_prefix(MARK).map_or((rules, false), |own| (own, true))
}
