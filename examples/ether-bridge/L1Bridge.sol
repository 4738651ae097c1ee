// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {RLP} from "@openzeppelin/contracts/utils/RLP.sol";
import {TrieProof} from "@openzeppelin/contracts/utils/cryptography/TrieProof.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {KeccakHeader} from "lignum/contracts/src/KeccakHeader.sol";
import {Header} from "lignum/contracts/src/ProvenHeader.sol";
import {ICheckpointRegistry} from "lignum/contracts/src/interfaces/ICheckpointRegistry.sol";
import {SafeTransferLib} from "solady/utils/SafeTransferLib.sol";

/// @title The L1 side of an ether bridge
/// @notice The rollup's proof does not read L1, so it accepts invented deposits. This contract therefore pays a
/// withdrawal only if the L2 had, at that moment, a hash chain of deposits that this contract has had too.
contract L1Bridge {
    struct Deposit {
        address to;
        uint96 amount;
    }

    /// @notice The fields of the event `Withdrawn` on L2. The amount comes from the proof.
    struct Withdrawal {
        uint256 id;
        address to;
        bytes32 inbox;
    }

    /// @notice The relayer pays for each delivery, so a flood of deposits must at least lock ether.
    uint256 public constant LEAST_DEPOSIT = 0.001 ether;

    ICheckpointRegistry public immutable registry;
    address public immutable l2Bridge;
    /// @notice The hash chain of all deposits.
    bytes32 public inbox;
    mapping(bytes32 => bool) public wasInbox;
    mapping(uint256 id => bool) public isPaid;
    /// @dev In storage, because providers prune logs, and limit how many they return.
    Deposit[] private _deposits;

    event Deposited(uint256 indexed id, address indexed to, uint256 amount);
    event Paid(uint256 indexed id, address indexed to, uint256 amount);

    error NotATestChain(uint256 chainId);
    error DepositTooSmall(uint256 least);
    error NoRecipient();
    error AlreadyPaid(uint256 id);
    error UnknownInbox(bytes32 inbox);

    /// @notice The value backs the ether that accounts have at the L2's start.
    constructor(ICheckpointRegistry registry_, address l2Bridge_) payable {
        // anvil, geth's development mode, Sepolia and Hoodi.
        uint256 id = block.chainid;
        require(id == 31337 || id == 1337 || id == 11155111 || id == 560048, NotATestChain(id));
        registry = registry_;
        l2Bridge = l2Bridge_;
        wasInbox[0] = true;
    }

    /// @notice Deposits to the sender's address. A contract must call `deposit`, because it may not exist on L2.
    receive() external payable {
        require(msg.sender == tx.origin, NoRecipient());
        deposit(msg.sender);
    }

    function deposit(address to) public payable {
        require(to != address(0) && to != l2Bridge, NoRecipient());
        require(msg.value >= LEAST_DEPOSIT, DepositTooSmall(LEAST_DEPOSIT));
        Deposit memory next = Deposit(to, SafeCast.toUint96(msg.value));
        inbox = keccak256(abi.encode(inbox, next));
        wasInbox[inbox] = true;
        emit Deposited(_deposits.length, to, msg.value);
        _deposits.push(next);
    }

    /// @notice Pays a withdrawal. Anyone may call it, with the two proofs that `eth_getProof` gives for the batch.
    function pay(
        Withdrawal calldata withdrawal,
        Header calldata batch,
        bytes[] calldata accountProof,
        bytes[] calldata storageProof
    ) external {
        require(!isPaid[withdrawal.id], AlreadyPaid(withdrawal.id));
        require(wasInbox[withdrawal.inbox], UnknownInbox(withdrawal.inbox));
        KeccakHeader.requireProven(batch, registry);
        bytes memory account = _read(batch.stateRoot, abi.encodePacked(l2Bridge), accountProof);
        bytes32 storageRoot = RLP.readBytes32(RLP.decodeList(account)[2]);
        bytes32 slot = keccak256(abi.encode(keccak256(abi.encode(withdrawal)), 0));
        uint256 amount = RLP.decodeUint256(_read(storageRoot, abi.encode(slot), storageProof));

        isPaid[withdrawal.id] = true;
        emit Paid(withdrawal.id, withdrawal.to, amount);
        SafeTransferLib.forceSafeTransferETH(withdrawal.to, amount);
    }

    /// @notice Up to `most` deposits, from the one with the id `first` on.
    function depositsFrom(uint256 first, uint256 most) external view returns (Deposit[] memory page) {
        uint256 left = _deposits.length > first ? _deposits.length - first : 0;
        page = new Deposit[](left < most ? left : most);
        for (uint256 i; i < page.length; ++i) {
            page[i] = _deposits[first + i];
        }
    }

    function _read(bytes32 root, bytes memory key, bytes[] calldata proof) private pure returns (bytes memory) {
        return TrieProof.traverse(root, abi.encode(keccak256(key)), proof);
    }
}
