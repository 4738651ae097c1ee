//! Compares the trie with alloy's, which builds each state from all of its entries.

use alloy_trie::{HashBuilder, Nibbles, proof::ProofRetainer};
use fastrand::Rng;
use statement::{Hash, keccak256};
use std::collections::BTreeMap;
use witness::{Change, Parts, SparseTrie};

type State = BTreeMap<Hash, Vec<u8>>;

/// The root, and the nodes on the paths to these keys.
fn proofs<'a>(state: &State, keys: impl Iterator<Item = &'a Hash>) -> (Hash, Vec<Vec<u8>>) {
    let retainer = ProofRetainer::new(keys.map(Nibbles::unpack).collect());
    let mut builder = HashBuilder::default().with_proof_retainer(retainer);
    state.iter().for_each(|(key, value)| builder.add_leaf(Nibbles::unpack(key), value));
    let root = builder.root().0;
    (root, builder.take_proof_nodes().values().map(|node| node.to_vec()).collect())
}

fn parts_of(nodes: &[Vec<u8>]) -> Parts {
    Parts::new(&Vec::from_iter(nodes.iter().map(Vec::as_slice)), keccak256)
}

/// Hashes hardly ever give long extensions, or nodes shorter than a hash. These keys do.
fn related_keys(random: &mut Rng) -> Vec<Hash> {
    let mut keys = vec![keccak256(&[random.u8(..)])];
    for _ in 0..random.usize(..24) {
        let mut key = keys[random.usize(..keys.len())];
        key[random.choice([0, 0, 1, 2, 15, 30, 31]).unwrap()] ^= 1 << random.u8(..8);
        keys.push(key);
    }
    keys
}

/// Changes the state, and also removes some keys that it does not have.
fn play_block(random: &mut Rng, keys: &[Hash], state: &mut State) -> Vec<Change> {
    let removals = random.f32();
    let mut changes = BTreeMap::new();
    for _ in 0..random.usize(..2 * keys.len()) {
        let key = *random.choice(keys).unwrap();
        let length = if random.bool() { 1 } else { random.usize(1..80) };
        let value = (random.f32() > removals).then(|| vec![random.u8(..); length]);
        state.remove(&key);
        state.extend(value.clone().map(|value| (key, value)));
        changes.insert(key, value);
    }
    changes.into_iter().rev().collect()
}

fn for_random_states(test: impl Fn(&mut Rng, &[Hash], State)) {
    for seed in 0..500 {
        let mut random = Rng::with_seed(seed);
        let keys = related_keys(&mut random);
        let mut state = State::new();
        play_block(&mut random, &keys, &mut state);
        test(&mut random, &keys, state);
    }
}

#[test]
fn follows_several_blocks_from_the_first_state() {
    for_random_states(|random, keys, mut state| {
        let (root, nodes) = proofs(&state, keys.iter());
        let parts = parts_of(&nodes);
        let mut trie = SparseTrie::new(root);
        for _ in 0..4 {
            let root = trie.change(&parts, play_block(random, keys, &mut state));
            assert_eq!(root, Ok(proofs(&state, [].iter()).0));
            for key in keys {
                assert_eq!(trie.get(&parts, key), Ok(state.get(key).cloned()));
            }
        }
        assert!(parts.missing().is_empty());
    });
}

#[test]
fn needs_only_the_paths_unless_it_removes_a_value() {
    for_random_states(|random, keys, state| {
        let mut changes = play_block(random, keys, &mut state.clone());
        changes.retain(|(key, value)| value.is_some() || !state.contains_key(key));
        let (root, nodes) = proofs(&state, changes.iter().map(|(key, _)| key));
        let parts = parts_of(&nodes);
        parts.unless_incomplete(SparseTrie::new(root).change(&parts, changes)).unwrap();
    });
}

#[test]
fn gives_no_result_until_it_has_the_nodes_that_it_names() {
    for_random_states(|random, keys, mut state| {
        let (root, nodes) = proofs(&state, keys.iter());
        let whole = parts_of(&nodes);
        let value = state.get(&keys[0]).cloned();
        let changes = play_block(random, keys, &mut state);
        let mut known = Vec::new();
        let result = loop {
            let parts = parts_of(&known);
            let mut trie = SparseTrie::new(root);
            let read = trie.get(&parts, &keys[0]).unwrap();
            let changed = trie.change(&parts, changes.clone()).unwrap();
            if let Ok(result) = parts.unless_incomplete(Ok((read, changed))) {
                break result;
            }
            known.extend(parts.missing().iter().map(|hash| whole.get(hash).unwrap().to_vec()));
        };
        assert_eq!(result, (value, proofs(&state, [].iter()).0));
    });
}
