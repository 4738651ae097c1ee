// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {MarketRules} from "../src/Parameters.sol";
import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {SimulatedGroth16} from "./SimulatedGroth16.sol";
import {World} from "./World.sol";

/// @notice Gas of the updates of `GasTest` under the rules for expensive gas (RW-11 to RW-13).
contract MarketGasTest is World {
    /// @dev 3 % more than the 783,272 and 804,326 gas of contracts that do not have these rules.
    uint256 private constant BAR = 806_770;
    uint256 private constant BAR_WITH_TURN = 828_455;

    // Kept here: the optimizer takes the block's time for a constant.
    uint64 private time = 1_800_000_000;

    function setUp() public {
        vm.warp(time);
        groth16 = Deploy.groth16BatchVerifier(SimulatedGroth16.blockKey(), SimulatedGroth16.ancestryKey());
    }

    function test_gas_thisMeasureAgreesWithForges() public {
        deployWith(groth16);
        fund(1000 ether);
        uint256 here = _gasOfEightAfter(60);
        deployWith(groth16);
        fund(1000 ether);
        submit(updateOf(0, 1, checkpoint(1)));
        vm.warp(time += 60);
        submit(updateOf(1, 9, checkpoint(9)));
        uint256 forges = vm.snapshotGasLastCall("Market", "8 blocks, rules off");
        vm.assertLt(here > forges ? here - forges : forges - here, 1000, "difference");
    }

    function test_gas_refundedUpdate() public {
        _deploy(Defaults.market());
        _record("8 blocks, refunded", _gasOfEightAfter(60), BAR);
    }

    function test_gas_refundedUpdateThatOpensARedundancyTurn() public {
        _deploy(Defaults.market());
        enroll(address(0xB0), 3);
        _record("8 blocks, refunded, redundancy turn", _gasOfEightAfter(60), BAR_WITH_TURN);
    }

    /// @dev The fund fills every pot, and the shares of the first update expire and roll over into this one.
    function test_gas_updateWithFilledPotsAndARollover() public {
        MarketRules memory rules = Defaults.market();
        rules.minPot = uint80(2 * FEES);
        _deploy(rules);
        enroll(address(0xB0), 3);
        _record("8 blocks, refunded, redundancy turn, filled pots, rollover", _gasOfEightAfter(2 hours), BAR_WITH_TURN);
    }

    /// @dev Each of the two provers proves its own blocks.
    function test_gas_updateOfAssignedBlocks() public {
        MarketRules memory rules = Defaults.market();
        rules.assignedBlocks = true;
        _deploy(rules);
        enroll(prover(0), 2);
        _record("8 blocks, refunded, redundancy turn, assigned", _gasOfEightAfter(60), BAR_WITH_TURN);
        vm.assertEq(vault.creditOf(prover(0)), 3 * uint256(FEES));
    }

    /// @dev The only case above the bar: all of the above in one update.
    function test_gas_updateThatUsesEveryRule() public {
        MarketRules memory rules = Defaults.market();
        rules.minPot = uint80(2 * FEES);
        rules.assignedBlocks = true;
        _deploy(rules);
        enroll(prover(0), 2);
        _record("8 blocks, every rule at once", _gasOfEightAfter(2 hours), 840_000);
    }

    function _deploy(MarketRules memory rules) private {
        deployWith(groth16, Defaults.parameters(rules));
        fund(1000 ether);
        fundSettlement(100 ether);
    }

    function _gasOfEightAfter(uint64 seconds_) private returns (uint256) {
        submit(updateOf(0, 1, checkpoint(1)));
        vm.warp(time += seconds_);
        return this.gasAtTenGwei(abi.encodeCall(IStateUpdate.submit, (updateOf(1, 9, checkpoint(9)))));
    }

    function _record(string memory name, uint256 used, uint256 bar) private {
        vm.assertLt(vault.settlementFund(), 100 ether, "the fund paid");
        vm.snapshotValue("Market", name, used);
        vm.assertLt(used, bar, name);
    }

    /// @notice The gas of a transaction to the state update. Forge gives an isolated call no base fee, and so no refund.
    /// This call is the isolated one, and sets the fee from within.
    function gasAtTenGwei(bytes memory data) external returns (uint256 used) {
        vm.fee(10 gwei);
        address to = address(state);
        // The receiver of a transaction is warm.
        vm.assertTrue(to.code.length != 0);
        bool succeeded;
        assembly ("memory-safe") {
            used := gas()
            succeeded := call(gas(), to, 0, add(data, 32), mload(data), 0, 0)
            used := sub(used, gas())
        }
        vm.assertTrue(succeeded);
        used += 21_000;
        for (uint256 i; i < data.length; ++i) {
            used += data[i] == 0 ? 4 : 16;
        }
    }
}
