//! Buys a proof with the SDK's own client, which shows that the stand-in speaks the SDK's API.

use alloy_primitives::{Address, B256};
use anyhow::Result;
use sp1_core_machine::io::SP1Stdin;
use sp1_sdk::network::proto::GetProofRequestParamsResponse::Auction;
use sp1_sdk::network::proto::types::ProofMode::Compressed;
use sp1_sdk::network::signer::NetworkSigner;
use sp1_sdk::network::{FulfillmentStrategy, NetworkClient, NetworkMode};
use sp1_verifier::ProofFromNetwork;

/// Prints the public values of a program whose input is "echo". It runs in a proving-key folder.
pub fn request(has_auctions: bool, url: &str, elf: &[u8]) -> Result<()> {
    let (mode, strategy) = match has_auctions {
        true => (NetworkMode::Mainnet, FulfillmentStrategy::Auction),
        false => (NetworkMode::Reserved, FulfillmentStrategy::Reserved),
    };
    let client = NetworkClient::new(NetworkSigner::local(&"07".repeat(32))?, url, mode);
    let (key, vk_hash) =
        (bincode::deserialize(&std::fs::read("program.vk")?)?, B256::repeat_byte(7));
    engine::runtime()?.block_on(async {
        client.create_program(vk_hash, &key, elf).await?;
        let terms = match client.get_proof_request_params(Compressed).await? {
            Auction(terms) => terms,
            _ => Default::default(),
        };
        let [auctioneer, executor, verifier, treasury] =
            [&terms.auctioneer, &terms.executor, &terms.verifier, &terms.treasury]
                .map(|bytes| Address::try_from(&bytes[..]).unwrap_or_default());
        let (stdin, version) = (SP1Stdin::from(b"echo"), sp1_prover::SP1_CIRCUIT_VERSION);
        let (base_fee, price) =
            (terms.base_fee.parse().unwrap_or(0), terms.max_price_per_pgu.parse().unwrap_or(0));
        let limit = 1_000_000_000;
        let period = if has_auctions { 15 } else { 0 };
        #[rustfmt::skip]
        let sent = client.request_proof(
            vk_hash, &stdin, Compressed, version, strategy, 300, limit, limit, period, None,
            auctioneer, executor, verifier, treasury, None, base_fee, price, terms.domain, false,
        ).await?;
        loop {
            let id = B256::from_slice(sent.request_id());
            if let (_, Some(made)) =
                client.get_proof_request_status::<ProofFromNetwork>(id, None).await?
            {
                return Ok(println!("{}", String::from_utf8_lossy(made.public_values.as_slice())));
            }
            tokio::time::sleep(std::time::Duration::from_millis(200)).await;
        }
    })
}
