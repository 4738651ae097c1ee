// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {IFeeSignal} from "../src/interfaces/IFeeSignal.sol";
import {IProverRegistry} from "../src/interfaces/IProverRegistry.sol";
import {Defaults} from "../test/Defaults.sol";
import {Symbolic} from "./Symbolic.sol";

contract Bonds is Symbolic {
    /// @notice ST-6: a registered prover can always leave, and gets its bond from `leaveDelay` on, if the ether is there.
    function check_bondReturns(uint32 wait, address caller) public {
        vm.warp(START);
        address registry = withAnyStorage(deploy("code/ProverRegistry.json", abi.encode(Defaults.parameters())));
        IProverRegistry provers = IProverRegistry(registry);
        vm.deal(registry, 1 ether);
        vm.deal(ALICE, 0);
        vm.assume(provers.isRegistered(ALICE));
        vm.assume(provers.count() != 0);
        assert(succeeds(ALICE, registry, abi.encodeCall(provers.deregister, ())));
        vm.warp(uint256(START) + wait);
        bool isPaid = succeeds(caller, registry, abi.encodeCall(provers.withdraw, (ALICE)));
        assert(isPaid == (wait >= 1 days));
        if (isPaid) assert(ALICE.balance == 1 ether && provers.unlocksAt(ALICE) == 0 && !provers.isRegistered(ALICE));
    }
}

/// @notice This contract stands in for the vault and the registry of provers.
contract Flags is Symbolic {
    uint256 public constant totalReputation = 1e12;
    uint96 private reputation;

    /// @notice FM-3: one flag, in the same epoch or the next, keeps the multiplier between 1 and 8.
    function check_multiplierInRange(uint24 before, bool raised, uint128 weight, uint96 own, bool isLater) public {
        vm.warp(START);
        address signal = deploy("code/FeeSignal.json", abi.encode(this, this, Defaults.parameters()));
        vm.assume(before >= 1e6 && before <= 8e6);
        reputation = own;
        uint256 epoch = START / 1 hours;
        vm.store(signal, 0, bytes32(epoch | (raised ? 1 << 40 : 0) | uint256(before) << 48 | uint256(weight) << 112));
        if (isLater) vm.warp(START + 1 hours);
        IFeeSignal(signal).flag();
        uint64 multiplier = uint64(slotOf(signal, 0) >> 48);
        assert(multiplier >= 1e6 && multiplier <= 8e6);
    }

    function isRegistered(address) external pure returns (bool) {
        return true;
    }

    function reputationOf(address) external view returns (uint256, uint256) {
        return (reputation, 3);
    }
}
