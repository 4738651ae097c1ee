//! The EVM's precompiles on BLS12-381: those of EIP-2537, and the point evaluation of EIP-4844.

use ark_bls12_381::{Bls12_381, Fq, Fq2, Fr, G1Affine, G1Projective, G2Affine, G2Projective};
use ark_ec::hashing::curve_maps::wb::{WBConfig, WBMap};
use ark_ec::hashing::map_to_curve_hasher::MapToCurve;
use ark_ec::pairing::Pairing;
use ark_ec::short_weierstrass::{Affine, Projective, SWCurveConfig};
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{BigInteger, PrimeField, Zero};
use ark_serialize::CanonicalDeserialize;
use ethrex_crypto::CryptoError;

type Result<T> = core::result::Result<T, CryptoError>;

pub type Fp = [u8; 48];
pub type G1Bytes = (Fp, Fp);
pub type G2Bytes = (Fp, Fp, Fp, Fp);

/// τ·G₂ of Ethereum's KZG ceremony, compressed.
const TAU_G2: [u8; 96] = hex_literal::hex!(
    "b5bfd7dd8cdeb128843bc287230af38926187075cbfbefa81009a2ce615ac53d2914e5870cb452d2afaaab24f3499f72"
    "185cbfee53492714734429b7b38608e23926c911cceceac9a36851477ba4c60b087041de621000edc98edada20c1def2"
);

/// The EVM refuses a number that is not below the modulus, and does not reduce it.
fn canonical<F: PrimeField>(bytes: &[u8]) -> Result<F> {
    let element = F::from_be_bytes_mod_order(bytes);
    let reduced = element.into_bigint().to_bytes_be() == bytes;
    reduced.then_some(element).ok_or(CryptoError::InvalidInput("not below the modulus"))
}

pub fn fp(bytes: &Fp) -> Result<Fq> {
    canonical(bytes)
}

pub fn fp2(real: &Fp, imaginary: &Fp) -> Result<Fq2> {
    Ok(Fq2::new(fp(real)?, fp(imaginary)?))
}

pub fn g1((x, y): &G1Bytes) -> Result<G1Affine> {
    point(fp(x)?, fp(y)?)
}

pub fn g2((x0, x1, y0, y1): &G2Bytes) -> Result<G2Affine> {
    point(fp2(x0, x1)?, fp2(y0, y1)?)
}

/// Two zeros stand for infinity. Additions take points outside of the subgroup, too.
fn point<C: SWCurveConfig>(x: C::BaseField, y: C::BaseField) -> Result<Affine<C>> {
    let infinite = x.is_zero() && y.is_zero();
    let point = if infinite { Affine::identity() } else { Affine::new_unchecked(x, y) };
    point.is_on_curve().then_some(point).ok_or(CryptoError::InvalidPoint("not on the curve"))
}

fn in_subgroup<C: SWCurveConfig>(point: Affine<C>) -> Result<Affine<C>> {
    let member = point.is_zero() || point.is_in_correct_subgroup_assuming_on_curve();
    member.then_some(point).ok_or(CryptoError::InvalidPoint("not in the subgroup"))
}

pub fn write_g1(point: G1Projective) -> [u8; 96] {
    let (x, y) = point.into_affine().xy().unwrap_or_default();
    write(&[x, y])
}

pub fn write_g2(point: G2Projective) -> [u8; 192] {
    let (x, y) = point.into_affine().xy().unwrap_or_default();
    write(&[x.c0, x.c1, y.c0, y.c1])
}

fn write<const N: usize>(elements: &[Fq]) -> [u8; N] {
    let bytes: Vec<u8> = elements.iter().flat_map(|x| x.into_bigint().to_bytes_be()).collect();
    bytes.try_into().expect("each element has 48 bytes")
}

pub fn sum_of_products<B, C: SWCurveConfig>(
    terms: &[(B, [u8; 32])],
    read: fn(&B) -> Result<Affine<C>>,
) -> Result<Projective<C>> {
    terms.iter().try_fold(Projective::zero(), |sum, (point, scalar)| {
        Ok(sum + in_subgroup(read(point)?)? * C::ScalarField::from_be_bytes_mod_order(scalar))
    })
}

pub fn pairing_check(pairs: &[(G1Bytes, G2Bytes)]) -> Result<bool> {
    let read = |(p, q): &(G1Bytes, G2Bytes)| Ok((in_subgroup(g1(p)?)?, in_subgroup(g2(q)?)?));
    let (left, right) = pairs.iter().map(read).collect::<Result<_>>()?;
    Ok(product_is_one(left, right))
}

/// arkworks writes the target group additively, so its zero is the EVM's one.
fn product_is_one(left: Vec<G1Affine>, right: Vec<G2Affine>) -> bool {
    Bls12_381::multi_pairing(left, right).is_zero()
}

pub fn map<C: WBConfig>(element: C::BaseField) -> Result<Projective<C>> {
    let point = WBMap::<C>::map_to_curve(element).map_err(|_| CryptoError::VerificationFailed)?;
    // Where the isogeny's denominator vanishes, RFC 9380 asks for infinity, and arkworks has (0, 0).
    Ok(self::point::<C>(point.x, point.y)?.clear_cofactor().into())
}

/// Checks that the committed polynomial has the value `y` at `z`.
pub fn verify_kzg(z: &[u8; 32], y: &[u8; 32], commitment: &Fp, proof: &Fp) -> Result<()> {
    let (z, y) = (canonical::<Fr>(z)?, canonical::<Fr>(y)?);
    let (commitment, proof) = (decompress(commitment)?, decompress(proof)?);
    let tau = G2Affine::deserialize_compressed_unchecked(&TAU_G2[..]).expect("τ·G₂ is a point");
    // e(C − y·G₁ + z·π, G₂) = e(π, τ·G₂)
    let opened = (proof * z - G1Affine::generator() * y + commitment).into_affine();
    let holds = product_is_one(vec![opened, -proof], vec![G2Affine::generator(), tau]);
    holds.then_some(()).ok_or(CryptoError::VerificationFailed)
}

fn decompress(bytes: &Fp) -> Result<G1Affine> {
    G1Affine::deserialize_compressed(&bytes[..]).map_err(|_| CryptoError::InvalidPoint("not in G1"))
}
