//! All that a block takes from its L1 origin: its first transaction, its deposits and its settings.
//! An epoch is the run of blocks with one origin.

use crate::block::Attributes;
use crate::l1::{L1Header, bytes_argument};
use crate::settings::{L1Info, Settings};
use crate::wide::encode_deposit;
use crate::{Rules, list_root};
use alloy_consensus::Header;
use alloy_eips::{Decodable2718, Encodable2718, eip4844::fake_exponential};
use alloy_primitives::{Address, B256, Log, TxKind, U256, address, b256};
use op_alloy_consensus::{L1InfoDepositSource, TxDeposit, UserDepositSource};
use statement::{Result, ensure};

/// How many seconds a block with signed transactions may be ahead of its origin.
const MAX_DRIFT: u64 = 1800;
/// TransactionDeposited(address indexed from, address indexed to, uint256 indexed version, bytes data)
const DEPOSITED: B256 = b256!("b3813568d9991fc951961fcb4c784893574240a28925604d09fc577c55bb7c32");
const L1_INFO_SENDER: Address = address!("deaddeaddeaddeaddeaddeaddeaddeaddead0001");
const L1_BLOCK: Address = address!("4200000000000000000000000000000000000015");

pub struct Epoch {
    pub origin: L1Header,
    /// The number of the newest block within the epoch.
    sequence: u64,
    settings: Settings,
}

impl Epoch {
    /// The epoch of a block whose header is known.
    pub fn of(header: &Header, transactions: &[&[u8]], origin: &[u8]) -> Result<Self> {
        ensure!(
            list_root(transactions) == header.transactions_root,
            "the parent has other transactions"
        );
        let unfit = "the rollup must start after the genesis, and after the first block of Jovian";
        let first = transactions.first().and_then(|it| TxDeposit::decode_2718_exact(it).ok());
        let info = first.and_then(|first| L1Info::read(&first.input)).ok_or(unfit)?;
        let origin = L1Header::read(origin)?;
        ensure!(origin.hash == info.origin(), "the parent has another L1 origin");
        let settings = Settings::of(header, &info).ok_or(unfit)?;
        Ok(Self { origin, sequence: info.sequence(), settings })
    }

    /// Goes on by one block. `l1_block` is empty, or has the next L1 header and its receipts.
    pub fn advance(
        &mut self,
        rules: &Rules,
        parent: &Header,
        l1_block: &[&[u8]],
        signed: &[&[u8]],
    ) -> Result<Attributes> {
        let mut deposits = Vec::new();
        if let [header, receipts @ ..] = l1_block {
            let next = self.origin.child(header)?;
            // Beyond the drift, an epoch goes on only while L1 has no further block. Otherwise
            // validators could run empty blocks into the future, and end a time lock by a deposit.
            let has_lingered = self.sequence > 0 && parent.timestamp > self.origin.time + MAX_DRIFT;
            ensure!(!has_lingered || parent.timestamp < next.time, "the chain has run ahead of L1");
            (self.origin, self.sequence) = (next, 0);
            deposits = self.read_receipts(rules, receipts)?;
        } else {
            self.sequence += 1;
        }
        let timestamp = parent.timestamp + rules.block_time;
        let drift =
            timestamp.checked_sub(self.origin.time).ok_or("it is older than its L1 origin")?;
        ensure!(
            drift <= MAX_DRIFT || signed.is_empty(),
            "it has signed transactions, and its L1 origin is over 30 minutes old"
        );
        ensure!(
            signed.iter().all(|it| is_signed(it)),
            "a transaction is neither signed nor from L1"
        );

        deposits.insert(0, self.first_transaction(rules)?.encoded_2718());
        Ok(Attributes {
            timestamp,
            randao: self.origin.randao,
            beacon_root: self.origin.beacon_root,
            gas_limit: self.settings.gas_limit,
            extra_data: self.settings.extra_data(),
            transactions: deposits.into_iter().chain(signed.iter().map(|it| it.to_vec())).collect(),
        })
    }

    fn first_transaction(&self, rules: &Rules) -> Result<TxDeposit> {
        let Self { origin, sequence, settings } = self;
        let fork = rules.blob_fractions.iter().rfind(|(since, _)| *since <= origin.time);
        let &(_, fraction) = fork.ok_or("its L1 origin is older than the rules' blob schedule")?;
        let blob_fee = fake_exponential(1, origin.excess_blob_gas.into(), fraction.into());
        Ok(TxDeposit {
            source_hash: L1InfoDepositSource::new(origin.hash, *sequence).source_hash(),
            from: L1_INFO_SENDER,
            to: L1_BLOCK.into(),
            gas_limit: 1_000_000,
            input: settings.l1_info(origin, blob_fee, *sequence).into(),
            ..TxDeposit::default()
        })
    }

    /// Follows the origin's changes of settings, and returns its deposits.
    fn read_receipts(&mut self, rules: &Rules, receipts: &[&[u8]]) -> Result<Vec<Vec<u8>>> {
        let mut deposits = Vec::new();
        for (index, log) in self.origin.logs(receipts, &[rules.portal, rules.system_config])? {
            if log.address == rules.system_config {
                self.settings.update(&log, rules.default_fee_market);
            } else if log.topics().first() == Some(&DEPOSITED) {
                let source = UserDepositSource::new(self.origin.hash, index).source_hash();
                // op-node stops there, too.
                deposits.push(deposit(source, &log).ok_or("a deposit has an unknown format")?);
            }
        }
        Ok(deposits)
    }
}

/// op-alloy also decodes two types that have no signature: 0x7d and 0x7e.
fn is_signed(transaction: &[u8]) -> bool {
    matches!(transaction, [1 | 2 | 4 | 0xc0.., ..])
}

fn deposit(source_hash: B256, log: &Log) -> Option<Vec<u8>> {
    let [_, from, to, B256::ZERO] = *log.topics() else { return None };
    let (mint, rest) = bytes_argument(log)?.split_first_chunk::<32>()?;
    let (value, rest) = rest.split_first_chunk::<32>()?;
    let (gas_limit, rest) = rest.split_first_chunk()?;
    let (creates, input) = rest.split_first()?;
    let without_mint = TxDeposit {
        source_hash,
        from: Address::from_word(from),
        to: if *creates == 0 { Address::from_word(to).into() } else { TxKind::Create },
        mint: 0,
        value: U256::from_be_bytes(*value),
        gas_limit: u64::from_be_bytes(*gas_limit),
        is_system_transaction: false,
        input: input.to_vec().into(),
    };
    encode_deposit(&without_mint, U256::from_be_bytes(*mint)).ok()
}
