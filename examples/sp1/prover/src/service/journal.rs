//! The orders for one request of the node, which keeps them in its database.
//!
//! A request has one order, or two if the rollup has a range program. The node sees them as one
//! text, and counts the cost of the newest.

use crate::messages::Hex;
use crate::task::Task;
use anyhow::{Context, Result};
use prost::Message;
use serde::{Deserialize, Serialize};
use sp1_sdk::network::proto::auction_types::{RequestProofRequest, RequestProofRequestBody};

/// A signed request to the service. The service may or may not have it.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Order {
    /// A hash of the program, the public values and the kind of proof. It leaves out the input,
    /// because another witness of the same block gives the same proof.
    pub subject: Hex<32>,
    pub is_auction: bool,
    pub requester: Hex<20>,
    /// The request in protobuf.
    #[serde(with = "hex")]
    pub signed: Vec<u8>,
    /// Empty until the service has shown that it has the request.
    #[serde(with = "hex")]
    pub id: Vec<u8>,
    /// In wei. It is the most that the service may charge, until the real cost is known.
    pub cost: u128,
    /// Whether it is certain that the order gives no proof.
    pub is_void: bool,
    /// Whether that is the fault of the prover that took it.
    #[serde(default)]
    pub has_failed: bool,
}

impl Order {
    pub fn failed(&self) -> Self {
        Self { has_failed: true, ..self.clone() }
    }

    pub fn request(&self) -> Result<RequestProofRequest> {
        RequestProofRequest::decode(&self.signed[..]).context("a stored order is damaged")
    }

    pub fn body(&self) -> Result<RequestProofRequestBody> {
        self.request()?.body.context("a stored order is damaged")
    }

    /// The network names a request by this hash, and pays for each name at most once.
    pub fn auction_id(&self) -> Result<Vec<u8>> {
        let hashed = [&self.requester.0[..], &self.body()?.encode_to_vec()].concat();
        Ok(alloy_primitives::keccak256(hashed).to_vec())
    }
}

pub struct Journal<'a> {
    task: &'a Task,
    orders: Vec<Order>,
}

impl<'a> Journal<'a> {
    /// Fails on a text that it cannot read, because that text may name a proof that is paid for.
    pub fn of(task: &'a Task) -> Result<Self> {
        let text = task.purchase().unwrap_or("[]".into());
        let orders = serde_json::from_str(&text).context("the stored purchase cannot be read")?;
        Ok(Self { task, orders })
    }

    pub fn open_order(&self, subject: Hex<32>) -> Option<Order> {
        self.orders.iter().find(|it| it.subject.0 == subject.0 && !it.is_void).cloned()
    }

    /// Whether a prover has failed the last order. One that only found no bid does not count.
    pub fn has_failed(&self, subject: Hex<32>) -> bool {
        self.orders.iter().any(|it| it.subject.0 == subject.0 && it.has_failed)
    }

    /// Returns once the node has allowed the cost, and has stored the order.
    pub fn add(&mut self, order: &Order) -> Result<()> {
        self.orders.retain(|it| !it.is_void);
        self.orders.push(order.clone());
        self.task.store("buy", serde_json::to_string(&self.orders)?, order.cost)
    }

    pub fn update(&mut self, order: &Order) -> Result<()> {
        let known = self.orders.iter_mut().find(|it| it.signed == order.signed);
        *known.expect("the order was added") = order.clone();
        let newest = self.orders.last().expect("there is an order");
        self.task.store("bought", serde_json::to_string(&self.orders)?, newest.cost)
    }

    pub fn void(&mut self, order: &Order, cost: u128) -> Result<()> {
        self.update(&Order { cost, is_void: true, ..order.clone() })
    }
}
