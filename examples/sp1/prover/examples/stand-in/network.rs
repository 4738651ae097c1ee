//! A proving service behind the SDK's server stubs.
//!
//! As a network, it follows `crates/vapp` of succinctlabs/network for ids, signatures and costs. Its
//! nonces follow the error in sp1's pull request 1977. The network's server is not public, so its
//! codes and its cancellation are guesses. As a cluster, it follows `bin/network-gateway` of
//! succinctlabs/sp1-cluster, which checks no nonces and proves a repeat again.

use crate::{at, files, note, prove, unused, wait_while};
use alloy_primitives::{Signature, keccak256};
use anyhow::{Result, ensure};
use pb::FulfillmentStatus::*;
use prost::Message;
use serde_json::json;
use sp1_sdk::network::proto::artifact::artifact_store_server::{
    ArtifactStore, ArtifactStoreServer,
};
use sp1_sdk::network::proto::artifact::{CreateArtifactRequest, CreateArtifactResponse};
use sp1_sdk::network::proto::auction_network::prover_network_server::{
    ProverNetwork, ProverNetworkServer,
};
use sp1_sdk::network::proto::{auction_types as pb, base_types};
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use tonic::{Request, Response, Status};

/// In the smallest unit of PROVE. The winning bid is half of the highest price.
const BASE_FEE: u128 = 1_000_000_000_000;
const TICK_SIZE: u64 = 10_000_000;

struct Known {
    request: pb::ProofRequest,
    proof: Option<String>,
}

#[derive(Default)]
struct State {
    nonces: HashMap<Vec<u8>, u64>,
    programs: HashMap<Vec<u8>, String>,
    requests: Vec<Known>,
}

#[derive(Clone)]
pub struct Network {
    has_auctions: bool,
    state: Arc<Mutex<State>>,
}

pub fn serve(has_auctions: bool, port: u16) -> Result<()> {
    files::serve()?;
    let network = Network { has_auctions, state: Arc::default() };
    let server = tonic::transport::Server::builder()
        .add_service(ProverNetworkServer::new(network.clone()))
        .add_service(ArtifactStoreServer::new(network));
    Ok(engine::runtime()?.block_on(server.serve(([127, 0, 0, 1], port).into()))?)
}

/// Does a call, unless a file says otherwise. `hold-CALL` delays its answer, and `lose-CALL` loses
/// one answer, both after the call has had its effect. `drop-CALL` loses one call before that.
pub fn fault<T>(call: &str, work: impl FnOnce() -> Result<T, Status>) -> Result<T, Status> {
    let once = |word: &str| std::fs::remove_file(at(&format!("{word}-{call}"))).is_ok();
    if at("outage").exists() || once("drop") {
        return Err(Status::unavailable("no healthy upstream"));
    }
    if at(&format!("refuse-{call}")).exists() {
        return Err(Status::permission_denied("the requester is not on the list"));
    }
    let result = work();
    note(json!({ "event": "call", "call": call }));
    wait_while(&format!("hold-{call}"));
    if once("lose") { Err(Status::unavailable("the connection was reset")) } else { result }
}

fn answer<T>(call: &str, work: impl FnOnce() -> Result<T, Status>) -> Result<Response<T>, Status> {
    tokio::task::block_in_place(|| fault(call, work)).map(Response::new)
}

impl Network {
    /// Checks a signature and uses its nonce. Returns the signer.
    fn admit(&self, body: &impl Message, signature: &[u8], nonce: u64) -> Result<Vec<u8>, Status> {
        let recovered = Signature::from_raw(signature)
            .and_then(|it| it.recover_address_from_msg(body.encode_to_vec()));
        let signer = recovered.map_err(|_| Status::unauthenticated("invalid signature"))?.to_vec();
        let mut state = self.state.lock().unwrap();
        let next = state.nonces.entry(signer.clone()).or_default();
        if self.has_auctions && nonce != *next {
            return Err(Status::aborted(format!("invalid nonce: expected {next}, got {nonce}")));
        }
        *next += 1;
        Ok(signer)
    }

