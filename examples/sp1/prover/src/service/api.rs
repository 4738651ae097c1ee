//! The calls to a proving service, each made once and within a time limit.
//!
//! The SDK's `request_proof` signs again with a new nonce when an answer is lost, and so can buy a
//! second proof. Its other calls retry for minutes, and hide the cause meanwhile. So this module
//! uses the SDK's generated clients. Those of the network also serve for a cluster, whose messages
//! have a part of their fields.

use super::settings::Settings;
use crate::memory::{in_turn, spill};
use crate::task::{Stop, TICK, Task, unavailable};
use alloy_primitives::U256;
use anyhow::{Context, Result, ensure};
use prost::Message;
use serde::Serialize;
use sp1_sdk::network::proto::artifact::artifact_store_client::ArtifactStoreClient;
use sp1_sdk::network::proto::artifact::{ArtifactType, CreateArtifactRequest};
use sp1_sdk::network::proto::auction_network::prover_network_client::ProverNetworkClient;
use sp1_sdk::network::proto::base_network::prover_network_client as cluster;
use sp1_sdk::network::proto::{auction_types as pb, base_types};
use sp1_sdk::network::signer::NetworkSigner;
use sp1_sdk::network::{NetworkClient, NetworkMode};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use tonic::transport::{Channel, ClientTlsConfig, Endpoint};
use tonic::{Code, Status};

/// A cluster holds a question about a request's status for up to 25 seconds.
const CALL_WITHIN: Duration = Duration::from_secs(40);

const TRANSFER_WITHIN: Duration = Duration::from_secs(300);
/// In bytes a second. The largest witness has gigabytes, and so gets more time.
const SLOWEST_UPLOAD: u64 = 1_000_000;

/// A compressed proof has 1.3 MB.
const LARGEST_PROOF: usize = 64 << 20;

/// A cluster's list of open requests is searched up to so many pages.
const MOST_PAGES: u32 = 50;

pub struct Api {
    runtime: Runtime,
    channel: Channel,
    http: reqwest::Client,
    signer: NetworkSigner,
    is_public: bool,
}

/// Whether the service has said no. After other failures, it may have done what it was asked.
pub fn is_refusal(status: &Status) -> bool {
    use Code::*;
    let refusals = [InvalidArgument, PermissionDenied, Unauthenticated, FailedPrecondition];
    refusals.contains(&status.code()) || matches!(status.code(), ResourceExhausted | Unimplemented)
}

pub fn failure(what: &str, status: Status) -> anyhow::Error {
    let verb = if is_refusal(&status) { "refuses" } else { "fails" };
    let source = std::iter::successors(std::error::Error::source(&status), |it| it.source()).last();
    let cause = source.map_or(status.message().to_owned(), |it| it.to_string());
    unavailable(format!("the service {verb} to {what}: {cause} ({:?})", status.code()))
}

/// The URL of a file is left out, because it has a signature that grants access.
fn transfer_failure(what: &str, error: reqwest::Error) -> anyhow::Error {
    let cause = anyhow::Error::from(error.without_url());
    unavailable(format!("the service fails to {what}: {cause:#}"))
}

impl Api {
    pub fn new(settings: &Settings) -> Result<Self> {
        let Settings { url, signer, .. } = settings;
        let runtime = engine::runtime()?;
        // This chooses the cryptography for all connections with TLS.
        NetworkClient::new(signer.clone(), url.as_str(), NetworkMode::Mainnet);
        let mut endpoint = Endpoint::from_shared(url.to_string())?
            .connect_timeout(Duration::from_secs(15))
            .http2_keep_alive_interval(Duration::from_secs(15))
            .keep_alive_while_idle(true);
        if url.scheme() == "https" {
            endpoint = endpoint.tls_config(ClientTlsConfig::new().with_enabled_roots()).context(
                "this machine has no certificates for TLS. Install the package ca-certificates",
            )?;
        }
        let channel = runtime.block_on(async { endpoint.connect_lazy() });
        let http = reqwest::Client::builder().pool_max_idle_per_host(0).build()?;
        Ok(Self { runtime, channel, http, signer: signer.clone(), is_public: settings.is_public() })
    }

    fn rpc(&self) -> ProverNetworkClient<Channel> {
        ProverNetworkClient::new(self.channel.clone())
    }

    /// Waits for a call, unless the request is cancelled or the time is over.
    fn wait<T>(&self, task: &Task, limit: Duration, call: impl Future<Output = T>) -> Result<T> {
        let since = Instant::now();
        let watch = async {
            while !task.is_cancelled() && since.elapsed() < limit {
                tokio::time::sleep(TICK).await;
            }
        };
        let answer = self.runtime.block_on(async {
            tokio::select! { answer = call => Some(answer), () = watch => None }
        });
        answer.ok_or_else(|| match task.is_cancelled() {
            true => Stop::Cancelled.into(),
            false => unavailable(format!("the service has not answered in {limit:?}")),
        })
    }

