// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules, RefundGas, UpdateRules} from "../src/Parameters.sol";
import {IRewardVault} from "../src/interfaces/IRewardVault.sol";
import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";
import {Snapshots, Vm} from "./Base.sol";
import {Defaults} from "./Defaults.sol";
import {Settlement} from "./Settlement.sol";

/// @notice The credits of mergers (RW-3), and their refund (RW-11). Runs are led but not booked. Gas costs one wei.
/// forge-config: default.isolate = false
contract MergeCreditsTest is Settlement {
    address private constant MERGER = address(0xD0);
    uint32 private constant LEAD = 10 minutes;

    /// @dev The prover fees of each further block.
    uint96 private _fees = FEES;

    struct Settled {
        uint256 credits;
        uint256 refund;
        uint256 gas;
    }

    function setUp() public {
        vm.warp(START);
        vm.fee(1);
        _deploy(Defaults.market(), Defaults.shares());
    }

    function test_RW3_aSoleMergerGetsOneCreditWithAllMergeShares() public {
        vm.assertEq(_settle(8, 7, MERGER).credits, 1);
        vm.assertEq(vault.creditOf(MERGER), 8 * uint256(FEES) * Defaults.shares().merge / 10_000);
    }

    /// forge-config: default.fuzz.runs = 32
    function testFuzz_RW3_oneOtherMergerKeepsEveryCredit(uint8 place) public {
        extend(8);
        IStateUpdate.Update memory update = _merged(0, 8, 7, MERGER);
        update.mergers[place % 7] = SUBMITTER;
        vm.assertEq(_send(update).credits, 7);
    }

    function test_RW3_theMergersOfProvenBlocksDoNotCount() public {
        _settle(4, 3, MERGER);
        extend(8);
        IStateUpdate.Update memory update = _merged(0, 8, 7, MERGER);
        update.mergers[2] = SUBMITTER;
        vm.assertEq(_send(update).credits, 1);
    }

    function test_RW11_eachFurtherCreditIsRefunded() public {
        vm.assertEq(_extraRefund(8, 7), 6 * 2_900);
    }

    function test_RW11_noMoreCreditsAreRefundedThanThereAreBlocks() public {
        vm.assertEq(_extraRefund(8, 300), 7 * 2_900);
    }

    /// @dev The cheapest padding names a second account first, and one whose storage the update writes anyway.
    /// An isolated call takes the gas of a transaction, and has no base fee. So the refund is computed here.
    /// forge-config: default.isolate = true
    function test_gas_paddingTheMergersTakesMoreGasThanItsRefund() public {
        _settle(4, 3, MERGER);
        uint64[6] memory sizes = [uint64(3), 4, 16, 64, 128, 900];
        for (uint256 i; i < sizes.length; ++i) {
            (Settled memory sole, Settled memory padded) = _compare(sizes[i], sizes[i] - 1);
            vm.assertLt(2_900 * uint256(sizes[i] - 2), padded.gas - sole.gas, "what padding adds to the refund");
        }
    }

    function test_RW11_creditsAreRefundedIfTheFundFillsThePots() public {
        _fees = 0;
        vm.assertEq(_extraRefund(8, 7), 6 * 2_900);
    }

    function test_RW11_noCreditIsRefundedIfBlocksHaveNoPots() public {
        MarketRules memory rules = Defaults.market();
        rules.minPot = 0;
        _deploy(rules, Defaults.shares());
        _fees = 1 gwei / 8;
        vm.assertEq(_extraRefund(8, 7), 6 * 2_900);
        --_fees;
        vm.assertEq(_extraRefund(8, 7), 0);
    }

    /// @dev The checkpoint's fees exceed the least pots, so the fund adds nothing.
    function test_RW11_noCreditIsRefundedForFreeBlocksBesideRichOnes() public {
        extend(16);
        _fees = 0;
        vm.assertEq(_extraRefund(8, 7), 0);
    }

    function test_RW11_noCreditIsRefundedIfTheVaultLacksTheFees() public {
        _fees = 500 ether;
        _settle(2, 1, MERGER);
        vm.assertEq(vault.unallocated(), 0);
        vm.assertEq(_extraRefund(8, 7), 0);
    }

    /// @dev The pots get what the update's refund leaves, and leave nothing for the credits.
    function test_RW11_noCreditIsRefundedBeforeThePotsAreFilled() public {
        deployTrusting(Defaults.parameters(Defaults.market()));
        upgradeTo(UpdateRules(LEAD, new RefundGas[](0)));
        fundSettlement(350_000 + 8 * 67_000 + 20_000);
        _fees = 0;
        vm.assertEq(_extraRefund(8, 7), 0);
    }

    function test_RW11_noCreditIsRefundedWithoutAMergeShare() public {
        IRewardVault.Shares memory shares = Defaults.shares();
        (shares.leaf, shares.merge) = (shares.leaf + shares.merge, 0);
        _deploy(Defaults.market(), shares);
        vm.assertEq(_extraRefund(8, 7), 0);
    }

    function test_RW3_anOpenRaceCreditsEachMergeAndRefundsNoCredit() public {
        upgradeTo(UpdateRules(0, new RefundGas[](0)));
        vm.assertEq(_extraRefund(8, 7), 0);
        vm.assertEq(_settle(8, 7, MERGER).credits, 7);
    }

    function totalProverFees(uint64 number) internal view override returns (uint128) {
        return number * uint128(_fees);
    }

    function _deploy(MarketRules memory rules, IRewardVault.Shares memory shares) private {
        deployTrusting(Defaults.parameters(rules), shares);
        upgradeTo(UpdateRules(LEAD, new RefundGas[](0)));
        fundSettlement(1 ether);
    }

    function _extraRefund(uint64 blocks, uint256 merges) private returns (uint256) {
        (Settled memory sole, Settled memory padded) = _compare(blocks, merges);
        return padded.refund - sole.refund;
    }

    /// @dev Settles the next blocks with one merger and with two, and undoes both.
    function _compare(uint64 blocks, uint256 merges) private returns (Settled memory sole, Settled memory padded) {
        Snapshots cheats = Snapshots(address(vm));
        uint256 start = cheats.snapshotState();
        (, uint64 tip) = state.tip();
        if (head.number < tip + blocks) extend(tip + blocks);
        IStateUpdate.Update memory update = _merged(tip, tip + blocks, merges, SUBMITTER);
        uint256 certified = cheats.snapshotState();
        sole = _send(update);
        cheats.revertToState(certified);
        update.mergers[0] = prover(tip + 1);
        padded = _send(update);
        cheats.revertToState(start);
    }

    function _settle(uint64 to, uint256 merges, address merger) private returns (Settled memory) {
        extend(to);
        return _send(_merged(0, to, merges, merger));
    }

    function _merged(uint64 from, uint64 to, uint256 merges, address merger)
        private
        view
        returns (IStateUpdate.Update memory update)
    {
        update = unproven(from, to);
        for (uint256 i; i < update.leaves.length; ++i) {
            update.leaves[i].proverFees = _fees;
        }
        update.mergers = _all(merges, merger);
    }

    function _all(uint256 count, address merger) private pure returns (address[] memory mergers) {
        mergers = new address[](count);
        for (uint256 i; i < count; ++i) {
            mergers[i] = merger;
        }
    }

    function _send(IStateUpdate.Update memory update) private returns (Settled memory settled) {
        vm.recordLogs();
        submit(update);
        (, settled.gas,,,) = Snapshots(address(vm)).lastCallGas();
        Vm.Log[] memory logs = vm.getRecordedLogs();
        for (uint256 i; i < logs.length; ++i) {
            if (logs[i].topics[0] != IRewardVault.Credited.selector) continue;
            (IRewardVault.Kind kind, uint256 amount) = abi.decode(logs[i].data, (IRewardVault.Kind, uint256));
            if (kind == IRewardVault.Kind.Merge) ++settled.credits;
            if (kind == IRewardVault.Kind.Refund) settled.refund += amount;
        }
    }
}
