// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules} from "./Parameters.sol";
import {Leaf} from "./Types.sol";
import {IRewardVault} from "./interfaces/IRewardVault.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @title The successor that ends a rollup (ST-10)
/// @notice Takes no proofs, and credits one account with the vault's money that no prover has earned. Credits and
/// bonds stay with the provers. Bridges still open the blocks that the predecessor has proven.
/// @dev To nodes, it is a `StateUpdate` contract whose verifiers are all switched off (ST-11).
contract WindDown {
    /// @dev The number of blocks for which a sweep requests a refund. That refund exceeds the fund, and nodes reject an
    /// event with a higher block number.
    uint64 private constant REFUNDED_BLOCKS = 2 ** 48;
    /// @dev The maximum number of leaves in a sweep. It bounds the gas.
    uint256 private constant MAX_LEAVES = 256;

    /// @notice The account that gets the money.
    address public immutable woundDownTo;
    IRewardVault private immutable _vault;
    uint8 private immutable _systems;
    IStateUpdate private _predecessor;

    /// @notice Fixes who gets the money.
    /// @param vault The rollup's vault.
    /// @param to The account that gets the money.
    /// @param systems The number of the rollup's proof systems.
    constructor(IRewardVault vault, address to, uint8 systems) {
        if (to == address(0)) revert IStateUpdate.ST8_NoSubmitter();
        (_vault, woundDownTo, _systems) = (vault, to, systems);
    }

    // solhint-disable no-complex-fallback, payable-fallback, use-natspec
    /// @notice Lets the predecessor answer `boundary` and the views without arguments. Refuses all other calls.
    fallback(bytes calldata call) external returns (bytes memory answer) {
        bool answered;
        if (call.length == 4 || msg.sig == IStateUpdate.boundary.selector) {
            (answered, answer) = address(_predecessor).staticcall(call);
        }
        if (!answered) revert IStateUpdate.ST11_NoVerifier();
    }

    /// @notice Ends the rollup. Only the registry calls it.
    function takeOffice(IStateUpdate predecessor) external {
        if (msg.sender != address(_vault.registry())) revert IStateUpdate.ST10_OnlyRegistry(msg.sender);
        if (address(_predecessor) != address(0)) revert IStateUpdate.ST10_OnlyOnce();
        _predecessor = predecessor;
        for (uint8 i; i < _systems; ++i) {
            emit IStateUpdate.VerifierSwitchedOff(i + 1);
        }
        sweep();
    }

    /// @notice No proof system has a verifier.
    function verifierOf(uint8) external pure returns (address) {
        return address(0);
    }

    /// @notice The idle clock does not run.
    function idleSince() external pure returns (uint64) {
        return 0;
    }

    /// @notice No revert is announced.
    function revertDueAt() external pure returns (uint64) {
        return 0;
    }

    /// @notice No prover has a turn.
    function turn() external pure returns (bool, uint64, address, uint64) {
        return (false, 0, address(0), 0);
    }

    /// @notice Credits the settlement fund, the protocol reserve, the fees of unproven blocks, and the redundancy
    /// shares that have expired. Any account may call it again, for money that arrives or expires later.
    /// @dev The vault has no withdrawal, and pays only for updates. So the sweep reports an update whose refund is the
    /// fund, and whose bounty is the reserve. Only a full update takes all shares that have rolled over (RW-12).
    function sweep() public {
        uint256 count = 1;
        // A vault of the first revision has no market.
        try _vault.market() returns (MarketRules memory rules) {
            _vault.refund(woundDownTo, 1, REFUNDED_BLOCKS, 0);
            if (rules.rollover) count = rules.updateBlocks < MAX_LEAVES ? rules.updateBlocks : MAX_LEAVES;
        } catch {} // solhint-disable-line no-empty-blocks
        (, uint64 tip) = _predecessor.tip();
        uint256[] memory shares = _vault.reward(
            _leaves(count), new address[](0), new uint256[](0), tip + 1, woundDownTo, type(uint80).max, 0
        );
        _vault.rewardRedundancy(woundDownTo, tip + 1, shares, uint64(block.timestamp));
    }

    /// @dev Builds a sweep's leaves. The first has all unallocated money, except what pays the vault's debts to provers
    /// (RW-9).
    function _leaves(uint256 count) private view returns (Leaf[] memory leaves) {
        leaves = new Leaf[](count);
        for (uint256 i; i < count; ++i) {
            leaves[i].prover = woundDownTo;
        }
        (uint256 held, uint256 owed) = (_vault.unallocated(), _vault.owed());
        // The vault's balances are below 2^80.
        // forge-lint: disable-next-line(unsafe-typecast)
        if (held > owed) leaves[0].proverFees = uint96(held - owed);
    }
}
