//! Takes the place of Plonky3's crate for BN254's scalar field, with the same results.
//!
//! SP1's wrap spends most of its time on hashes in this field. Plonky3's operations cannot be
//! inlined into other crates, and its linear layer multiplies by one and by two. With this crate a
//! hash takes a third of the time. A fault here cannot make a false proof valid: nodes verify in
//! another field, and L1 has its own arithmetic.

#[cfg(all(target_feature = "adx", target_feature = "bmi2"))]
mod limbs;

#[cfg(not(all(target_feature = "adx", target_feature = "bmi2")))]
mod limbs {
    pub fn add(a: crate::FFBn254Fr, b: crate::FFBn254Fr) -> crate::FFBn254Fr {
        a + b
    }

    pub fn mul(a: crate::FFBn254Fr, b: crate::FFBn254Fr) -> crate::FFBn254Fr {
        a * b
    }
}

use core::{fmt, iter, ops};
use ff::{Field as _, PrimeField as _};
use num_bigint::BigUint;
use p3_field::{AbstractField, Field, Packable, PrimeField};
use serde::{Deserialize, Serialize};

/// SP1 builds its constants from this type. It also does all that is not worth speeding up.
#[derive(ff::PrimeField)]
#[PrimeFieldModulus = "21888242871839275222246405745257275088548364400416034343698204186575808495617"]
#[PrimeFieldGenerator = "5"]
#[PrimeFieldReprEndianness = "little"]
pub struct FFBn254Fr([u64; 4]);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "Vec<u8>", try_from = "Vec<u8>")]
pub struct Bn254Fr {
    pub value: FFBn254Fr,
}

/// Poseidon2's linear layer for three elements: add their sum to each, and the third once more.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct DiffusionMatrixBN254;

impl<T: AbstractField<F = Bn254Fr>> p3_symmetric::Permutation<[T; 3]> for DiffusionMatrixBN254 {
    #[inline(always)]
    fn permute_mut(&self, state: &mut [T; 3]) {
        let [a, b, c] = state.clone();
        let sum = a.clone() + (b.clone() + c.clone());
        *state = [a + sum.clone(), b + sum.clone(), c.clone() + c + sum];
    }
}

impl<T: AbstractField<F = Bn254Fr>> p3_poseidon2::DiffusionPermutation<T, 3>
    for DiffusionMatrixBN254
{
}

macro_rules! operators {
    ($($op:ident $name:ident $assign:ident $update:ident |$a:ident, $b:ident| $value:expr;)*) => {$(
        impl ops::$op for Bn254Fr {
            type Output = Self;
            #[inline(always)]
            fn $name(self, other: Self) -> Self {
                let ($a, $b) = (self.value, other.value);
                Self { value: $value }
            }
        }
        impl ops::$assign for Bn254Fr {
            #[inline(always)]
            fn $update(&mut self, other: Self) {
                *self = ops::$op::$name(*self, other)
            }
        }
    )*};
}

operators! {
    Add add AddAssign add_assign |a, b| limbs::add(a, b);
    Mul mul MulAssign mul_assign |a, b| limbs::mul(a, b);
    Sub sub SubAssign sub_assign |a, b| a - b;
    Div div DivAssign div_assign |a, b| a * b.invert().unwrap();
}

impl ops::Neg for Bn254Fr {
    type Output = Self;
    fn neg(self) -> Self {
        Self { value: -self.value }
    }
}

impl iter::Sum for Bn254Fr {
    #[inline]
    fn sum<I: Iterator<Item = Self>>(terms: I) -> Self {
        terms.reduce(ops::Add::add).unwrap_or_default()
    }
}

impl iter::Product for Bn254Fr {
    fn product<I: Iterator<Item = Self>>(factors: I) -> Self {
        factors.fold(Self::one(), ops::Mul::mul)
    }
}

macro_rules! from_integers {
    ($($name:ident($($argument:ident: $type:ty)?) = $integer:expr;)*) => {$(
        #[inline]
        fn $name($($argument: $type)?) -> Self {
            Self { value: limbs::mul(R2, FFBn254Fr([$integer as u64, 0, 0, 0])) }
        }
    )*};
}

impl AbstractField for Bn254Fr {
    type F = Self;

    from_integers! {
        zero() = 0;
        one() = 1;
        two() = 2;
        generator() = 5;
        from_bool(n: bool) = n;
        from_canonical_u8(n: u8) = n;
        from_canonical_u16(n: u16) = n;
        from_canonical_u32(n: u32) = n;
        from_canonical_u64(n: u64) = n;
        from_canonical_usize(n: usize) = n;
        from_wrapped_u32(n: u32) = n;
        from_wrapped_u64(n: u64) = n;
    }

    fn neg_one() -> Self {
        -Self::one()
    }

    #[inline(always)]
    fn from_f(element: Self) -> Self {
        element
    }
}

impl Packable for Bn254Fr {}

impl Field for Bn254Fr {
    type Packing = Self;

    fn try_inverse(&self) -> Option<Self> {
        self.value.invert().into_option().map(|value| Self { value })
    }

    fn order() -> BigUint {
        Self::neg_one().as_canonical_biguint() + 1u8
    }
}

impl PrimeField for Bn254Fr {
    fn as_canonical_biguint(&self) -> BigUint {
        BigUint::from_bytes_le(&self.value.to_repr().0)
    }
}

impl From<Bn254Fr> for Vec<u8> {
    fn from(element: Bn254Fr) -> Self {
        element.value.to_repr().0.into()
    }
}

impl TryFrom<Vec<u8>> for Bn254Fr {
    type Error = &'static str;
    fn try_from(bytes: Vec<u8>) -> Result<Self, Self::Error> {
        let parse = |bytes| FFBn254Fr::from_repr(FFBn254FrRepr(bytes)).into_option();
        let value = bytes.try_into().ok().and_then(parse).ok_or("no element of BN254's field")?;
        Ok(Self { value })
    }
}

impl core::hash::Hash for Bn254Fr {
    fn hash<H: core::hash::Hasher>(&self, hasher: &mut H) {
        self.value.0.hash(hasher)
    }
}

impl fmt::Display for Bn254Fr {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{:?}", self.value)
    }
}

impl rand::distributions::Distribution<Bn254Fr> for rand::distributions::Standard {
    fn sample<R: rand::Rng + ?Sized>(&self, source: &mut R) -> Bn254Fr {
        Bn254Fr { value: FFBn254Fr::random(source) }
    }
}
