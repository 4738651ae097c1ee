// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules, RefundGas, UpdateRules} from "../src/Parameters.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice A successor refunds by its own figures for each verifier (RW-11). Gas costs one wei.
/// forge-config: default.isolate = false
contract RefundsTest is Settlement {
    /// @dev For eight blocks with the first verifier.
    uint256 private constant FULL = 400_000 + 8 * 60_000;

    function setUp() public {
        vm.warp(START);
        vm.fee(1);
        MarketRules memory rules = Defaults.market();
        rules.updateInterval = 960;
        deployTrusting(Defaults.parameters(rules));
        fundSettlement(1 ether);
        RefundGas[] memory refunds = new RefundGas[](2);
        refunds[0] = RefundGas(400_000, 60_000, 54_000, 45_000, 4);
        refunds[1] = RefundGas(1_000_000, 18_000, 0, 0, 1);
        upgrade(refunds);
    }

    function test_RW11_eachVerifierHasItsFigures() public {
        extend(8);
        vm.assertEq(_refundOf(unproven(0, 8)), FULL);
        extend(100);
        I.Update memory update = unproven(8, 16);
        update.system = 2;
        vm.assertEq(_refundOf(update), 1_000_000 + 8 * 18_000);
    }

    function test_RW11_aSmallUpdateThatIsDueGetsItsWholeAncestry() public {
        extend(6);
        vm.warp(block.timestamp + 960);
        vm.assertEq(_refundOf(unproven(0, 1)), 400_000 + 60_000 + _ancestry(5));
    }

    /// forge-config: default.fuzz.runs = 64
    function testFuzz_RW11_onlyTheNearestCheckpointCounts(uint8 distance, uint8 farther, uint8 padding) public {
        extend(8 + uint64(distance));
        uint64 last = extend(head.number + 1 + farther).number;
        I.Update memory update = unproven(0, 8);
        update.checkpoints = passed(last);
        update.ancestry = new bytes32[](padding);
        vm.assertEq(_refundOf(update), FULL + _ancestry(distance));
    }

    /// forge-config: default.fuzz.runs = 64
    function testFuzz_RW11_splittingEarnsNoAncestry(uint8 cuts, uint8 interval) public {
        while (head.number < 8) extend(head.number + 1 + interval % 24);
        (uint64 from, uint256 sum) = (0, 0);
        for (uint64 to = 1; to <= 8; ++to) {
            if (to < 8 && cuts >> to & 1 == 0) continue;
            sum += _refundOf(unproven(from, to));
            from = to;
        }
        vm.assertTrue(sum >= FULL && sum <= FULL + _ancestry(head.number - 8));
    }

    function test_RW11_refusesIncompleteFigures() public {
        for (uint256 count = 1; count <= 2; ++count) {
            RefundGas[] memory refunds = new RefundGas[](count);
            refunds[0].stepHeaders = 1;
            vm.expectRevert(abi.encodeWithSelector(I.RW11_FiguresInvalid.selector));
            this.upgrade(refunds);
        }
    }

    function upgrade(RefundGas[] memory refunds) public {
        upgradeTo(UpdateRules(0, refunds));
    }

    function _refundOf(I.Update memory update) private returns (uint256) {
        uint256 before = vault.settlementFund();
        submit(update);
        return before - vault.settlementFund();
    }

    function _ancestry(uint256 distance) private pure returns (uint256) {
        return distance == 0 ? 0 : 54_000 + 45_000 * ((distance + 3) / 4);
    }
}
