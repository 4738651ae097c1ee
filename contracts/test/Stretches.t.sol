// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules, RefundGas, UpdateRules} from "../src/Parameters.sol";
import {Leaf, Stretch} from "../src/Types.sol";
import {IRewardVault as V} from "../src/interfaces/IRewardVault.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Snapshots} from "./Base.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {PlainPacking} from "./PlainPacking.sol";
import {Settlement} from "./Settlement.sol";

/// @notice Runs are led but not booked. The submitter proves the blocks, unless a helper has.
abstract contract StretchedRuns is Settlement {
    address internal constant HELPER = address(0xD0);
    /// @dev The refund's figures (RW-14).
    uint256 internal constant STRETCH_GAS = 8_432;
    uint256 internal constant LISTING_GAS = 2_145;
    uint256 internal constant SECOND_PROVER_GAS = 1_500;
    Snapshots internal constant snapshots = Snapshots(address(vm));

    /// @dev With `rivals`, each update opens a redundancy turn.
    function deployLed(MarketRules memory rules, uint160 rivals) internal {
        deployTrusting(Defaults.parameters(rules));
        enroll(address(0xB0), rivals);
        upgradeTo(UpdateRules(10 minutes, new RefundGas[](0)));
        fundSettlement(1 ether);
    }

    /// @dev The next blocks. The helper has proven those whose bits are set in `helped`.
    function next(uint64 blocks, uint256 helped) internal view returns (I.Update memory update) {
        (, uint64 tip) = state.tip();
        update = unproven(tip, tip + blocks);
        for (uint256 i; i < blocks; ++i) {
            update.leaves[i].prover = helped >> i & 1 == 1 ? HELPER : SUBMITTER;
        }
    }

    function refundedGas(I.Update memory update, bool opensTurn) internal pure returns (uint256 gas) {
        for (uint256 i = 1; i < update.leaves.length; ++i) {
            if (update.leaves[i].prover == update.leaves[i - 1].prover) continue;
            gas += (gas == 0 ? SECOND_PROVER_GAS : 0) + STRETCH_GAS + (opensTurn ? LISTING_GAS : 0);
        }
    }
}

