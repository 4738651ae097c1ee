//! The SDK's trait for a server has 112 calls and no defaults. This macro refuses those that a
//! requester never makes.

/// Implements `ProverNetwork` with the given calls, each of which goes through `answer`.
macro_rules! with_other_calls {
    ($($call:ident($network:ident, $asked:ident: $request:ident) -> $response:ident $body:block)*) => {
        unused::with_other_calls! {
            @used $($call($network, $asked: $request) -> $response $body)*
            @unused
            fulfill_proof execute_proof fail_fulfillment get_stdin_uri get_search_results
            get_proof_request_metrics get_proof_request_graph get_analytics_graphs
            get_overview_graphs set_account_name get_account_name get_terms_signature
            set_terms_signature get_account get_owner set_program_name get_filtered_balance_logs
            get_latest_bridge_block get_gas_price_estimate get_transaction_details transfer
            get_transfer_params get_withdraw_params withdraw get_prove_price
            get_market_price_per_pgu get_price_info bid settle get_filtered_settleable_requests
            get_filtered_suspendable_provers suspend_prover get_prover_requirements
            get_prover_status get_prover_capacity get_program_gas_estimates report_prover_info
            sign_in connect_twitter get_prover_stats get_filtered_prover_stats
            get_prover_stats_detail get_prover_search_results get_staking_prover_search
            get_filtered_bid_history get_filtered_prover_bid_history update_staker_fee
            get_staker_fee_update_time get_update_staker_fee_params update_delegator_fee
            get_tee_whitelist_status get_filtered_provers get_prover_stake_balance
            get_filtered_staker_stake_balance_logs get_filtered_prover_stake_balance_logs
            get_staking_points get_network_filtered_staker_leaderboard
            get_network_staker_leaderboard_dashboard get_delegation_params get_titan_config_params
            set_delegation get_delegation get_filtered_withdrawal_receipts get_epoch get_prover_work
            get_provers_with_work get_rewards_dashboard get_recent_rewards_graph
            get_recent_performance_graph get_titan1_whitelist_allocation get_filtered_titan1_nfts
            set_titan1_delegation set_titan1_delegation_limit set_titan1_auto_accept
            get_titan1_delegation_settings set_titan1_delegation_settings get_titan1_recent_sales
            get_filtered_titan1_delegates get_filtered_titan1_delegate_requests
            get_filtered_titan1_delegate_removals get_titan1_recent_activity accept_titan1_delegates
            reject_titan1_delegates remove_titan1_delegates check_titan_whitelist
            get_titan_whitelist_details join_titan_queue claim_titan_whitelist_spot
            claim_titan_whitelist_spot_by_address get_prover_delegated_slot_balance
            get_slot_delegation_details get_titan1_delegation_limit add_ref_visit
            get_prover_delegate_request_count get_titan_cloud_provers get_filtered_titan1_ids
            get_filtered_titan1_slots get_titan1_rewards_data get_titan1_work_graph
            get_titan1_claim_proof
        }
    };
    (
        @used $($call:ident($network:ident, $asked:ident: $request:ident) -> $response:ident $body:block)*
        @unused $($other:ident)*
    ) => {
        paste::paste! {
            #[tonic::async_trait]
            impl ProverNetwork for Network {
                type SubscribeProofRequestsStream = tonic::codegen::BoxStream<pb::ProofRequest>;

                $(async fn $call(&self, asked: Request<pb::$request>) -> Result<Response<pb::$response>, Status> {
                    let ($network, $asked) = (self, asked.into_inner());
                    answer(stringify!($call), || $body)
                })*

                $(async fn $other(
                    &self,
                    _: Request<pb::[<$other:camel Request>]>,
                ) -> Result<Response<pb::[<$other:camel Response>]>, Status> {
                    Err(Status::unimplemented(stringify!($other)))
                })*

                async fn subscribe_proof_requests(
                    &self,
                    _: Request<pb::GetFilteredProofRequestsRequest>,
                ) -> Result<Response<Self::SubscribeProofRequestsStream>, Status> {
                    Err(Status::unimplemented("subscribe_proof_requests"))
                }
            }
        }
    };
}

pub(crate) use with_other_calls;
