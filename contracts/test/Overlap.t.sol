// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice The merges of an update that overlaps proven blocks.
contract OverlapTest is Settlement {
    address private constant FIRST = address(0xD0);
    address private constant SECOND = address(0xD1);

    function test_RW3_mergesOfProvenBlocksAreNotPaidAgain() public {
        vm.warp(START);
        deployTrusting(Defaults.parameters());
        extend(16);
        extend(20);
        IStateUpdate.Update memory update = unproven(0, 16);
        update.mergers = new address[](15);
        for (uint256 i; i < 15; ++i) {
            update.mergers[i] = FIRST;
        }
        submit(update);
        vm.assertEq(vault.creditOf(FIRST), 2.4 ether);

        // FIRST joins its old proof to SECOND's proof of blocks 17 to 20: one merge of four new ones.
        update = unproven(0, 20);
        update.mergers = new address[](19);
        for (uint256 i; i < 19; ++i) {
            update.mergers[i] = i < 15 || i == 18 ? FIRST : SECOND;
        }
        submit(update);
        vm.assertEq(vault.creditOf(FIRST), 2.4 ether + 0.15 ether);
        vm.assertEq(vault.creditOf(SECOND), 0.45 ether);
    }
}
