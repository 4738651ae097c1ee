// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {SafeTransferLib} from "solady/utils/SafeTransferLib.sol";

/// @title The L2 side of an ether bridge
/// @notice The genesis gives this contract more ether than exists, so a deposit needs no new rule of the EVM.
contract L2Bridge {
    struct Deposit {
        address to;
        uint96 amount;
    }

    /// @notice Each withdrawal's amount, by the hash of its id, recipient and inbox. `L1Bridge` reads this slot (0).
    mapping(bytes32 withdrawal => uint256) public amountOf;
    /// @notice The hash chain of all delivered deposits.
    bytes32 public inbox;
    uint128 public deliveredCount;
    uint128 public withdrawalCount;
    address public immutable relayer;

    event Delivered(uint256 indexed id, address indexed to, uint256 amount);
    event Withdrawn(uint256 indexed id, address indexed to, uint256 amount, bytes32 inbox);

    error NotRelayer();
    error NotNext(uint256 next);
    error NoRecipient();
    error NoAmount();

    constructor(address relayer_) {
        relayer = relayer_;
    }

    /// @notice Withdraws to the sender's address. A contract must call `withdraw`, because it may not exist on L1.
    receive() external payable {
        require(msg.sender == tx.origin, NoRecipient());
        withdraw(msg.sender);
    }

    /// @notice Pays deposits. After a false, missing or repeated one, `inbox` never again has a value that L1 knows.
    function deliver(uint256 first, Deposit[] calldata deposits) external {
        require(msg.sender == relayer, NotRelayer());
        require(first == deliveredCount, NotNext(deliveredCount));
        for (uint256 i; i < deposits.length; ++i) {
            Deposit calldata next = deposits[i];
            inbox = keccak256(abi.encode(inbox, next));
            emit Delivered(deliveredCount++, next.to, next.amount);
            // A recipient gets too little gas to change any state, and is paid even if it refuses.
            SafeTransferLib.forceSafeTransferETH(next.to, next.amount, 0);
        }
    }

    /// @notice Records the value as a withdrawal, together with the deposits from which all ether has come so far.
    function withdraw(address to) public payable {
        require(to != address(0), NoRecipient());
        require(msg.value != 0, NoAmount());
        uint256 id = withdrawalCount++;
        amountOf[keccak256(abi.encode(id, to, inbox))] = msg.value;
        emit Withdrawn(id, to, msg.value, inbox);
    }
}