    fn with<T>(&self, id: &[u8], visit: impl FnOnce(&mut Known) -> T) -> Result<T, Status> {
        let mut state = self.state.lock().unwrap();
        let known = state.requests.iter_mut().find(|it| it.request.request_id == id);
        known.map(visit).ok_or(Status::not_found("no such request"))
    }

    fn only_auctions(&self) -> Result<(), Status> {
        if self.has_auctions { Ok(()) } else { Err(Status::unimplemented("not in a gateway")) }
    }

    fn take(&self, asked: pb::RequestProofRequest) -> Result<Vec<u8>, Status> {
        let body = asked.body.unwrap();
        let requester = match self.has_auctions {
            true => self.admit(&body, &asked.signature, body.nonce)?,
            false => {
                let read = base_types::RequestProofRequestBody::decode(&body.encode_to_vec()[..]);
                self.admit(&read.unwrap(), &asked.signature, body.nonce)?
            }
        };
        let mut state = self.state.lock().unwrap();
        let request_id = match self.has_auctions {
            true => keccak256([&requester[..], &body.encode_to_vec()].concat()).to_vec(),
            false => format!("req_{:028}", state.requests.len()).into_bytes(),
        };
        let request = pb::ProofRequest {
            request_id: request_id.clone(),
            stdin_uri: body.stdin_uri.clone(),
            deadline: body.deadline,
            fulfillment_status: Requested.into(),
            ..Default::default()
        };
        state.requests.push(Known { request, proof: None });
        note(json!({ "event": "request", "requester": hex::encode(requester), "body": body }));
        let (network, id, program) =
            (self.clone(), request_id.clone(), state.programs[&body.vk_hash].clone());
        std::thread::Builder::new().stack_size(crate::STACK).spawn(move || {
            if let Err(reason) = network.fulfil(&id, &body, &program) {
                note(json!({ "event": "unexecutable", "reason": reason.to_string() }));
                network
                    .with(&id, |it| {
                        it.request.set_execution_status(pb::ExecutionStatus::Unexecutable)
                    })
                    .unwrap();
            }
        })?;
        Ok(request_id)
    }

    /// Each request that gets a prover is a purchase.
    fn fulfil(&self, id: &[u8], body: &pb::RequestProofRequestBody, program: &str) -> Result<()> {
        wait_while("no-bids");
        let price = body.max_price_per_pgu.parse::<u64>().unwrap_or(0);
        ensure!(price % TICK_SIZE == 0, "the price is no multiple of the tick");
        let is_cancelled = self.with(id, |Known { request, .. }| {
            if self.has_auctions && !request.is_canceled {
                request.set_fulfillment_status(Assigned);
            }
            request.is_canceled
        })?;
        if is_cancelled {
            return Ok(());
        }
        let elf: Vec<u8> = bincode::deserialize(&files::get(program))?;
        let (made, report) = prove(&elf, bincode::deserialize(&files::get(&body.stdin_uri))?)?;
        let gas = report.gas().unwrap();
        ensure!(
            gas <= body.gas_limit && report.total_instruction_count() <= body.cycle_limit,
            "a limit is exceeded"
        );
        let cost = BASE_FEE + u128::from(price / 2) * u128::from(gas);
        let values = hex::encode(made.public_values.hash());
        let expected = body.public_values_hash.as_ref().map(hex::encode);
        note(
            json!({ "event": "purchase", "values": values, "expected": expected, "mode": body.mode, "gas": gas, "cost": cost.to_string() }),
        );
        wait_while("hold");
        let proof = files::add(bincode::serialize(&made)?);
        Ok(self.with(id, |known| {
            known.proof = Some(proof);
            (known.request.gas_price, known.request.gas_used) = (Some(price / 2), Some(gas));
            known.request.set_fulfillment_status(Fulfilled);
        })?)
    }
}

#[tonic::async_trait]
impl ArtifactStore for Network {
    async fn create_artifact(
        &self,
        asked: Request<CreateArtifactRequest>,
    ) -> Result<Response<CreateArtifactResponse>, Status> {
        answer("create_artifact", || {
            let signer = Signature::from_raw(&asked.get_ref().signature)
                .and_then(|it| it.recover_address_from_msg("create_artifact"));
            note(json!({ "event": "artifact", "signer": signer.ok().map(hex::encode) }));
            let url = files::add(vec![]);
            Ok(CreateArtifactResponse { artifact_uri: url.clone(), artifact_presigned_url: url })
        })
    }
}