/// @notice What the vault pays for stretches (RW-14). Gas costs one wei.
/// forge-config: default.isolate = false
contract StretchesTest is StretchedRuns {
    /// @dev Without merges, a leaf has three quarters of its pot.
    uint256 private constant LEAF = uint256(FEES) * 3 / 4;
    uint96 private constant MIN_POT = 0.001 ether;

    /// @dev The certified fees of each block.
    uint128 private _certified = FEES;

    function setUp() public {
        vm.warp(START);
        vm.fee(1);
        deployLed(Defaults.market(), 3);
    }

    function test_RW14_eachStretchGetsOneCreditForItsLastBlock() public {
        extend(8);
        I.Update memory update = next(8, 0x18);
        _expectPaid(3, SUBMITTER, 3);
        _expectPaid(5, HELPER, 2);
        _expectPaid(8, SUBMITTER, 3);
        submit(update);
        vm.assertEq(vault.creditOf(HELPER), 2 * LEAF);
        vm.assertEq(reputation(HELPER), 2 * GAS);
        vm.assertEq(updates(SUBMITTER), 1);
        (uint128 fees, uint128 gas) = state.claimed();
        vm.assertEq(abi.encode(fees, gas), abi.encode(8 * FEES, 8 * GAS));
    }

    function test_RW14_aStretchThatEarnsNothingIsReportedAllTheSame() public {
        extend(8);
        I.Update memory update = next(8, 0x06);
        (update.leaves[1].proverFees, update.leaves[2].proverFees) = (0, 0);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.StretchPaid(3, HELPER, 2);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.NothingEarned(3, HELPER, 2, 0, 2 * GAS);
        submit(update);
        vm.assertEq(reputation(HELPER), 2 * GAS);
    }

    function test_RW14_theBlocksOfAStretchHaveEqualRedundancyShares() public {
        extend(8);
        I.Update memory update = next(4, 0x08);
        update.leaves[0].proverFees = 10;
        I.Transition memory transition = open(update, SUBMITTER);
        uint256 mean = (2 * uint256(FEES) + 10) / 10 / 3;
        vm.assertEq(abi.encodePacked(transition.shares), abi.encode(mean, mean, mean, FEES / 10));
        bring(own(transition));
        vm.assertEq(vault.creditOf(transition.holder), 3 * mean + FEES / 10);
        vm.assertEq(vault.redundancyReserve(), 0);
    }

    function test_RW12_eachBlockOfAStretchGetsItsPartOfTheRolledShares() public {
        extend(16);
        submit(next(8, 0));
        vm.warp(block.timestamp + 2 hours);
        vault.lapse();
        I.Transition memory transition = open(next(4, 0), SUBMITTER);
        vm.assertLt(2 * uint256(FEES) / 10 - 1, transition.shares[3], "its own share, and an eighth of the rolled ones");
        bring(own(transition));
        vm.assertEq(vault.redundancyReserve(), 4 * uint256(FEES) / 10);
    }

    function test_RW9_aStretchHasOneDebtUnderItsLastBlock() public {
        _certified = 300 ether;
        extend(8);
        I.Update memory update = next(8, 0xF0);
        for (uint256 i; i < 8; ++i) {
            update.leaves[i].proverFees = 300 ether;
        }
        submit(update);
        _assertDebt(4, SUBMITTER, 200 ether);
        _assertDebt(5, address(0), 0);
        _assertDebt(8, HELPER, 1_200 ether);
        fund(1_400 ether);
        vm.assertEq(vault.owed(), 0);
        vm.assertEq(vault.creditOf(HELPER), 900 ether);
    }

    function test_RW9_feesBeyondTheLargestDebtStopNoUpdate() public {
        _certified = type(uint96).max;
        extend(2);
        I.Update memory update = next(2, 0);
        (update.leaves[0].proverFees, update.leaves[1].proverFees) = (type(uint96).max, type(uint96).max);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.PotShort(2, type(uint96).max, 1_000 ether);
        submit(update);
        vm.assertEq(vault.owed(), type(uint96).max - 1_000 ether);
    }

    function testFuzz_RW11_eachFurtherStretchIsRefunded(uint8 helped, bool opensTurn) public {
        if (!opensTurn) deployLed(Defaults.market(), 0);
        extend(8);
        I.Update memory update = next(8, helped);
        uint256 held = vault.settlementFund();
        submit(update);
        vm.assertEq(held - vault.settlementFund(), 350_000 + 8 * 67_000 + refundedGas(update, opensTurn));
    }

    function test_RW14_anOpenRacePaysEachBlockAndRefundsNoStretch() public {
        upgradeTo(UpdateRules(0, new RefundGas[](0)));
        extend(8);
        I.Update memory update = next(8, 0x18);
        uint256 held = vault.settlementFund();
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.Credited(4, HELPER, V.Kind.Leaf, LEAF);
        submit(update);
        vm.assertEq(held - vault.settlementFund(), 350_000 + 8 * 67_000);
    }

    /// @dev The blocks have two checkpoints of different ages. Their fees may lack `minPot`, or exceed the vault's money.
    function testFuzz_RW14_joinedBlocksPayAsSingleOnesButForRounding(bytes32 seed, uint8 helped) public {
        vm.fee(0);
        uint256 start = snapshots.snapshotState();
        uint256[7] memory joined = _balancesAfter(seed, helped, 10 minutes);
        snapshots.revertToState(start);
        uint256[7] memory single = _balancesAfter(seed, helped, 0);
        for (uint256 i; i < joined.length; ++i) {
            vm.assertLt(joined[i] > single[i] ? joined[i] - single[i] : single[i] - joined[i], 4 * 8, "wei");
        }
    }

    function test_RW10_aStretchPaysTheSubmissionOfEachOfItsBlocks() public {
        Stretch[] memory stretches = new Stretch[](1);
        stretches[0] = Stretch({blocks: 3, prover: HELPER, proverFees: 1_300, proverGas: 0, shortfall: 0});
        vm.prank(address(state));
        vault.rewardStretches(stretches, new address[](0), new uint256[](0), 1, SUBMITTER, 0, 100);
        vm.assertEq(vault.creditOf(SUBMITTER), 3 * 100 + 1_000 / 10);
    }

    /// @dev The vault only states that revision. The differential test has the real one.
    function test_RW14_aSuccessorOverTheThirdVaultPaysEachBlock() public {
        vm.mockCall(address(vault), abi.encodeCall(V.revision, ()), abi.encode(3));
        upgradeTo(UpdateRules(10 minutes, new RefundGas[](0)));
        extend(8);
        I.Update memory update = next(8, 0x18);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.Credited(4, HELPER, V.Kind.Leaf, LEAF);
        submit(update);
    }

    function test_RW5_onlyTheStateUpdatePaysStretches() public {
        vm.expectRevert(abi.encodeWithSelector(V.RW5_OnlyStateUpdate.selector, this));
        _payDirectly(0);
    }

    function test_RW11_noCallerGetsMoreThanMinPotForABlock() public {
        vault =
            Deploy.rewardVault(Deploy.office(address(this)), Defaults.shares(), Defaults.parameters(Defaults.market()));
        fundSettlement(1 ether);
        _payDirectly(type(uint128).max);
        vm.assertEq(vault.settlementFund(), 1 ether - 2 * MIN_POT);
    }

    function test_RW13_aVaultThatAssignsBlocksPaysNoStretches() public {
        MarketRules memory rules = Defaults.market();
        rules.assignedBlocks = true;
        deployTrusting(Defaults.parameters(rules));
        vm.expectRevert(abi.encodeWithSelector(V.RW13_NoStretches.selector));
        vm.prank(address(state));
        _payDirectly(0);
    }

    function totalProverFees(uint64 number) internal view override returns (uint128) {
        return number * _certified;
    }

    function _balancesAfter(bytes32 seed, uint8 helped, uint32 leadTime) private returns (uint256[7] memory) {
        upgradeTo(UpdateRules(leadTime, new RefundGas[](0)));
        vm.deal(address(this), 1 ether);
        vault.endow{value: uint256(seed) % 1 ether}();
        uint96 scale = [MIN_POT / 2, 2 * MIN_POT, 400 ether][uint256(seed) % 3];
        _certified = scale;
        extend(3);
        vm.warp(block.timestamp + uint256(seed >> 8) % 2 hours);
        extend(8);
        vm.warp(block.timestamp + uint256(seed >> 40) % 2 hours);
        I.Update memory update = next(8, helped);
        for (uint256 i; i < 8; ++i) {
            update.leaves[i].proverFees = uint96(uint256(keccak256(abi.encode(seed, i))) % scale);
        }
        submit(update);
        return [
            vault.creditOf(SUBMITTER),
            vault.creditOf(HELPER),
            vault.unallocated(),
            vault.owed(),
            vault.protocolReserve(),
            vault.redundancyReserve(),
            vault.settlementFund()
        ];
    }

    function _payDirectly(uint128 shortfall) private {
        Stretch[] memory stretches = new Stretch[](1);
        stretches[0] = Stretch({blocks: 2, prover: HELPER, proverFees: 0, proverGas: 0, shortfall: shortfall});
        vault.rewardStretches(stretches, new address[](0), new uint256[](0), 1, SUBMITTER, 0, 0);
    }

    function _expectPaid(uint64 number, address account, uint64 blocks) private {
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.StretchPaid(number, account, blocks);
        vm.expectEmit(true, true, true, true, address(vault));
        emit V.Credited(number, account, V.Kind.Leaf, blocks * LEAF);
    }

    function _assertDebt(uint64 number, address creditor, uint256 amount) private view {
        (address account, uint96 owed) = vault.debtOf(number);
        vm.assertEq(abi.encode(account, owed), abi.encode(creditor, amount));
    }
}

