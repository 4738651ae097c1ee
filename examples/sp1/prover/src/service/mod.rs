//! Buys proofs from Succinct's network, or from an SP1 cluster behind the same API. Neither real
//! service has answered this code.
//!
//! The invariant: a second order for a proof is signed only when the first can give no proof any
//! more. The node stores each order before it is sent, and passes it to every later attempt, on any
//! host. If an attempt does not know whether the service has the order, it asks:
//!
//! - The network names a request by its hash, and takes each nonce once. So the attempt looks the
//!   order up, and sends the same bytes again while their nonce is unused.
//! - A cluster checks no nonces, and would prove a repeat again. So the attempt searches the
//!   cluster's list. An order that it does not find there counts as spent, and a new one follows.

mod api;
mod journal;
mod settings;

pub use settings::{CLUSTER_URL, NETWORK_URL};

use crate::key_folder::KeyFolder;
use crate::messages::{Hex, Memory, Start};
use crate::provers::{Engine, Offer, Wanted};
use crate::sp1;
use crate::task::{Task, now, unavailable};
use anyhow::{Context, Result, anyhow, ensure};
use api::{Api, failure, is_refusal, number};
use journal::{Journal, Order};
use pb::{ExecutionStatus, FulfillmentStatus};
use prost::Message;
use settings::{Settings, coins, price_text};
use sp1_sdk::network::proto::artifact::ArtifactType;
use sp1_sdk::network::proto::auction_types as pb;
use statement::sha256;
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

/// The time after which a service that has taken a request also shows it.
const SHOWN_WITHIN: Duration = Duration::from_secs(10);

/// The seconds for which an auction stays open, so that provers can underbid the first bid.
const AUCTION_PERIOD: u64 = 15;

/// An order without a bid is withdrawn after that period and the SDK's 30 seconds.
const AUCTION_TIME: Duration = Duration::from_secs(AUCTION_PERIOD + 30);

/// The SDK's time between two questions about a request.
const POLL_PAUSE: Duration = Duration::from_secs(2);

/// The seconds by which the service's clock may differ.
const CLOCK_ERROR: u64 = 60;

/// So many seconds after its deadline, a proof that cannot be downloaded counts as deleted.
const MISSING_FOR: u64 = 600;

/// An order with fewer seconds may cost money, and give no proof in time.
const LEAST_TIME: u64 = 60;

pub struct Service {
    settings: Settings,
    api: Api,
    workers: usize,
    /// Held from reading the key's nonce until it is used.
    nonce: Mutex<()>,
}

impl Service {
    pub fn new(keys: &KeyFolder, start: &Start) -> Result<Self> {
        let settings = Settings::read()?;
        ensure!(start.purchases, "this version of lignum cannot buy proofs. Upgrade the node");
        ensure!(
            keys.range.is_none() || !settings.is_public(),
            "this rollup has a range program, whose proofs name no prover. On a public network, \
             any rival could take them and be paid. Use your own GPUs or your own cluster"
        );
        Ok(Self {
            api: Api::new(&settings)?,
            settings,
            workers: start.workers,
            nonce: Mutex::new(()),
        })
    }

    fn lock_nonce(&self, task: &Task) -> Result<MutexGuard<'_, ()>> {
        task.wait_for(|| self.nonce.try_lock().ok())
    }
}

impl Engine for Service {
    fn offer(&self) -> Offer {
        let memory = Some(Memory::default());
        Offer { workers: Some(self.workers), memory, needs_gas: true, ..Offer::default() }
    }

    fn prove(&self, wanted: &Wanted, task: &Task) -> Result<Vec<u8>> {
        let is_l1_key =
            wanted.executed.account == Some(self.settings.signer.address().into_array());
        if is_l1_key {
            return Err(unavailable("SP1_KEY_FILE has the node's L1 key. Use a key of its own"));
        }
        let mut purchase = Purchase { service: self, wanted, task, journal: Journal::of(task)? };
        let outcome = purchase.complete();
        let open = purchase.journal.open_order(purchase.subject());
        if let Some(order) =
            open.filter(|it| it.is_auction && outcome.is_err() && task.is_unneeded())
        {
            // The task is cancelled, and would end these calls at once.
            if let Ok(true) = purchase.withdraw(&order, &Task::unattended()) {
                task.set_cost(0);
            }
        }
        outcome
    }
}

