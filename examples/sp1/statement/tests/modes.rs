//! `test/e2e/sp1/Statement.heavy.test.ts` runs these tests, and passes vectors from lignum's own hashes.

use serde_json::Value;
use statement::*;

const RULES: &[u8] = b"rules";

fn vectors() -> Value {
    let text =
        std::env::var("LIGNUM_TEST_VECTORS").expect("run test/e2e/sp1/Statement.heavy.test.ts");
    serde_json::from_str(&text).unwrap()
}

fn bytes(value: &Value) -> Vec<u8> {
    hex::decode(&value.as_str().unwrap()[2..]).unwrap()
}

fn hash(value: &Value) -> Hash {
    bytes(value).try_into().unwrap()
}

fn header(number: usize) -> Header {
    parse_header(&vectors()["headers"][number])
}

fn parse_header(json: &Value) -> Header {
    let amount = |name: &str| json[name].as_str().unwrap().parse::<u128>().unwrap();
    Header {
        parent_hash: hash(&json["parentHash"]),
        number: json["number"].as_u64().unwrap(),
        state_root: hash(&json["stateRoot"]),
        transactions_root: hash(&json["transactionsRoot"]),
        inbox: hash(&json["inbox"]),
        prover_gas_used: amount("proverGasUsed") as u64,
        prover_price: amount("proverPrice") as u64,
        prover_fees: amount("proverFees"),
        signal_multiplier: amount("signalMultiplier") as u64,
        timestamp: amount("timestamp") as u64,
    }
}

fn block_hash(number: usize) -> Hash {
    hash(&vectors()["headers"][number]["hash"])
}

fn program() -> Program {
    Program { key: ProgramKey(core::array::from_fn(|i| i as u8)), rules: sha256(RULES) }
}

/// What the TypeScript says that the leaf of this block states.
fn claim(number: usize) -> Claim {
    let work = hash(&vectors()["leafWork"][number - 1]);
    Claim { from: block_hash(number - 1), to: block_hash(number), work }
}

/// A stand-in for the VM, which lists the inner proofs that a run would need.
#[derive(Default)]
struct Needs(Vec<([u32; 8], Vec<u8>)>);

impl Vm for Needs {
    fn verify(&mut self, key: &[u32; 8], public_values: &[u8]) {
        self.0.push((*key, public_values.to_vec()));
    }
}

/// A stand-in for a rollup's rules: the witness is the right header.
fn range(block: &Block, _: &mut dyn Vm) -> Result<Outcome> {
    let Header { state_root, transactions_root, inbox, prover_gas_used: gas, .. } =
        Header::decode(block.witness)?;
    Ok(Outcome { state_root, transactions_root, inbox, gas })
}

fn check(account: u8, mode: Mode) -> (Result<Vec<u8>>, Needs) {
    let input = Input { program: program(), account: [account; 20], mode }.encode();
    let mut needs = Needs::default();
    (run(&input, range, &mut needs), needs)
}

fn leaf(number: usize, rules: &[u8], change: fn(&mut Header)) -> Result<Vec<u8>> {
    let (parent, mut header) = (header(number - 1), header(number));
    let witness = &header.encode();
    change(&mut header);
    check(number as u8, Mode::Leaf { rules, parent, header, witness }).0
}

/// Checks the leaf of block 1 with other prover gas, and with fees that fit it or not.
fn leaf_with_gas(rules: &[u8], added_gas: i64, added_fees: u128) -> Result<Vec<u8>> {
    let (parent, mut header) = (header(0), header(1));
    let witness = &header.encode();
    header.prover_gas_used = header.prover_gas_used.strict_add_signed(added_gas);
    let fees = u128::from(header.prover_gas_used) * u128::from(header.prover_price);
    header.prover_fees = fees + added_fees;
    let program = Program { rules: sha256(rules), ..program() };
    let mode = Mode::Leaf { rules, parent, header, witness };
    let own_rules_only: Range = |block, vm| {
        assert_eq!(block.rules, RULES);
        range(block, vm)
    };
    run(&Input { program, account: [1; 20], mode }.encode(), own_rules_only, &mut Needs::default())
}

#[test]
fn only_marked_rules_allow_a_surcharge_and_none_allow_a_discount() {
    let marked = &surcharge::mark(RULES);
    assert!(leaf_with_gas(marked, 0, 0).is_ok() && leaf_with_gas(marked, 1, 0).is_ok());
    assert_eq!(leaf_with_gas(marked, -1, 0), Err(surcharge::TOO_LITTLE.into()));
    assert!(leaf_with_gas(marked, 1, 1).unwrap_err().contains("proverFees"));
    for added_gas in [-1, 1] {
        assert!(leaf_with_gas(RULES, added_gas, 0).unwrap_err().contains("proverGasUsed"));
    }
}

#[test]
fn a_leaf_states_the_hashes_and_the_work_of_the_typescript() {
    for number in [1, 2] {
        assert_eq!(leaf(number, RULES, |_| {}), Ok(claim(number).public_values(&program())));
    }
}

#[test]
fn a_leaf_refuses_each_false_field_and_other_rules() {
    let changes: [(&str, fn(&mut Header)); 8] = [
        ("parentHash", |it| it.parent_hash[31] ^= 1),
        ("number", |it| it.number += 1),
        ("stateRoot", |it| it.state_root[0] ^= 1),
        ("transactionsRoot", |it| it.transactions_root[0] ^= 1),
        ("inbox", |it| it.inbox[0] ^= 1),
        ("proverGasUsed", |it| it.prover_gas_used += 1),
        ("proverFees", |it| it.prover_fees += 1),
        ("exceeds 12 bytes", |it| it.prover_fees += 1 << 96),
    ];
    for (reason, change) in changes {
        assert!(leaf(1, RULES, change).unwrap_err().contains(reason), "{reason}");
    }
    assert!(leaf(1, b"others", |_| {}).unwrap_err().contains("rules"));
}

