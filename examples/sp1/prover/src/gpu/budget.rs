//! Divides the host's memory among the cards' servers and the proof for L1. All amounts are MiB.

/// What SP1's manual asks for each card.
pub const USUAL_FOR_CARD: u64 = 16_000;

/// The pinned buffers that a server allocates at its start, for a card of 32 GB or more.
const BUFFERS: u64 = 10_039;

/// Groth16 runs on the CPU. A server keeps the circuit and the key after its first proof for L1.
const GROTH16: u64 = 17_500;

pub struct Budget {
    /// The number of servers that fit.
    pub cards: usize,
    /// What they keep between proofs.
    pub resident: u64,
    /// What a proof needs besides.
    pub proof: u64,
    pub proof_for_l1: u64,
    pub has_room_for_l1: bool,
    /// What the host would need for all listed cards, and for the proof for L1.
    pub wanted: u64,
}

impl Budget {
    /// The proof for L1 goes before a second card, because no other proof is paid without it.
    pub fn new(host: u64, listed: usize, for_card: u64, needs_circuit: bool) -> Self {
        let groth16 = if needs_circuit { GROTH16 } else { 0 };
        let has_room_for_l1 = host >= for_card + groth16;
        let kept_for_l1 = if has_room_for_l1 { groth16 } else { 0 };
        let cards = ((host - kept_for_l1) / for_card).min(listed as u64);
        let proof = for_card.saturating_sub(BUFFERS);
        Self {
            cards: cards as usize,
            resident: cards * (for_card - proof) + kept_for_l1,
            proof,
            proof_for_l1: proof + groth16 - kept_for_l1,
            has_room_for_l1,
            wanted: listed as u64 * for_card + groth16,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_offered_proofs_fit_beside_what_the_servers_keep() {
        for host in (16_000..200_000).step_by(500) {
            let budget = Budget::new(host, 4, USUAL_FOR_CARD, true);
            let cards = budget.cards as u64;
            assert!(cards >= 1 && budget.resident + cards * budget.proof <= host);
            let proves_for_l1 = budget.resident + budget.proof_for_l1 <= host;
            assert_eq!([proves_for_l1, budget.has_room_for_l1], [host >= 33_500; 2], "{host}");
            assert_eq!(budget.resident, cards * 10_039 + if proves_for_l1 { 17_500 } else { 0 });
        }
    }

    #[test]
    fn a_host_uses_the_cards_that_fit() {
        let cards = |host| Budget::new(host, 4, USUAL_FOR_CARD, true).cards;
        let hosts = [8_192, 16_384, 32_000, 34_000, 64_000, 81_500, u64::MAX];
        assert_eq!(hosts.map(cards), [0, 1, 2, 1, 2, 4, 4]);
        assert_eq!(Budget::new(4_000, 4, 1_000, false).cards, 4);
    }
}