unused::with_other_calls! {
    request_proof(network, asked: RequestProofRequest) -> RequestProofResponse {
        let body = Some(pb::RequestProofResponseBody { request_id: network.take(asked)? });
        Ok(pb::RequestProofResponse { tx_hash: vec![0; 32], body })
    }
    cancel_request(network, asked: CancelRequestRequest) -> CancelRequestResponse {
        network.only_auctions()?;
        let body = asked.body.unwrap();
        network.admit(&body, &asked.signature, body.nonce)?;
        network.with(&body.request_id, |Known { request, .. }| {
            if request.fulfillment_status() != Requested {
                return Err(Status::failed_precondition("the request is assigned"));
            }
            request.is_canceled = true;
            request.set_fulfillment_status(Unfulfillable);
            Ok(Default::default())
        })?
    }
    get_proof_request_status(network, asked: GetProofRequestStatusRequest) -> GetProofRequestStatusResponse {
        network.with(&asked.request_id, |Known { request, proof }| pb::GetProofRequestStatusResponse {
            fulfillment_status: request.fulfillment_status,
            execution_status: request.execution_status,
            deadline: request.deadline,
            proof_uri: proof.clone(),
            ..Default::default()
        })
    }
    get_proof_request_details(network, asked: GetProofRequestDetailsRequest) -> GetProofRequestDetailsResponse {
        network.with(&asked.request_id, |it| pb::GetProofRequestDetailsResponse { request: Some(it.request.clone()) })
    }
    get_filtered_proof_requests(network, asked: GetFilteredProofRequestsRequest) -> GetFilteredProofRequestsResponse {
        let state = network.state.lock().unwrap();
        let all = state.requests.iter().map(|it| it.request.clone()).filter(|it| it.deadline >= asked.minimum_deadline());
        let (size, page) = (asked.limit() as usize, asked.page() as usize);
        Ok(pb::GetFilteredProofRequestsResponse { requests: all.skip((page - 1) * size).take(size).collect() })
    }
    get_proof_request_params(network, _asked: GetProofRequestParamsRequest) -> GetProofRequestParamsResponse {
        network.only_auctions()?;
        Ok(pb::GetProofRequestParamsResponse {
            domain: vec![1; 32],
            auctioneer: vec![2; 20],
            executor: vec![3; 20],
            verifier: vec![4; 20],
            treasury: vec![5; 20],
            max_price_per_pgu: "500000000".into(),
            base_fee: BASE_FEE.to_string(),
            tick_size: TICK_SIZE,
            network_floor_price_per_pgu: TICK_SIZE.to_string(),
        })
    }
    get_provers_by_uptime(network, asked: GetProversByUptimeRequest) -> GetProversByUptimeResponse {
        note(json!({ "event": "bidders", "isNarrow": asked.high_availability_only }));
        network.only_auctions().map(|()| pb::GetProversByUptimeResponse { provers: vec![vec![6; 20]] })
    }
    get_nonce(network, asked: GetNonceRequest) -> GetNonceResponse {
        Ok(pb::GetNonceResponse { nonce: *network.state.lock().unwrap().nonces.entry(asked.address).or_default() })
    }
    get_balance(_network, _asked: GetBalanceRequest) -> GetBalanceResponse {
        let amount = if at("empty").exists() { "0".into() } else { alloy_primitives::U256::MAX.to_string() };
        Ok(pb::GetBalanceResponse { amount })
    }
    get_program(network, asked: GetProgramRequest) -> GetProgramResponse {
        let is_known = network.state.lock().unwrap().programs.contains_key(&asked.vk_hash);
        if is_known { Ok(Default::default()) } else { Err(Status::not_found("no such program")) }
    }
    create_program(network, asked: CreateProgramRequest) -> CreateProgramResponse {
        let body = asked.body.unwrap();
        network.admit(&body, &asked.signature, body.nonce)?;
        network.state.lock().unwrap().programs.insert(body.vk_hash, body.program_uri);
        Ok(Default::default())
    }
}
