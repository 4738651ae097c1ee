// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {Poseidon2} from "../Poseidon2.sol";
import {Header, ProvenHeader} from "../ProvenHeader.sol";
import {ICheckpointRegistry} from "../interfaces/ICheckpointRegistry.sol";

/// @title Withdrawals from the payment rollup
/// @notice An example of a bridge. To withdraw, a user sends a transfer on L2 to an empty account and names an L1
/// address as its owner. No key can spend from that account, so its balance never falls. This contract pays the
/// balance out on L1, each part of it once.
/// @dev An owner on L2 is the hash of a public key. A key whose hash is a given L1 address would take 2^254 attempts.
contract Withdrawals {
    using ProvenHeader for Header;

    /// @notice The rollup's checkpoint registry.
    ICheckpointRegistry public immutable registry;
    /// @notice Levels of the rollup's state tree between leaves and root.
    uint256 public immutable depth;
    /// @notice What was paid out for an L2 account, in wei.
    mapping(uint256 account => uint256 amount) public paid;

    /// @notice A part of an L2 account's balance was paid out.
    /// @param account Index of the L2 account.
    /// @param owner The L1 address that owns the account and was paid.
    /// @param amount Wei.
    event Withdrawn(uint256 indexed account, address indexed owner, uint256 amount);

    /// @notice The proof has another number of levels than the state tree.
    error WrongDepth(uint256 given, uint256 needed);
    /// @notice There is no such account in the state after the block.
    error NotInState(bytes32 computedRoot, bytes32 stateRoot);
    /// @notice The balance was paid out before.
    error NothingToWithdraw();
    /// @notice The owner did not take the payment.
    error PaymentFailed();

    /// @notice Links the rollup.
    /// @param registry_ The rollup's checkpoint registry.
    /// @param depth_ Levels of the rollup's state tree.
    constructor(ICheckpointRegistry registry_, uint256 depth_) {
        registry = registry_;
        depth = depth_;
    }

    /// @notice Adds to what can be withdrawn.
    receive() external payable {}

    /// @notice Pays out what has arrived at an L2 account that an L1 address owns. Any account may call it.
    /// @param header Header of a proven block with a checkpoint (ST-9).
    /// @param account Index of the L2 account, below 4^depth.
    /// @param owner L1 address that owns the account and is paid.
    /// @param balance The account's balance after the block.
    /// @param siblings Path from the account to the state root, as `Poseidon2.rootOf` takes it.
    function withdraw(
        Header calldata header,
        uint256 account,
        address payable owner,
        uint256 balance,
        uint256[3][] calldata siblings
    ) external {
        header.requireProven(registry);
        if (siblings.length != depth) revert WrongDepth(siblings.length, depth);
        uint256[] memory leaf = new uint256[](3);
        leaf[0] = uint160(address(owner));
        leaf[1] = balance;
        // The third field counts the transfers from the account: there are none.
        uint256 root = Poseidon2.rootOf(Poseidon2.hash(leaf), account, siblings);
        if (bytes32(root) != header.stateRoot) revert NotInState(bytes32(root), header.stateRoot);

        uint256 before = paid[account];
        if (balance <= before) revert NothingToWithdraw();
        paid[account] = balance;
        emit Withdrawn(account, owner, balance - before);
        (bool taken,) = owner.call{value: balance - before}("");
        if (!taken) revert PaymentFailed();
    }
}
