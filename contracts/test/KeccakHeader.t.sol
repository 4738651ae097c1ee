// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {KeccakHeader} from "../src/KeccakHeader.sol";
import {Header} from "../src/ProvenHeader.sol";
import {Checkpoint} from "../src/Types.sol";
import {ICheckpointRegistry} from "../src/interfaces/ICheckpointRegistry.sol";
import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice Reads a proven state root, as a bridge does.
contract RootReader {
    /// @dev Not a view, so that each call is a transaction of its own and finds all storage cold.
    function read(Header calldata header, ICheckpointRegistry registry)
        external
        view
        returns (bytes32 root, uint256 gas)
    {
        uint256 before = gasleft();
        KeccakHeader.requireProven(header, registry);
        return (header.stateRoot, before - gasleft());
    }

    function readIn(Header calldata header, IStateUpdate stateUpdate) external view returns (bytes32) {
        KeccakHeader.requireProven(header, stateUpdate);
        return header.stateRoot;
    }
}

/// @dev `test/chains/l1/contracts/KeccakHeader.slow.test.ts` compares the hash with the node's.
contract KeccakHeaderTest is Settlement {
    bytes32 private constant ROOT = bytes32(type(uint256).max);

    RootReader private reader;
    Header private settled;

    function setUp() public {
        deployTrusting(Defaults.parameters());
        reader = new RootReader();
        Header memory header;
        (header.parentHash,) = state.tip();
        (header.number, header.stateRoot, header.transactionsRoot, header.inbox) = (1, ROOT, ROOT, ROOT);
        Checkpoint memory next = following(1);
        (next.blockHash, next.stateRoot) = (KeccakHeader.hash(header), ROOT);
        registry.register(next, 7, certify(next));
        IStateUpdate.Update memory update;
        (update.system, update.submitter, update.from) = (1, SUBMITTER, header.parentHash);
        update.leaves = leavesOf(1, 1);
        update.leaves[0].blockHash = next.blockHash;
        update.checkpoints = new Checkpoint[](1);
        update.checkpoints[0] = next;
        submit(update);
        settled = header;
    }

    function test_ST9_readsARootOf256Bits() public {
        (bytes32 root,) = reader.read(settled, registry);
        vm.assertEq(root, ROOT);
        vm.assertEq(reader.readIn(settled, state), ROOT);
    }

    function test_gas_readingARoot() public {
        (, uint256 gas) = reader.read(settled, registry);
        vm.assertLt(gas, 15_001, "reading a proven root");
    }

    function test_ST9_refusesARootThatDiffersInItsTopBit() public {
        Header memory header = settled;
        header.stateRoot = ROOT >> 1;
        vm.expectRevert(abi.encodeWithSignature("ST9_NotProven(bytes32)", KeccakHeader.hash(header)));
        reader.read(header, registry);
        vm.expectRevert(abi.encodeWithSignature("ST9_NotProven(bytes32)", KeccakHeader.hash(header)));
        reader.readIn(header, state);
    }
}
