// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {RefundGas, UpdateRules} from "../src/Parameters.sol";
import {Checkpoint, Leaf} from "../src/Types.sol";
import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement, Trusting} from "./Settlement.sol";

interface Sweeping {
    function sweep() external;
}

/// @notice The code of an account (EIP-7702) that asks for its credit and its bond again while it is being paid.
contract Reentering {
    receive() external payable {
        (bool claimed,) = msg.sender.call(abi.encodeWithSignature("claim(address)", this));
        (bool withdrawn,) = msg.sender.call(abi.encodeWithSignature("withdraw(address)", this));
        require(!claimed && !withdrawn, "paid twice");
    }
}

/// @notice A rollup with a settlement fund and four provers. The test is its governor, and draws numbers from a seed.
abstract contract GovernedMarket is Settlement {
    uint160 internal constant FIRST = 0xA0;
    uint160 internal constant PROVERS = 4;

    uint256 internal seed;

    function setUp() public {
        vm.warp(START);
        vm.fee(10 gwei);
        firstGovernor = address(this);
        deployWith(new Trusting(), Defaults.parameters(Defaults.market()));
        delete chain;
        chain.push(genesis);
        enroll(address(FIRST), PROVERS);
    }

    function draw(uint256 below) internal returns (uint256) {
        seed = uint256(keccak256(abi.encode(seed)));
        return seed % below;
    }

    function drawProver() internal returns (address) {
        return address(FIRST + uint160(draw(PROVERS)));
    }

    function install(address successor) internal {
        registry.nameSuccessor(successor, type(uint64).max, 0, "");
        vm.warp(block.timestamp + 7 days);
        registry.installSuccessor();
    }

    /// @dev RW-5: the vault holds what its books say, to the wei.
    function assertBalanced() internal view {
        uint256 sum = vault.unallocated() + vault.protocolReserve() + vault.redundancyReserve() + vault.settlementFund();
        for (uint160 i; i < PROVERS; ++i) {
            sum += vault.creditOf(address(FIRST + i));
        }
        vm.assertEq(sum, address(vault).balance);
    }
}

/// @notice The invariants over random histories with bookings, upgrades and early reverts. Each ends in a wind-down.
contract WholeLifeTest is GovernedMarket {
    mapping(string what => uint256) private seen;

    /// forge-config: default.isolate = false
    /// forge-config: default.gas_limit = 9000000000
    function test_RW5_ST10_ST12_theBooksBalanceUntilAllMoneyHasLeft() public {
        for (uint256 history; history < 10; ++history) {
            this.live(history);
        }
        // A step may be refused, so histories in which nothing succeeds would pass.
        string[7] memory kinds = ["race", "turn", "debt", "redundant proof", "booking", "upgrade", "revert"];
        for (uint256 i; i < kinds.length; ++i) {
            vm.assertLt(2, seen[kinds[i]], kinds[i]);
        }
        vm.assertEq(seen["refused holder"], 0);
    }

    function test_ST6_aNewProverGetsTheTurnOfAFreedPosition() public {
        extend(8);
        vm.warp(START + 5 hours);
        address last = address(FIRST + PROVERS - 1);
        while (_holder() != last) vm.warp(block.timestamp + 30 minutes);
        vm.prank(address(FIRST));
        provers.deregister();
        enroll(address(0xEE), 1);
        vm.assertEq(_holder(), address(0xEE));
    }

    function live(uint256 history) external {
        setUp();
        _upgrade();
        for (uint256 i; i < 150; ++i) {
            uint64 before = _tip();
            try this.step(1000 * history + i) {} catch {}
            assertBalanced();
            vm.assertTrue(_tip() >= before);
        }
        // Whatever has happened, settlement can go on.
        _grow(11);
        vm.warp(block.timestamp + 5 hours);
        settle(_tip(), head.number, drawProver());
        assertTip(head.number);
        _windDown();
    }

    function step(uint256 seed_) external {
        seed = seed_;
        address who = drawProver();
        uint256 kind = draw(40);
        if (kind < 6) _grow(1 + uint64(draw(10)));
        else if (kind < 8) fund(draw(24 ether));
        else if (kind < 10) fundSettlement(draw(0.05 ether));
        else if (kind < 13) vm.warp(block.timestamp + draw(draw(3) == 0 ? 12 hours : 30 minutes));
        else if (kind < 18) _book(who);
        else if (kind < 19) vault.claim(who);
        else if (kind < 20) _upgrade();
        else if (kind < 21) _revertEarly();
        else _update(who);
    }

    function _grow(uint64 blocks) private {
        extend((head.number > _tip() ? head.number : _tip()) + blocks);
    }

    function _book(address who) private {
        vm.prank(who);
        state.book(who);
        ++seen["booking"];
    }

    function _upgrade() private {
        upgradeTo(UpdateRules(24 minutes, new RefundGas[](0)));
        if (_tip() != 0) ++seen["upgrade"];
    }

    function _revertEarly() private {
        state.announceEarlyRevert(_tip(), registry.generation(), type(uint64).max);
        vm.warp(block.timestamp + 30 minutes + 1);
        revertChain();
        ++seen["revert"];
    }

    /// @dev Settles the rest of a run, or a few blocks. Every third update is proven again within its window.
    function _update(address who) private {
        uint64 from = _tip();
        uint64 to = draw(2) == 0 ? from / 8 * 8 + 8 : from + 1 + uint64(draw(4));
        (bool inTurn,,,) = state.turn();
        IStateUpdate.Transition memory transition = open(from, to < head.number ? to : head.number, who);
        ++seen[inTurn ? "turn" : "race"];
        if (vault.owed() != 0) ++seen["debt"];
        if (draw(3) != 0) return;
        vm.warp(block.timestamp + draw(1 hours + 1));
        vm.prank(transition.holder);
        try state.submitRedundant(own(transition)) {
            ++seen["redundant proof"];
        } catch (bytes memory reason) {
            if (bytes4(reason) != IStateUpdate.RW4_NothingEarned.selector) ++seen["refused holder"];
        }
    }

    function _windDown() private {
        address end = Deploy.create("WindDown", abi.encode(vault, FIRST, 2));
        install(end);
        assertBalanced();
        (bool isOpen,,) = IStateUpdate(end).boundary(head.blockHash);
        vm.assertTrue(isOpen);
        fund(vault.owed());
        vault.payDebts(10_000);
        for (uint160 i; i < PROVERS; ++i) {
            vm.prank(address(FIRST + i));
            provers.deregister();
        }
        vm.warp(block.timestamp + 1 days);
        Sweeping(end).sweep();
        for (uint160 i; i < PROVERS; ++i) {
            address who = address(FIRST + i);
            vm.etch(who, abi.encodePacked(hex"ef0100", new Reentering()));
            if (vault.creditOf(who) != 0) vault.claim(who);
            provers.withdraw(who);
        }
        vm.assertLt(address(vault).balance + address(provers).balance + vault.owed(), 8, "wei that are left");
    }

    function _tip() private view returns (uint64 number) {
        (, number) = state.tip();
    }

    function _holder() private view returns (address holder) {
        (,, holder,) = state.turn();
    }
}

