//! What SP1's three curves of 256 bits share. A point must be on its curve before SP1 gets it.

use ethereum_types::U256;
use sp1_zkvm::lib::utils::AffinePoint;

pub fn point<Point: AffinePoint<8>>(x: U256, y: U256) -> Point {
    Point::new(core::array::from_fn(|index| [x, y][index / 4].0[index % 4]))
}

/// x and y in big-endian order. The point at infinity has none.
pub fn coordinates(point: &impl AffinePoint<8>) -> Option<[u8; 64]> {
    if point.is_identity() {
        return None;
    }
    let (limbs, _) = point.limbs_ref().as_chunks();
    [0, 1].map(|index| U256(limbs[index]).to_big_endian()).as_flattened().try_into().ok()
}

/// a·G + b·`point`, with one doubling and at most one addition for each bit.
pub fn combine<Point: AffinePoint<8> + Copy>(a: U256, b: U256, point: Point) -> Point {
    let mut both = point;
    both.complete_add_assign(&Point::GENERATOR_T);
    let addends = [Point::identity(), Point::GENERATOR_T, point, both];
    let mut sum = Point::identity();
    for bit in (0..256).rev() {
        // On BN254, SP1 panics when it doubles the point at infinity.
        if !sum.is_identity() {
            sum.double();
        }
        sum.complete_add_assign(&addends[usize::from(a.bit(bit)) + 2 * usize::from(b.bit(bit))]);
    }
    sum
}
