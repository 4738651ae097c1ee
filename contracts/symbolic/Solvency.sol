// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Checkpoint, Leaf, Stretch} from "../src/Types.sol";
import {IRewardVault} from "../src/interfaces/IRewardVault.sol";
import {Defaults} from "../test/Defaults.sol";
import {Symbolic} from "./Symbolic.sol";

/// @notice RW-5: from any state, one call changes the vault's balance and its books by the same amount. Only three
/// accounts take part. This contract stands in for the registry and the state update.
contract Solvency is Symbolic {
    // `forge inspect RewardVault storage` shows its layout.
    uint256 private constant WINDOW_SLOT = 1;
    uint256 private constant UNALLOCATED_SLOT = 2;
    uint256 private constant OLDEST_DEBT_SLOT = 3;
    uint256 private constant PAYOUTS_SLOT = 5;
    uint256 private constant FUND_AND_ROLLOVER_SLOT = 6;
    uint256 private constant ALLOWANCE_SLOT = 7;

    address public stateUpdate = address(this);
    IRewardVault private vault;

    modifier balanced() {
        uint256 books = _books();
        uint256 balance = address(vault).balance;
        _;
        unchecked {
            assert(_books() + balance == books + address(vault).balance);
        }
    }

    /// @dev For calls whose exact sums are too hard for the solver. It misses an error that is a multiple of 2^80 wei.
    modifier balancedModulo() {
        uint256 books = _books();
        _;
        assert(uint80(_books()) == uint80(books));
    }

    function setUp() public {
        vm.warp(START);
        bytes memory arguments = abi.encode(this, Defaults.shares(), Defaults.parameters(Defaults.market()));
        vault = IRewardVault(withAnyStorage(deploy("code/RewardVault.json", arguments)));
        vm.deal(address(vault), 2 ** 100);
        vm.deal(address(this), 2 ** 100);
    }

    function check_lapse() public balanced {
        vault.lapse();
    }

    function check_claim() public balanced {
        vm.store(address(vault), keccak256(abi.encode(ALICE, PAYOUTS_SLOT)), 0);
        vault.claim(ALICE);
    }

    function check_depositWithoutDebts(uint96 amount, uint8 kind) public balanced {
        vm.assume(vault.owed() == 0);
        if (kind == 0) vault.fund{value: amount}();
        else if (kind == 1) vault.endow{value: amount}();
        else vault.fundSettlement{value: amount}();
    }

    function check_refund(uint64 gas, uint64 baseFee) public balanced {
        vm.fee(baseFee);
        vault.refundUpdate(ALICE, 1, 1, gas, new Checkpoint[](0));
    }

    function check_redundantProof(uint256 share, uint64 settledAt) public balanced {
        _assumeNothingLapses();
        uint256[] memory shares = new uint256[](1);
        shares[0] = share;
        vault.rewardRedundancy(ALICE, 1, shares, settledAt);
    }

    function check_oneDebt() public balancedModulo {
        (address creditor,) = vault.debtOf(uint64(slotOf(address(vault), OLDEST_DEBT_SLOT) >> 208));
        vm.assume(creditor == ALICE);
        vault.payDebts(1);
    }

    /// @dev The block has no bonus, top-up, merge, bounty, rollover or reputation.
    function check_oneFundedBlock(uint96 fees) public balancedModulo {
        _assumeFunded(fees);
        Leaf[] memory leaves = new Leaf[](1);
        leaves[0] = Leaf(0, ALICE, fees, 0);
        vault.reward(leaves, new address[](0), new uint256[](0), 1, BOB, 0, 0);
    }

    /// @dev The same for a stretch of four blocks (RW-14).
    function check_oneFundedStretch(uint96 fees) public balancedModulo {
        _assumeFunded(fees);
        Stretch[] memory stretches = new Stretch[](1);
        stretches[0] = Stretch({blocks: 4, prover: ALICE, proverFees: fees, proverGas: 0, shortfall: 0});
        vault.rewardStretches(stretches, new address[](0), new uint256[](0), 1, BOB, 0, 0);
    }

    function _assumeFunded(uint96 fees) private {
        _assumeNothingLapses();
        vm.assume(fees >= 0.001 ether);
        vm.assume(fees <= uint80(slotOf(address(vault), UNALLOCATED_SLOT) >> 80));
        vm.assume(slotOf(address(vault), FUND_AND_ROLLOVER_SLOT) == 0);
        vm.store(address(vault), bytes32(ALLOWANCE_SLOT), 0);
    }

    function _assumeNothingLapses() private view {
        vm.assume(uint40(slotOf(address(vault), WINDOW_SLOT) >> 136) == START / 1 hours);
    }

    function _books() private view returns (uint256) {
        unchecked {
            return vault.unallocated() + vault.protocolReserve() + vault.redundancyReserve() + vault.settlementFund()
                + vault.creditOf(ALICE) + vault.creditOf(BOB) + vault.creditOf(CAROL);
        }
    }
}
