// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {CheckpointRecord} from "../../src/Types.sol";
import {IBookings} from "../../src/interfaces/IBookings.sol";
import {ICheckpointRegistry} from "../../src/interfaces/ICheckpointRegistry.sol";
import {IFeeSignal} from "../../src/interfaces/IFeeSignal.sol";
import {IProverRegistry} from "../../src/interfaces/IProverRegistry.sol";
import {IReputation} from "../../src/interfaces/IReputation.sol";
import {IRewardVault} from "../../src/interfaces/IRewardVault.sol";
import {IStateUpdate} from "../../src/interfaces/IStateUpdate.sol";

/// @notice Reads everything that can be observed of a deployment in one call, as a row of words whose order
/// `test/e2e/differential/Words.ts` knows.
contract Lens {
    struct Contracts {
        ICheckpointRegistry registry;
        IProverRegistry provers;
        IStateUpdate state;
        IRewardVault vault;
        IFeeSignal signal;
    }

    uint256 private constant FIXED = 36;

    /// @notice All that can be observed now.
    /// @param at Where the contracts are.
    /// @param checkpoints Ids whose records to read.
    /// @param blocks Block hashes that may be boundaries.
    /// @param accounts Whose books to read.
    /// @return words The words.
    function observe(
        Contracts calldata at,
        bytes32[] calldata checkpoints,
        bytes32[] calldata blocks,
        address[] calldata accounts
    ) external view returns (uint256[] memory words) {
        uint256 count = at.provers.count();
        words = _withLine(at, FIXED + 2 * count + 7 * checkpoints.length + 3 * blocks.length + 8 * accounts.length);
        uint256 next = _fixed(at, words);
        words[next++] = count;
        for (uint256 i; i < count; ++i) {
            (address prover, uint40 since) = at.provers.proverAt(i, count);
            words[next++] = uint160(prover);
            words[next++] = since;
        }
        // A place that has become empty.
        (, words[next++]) = at.provers.proverAt(count, count + 1);
        for (uint256 i; i < checkpoints.length; ++i) {
            next = _checkpoint(at.registry, checkpoints[i], words, next);
        }
        for (uint256 i; i < blocks.length; ++i) {
            (bool proven, uint64 number, uint184 claim) = at.state.boundary(blocks[i]);
            words[next++] = proven ? 1 : 0;
            words[next++] = number;
            words[next++] = claim;
        }
        for (uint256 i; i < accounts.length; ++i) {
            next = _account(at, accounts[i], words, next);
        }
    }

    /// @dev Makes room for so many words. The last of them is the number of bookings, which follow it.
    function _withLine(Contracts calldata at, uint256 next) private view returns (uint256[] memory words) {
        IBookings.Booking[] memory line;
        IBookings bookings = at.state.bookings();
        if (address(bookings) != address(0)) (line,) = bookings.line(0, type(uint256).max);
        words = new uint256[](next + 3 * line.length);
        words[next - 1] = line.length;
        for (uint256 i; i < line.length; ++i) {
            words[next++] = uint160(line[i].leader);
            words[next++] = uint160(line[i].deputy);
            words[next++] = line[i].lastBlock;
        }
    }

    /// @dev Reads a getter that the first vault lacks.
    function _wordOrZero(IRewardVault vault, bytes4 getter) private view returns (uint256) {
        (bool answers, bytes memory answer) = address(vault).staticcall(abi.encodePacked(getter));
        return answers ? abi.decode(answer, (uint256)) : 0;
    }

    function _fixed(Contracts calldata at, uint256[] memory words) private view returns (uint256 next) {
        next = _chain(at, words);
        next = _turn(at, words, next);
        words[next++] = IReputation(address(at.vault)).totalReputation();
        words[next++] = at.vault.unallocated();
        words[next++] = at.vault.owed();
        words[next++] = at.vault.redundancyReserve();
        words[next++] = at.vault.protocolReserve();
        words[next++] = _wordOrZero(at.vault, IRewardVault.settlementFund.selector);
        words[next++] = _wordOrZero(at.vault, IRewardVault.assignees.selector);
        words[next++] = address(at.vault).balance;
        words[next++] = address(at.provers).balance;
        words[next++] = at.signal.epoch();
        words[next++] = at.signal.multiplier();
    }

    function _chain(Contracts calldata at, uint256[] memory words) private view returns (uint256 next) {
        words[next++] = block.timestamp;
        (bytes32 tipHash, uint64 tipNumber) = at.state.tip();
        words[next++] = uint256(tipHash);
        words[next++] = tipNumber;
        (uint128 claimedFees, uint128 claimedGas) = at.state.claimed();
        words[next++] = claimedFees;
        words[next++] = claimedGas;
        words[next++] = uint160(at.registry.stateUpdate());
        (address successor, uint64 dueAt) = at.registry.successor();
        words[next++] = uint160(successor);
        words[next++] = dueAt;
        words[next++] = uint256(at.registry.headId());
        words[next++] = at.registry.generation();
        words[next++] = at.registry.floor();
        (uint64 epoch, uint256 validators) = at.registry.validatorSet();
        words[next++] = epoch;
        words[next++] = validators;
        words[next++] = at.registry.validatorKeys().length;
        words[next++] = uint160(at.registry.governor());
        words[next++] = uint160(at.registry.pendingGovernor());
    }

    function _turn(Contracts calldata at, uint256[] memory words, uint256 next) private view returns (uint256) {
        words[next++] = at.state.idleSince();
        (bool inFallback, uint64 index, address holder, uint64 endsAt) = at.state.turn();
        words[next++] = inFallback ? 1 : 0;
        words[next++] = index;
        words[next++] = uint160(holder);
        words[next++] = endsAt;
        words[next++] = at.state.revertDueAt();
        return next;
    }

    function _checkpoint(ICheckpointRegistry registry, bytes32 id, uint256[] memory words, uint256 next)
        private
        view
        returns (uint256)
    {
        CheckpointRecord memory known = registry.record(id);
        words[next++] = known.number;
        words[next++] = known.registeredAt;
        words[next++] = known.continuedAt;
        words[next++] = known.continuedAmong;
        words[next++] = known.depth;
        words[next++] = known.generation;
        words[next++] = registry.isLive(id) ? 1 : 0;
        return next;
    }

    function _account(Contracts calldata at, address account, uint256[] memory words, uint256 next)
        private
        view
        returns (uint256)
    {
        words[next++] = at.provers.isRegistered(account) ? 1 : 0;
        words[next++] = at.provers.unlocksAt(account);
        words[next++] = at.vault.creditOf(account);
        words[next++] = uint160(at.vault.payoutOf(account));
        (words[next], words[next + 1]) = IReputation(address(at.vault)).reputationOf(account);
        next += 2;
        words[next++] = at.signal.hasFlagged(account) ? 1 : 0;
        words[next++] = uint160(at.state.senderOf(account));
        return next;
    }
}
