// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity ^0.8.37;

import {TwoChains} from "./TwoChains.sol";

/// @notice Users, a relayer that may turn dishonest, and callers of `pay` with right and wrong claims.
contract Actors is TwoChains {
    uint160 private constant USERS = 4;
    /// The two chains share this EVM, so each user has an address for each chain.
    uint160 private constant ON_L1 = 0x10000;
    uint160 private constant ON_L2 = 0x20000;

    uint256[] private _amounts;
    mapping(uint256 id => bool) private _wasPaid;
    mapping(address => uint256) private _received;
    /// Ether that the relayer has invented, and how many withdrawals came before.
    uint256 private _invented;
    uint256 private _soundCount = type(uint256).max;

    function deposit(uint8 user, uint64 amount) external {
        _deposit(address(ON_L2 + user % USERS), 0.001 ether + uint256(amount));
    }

    function relay(uint8 most) external {
        if (_invented == 0) _relay(most % 4);
    }

    function invent(uint256 chance, uint8 user) external {
        if (uint256(keccak256(abi.encode(chance, user))) % 16 != 0) return;
        if (_invented == 0) _soundCount = withdrawals.length;
        _invented += 100 ether;
        _invent(address(ON_L2 + user % USERS), 100 ether);
    }

    function withdraw(uint8 user, uint8 to, uint256 amount) external {
        address from = address(ON_L2 + user % USERS);
        if (from.balance == 0) return;
        _amounts.push(amount % from.balance + 1);
        _withdraw(from, address(ON_L1 + to % USERS), _amounts[_amounts.length - 1]);
    }

    /// @dev Proves one withdrawal from any settled state, perhaps one that lacks it, and perhaps changes the claim.
    function pay(uint256 id, uint256 count, uint8 lie) external {
        if (withdrawals.length == 0) return;
        (id, count) = (id % withdrawals.length, withdrawals.length - count % 2 * (count % withdrawals.length));
        Claim memory claim = _claim(id, count, address(l2));
        bool isDue = id < count && id < _soundCount && !_wasPaid[id];
        if (lie % 8 == 1) claim.withdrawal.id += 1;
        if (lie % 8 == 2) claim.withdrawal.to = address(uint160(claim.withdrawal.to) ^ 1);
        if (lie % 8 == 3) claim.withdrawal.inbox = claim.withdrawal.inbox == l1.inbox() ? bytes32(0) : l1.inbox();
        if (!isDue || (lie % 8 > 0 && lie % 8 < 4)) {
            vm.expectRevert();
        } else {
            _wasPaid[id] = true;
            _received[claim.withdrawal.to] += _amounts[id];
        }
        _pay(claim);
    }

    function checkPayments() external view {
        for (uint160 user = ON_L1; user < ON_L1 + USERS; ++user) {
            vm.assertEq(address(user).balance, _received[address(user)]);
        }
        for (uint256 id; id <= withdrawals.length; ++id) {
            require(l1.isPaid(id) == _wasPaid[id], "L1 has paid another withdrawal");
        }
    }

    function checkBacking() external view {
        uint256 owed;
        for (uint160 user = ON_L2; user < ON_L2 + USERS; ++user) {
            owed += address(user).balance;
        }
        for (uint256 id; id < withdrawals.length; ++id) {
            if (!_wasPaid[id]) owed += _amounts[id];
        }
        vm.assertGe(address(l1).balance + _invented, owed);
    }
}

contract SolvencyTest {
    Actors private _actors;

    function setUp() external {
        _actors = new Actors();
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(_actors);
    }

    function invariant_eachPaymentMatchesOneWithdrawal() external view {
        _actors.checkPayments();
    }

    function invariant_l1CoversAllEtherOfTheUsersExceptInventedEther() external view {
        _actors.checkBacking();
    }
}