/// @notice The test itself takes office, and calls the vault with random arguments.
contract HostileSuccessorTest is GovernedMarket {
    /// forge-config: default.isolate = false
    function test_ST10_noSuccessorUnbalancesTheVaultOrLowersACredit() public {
        install(address(this));
        uint256 accepted;
        for (uint64 i; i < 1000; ++i) {
            uint256 credit = vault.creditOf(address(FIRST));
            try this.step(i) {
                ++accepted;
            } catch {}
            assertBalanced();
            vm.assertTrue(vault.creditOf(address(FIRST)) >= credit);
        }
        vm.assertLt(900, accepted, "accepted calls");
    }

    function takeOffice(address) external {}

    function step(uint64 number) external {
        seed = number;
        vm.warp(block.timestamp + draw(20 minutes));
        uint256 kind = draw(8);
        if (kind == 0) fund(draw(30 ether));
        else if (kind == 1) fundSettlement(draw(1 ether));
        else if (kind == 2) vault.rewardRedundancy(drawProver(), 1, _amounts(), uint64(block.timestamp - draw(2 hours)));
        else if (kind == 3) vault.refundUpdate(drawProver(), 1, 1, _amount() >> 30, new Checkpoint[](0));
        else _reward(number + 1 + uint64(draw(4)));
    }

    function _reward(uint64 first) private {
        uint256[] memory bonuses = _amounts();
        Leaf[] memory leaves = new Leaf[](bonuses.length);
        for (uint256 i; i < leaves.length; ++i) {
            leaves[i] = Leaf(0, drawProver(), uint64(_amount()), uint64(_amount()));
        }
        address[] memory mergers = new address[](draw(4));
        for (uint256 i; i < mergers.length; ++i) {
            mergers[i] = drawProver();
        }
        vault.reward(leaves, mergers, bonuses, first, drawProver(), uint80(_amount()), _amount());
    }

    function _amounts() private returns (uint256[] memory amounts) {
        amounts = new uint256[](1 + draw(4));
        for (uint256 i; i < amounts.length; ++i) {
            amounts[i] = _amount();
        }
    }

    /// @dev Mostly up to 18 ether, and sometimes of any size.
    function _amount() private returns (uint256) {
        return draw(type(uint256).max) >> (draw(8) == 0 ? draw(256) : 192 + draw(24));
    }
}
