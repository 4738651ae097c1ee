// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {ISP1Verifier, PinnedCode, Sp1WorkVerifier} from "../../../examples/sp1/contracts/Sp1WorkVerifier.sol";

/// @notice A key folder's `RollupVerifier`, with arguments in the place of its constants.
contract RecordedVerifier is PinnedCode, Sp1WorkVerifier {
    constructor(ISP1Verifier sp1_, bytes32 circuit, bytes32 program_, bytes32 rules_, bytes32 codeHash)
        PinnedCode(sp1_, codeHash)
        Sp1WorkVerifier(sp1_, circuit, program_, rules_)
    {}
}
