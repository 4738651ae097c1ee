//! Arithmetic on four words in Montgomery form, modulo the order of BN254.
//!
//! The modulus has 254 bits, so no sum below carries out of its last word.

use crate::FFBn254Fr as Element;

/// The modulus, and then −1 / modulus, modulo 2⁶⁴.
static CONSTANTS: [u64; 5] = [
    0x43e1f593f0000001,
    0x2833e84879b97091,
    0xb85045b68181585d,
    0x30644e72e131a029,
    0xc2e1f593efffffff,
];

#[inline(always)]
pub fn add(Element([a0, a1, a2, a3]): Element, Element(b): Element) -> Element {
    let (s0, carry) = a0.carrying_add(b[0], false);
    let (s1, carry) = a1.carrying_add(b[1], carry);
    let (s2, carry) = a2.carrying_add(b[2], carry);
    reduce([s0, s1, s2, a3.carrying_add(b[3], carry).0])
}

/// Adds `rdx` times the four words at a pointer to five registers. Low and high halves have a
/// carry flag each, which no compiler makes use of.
macro_rules! accumulate {
    ($words:literal, $s0:literal $s1:literal $s2:literal $s3:literal $s4:literal) => {
        concat!(
            "xor eax, eax\n",
            accumulate!($words, 0, $s0, $s1),
            accumulate!($words, 8, $s1, $s2),
            accumulate!($words, 16, $s2, $s3),
            accumulate!($words, 24, $s3, $s4),
            concat!("adc ", $s4, ", 0\n"),
        )
    };
    ($words:literal, $offset:literal, $low:literal, $high:literal) => {
        concat!(
            concat!("mulx rcx, rax, [", $words, " + ", $offset, "]\n"),
            concat!("adcx ", $low, ", rax\n"),
            concat!("adox ", $high, ", rcx\n"),
        )
    };
}

/// Adds `a` times one word of `b`, and then the multiple of the modulus that clears the first
/// register. The next round takes that register as its last.
macro_rules! round {
    ($offset:literal, $first:literal $($rest:literal)*) => {
        concat!(
            concat!("mov rdx, [{b} + ", $offset, "]\n"),
            accumulate!("{a}", $first $($rest)*),
            concat!("mov rdx, ", $first, "\n", "imul rdx, [{modulus} + 32]\n"),
            accumulate!("{modulus}", $first $($rest)*),
        )
    };
}

#[inline(always)]
pub fn mul(a: Element, b: Element) -> Element {
    let mut sum = [0; 5];
    // SAFETY: the code reads only the three arrays, and changes only the registers named below.
    unsafe {
        core::arch::asm!(
            round!(0, "r8" "r9" "r10" "r11" "r12"),
            round!(8, "r9" "r10" "r11" "r12" "r8"),
            round!(16, "r10" "r11" "r12" "r8" "r9"),
            round!(24, "r11" "r12" "r8" "r9" "r10"),
            a = in(reg) &a.0, b = in(reg) &b.0, modulus = in(reg) &CONSTANTS,
            inout("r12") sum[0], inout("r8") sum[1], inout("r9") sum[2], inout("r10") sum[3],
            inout("r11") sum[4] => _, out("rax") _, out("rcx") _, out("rdx") _,
            options(pure, readonly, nostack),
        );
    }
    reduce([sum[0], sum[1], sum[2], sum[3]])
}

/// Subtracts the modulus if it fits. Hashes are random, so a branch would often be mispredicted.
#[inline(always)]
fn reduce(mut a: [u64; 4]) -> Element {
    // SAFETY: the code reads only the constants, and changes only the registers named below.
    unsafe {
        core::arch::asm!(
            "mov {4}, {0}; sub {4}, [{modulus}]",
            "mov {5}, {1}; sbb {5}, [{modulus} + 8]",
            "mov {6}, {2}; sbb {6}, [{modulus} + 16]",
            "mov {7}, {3}; sbb {7}, [{modulus} + 24]",
            "cmovnc {0}, {4}; cmovnc {1}, {5}; cmovnc {2}, {6}; cmovnc {3}, {7}",
            inout(reg) a[0], inout(reg) a[1], inout(reg) a[2], inout(reg) a[3],
            out(reg) _, out(reg) _, out(reg) _, out(reg) _, modulus = in(reg) &CONSTANTS,
            options(pure, readonly, nostack),
        );
    }
    Element(a)
}