#[test]
fn a_merge_needs_proofs_of_this_program_for_two_neighbours() {
    let (values, needs) = check(3, Mode::Merge { left: claim(1), right: claim(2) });
    let work = hash(&vectors()["mergeWork"]);
    let merged = Claim { from: block_hash(0), to: block_hash(2), work };
    assert_eq!(values, Ok(merged.public_values(&program())));
    let key = program().key.words().unwrap();
    assert_eq!(needs.0, [1, 2].map(|number| (key, claim(number).public_values(&program()))));
    assert!(check(3, Mode::Merge { left: claim(2), right: claim(1) }).0.is_err());
}

#[test]
fn settle_follows_the_headers_to_the_checkpoint() {
    let settle = |numbers: &[usize]| {
        let ancestry = numbers.iter().copied().map(header).collect();
        check(4, Mode::Settle { claim: claim(1), ancestry })
    };
    for (numbers, checkpoint) in [(&[][..], 1), (&[2, 3], 3)] {
        let (values, needs) = settle(numbers);
        assert_eq!(values, Ok(claim(1).settled(&program(), block_hash(checkpoint), [4; 20])));
        assert_eq!(needs.0[0].1, claim(1).public_values(&program()));
    }
    assert!(settle(&[3]).0.is_err());
}

#[test]
fn a_key_unpacks_into_digits_of_31_bits() {
    let key = |bytes: [u8; 5]| ProgramKey([&bytes[..], &[0; 27]].concat().try_into().unwrap());
    assert_eq!(key([0, 0xf7, 0x7a, 0x20, 0x10]).words().unwrap()[0], 0x7bbd_1008);
    assert!(key([1, 0, 0, 0, 0]).words().is_err());
    assert!(key([0, 0xff, 0xff, 0xff, 0xff]).words().is_err());
}

#[test]
fn a_short_or_longer_input_is_refused() {
    let mode = Mode::Merge { left: claim(1), right: claim(2) };
    let input = Input { program: program(), account: [3; 20], mode }.encode();
    assert!((0..input.len()).all(|length| Input::decode(&input[..length]).is_err()));
    assert!(Input::decode(&[input, frames([[0]])].concat()).is_err());
}

/// Batches that validators have cut from a real OP Stack chain, each with its parent.
fn op_stack_batches() -> Vec<(Value, Value)> {
    let batches = vectors()["opStack"].as_array().unwrap().clone();
    assert!(batches.len() > 2);
    batches.windows(2).map(|pair| (pair[0].clone(), pair[1].clone())).collect()
}

const OP_CONFIGURATION: Hash = [7; 32];

/// OP Succinct's range program does not run here. It commits these five values with bincode, and
/// its type for hashes serializes as a slice of bytes does.
fn op_stack_witness(parent: &Value, batch: &Value) -> [Vec<u8>; 5] {
    let committed = (
        bytes(&batch["header"]["inbox"]),
        bytes(&parent["outputRoot"]),
        bytes(&batch["outputRoot"]),
        batch["height"].as_u64().unwrap(),
        OP_CONFIGURATION.as_slice(),
    );
    let headers = |name: &str| frames(batch[name].as_array().unwrap().iter().map(bytes));
    [
        bincode::serialize(&committed).unwrap(),
        bytes(&parent["output"]),
        bytes(&batch["output"]),
        headers("l2Headers"),
        headers("l1Headers"),
    ]
}

fn op_stack_leaf(parent: &Value, batch: &Value, witness: &[Vec<u8>]) -> Result<Needs> {
    let rules = &[program().key.0, OP_CONFIGURATION].concat();
    let mode = Mode::Leaf {
        rules,
        parent: parse_header(&parent["header"]),
        header: parse_header(&batch["header"]),
        witness: &frames(witness),
    };
    let program = Program { rules: sha256(rules), ..program() };
    let mut needs = Needs::default();
    run(&Input { program, account: [1; 20], mode }.encode(), op_stack::range, &mut needs)?;
    Ok(needs)
}

#[test]
fn an_op_stack_leaf_reaches_the_headers_that_validators_made() {
    for (parent, batch) in op_stack_batches() {
        let witness = op_stack_witness(&parent, &batch);
        let needs = op_stack_leaf(&parent, &batch, &witness).unwrap();
        assert_eq!(needs.0, [(program().key.words().unwrap(), witness[0].clone())]);
    }
}

#[test]
fn an_op_stack_leaf_ties_the_range_proof_to_both_chains() {
    let batches = op_stack_batches();
    let (parent, batch) = batches.iter().find(|(_, it)| it["l1Headers"][0].is_string()).unwrap();
    // A part of the witness, a byte from its end, and what the leaf says if that byte is false.
    let changes = [
        (0, 129, "L1 head"),
        (0, 89, "preimage"),
        (0, 49, "preimage"),
        (0, 1, "another chain"),
        (1, 33, "preimage"),
        (2, 33, "preimage"),
        (3, 1, "L2 headers"),
        (4, 1, "L1 head"),
    ];
    for (part, from_end, reason) in changes {
        let mut witness = op_stack_witness(parent, batch);
        let at = witness[part].len() - from_end;
        witness[part][at] ^= 1;
        assert!(op_stack_leaf(parent, batch, &witness).err().unwrap().contains(reason), "{reason}");
    }
    let of_another_range = op_stack_leaf(parent, batch, &op_stack_witness(batch, batch));
    assert!(of_another_range.err().unwrap().contains("starts at another block"));
}
