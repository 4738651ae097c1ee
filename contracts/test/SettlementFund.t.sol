// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules, Parameters} from "../src/Parameters.sol";
import {Checkpoint} from "../src/Types.sol";
import {IProofVerifier} from "../src/interfaces/IProofVerifier.sol";
import {IRewardVault as V} from "../src/interfaces/IRewardVault.sol";
import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement, Trusting} from "./Settlement.sol";

/// @notice The settlement fund (RW-11). Blocks are empty, so that a submitter's credit is its refund.
/// @dev An isolated call has no base fee.
/// forge-config: default.isolate = false
contract SettlementFundTest is Settlement {
    uint256 private constant FUND = 10 ether;
    uint256 private constant BASE_FEE = 10 gwei;
    uint256 private constant BLOCK_GAS = 67_000;
    uint256 private constant UPDATE_GAS = 350_000;
    /// @dev The refund of a full update, which has eight blocks.
    uint256 private constant FULL = (UPDATE_GAS + 8 * BLOCK_GAS) * BASE_FEE;
    uint80 private constant MIN_POT = 0.001 ether;

    /// @dev What the validators certify for each block.
    uint128 private certified;

    function setUp() public {
        vm.warp(START);
        vm.fee(BASE_FEE);
        _deploy(0);
    }

    function test_RW11_holdsWhatItWasGiven() public {
        MarketRules memory rules = Defaults.market();
        (rules.assignedBlocks, rules.updateInterval) = (true, 960);
        deployTrusting(Defaults.parameters(rules));
        vm.assertEq(abi.encode(vault.market()), abi.encode(rules));
        vm.assertTrue(state.refundsGas());
    }

    function test_RW11_refundsAFullUpdateAtTheBaseFee() public {
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.Reserved(V.Reserve.Settlement, 0, 0, FUND);
        fundSettlement(FUND);
        extend(8);
        IStateUpdate.Update memory update = _empty(0, 8);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.Released(V.Reserve.Settlement, 1, 8, FULL);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.Credited(8, SUBMITTER, V.Kind.Refund, FULL);
        // The sender is not the account that the update was proven for.
        state.submit(update);
        vm.assertEq(vault.creditOf(SUBMITTER), FULL);
        vm.assertEq(vault.settlementFund(), FUND - FULL);
        vault.claim(SUBMITTER);
        vm.assertEq(SUBMITTER.balance, FULL);
    }

    function test_RW11_paddingEarnsNothing() public {
        fundSettlement(FUND);
        extend(8);
        IStateUpdate.Update memory update = _empty(0, 8);
        update.proof = new bytes(20_000);
        update.ancestry = new bytes32[](100);
        state.submit(update);
        vm.assertEq(vault.creditOf(SUBMITTER), FULL);
    }

    /// forge-config: default.fuzz.runs = 32
    function testFuzz_RW11_splittingEarnsNothing(uint8 cuts, uint40 baseFee) public {
        vm.fee(baseFee);
        fundSettlement(FUND);
        extend(8);
        uint64 from;
        for (uint64 to = 1; to <= 8; ++to) {
            if (to < 8 && cuts >> to & 1 == 0) continue;
            submit(_empty(from, to));
            from = to;
        }
        vm.assertEq(vault.creditOf(SUBMITTER), FULL / BASE_FEE * (baseFee < 100 gwei ? baseFee : 100 gwei));
    }

    function test_RW11_aLargeUpdateGetsTheFixedPartOnce() public {
        fundSettlement(FUND);
        extend(20);
        submit(_empty(0, 20));
        vm.assertEq(vault.creditOf(SUBMITTER), (UPDATE_GAS + 20 * BLOCK_GAS) * BASE_FEE);
    }

    function test_RW11_oneSmallUpdateInEachIntervalGetsTheWholeFixedPart() public {
        MarketRules memory rules = Defaults.market();
        (rules.minPot, rules.updateInterval) = (0, 960);
        deployTrusting(Defaults.parameters(rules));
        fundSettlement(FUND);
        extend(8);
        uint256 part = (UPDATE_GAS / 4 + 2 * BLOCK_GAS) * BASE_FEE;
        uint256 whole = (UPDATE_GAS + 2 * BLOCK_GAS) * BASE_FEE;
        vm.warp(START + 959);
        state.submit(_empty(0, 2));
        vm.assertEq(vault.creditOf(SUBMITTER), part);
        vm.warp(START + 959 + 960);
        state.submit(_empty(2, 4));
        vm.assertEq(vault.creditOf(SUBMITTER), part + whole);
        state.submit(_empty(4, 6));
        vm.assertEq(vault.creditOf(SUBMITTER), 2 * part + whole);
    }

    function test_RW11_repeatingEarnsNothing() public {
        fundSettlement(FUND);
        extend(8);
        IStateUpdate.Update memory update = _empty(0, 8);
        submit(update);
        submit(update);
        vm.assertEq(vault.creditOf(SUBMITTER), FULL);
        extend(10);
        submit(_empty(0, 10));
        vm.assertEq(vault.creditOf(SUBMITTER), FULL + FULL / 4);
    }

    function test_RW11_refundsNoBaseFeeAboveTheHighest() public {
        fundSettlement(FUND);
        extend(8);
        vm.fee(100 gwei + 1);
        submit(_empty(0, 8));
        vm.assertEq(vault.creditOf(SUBMITTER), 10 * FULL);
    }

    function test_RW11_aShortFundPaysWhatItHoldsAndAnEmptyOneStopsNoUpdate() public {
        _deploy(MIN_POT);
        fundSettlement(FULL - 1);
        extend(24);
        IStateUpdate.Update memory update = _empty(0, 8);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.RefundShort(8, FULL, FULL - 1);
        submit(update);
        update = _empty(8, 16);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.RefundShort(16, FULL, 0);
        submit(update);
        assertTip(16);
        // The fund owes nothing, and takes nothing from the pots.
        fundSettlement(FUND);
        vm.assertEq(vault.creditOf(SUBMITTER), FULL - 1);
        vm.assertEq(vault.settlementFund(), FUND);
        vm.assertEq(vault.unallocated(), 1000 ether);
        vm.assertEq(vault.owed(), 0);
    }

    /// @dev The blocks have fees here, but the submission share goes to the reserve (ST-6).
    function test_RW11_refundsInAnotherProversTurn() public {
        fundSettlement(FUND);
        certified = FEES;
        enroll(address(0xB0), 1);
        extend(8);
        vm.warp(START + 5 hours);
        (,, address holder,) = state.turn();
        vm.assertEq(holder, address(0xB0));
        settle(0, 8, SUBMITTER);
        vm.assertEq(vault.creditOf(SUBMITTER), FULL);
    }

    function test_RW11_fillsSmallPotsOnly() public {
        _deploy(MIN_POT);
        vm.fee(0);
        fundSettlement(FUND);
        certified = MIN_POT / 8;
        extend(2);
        certified = MIN_POT * 13 / 16;
        extend(4);
        IStateUpdate.Update memory update = _empty(0, 4);
        update.leaves[1].proverFees = MIN_POT / 4;
        update.leaves[2].proverFees = MIN_POT;
        update.leaves[3].proverFees = 2 * MIN_POT;
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.Released(V.Reserve.Settlement, 1, 4, MIN_POT * 7 / 4);
        submit(update);
        vm.assertEq(vault.settlementFund(), FUND - MIN_POT * 7 / 4);
        vm.assertEq(vault.creditOf(prover(1)), 2 * MIN_POT * 3 / 4);
        vm.assertEq(vault.creditOf(prover(2)), 3 * MIN_POT * 3 / 4);
    }

    /// @dev A broken verifier puts all fees on one block, and cuts the blocks into updates as it likes.
    /// forge-config: default.fuzz.runs = 64
    function testFuzz_RW11_movingFeesBetweenBlocksFillsNoFurtherPot(uint8 cuts, uint8 rich, uint64 fees) public {
        _deploy(MIN_POT);
        vm.fee(0);
        fundSettlement(FUND);
        certified = fees % (2 * MIN_POT);
        extend(8);
        uint64 from;
        for (uint64 to = 1; to <= 8; ++to) {
            if (to < 8 && cuts >> to & 1 == 0) continue;
            IStateUpdate.Update memory update = _empty(from, to);
            if (from <= rich % 8 && rich % 8 < to) update.leaves[rich % 8 - from].proverFees = uint96(8 * certified);
            submit(update);
            from = to;
        }
        vm.assertEq(FUND - vault.settlementFund(), certified < MIN_POT ? 8 * (MIN_POT - certified) : 0);
    }

    function test_RW11_aFartherCheckpointAllowsNoTopUp() public {
        _deploy(MIN_POT);
        fundSettlement(FUND);
        certified = MIN_POT;
        extend(8);
        certified = MIN_POT / 2;
        extend(16);
        IStateUpdate.Update memory update = _empty(0, 8);
        update.checkpoints = passed(16);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.TopUpsLimited(8, 0);
        submit(update);
        vm.assertEq(vault.settlementFund(), FUND - FULL);
    }

    function test_RW11_refundsBeforeItFillsPots() public {
        _deploy(MIN_POT);
        fundSettlement(FULL + MIN_POT * 3 / 2);
        extend(8);
        submit(_empty(0, 8));
        vm.assertEq(vault.settlementFund(), 0);
        vm.assertEq(vault.creditOf(SUBMITTER), FULL + MIN_POT * 3 / 2 / 10);
        vm.assertEq(vault.creditOf(prover(1)), MIN_POT * 3 / 4);
        vm.assertEq(vault.creditOf(prover(2)), MIN_POT * 3 / 8);
    }

    function test_RW11_onlyTheStateUpdateRefunds() public {
        fundSettlement(FUND);
        vm.expectRevert(abi.encodeWithSelector(V.RW5_OnlyStateUpdate.selector, address(this)));
        vault.refund(address(this), 1, 8, 0);
        vm.expectRevert(abi.encodeWithSelector(V.RW5_OnlyStateUpdate.selector, address(this)));
        vault.refundUpdate(address(this), 1, 8, 1, new Checkpoint[](0));
    }

    function test_RW11_theFundCountsTowardsTheVaultsLimit() public {
        fundSettlement(type(uint80).max - 1000 ether);
        vm.deal(address(this), 1);
        vm.expectRevert(abi.encodeWithSelector(V.RW5_FundTooLarge.selector, 1));
        vault.fundSettlement{value: 1}();
        vm.expectRevert(abi.encodeWithSelector(V.RW5_FundTooLarge.selector, 1));
        vault.endow{value: 1}();
    }

    function test_RW11_aVaultWithoutTheRuleTakesNoMoneyAndRefundsNothing() public {
        deployTrusting(Defaults.parameters());
        vm.assertFalse(state.refundsGas());
        vm.deal(address(this), 1);
        vm.expectRevert(abi.encodeWithSelector(V.RW11_NoFund.selector));
        vault.fundSettlement{value: 1}();
        vm.prank(address(state));
        vault.refund(SUBMITTER, 1, 8, 0);
        vm.assertEq(vault.creditOf(SUBMITTER), 0);
    }

    function test_RW11_refusesIncompleteRules() public {
        MarketRules memory rules;
        rules.refundMaxBaseFee = 1;
        _refused(rules);
        (rules.refundMaxBaseFee, rules.rollover) = (0, true);
        _refused(rules);
        (rules.updateBlocks, rules.minPot) = (1, 1);
        _refused(rules);
    }

    /// @dev The successor is deployed without the rules.
    function test_RW11_aSuccessorRefundsIfTheVaultHasAFund() public {
        fundSettlement(FUND);
        installSuccessor();
        extend(8);
        submit(_empty(0, 8));
        vm.assertEq(vault.creditOf(SUBMITTER), FULL);
    }

    function test_RW11_aSuccessorCallsNoVaultWithoutAFund() public {
        deployTrusting(Defaults.parameters());
        IProofVerifier[] memory verifiers = new IProofVerifier[](1);
        verifiers[0] = new Trusting();
        Parameters memory given = Defaults.parameters(Defaults.market());
        vm.assertFalse(Deploy.stateUpdate(registry, vault, provers, genesis, verifiers, given).refundsGas());
    }

    function totalProverFees(uint64 number) internal view override returns (uint128) {
        return number * certified;
    }

    function _deploy(uint80 minPot) private {
        MarketRules memory rules = Defaults.market();
        rules.minPot = minPot;
        deployTrusting(Defaults.parameters(rules));
    }

    function _empty(uint64 from, uint64 to) private view returns (IStateUpdate.Update memory update) {
        update = unproven(from, to);
        for (uint256 i; i < update.leaves.length; ++i) {
            update.leaves[i].proverFees = 0;
        }
    }

    function _refused(MarketRules memory rules) private {
        vm.expectRevert(abi.encodeWithSelector(V.RW11_RulesIncomplete.selector));
        this.deployVault(rules);
    }

    function deployVault(MarketRules memory rules) external {
        Deploy.rewardVault(registry, Defaults.shares(), Defaults.parameters(rules));
    }
}
