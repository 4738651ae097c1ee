// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {Poseidon2} from "lignum/contracts/src/Poseidon2.sol";
import {Header, ProvenHeader} from "lignum/contracts/src/ProvenHeader.sol";
import {Leaf} from "lignum/contracts/src/Types.sol";
import {IProofVerifier} from "lignum/contracts/src/interfaces/IProofVerifier.sol";

/// @title Verifier of a counter rollup
/// @notice An example of an own proof system (ST-3). The rollup's state is a number, and a block increments it once for
/// each unit of prover gas. The contract executes the blocks again, so it needs neither keys nor trust.
/// @dev Executing a block again is no work, so no proof can show who did it: the submitter chooses the provers that are
/// paid. Systems whose proofs are work must bind each proof to its prover (`docs/rollup/proof-systems.md`).
contract CounterVerifier is IProofVerifier {
    using ProvenHeader for Header;

    /// @inheritdoc IProofVerifier
    /// @dev `proof` has the counter before the first leaf, and the headers from the block `from` to the checkpoint's.
    function verify(
        address,
        bytes32 from,
        Leaf[] calldata leaves,
        address[] calldata mergers,
        bytes32[] calldata ancestry,
        bytes calldata proof
    ) external pure returns (bool) {
        (uint256 counter, Header[] memory headers) = abi.decode(proof, (uint256, Header[]));
        if (mergers.length != 0 || ancestry.length > 1 || headers.length <= leaves.length) return false;
        if (ancestry.length == 0 && headers.length != leaves.length + 1) return false;

        bytes32 blockHash = headers[0].hash();
        if (blockHash != from || headers[0].stateRoot != _stateRoot(counter)) return false;
        for (uint256 i = 1; i < headers.length; ++i) {
            Header memory header = headers[i];
            if (header.parentHash != blockHash || header.number != headers[i - 1].number + 1) return false;
            blockHash = header.hash();
            // The headers after the last leaf only lead to the checkpoint.
            if (i > leaves.length) continue;
            counter += header.proverGasUsed;
            if (header.stateRoot != _stateRoot(counter) || !_agrees(header, blockHash, leaves[i - 1])) return false;
        }
        return ancestry.length == 0 || blockHash == ancestry[0];
    }

    /// @inheritdoc IProofVerifier
    function verifyingKeysHash() external pure returns (bytes32) {
        return keccak256("lignum.example.counter.v1");
    }

    /// @dev Whether the leaf states what the header says, and the block's users paid for its prover gas.
    function _agrees(Header memory header, bytes32 blockHash, Leaf calldata leaf) private pure returns (bool) {
        return leaf.blockHash == blockHash && leaf.proverGas == header.proverGasUsed
            && leaf.proverFees == header.proverFees
            && header.proverFees == uint256(header.proverGasUsed) * header.proverPrice;
    }

    function _stateRoot(uint256 counter) private pure returns (bytes32) {
        return bytes32(Poseidon2.rootOf(counter, 0, new uint256[3][](1)));
    }
}
