// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {Poseidon2} from "../Poseidon2.sol";
import {Header, ProvenHeader} from "../ProvenHeader.sol";
import {ICheckpointRegistry} from "../interfaces/ICheckpointRegistry.sol";

/// @title The bridge of the rollup in `examples/bridge`
/// @notice Sends deposits and requests for withdrawals to the rollup, and pays what the rollup has withdrawn.
/// @dev Messages are chained: each value of `inbox` is a hash over the value before and one message. A block's circuit
/// proves that its messages lead from its parent's inbox to its own. So a proven header whose inbox this contract knows
/// has these messages in this order and no others, even if the validators are dishonest. This holds from a genesis
/// without money in its accounts, whose inbox is 0.
contract Bridge {
    using ProvenHeader for Header;

    /// @notice The rollup's checkpoint registry.
    ICheckpointRegistry public immutable registry;
    /// @notice Levels of the rollup's account tree between leaves and root.
    uint256 public immutable depth;
    /// @notice Number of accounts. They count from 1, in the order of their first deposits.
    uint256 public accounts;
    /// @notice Hash over all messages; 0 before the first.
    bytes32 public inbox;
    /// @notice Whether the inbox had this value after some message.
    mapping(bytes32 value => bool known) public wasInbox;
    /// @notice The number of an owner's account, which is its place in the account tree; 0 if it has none.
    mapping(address owner => uint256 account) public accountOf;
    /// @notice What an owner was paid, in wei.
    mapping(address owner => uint256 amount) public paid;

    /// @notice A message to the rollup.
    /// @param account The sender's account.
    /// @param amount The deposit in wei, or 0 for a request to withdraw everything.
    /// @param inbox Hash over all messages up to this one.
    event MessageSent(uint256 indexed account, uint256 amount, bytes32 inbox);
    /// @notice A withdrawal was paid.
    /// @param owner The account's owner.
    /// @param amount Wei.
    event Withdrawn(address indexed owner, uint256 amount);

    /// @notice A deposit needs money.
    error NothingToDeposit();
    /// @notice The account tree is full.
    error NoRoom();
    /// @notice The caller has never made a deposit.
    error NoAccount();
    /// @notice The block took in messages that this contract never sent.
    error UnknownInbox(bytes32 inbox);
    /// @notice The proof has another number of levels than the account tree.
    error WrongDepth(uint256 given, uint256 needed);
    /// @notice After the block, the account is not as stated.
    error NotInState(bytes32 computedRoot, bytes32 stateRoot);
    /// @notice Everything that was withdrawn up to the block was paid before.
    error NothingToPay();
    /// @notice The owner did not take the payment.
    error PaymentFailed();

    /// @notice Links the rollup.
    /// @param registry_ The rollup's checkpoint registry.
    /// @param depth_ Levels of the rollup's account tree.
    constructor(ICheckpointRegistry registry_, uint256 depth_) {
        registry = registry_;
        depth = depth_;
    }

    /// @notice Adds money to the caller's account in the rollup. The first deposit opens the account.
    function deposit() external payable {
        if (msg.value == 0) revert NothingToDeposit();
        uint256 account = accountOf[msg.sender];
        if (account == 0) {
            account = ++accounts;
            if (account >> (2 * depth) != 0) revert NoRoom();
            accountOf[msg.sender] = account;
        }
        _send(account, msg.value);
    }

    /// @notice Asks the rollup to withdraw everything from the caller's account. It is paid by `withdraw` once the
    /// request is proven.
    function requestWithdrawal() external {
        uint256 account = accountOf[msg.sender];
        if (account == 0) revert NoAccount();
        _send(account, 0);
    }

    /// @notice Pays an account's owner what the rollup has withdrawn and this contract has not paid yet. Any account
    /// may call it.
    /// @param header Header of a proven block with a checkpoint (ST-9).
    /// @param owner The account's owner.
    /// @param balance What the account has after the block.
    /// @param withdrawn All that was ever withdrawn from it up to the block.
    /// @param siblings Path from the account to the state root, as `Poseidon2.rootOf` takes it.
    function withdraw(
        Header calldata header,
        address payable owner,
        uint256 balance,
        uint256 withdrawn,
        uint256[3][] calldata siblings
    ) external {
        header.requireProven(registry);
        if (!wasInbox[header.inbox]) revert UnknownInbox(header.inbox);
        if (siblings.length != depth) revert WrongDepth(siblings.length, depth);
        uint256[] memory leaf = new uint256[](2);
        (leaf[0], leaf[1]) = (balance, withdrawn);
        uint256 root = Poseidon2.rootOf(Poseidon2.hash(leaf), accountOf[owner], siblings);
        if (bytes32(root) != header.stateRoot) revert NotInState(bytes32(root), header.stateRoot);

        uint256 before = paid[owner];
        if (withdrawn <= before) revert NothingToPay();
        paid[owner] = withdrawn;
        emit Withdrawn(owner, withdrawn - before);
        (bool taken,) = owner.call{value: withdrawn - before}("");
        if (!taken) revert PaymentFailed();
    }

    function _send(uint256 account, uint256 amount) private {
        uint256[] memory message = new uint256[](3);
        (message[0], message[1], message[2]) = (uint256(inbox), account, amount);
        bytes32 next = bytes32(Poseidon2.hash(message));
        (inbox, wasInbox[next]) = (next, true);
        emit MessageSent(account, amount, next);
    }
}