    /// The inner error is the service's, or that of the connection.
    fn try_call<T>(
        &self,
        task: &Task,
        call: impl Future<Output = Result<tonic::Response<T>, Status>>,
    ) -> Result<Result<T, Status>> {
        Ok(self.wait(task, CALL_WITHIN, call)?.map(tonic::Response::into_inner))
    }

    fn call<T>(
        &self,
        task: &Task,
        what: &str,
        call: impl Future<Output = Result<tonic::Response<T>, Status>>,
    ) -> Result<T> {
        self.try_call(task, call)?.map_err(|status| failure(what, status))
    }

    pub fn sign(&self, message: &[u8]) -> Result<Vec<u8>> {
        Ok(self.runtime.block_on(self.signer.sign_message(message))?.as_bytes().to_vec())
    }

    /// Returns the service's name for the program. The first call uses a nonce.
    pub fn register(&self, task: &Task, verifying_key: &[u8], elf: &[u8]) -> Result<Vec<u8>> {
        let key = bincode::deserialize(verifying_key)?;
        let vk_hash = NetworkClient::get_vk_hash(&key)?.to_vec();
        let asked = pb::GetProgramRequest { vk_hash: vk_hash.clone() };
        match self.try_call(task, self.rpc().get_program(asked))? {
            Ok(_) => {}
            Err(status) if status.code() == Code::NotFound => {
                let body = pb::CreateProgramRequestBody {
                    program_uri: self.upload(task, ArtifactType::Program, || Ok(elf))?,
                    nonce: self.nonce(task, self.signer.address().as_slice())?,
                    vk_hash: vk_hash.clone(),
                    vk: verifying_key.to_vec(),
                };
                let asked = pb::CreateProgramRequest {
                    format: pb::MessageFormat::Binary.into(),
                    signature: self.sign(&body.encode_to_vec())?,
                    body: Some(body),
                };
                self.call(task, "take the program", self.rpc().create_program(asked))?;
            }
            Err(status) => return Err(failure("look up the program", status)),
        }
        Ok(vk_hash)
    }

    /// Returns the service's name for the file.
    pub fn upload<T: Serialize>(
        &self,
        task: &Task,
        kind: ArtifactType,
        item: impl FnOnce() -> Result<T>,
    ) -> Result<String> {
        let bytes = in_turn(task, || {
            let encoded = bincode::serialize(&item()?)?;
            spill(zstd::encode_all(&encoded[..], 3)?)
        })?;
        let mut signature = self.sign(b"create_artifact")?;
        // The SDK adds 27 to a recovery id that has it already. Succinct's servers accept that, but
        // a cluster's gateway would recover another account.
        if self.is_public {
            signature[64] += 27;
        }
        let asked = CreateArtifactRequest { signature, artifact_type: kind.into() };
        let mut store = ArtifactStoreClient::new(self.channel.clone());
        let artifact = self.call(task, "take a file", store.create_artifact(asked))?;
        let limit = TRANSFER_WITHIN + Duration::from_secs(bytes.len() as u64 / SLOWEST_UPLOAD);
        let put = self.http.put(artifact.artifact_presigned_url).body(bytes);
        let sent = self.wait(task, limit, async { put.send().await?.error_for_status() })?;
        sent.map_err(|error| transfer_failure("take a file", error))?;
        Ok(artifact.artifact_uri)
    }

    /// Returns nothing if the service lacks the file. S3 says that with the status 403.
    pub fn download(&self, task: &Task, url: &str) -> Result<Option<Vec<u8>>> {
        if url.is_empty() {
            return Ok(None);
        }
        let get = async {
            let mut response = self.http.get(url).send().await?.error_for_status()?;
            let mut bytes = Vec::new();
            while let Some(chunk) = response.chunk().await?.filter(|_| bytes.len() < LARGEST_PROOF)
            {
                bytes.extend(chunk);
            }
            Ok::<_, reqwest::Error>(bytes)
        };
        match self.wait(task, TRANSFER_WITHIN, get)? {
            Err(error) if matches!(error.status().map(u16::from), Some(403 | 404 | 410)) => {
                Ok(None)
            }
            got => got.map(Some).map_err(|error| transfer_failure("deliver the proof", error)),
        }
    }

