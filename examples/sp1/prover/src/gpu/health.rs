//! Each card's consecutive failures, counted apart for the proofs for L1 and for all others.
//!
//! A card that fails is soon free again, so it would get each retry of its job. And a card that
//! proves blocks may still lack the memory for the proof for L1.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The time for which a card leaves a kind of proof to better cards. It doubles up to 32 minutes.
const FIRST_REST: Duration = Duration::from_secs(60);

#[derive(Default)]
pub struct Health {
    /// By card and by whether the proof is for L1: the failures, and the time of the last one.
    streaks: BTreeMap<(u32, bool), (u32, Instant)>,
    /// The card that made the newest proof for L1.
    keeper: Option<u32>,
}

impl Health {
    pub fn note(&mut self, device: u32, for_l1: bool, is_proven: bool, now: Instant) {
        let failures = self.failures(device, for_l1) + 1;
        if for_l1 && is_proven {
            self.keeper = Some(device);
        }
        match is_proven {
            true => self.streaks.remove(&(device, for_l1)),
            false => self.streaks.insert((device, for_l1), (failures, now)),
        };
    }

    /// Whether a card should take a proof. One of the `running` cards always does.
    pub fn allows(&self, device: u32, for_l1: bool, running: &[u32], now: Instant) -> bool {
        let rank = |it: &u32| (self.failures(*it, for_l1), Some(*it) != self.keeper);
        let best = running.iter().copied().min_by_key(rank).unwrap_or(device);
        // A server keeps the large Groth16 keys until it fails, and the host has room for one copy.
        if for_l1 {
            return best == device;
        }
        let Some(&(failures, last)) = self.streaks.get(&(device, false)) else { return true };
        // One failure may be chance.
        failures < 2
            || failures <= self.failures(best, false)
            || now >= last + FIRST_REST * (1 << (failures - 2).min(5))
    }

    fn failures(&self, device: u32, for_l1: bool) -> u32 {
        self.streaks.get(&(device, for_l1)).map_or(0, |streak| streak.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn takers(health: &Health, for_l1: bool, now: Instant) -> Vec<u32> {
        (0..2).filter(|it| health.allows(*it, for_l1, &[0, 1], now)).collect()
    }

    #[test]
    fn the_proof_for_l1_leaves_a_card_that_only_proves_blocks() {
        let (mut health, now) = (Health::default(), Instant::now());
        assert_eq!(takers(&health, true, now), [0]);
        health.note(0, true, false, now);
        health.note(0, false, true, now);
        assert_eq!(takers(&health, true, now), [1]);
        assert_eq!(takers(&health, false, now), [0, 1]);
    }

    #[test]
    fn the_proof_for_l1_stays_with_the_card_that_has_its_keys() {
        let (mut health, now) = (Health::default(), Instant::now());
        assert!(health.allows(1, true, &[1], now));
        health.note(1, true, true, now);
        assert_eq!(takers(&health, true, now), [1]);
    }

    #[test]
    fn a_failing_card_rests_unless_all_fail() {
        let (mut health, now) = (Health::default(), Instant::now());
        (0..2).for_each(|_| health.note(0, false, false, now));
        assert_eq!(takers(&health, false, now), [1]);
        assert_eq!(takers(&health, false, now + FIRST_REST), [0, 1]);
        (0..2).for_each(|_| health.note(1, false, false, now));
        assert_eq!(takers(&health, false, now), [0, 1]);
    }
}