/// One attempt to get one proof.
struct Purchase<'a> {
    service: &'a Service,
    wanted: &'a Wanted<'a>,
    task: &'a Task,
    journal: Journal<'a>,
}

impl Purchase<'_> {
    fn subject(&self) -> Hex<32> {
        let Wanted { executed, for_l1, .. } = self.wanted;
        let kind = [u8::from(*for_l1)];
        Hex(sha256(&[executed.verifying_key, &kind, &executed.execution.public_values].concat()))
    }

    fn complete(&mut self) -> Result<Vec<u8>> {
        let order = match self.resume()? {
            Some(order) => order,
            None => self.place()?,
        };
        self.collect(order)
    }

    /// Returns an earlier attempt's order once the service has it, or nothing if it never will.
    fn resume(&mut self) -> Result<Option<Order>> {
        let (Service { api, settings, .. }, task) = (self.service, self.task);
        let Some(order) = self.journal.open_order(self.subject()) else { return Ok(None) };
        if order.is_auction != settings.has_auctions {
            // The operator has changed to another service, and the order's cost stays counted.
            return self.journal.void(&order, order.cost).map(|()| None);
        }
        if order.is_auction
            && api.details(task, &order.auction_id()?).is_ok_and(|it| it.is_canceled)
        {
            return self.journal.void(&order, 0).map(|()| None);
        }
        if !order.id.is_empty() {
            return Ok(Some(order));
        }
        task.enter("looking for an earlier order");
        let body = order.body()?;
        let look_up = || match order.is_auction {
            true => order.auction_id().and_then(|id| Ok(api.status(task, &id)?.map(|_| id))),
            false => api.find(task, &body),
        };
        if let Some(id) = look_up()? {
            return self.confirm(order, id).map(Some);
        }
        if order.is_auction && now() + CLOCK_ERROR < body.deadline {
            let _nonce = self.service.lock_nonce(task)?;
            if api.nonce(task, &order.requester.0)? == body.nonce {
                return self.send(order, false).map(Some);
            }
        }
        task.sleep(SHOWN_WITHIN)?;
        match look_up()? {
            Some(id) => self.confirm(order, id).map(Some),
            None => {
                let cost = if order.is_auction { 0 } else { order.cost };
                self.journal.void(&order, cost).map(|()| None)
            }
        }
    }

    /// Signs a new order, has the node store it, and sends it.
    fn place(&mut self) -> Result<Order> {
        let (Service { api, settings, .. }, task) = (self.service, self.task);
        let Wanted { executed, .. } = self.wanted;
        task.enter("ordering the proof");
        let (mut body, most) = self.draft()?;
        let balance = api.balance(task)?;
        if settings.has_auctions && balance < most {
            let (account, has, needs) = (settings.signer.address(), coins(balance), coins(most));
            return Err(unavailable(format!(
                "the account {account} has {has} PROVE on the network, and the proof may cost \
                 {needs}. Deposit more"
            )));
        }
        body.stdin_uri =
            api.upload(task, ArtifactType::Stdin, || sp1::stdin(executed.run.clone()))?;

        let _nonce = self.service.lock_nonce(task)?;
        body.vk_hash = api.register(task, executed.verifying_key, &executed.run.elf)?;
        let requester = Hex(settings.signer.address().into_array());
        body.nonce = api.nonce(task, &requester.0)?;
        body.deadline = self.deadline(body.gas_limit);
        ensure!(
            now() + LEAST_TIME <= body.deadline,
            "less than a minute is left for the service. Raise `timeouts` in keys/manifest.json"
        );
        let request = pb::RequestProofRequest {
            format: pb::MessageFormat::Binary.into(),
            signature: api.sign(&body.encode_to_vec())?,
            body: Some(body),
        };
        let order = Order {
            subject: self.subject(),
            is_auction: settings.has_auctions,
            requester,
            signed: request.encode_to_vec(),
            id: vec![],
            cost: settings.in_wei(most),
            is_void: false,
            has_failed: false,
        };
        self.journal.add(&order)?;
        self.send(order, true)
    }

    /// The request's limits and prices, and the most that it can cost in the service's money.
    fn draft(&self) -> Result<(pb::RequestProofRequestBody, u128)> {
        let (Service { api, settings, .. }, task) = (self.service, self.task);
        let Wanted { executed, for_l1, .. } = self.wanted;
        let gas = executed.execution.prover_gas.context("SP1 has reported no prover gas")?;
        let mode = if *for_l1 { pb::ProofMode::Groth16 } else { pb::ProofMode::Compressed }.into();
        let common = pb::RequestProofRequestBody {
            version: format!("sp1-{}", sp1_prover::SP1_CIRCUIT_VERSION),
            mode,
            strategy: pb::FulfillmentStrategy::Reserved.into(),
            cycle_limit: executed.execution.cycles,
            gas_limit: gas,
            ..Default::default()
        };
        if !settings.has_auctions {
            return Ok((common, settings.highest_price.saturating_mul(gas.into())));
        }
        let terms = api.terms(task, mode)?;
        let tick = u128::from(terms.tick_size.max(1));
        let price = settings.highest_price / tick * tick;
        let floor = number(&terms.network_floor_price_per_pgu).unwrap_or(0);
        if price < floor {
            let floor = price_text(floor);
            return Err(unavailable(format!(
                "the network asks at least {floor}. Raise SP1_MAX_PRICE"
            )));
        }
        let most = price.saturating_mul(gas.into()).saturating_add(number(&terms.base_fee)?);
        let body = pb::RequestProofRequestBody {
            strategy: pb::FulfillmentStrategy::Auction.into(),
            variant: pb::TransactionVariant::RequestVariant.into(),
            min_auction_period: AUCTION_PERIOD,
            whitelist: api.bidders(task, self.journal.has_failed(self.subject()))?,
            public_values_hash: Some(sha256(&executed.execution.public_values).to_vec()),
            max_price_per_pgu: price.to_string(),
            base_fee: terms.base_fee,
            domain: terms.domain,
            auctioneer: terms.auctioneer,
            executor: terms.executor,
            verifier: terms.verifier,
            treasury: terms.treasury,
            ..common
        };
        Ok((body, most))
    }

    /// A bidder may take until the deadline. So an auction gets the SDK's time, if that is shorter.
    fn deadline(&self, gas: u64) -> u64 {
        let usual = match self.service.settings.has_auctions {
            true => (gas / 2_000_000).clamp(300, 14_400),
            false => 14_400,
        };
        self.task.terms.deadline.unwrap_or(u64::MAX).min(now() + usual)
    }

    /// A refusal of a repeat says nothing about the first copy, unless the service lacks the order.
    fn send(&mut self, order: Order, is_first: bool) -> Result<Order> {
        let (api, task) = (&self.service.api, self.task);
        let status = match api.send(task, order.request()?)? {
            Ok(id) => return self.confirm(order, id),
            Err(status) => status,
        };
        if is_refusal(&status) && !is_first {
            task.sleep(SHOWN_WITHIN)?;
            let id = order.auction_id()?;
            if api.status(task, &id)?.is_some() {
                return self.confirm(order, id);
            }
        }
        if is_refusal(&status) {
            self.journal.void(&order, 0)?;
        }
        Err(failure("take the request", status))
    }

    fn confirm(&mut self, order: Order, id: Vec<u8>) -> Result<Order> {
        let order = Order { id, ..order };
        self.journal.update(&order)?;
        eprintln!("the service has the request 0x{}", hex::encode(&order.id));
        Ok(order)
    }

    /// Follows an order that the service has, until it gives a proof or none.
    fn collect(&mut self, order: Order) -> Result<Vec<u8>> {
        use FulfillmentStatus::*;
        let (Service { api, settings, .. }, task) = (self.service, self.task);
        let (deadline, since) = (order.body()?.deadline, Instant::now());
        // The network charges for a proof, and for a run that it cannot execute.
        let without_proof = if order.is_auction { 0 } else { order.cost };
        loop {
            let Some(status) = api.status(task, &order.id)? else {
                if since.elapsed() > SHOWN_WITHIN && now() > deadline {
                    return self.give_up(&order, order.cost, "it no longer knows the request");
                } else if since.elapsed() > SHOWN_WITHIN {
                    return Err(unavailable(
                        "the service does not show a request that it has taken",
                    ));
                }
                task.sleep(POLL_PAUSE)?;
                continue;
            };
            let is_late = now() > deadline + CLOCK_ERROR;
            let is_unsold = order.is_auction && status.fulfillment_status() == Requested;
            match (status.fulfillment_status(), status.execution_status()) {
                (Fulfilled, _) => return self.fetch(order, status.proof_uri()),
                (_, ExecutionStatus::Unexecutable | ExecutionStatus::ValidationFailed) => {
                    return self.give_up(&order, order.cost, "it cannot execute the run");
                }
                (Unfulfillable | Reverted | Expired, _) => {
                    let failed = order.failed();
                    return self.give_up(
                        &failed,
                        without_proof,
                        "its prover has failed or is late",
                    );
                }
                _ if is_late => {
                    let cost = if is_unsold { 0 } else { order.cost };
                    let order = if is_unsold { order } else { order.failed() };
                    return self.give_up(&order, cost, "the deadline has passed");
                }
                _ if is_unsold
                    && since.elapsed() > AUCTION_TIME
                    && self.withdraw(&order, task)? =>
                {
                    let price = price_text(settings.highest_price);
                    let reason = format!("no prover bids at {price}. Raise SP1_MAX_PRICE");
                    return self.give_up(&order, 0, &reason);
                }
                _ => task.enter(if is_unsold {
                    "waiting for a bid"
                } else {
                    "proving at the service"
                }),
            }
            task.sleep(POLL_PAUSE)?;
        }
    }

    /// Returns whether the network has cancelled an order. A bid may have come first.
    fn withdraw(&self, order: &Order, task: &Task) -> Result<bool> {
        let api = &self.service.api;
        // The answer to the order may not have arrived.
        let id = if order.id.is_empty() { order.auction_id()? } else { order.id.clone() };
        let before = api.details(task, &id)?;
        if before.is_canceled || before.fulfillment_status() != FulfillmentStatus::Requested {
            return Ok(before.is_canceled);
        }
        let cancelled = self.service.lock_nonce(task).and_then(|_nonce| api.cancel(task, &id));
        let after = api.details(task, &id)?;
        let is_unchanged =
            !after.is_canceled && after.fulfillment_status == before.fulfillment_status;
        if is_unchanged { cancelled.map(|()| false) } else { Ok(after.is_canceled) }
    }

    fn fetch(&mut self, mut order: Order, url: &str) -> Result<Vec<u8>> {
        let (Service { api, settings, .. }, task) = (self.service, self.task);
        task.enter("fetching the proof");
        if order.is_auction {
            let (body, details) = (order.body()?, api.details(task, &order.id)?);
            if let Some(price @ 1..) = details.gas_price {
                let gas = details.gas_used.unwrap_or(body.gas_limit);
                let paid =
                    (u128::from(price) * u128::from(gas)).saturating_add(number(&body.base_fee)?);
                order.cost = order.cost.min(settings.in_wei(paid));
                self.journal.update(&order)?;
            }
        }
        let mut file = api.download(task, url)?;
        if file.is_none() {
            task.sleep(SHOWN_WITHIN)?;
            file = api.download(task, url)?;
        }
        let Some(bytes) = file else {
            // A store can lack a file for a while, and a new order would pay twice.
            if now() < order.body()?.deadline + MISSING_FOR {
                return Err(unavailable("the service has made the proof, and does not deliver it"));
            }
            return self.give_up(&order, order.cost, "it has deleted the proof");
        };
        let made = std::panic::catch_unwind(|| bincode::deserialize(&bytes).ok()).ok().flatten();
        match made.context("it cannot be read").and_then(|made| self.wanted.accept(&made)) {
            Ok(proof) => Ok(proof),
            Err(why) => {
                self.give_up(&order.failed(), order.cost, &format!("its proof is false: {why:#}"))
            }
        }
    }

    /// A failure that has cost money counts against the job, so that the node soon stops trying.
    fn give_up(&mut self, order: &Order, cost: u128, reason: &str) -> Result<Vec<u8>> {
        self.journal.void(order, cost)?;
        let text = format!("the service has made no proof: {reason}");
        Err(if cost == 0 { unavailable(text) } else { anyhow!(text) })
    }
}