    pub fn nonce(&self, task: &Task, address: &[u8]) -> Result<u64> {
        let asked = pb::GetNonceRequest { address: address.to_vec() };
        Ok(self.call(task, "tell the nonce", self.rpc().get_nonce(asked))?.nonce)
    }

    pub fn balance(&self, task: &Task) -> Result<u128> {
        let asked = pb::GetBalanceRequest { address: self.signer.address().to_vec() };
        number(&self.call(task, "tell the balance", self.rpc().get_balance(asked))?.amount)
    }

    pub fn terms(&self, task: &Task, mode: i32) -> Result<pb::GetProofRequestParamsResponse> {
        let asked = pb::GetProofRequestParamsRequest { mode };
        self.call(task, "tell its prices", self.rpc().get_proof_request_params(asked))
    }

    /// The provers that the network calls reliable. The SDK lets only those bid, and after a
    /// failure only the highly available ones.
    pub fn bidders(&self, task: &Task, follows_failure: bool) -> Result<Vec<Vec<u8>>> {
        let asked = pb::GetProversByUptimeRequest { high_availability_only: follows_failure };
        let provers =
            self.call(task, "list its provers", self.rpc().get_provers_by_uptime(asked))?.provers;
        // An empty list would let anyone bid.
        if provers.is_empty() && follows_failure { self.bidders(task, false) } else { Ok(provers) }
    }

    /// Returns the request's id.
    pub fn send(
        &self,
        task: &Task,
        sent: pb::RequestProofRequest,
    ) -> Result<Result<Vec<u8>, Status>> {
        let id = |response: pb::RequestProofResponse| {
            response.body.map(|it| it.request_id).ok_or(Status::unknown("its answer has no id"))
        };
        Ok(self.try_call(task, self.rpc().request_proof(sent))?.and_then(id))
    }

    /// Returns nothing if the service does not know the request.
    pub fn status(
        &self,
        task: &Task,
        id: &[u8],
    ) -> Result<Option<pb::GetProofRequestStatusResponse>> {
        let asked = pb::GetProofRequestStatusRequest { request_id: id.to_vec() };
        match self.try_call(task, self.rpc().get_proof_request_status(asked))? {
            Err(status) if status.code() == Code::NotFound => Ok(None),
            answer => answer.map(Some).map_err(|it| failure("tell the request's status", it)),
        }
    }

    /// Only for the network.
    pub fn details(&self, task: &Task, id: &[u8]) -> Result<pb::ProofRequest> {
        let asked = pb::GetProofRequestDetailsRequest { request_id: id.to_vec() };
        let what = "describe the request";
        let answer = self.call(task, what, self.rpc().get_proof_request_details(asked))?;
        Ok(answer.request.unwrap_or_default())
    }

    /// Only for the network, which cancels a request unless it has assigned it.
    pub fn cancel(&self, task: &Task, id: &[u8]) -> Result<()> {
        let nonce = self.nonce(task, self.signer.address().as_slice())?;
        let body = pb::CancelRequestRequestBody { nonce, request_id: id.to_vec() };
        let asked = pb::CancelRequestRequest {
            format: pb::MessageFormat::Binary.into(),
            signature: self.sign(&body.encode_to_vec())?,
            body: Some(body),
        };
        self.call(task, "cancel the request", self.rpc().cancel_request(asked)).map(drop)
    }

    /// Searches a cluster's list for a request, by the name of its input. Returns its id.
    pub fn find(&self, task: &Task, body: &pb::RequestProofRequestBody) -> Result<Option<Vec<u8>>> {
        let mut rpc = cluster::ProverNetworkClient::new(self.channel.clone());
        for page in 1..=MOST_PAGES {
            let asked = base_types::GetFilteredProofRequestsRequest {
                minimum_deadline: Some(body.deadline - 1),
                requester: Some(self.signer.address().to_vec()),
                limit: Some(100),
                page: Some(page),
                ..Default::default()
            };
            let listed = match self.try_call(task, rpc.get_filtered_proof_requests(asked))? {
                Err(status) if status.code() == Code::Unimplemented => break,
                answer => answer.map_err(|status| failure("list its requests", status))?.requests,
            };
            if listed.is_empty() {
                break;
            }
            if let Some(found) = listed.into_iter().find(|it| it.stdin_uri == body.stdin_uri) {
                return Ok(Some(found.request_id));
            }
        }
        Ok(None)
    }
}

/// The service writes amounts as decimal texts. A cluster's balance has 256 bits.
pub fn number(text: &str) -> Result<u128> {
    ensure!(!text.is_empty(), "the service has left out an amount");
    let parsed = U256::from_str_radix(text, 10).ok();
    Ok(parsed
        .with_context(|| format!("the service's amount \"{text}\" is no number"))?
        .saturating_to())
}