/// @notice What a further stretch costs its submitter after the refund (RW-14).
/// @dev An isolated call takes the gas of a transaction under Osaka, and has no base fee. So the refund is computed
/// here. Amsterdam adds only to the gas of the second account, which is not refunded.
contract StretchGasTest is StretchedRuns {
    /// @dev The most that an access list saves for the second account.
    uint256 private constant ACCESS_LIST_SAVING = 100;
    /// @dev What the other 19 bytes of a real address add to a packed call.
    uint256 private constant ADDRESS_GAS = 19 * 16;
    /// @dev What any number of one helper's proofs added to an update of the eighth revision, in geth's receipts.
    uint256 private constant WITHOUT_STRETCHES = 6_359;
    /// @dev Every second block.
    uint256 private constant ALTERNATING = type(uint256).max / 3 * 2;

    /// @dev The blocks that have neither fees nor prover gas, so that their stretches earn nothing.
    enum Empty {
        None,
        EverySecond,
        All
    }

    PlainPacking private packing = new PlainPacking();

    function test_gas_alternatingAccountsTakesMoreGasThanItsRefund() public {
        _requireNoGain(true);
    }

    function test_gas_alsoWithoutARedundancyTurn() public {
        _requireNoGain(false);
    }

    function test_gas_aHelpersProofsCostALeaderNoMoreThanWithoutStretches() public {
        uint256[4] memory counts = [uint256(1), 4, 16, 64];
        for (uint256 rivals; rivals < 2; ++rivals) {
            _prepare(rivals != 0);
            uint256 alone = _gasOf(_shaped(128, 0, true, Empty.None), true);
            for (uint256 i; i < counts.length; ++i) {
                I.Update memory helped = _shaped(128, ALTERNATING >> (256 - 2 * counts[i]), true, Empty.None);
                uint256 loss = _gasOf(helped, true) + ADDRESS_GAS - alone - refundedGas(helped, rivals != 0);
                vm.assertLt(loss, WITHOUT_STRETCHES, "the gas that the fund does not refund");
            }
        }
    }

    /// @dev The padder has short addresses, and sends the cheaper of the plain and the packed call.
    function _requireNoGain(bool opensTurn) private {
        _prepare(opensTurn);
        uint64[5] memory sizes = [uint64(2), 3, 16, 32, 128];
        for (uint256 kind; kind < 4; ++kind) {
            (bool isMerged, Empty empty) = (kind == 3, Empty(kind % 3));
            for (uint256 i; i < sizes.length; ++i) {
                uint256 alone = _leastGas(_shaped(sizes[i], 0, isMerged, empty));
                I.Update memory padded = _shaped(sizes[i], ALTERNATING, isMerged, empty);
                uint256 added = _leastGas(padded) - ACCESS_LIST_SAVING - alone;
                vm.assertLt(refundedGas(padded, opensTurn), added, "what padding adds to the refund");
            }
        }
    }

    /// @dev Both accounts have been paid before, and the fund adds nothing to pots.
    function _prepare(bool opensTurn) private {
        vm.warp(START);
        MarketRules memory rules = Defaults.market();
        (rules.minPot, rules.updateBlocks) = (0, 256);
        deployLed(rules, opensTurn ? 3 : 0);
        extend(2);
        submit(next(2, 1));
        extend(130);
        vm.warp(block.timestamp + 12);
    }

    function _shaped(uint64 blocks, uint256 helped, bool isMerged, Empty empty)
        private
        view
        returns (I.Update memory update)
    {
        update = next(blocks, helped);
        for (uint256 i; i < blocks; ++i) {
            Leaf memory leaf = update.leaves[i];
            if (empty == Empty.All || (empty == Empty.EverySecond && i % 2 == 1)) {
                (leaf.proverFees, leaf.proverGas) = (0, 0);
            }
        }
        update.mergers = new address[](isMerged ? blocks - 1 : 0);
        for (uint256 i; i < update.mergers.length; ++i) {
            update.mergers[i] = SUBMITTER;
        }
    }

    function _leastGas(I.Update memory update) private returns (uint256) {
        (uint256 plain, uint256 packed) = (_gasOf(update, false), _gasOf(update, true));
        return plain < packed ? plain : packed;
    }

    /// @dev Submits an update, and undoes it.
    function _gasOf(I.Update memory update, bool isPacked) private returns (uint256 gas) {
        bytes memory call = abi.encodeCall(I.submit, (update));
        if (isPacked) call = abi.encodeCall(I.submitPacked, (packing.pack(call)));
        uint256 start = snapshots.snapshotState();
        vm.prank(SUBMITTER);
        (bool succeeded,) = address(state).call(call);
        (, gas,,,) = snapshots.lastCallGas();
        vm.assertTrue(succeeded);
        snapshots.revertToState(start);
    }
}
