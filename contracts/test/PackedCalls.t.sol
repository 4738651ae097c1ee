// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Recording, Snapshots, Vm} from "./Base.sol";
import {BookedRuns} from "./BookedRuns.sol";
import {PlainPacking} from "./PlainPacking.sol";

/// @notice A packed call can do nothing that its expanded call cannot (ST-13).
/// forge-config: default.isolate = false
contract PackedCallsTest is BookedRuns {
    uint256 private constant KINDS = 11;

    PlainPacking private packing = new PlainPacking();

    function test_ST13_everyCallOfEverySenderEndsAsIfItWereNotPacked() public {
        bytes[KINDS] memory calls = _calls();
        uint256 succeeded;
        for (uint256 i; i < KINDS; ++i) {
            for (uint256 j; j < 4; ++j) {
                if (_endsAlike(_sender(j), calls[i], _packed(calls[i]))) ++succeeded;
            }
        }
        // The leader's two updates, the registry's switch, and the lost race, the sender and the getter of all four.
        vm.assertEq(succeeded, 15);
    }

    function testFuzz_ST13_aDamagedPackedCallEndsAsItsExpansion(uint8 kind, uint8 sender, uint16 place, uint8 value)
        public
    {
        bytes memory packed = packing.pack(_calls()[kind % 2 == 0 ? 0 : kind % KINDS]);
        packed[place % packed.length] = bytes1(value);
        try packing.expand(packed) returns (bytes memory expanded) {
            _endsAlike(
                sender % 2 == 0 ? FIRST : _sender(sender / 2), expanded, abi.encodeCall(I.submitPacked, (packed))
            );
        } catch (bytes memory reason) {
            vm.expectRevert(reason);
            state.submitPacked(packed);
        }
    }

    function test_ST13_aPackedCallInsideAnotherHasTheSameSender() public {
        bytes memory update = _calls()[0];
        vm.assertTrue(_endsAlike(FIRST, update, _packed(_packed(update))));
        vm.assertFalse(_endsAlike(SECOND, update, _packed(_packed(update))));
    }

    function test_ST13_aPackedRedundantProofPaysItsHolder() public {
        extend(16);
        I.Transition memory transition = open(8, 16, FIRST);
        bytes memory call = abi.encodeCall(I.submitRedundant, (own(transition)));
        vm.assertTrue(_endsAlike(transition.holder, call, _packed(call)));
        vm.assertFalse(_endsAlike(FIRST, call, _packed(call)));
    }

    function test_ST13_aMalformedCallIsRefused() public {
        vm.expectRevert(abi.encodeWithSelector(I.ST13_PackedCallInvalid.selector));
        state.submitPacked(abi.encodePacked(I.nameSender.selector, hex"14ff"));
    }

    function test_ST13_aPackedCallTakesNoEther() public {
        bytes memory call = _packed(abi.encodeCall(I.nameSender, (SECOND)));
        vm.deal(address(this), 1);
        (bool succeeded,) = address(state).call{value: 1}(call);
        vm.assertFalse(succeeded);
    }

    function _calls() private returns (bytes[KINDS] memory) {
        extend(16);
        I.Update memory update = unproven(8, 16);
        I.Update memory lost = unproven(0, 8);
        return [
            abi.encodeCall(I.submit, (update)),
            abi.encodeCall(I.submitOrRevert, (update)),
            abi.encodeCall(I.submit, (lost)),
            abi.encodeCall(I.submitOrRevert, (lost)),
            abi.encodeCall(I.book, (FIRST)),
            abi.encodeCall(I.nameSender, (THIRD)),
            abi.encodeCall(I.switchOff, (2)),
            abi.encodeCall(I.takeOffice, (state)),
            abi.encodeCall(I.announceEarlyRevert, (8, 0, type(uint64).max)),
            abi.encodeCall(I.tip, ()),
            hex"deadbeef"
        ];
    }

    function _sender(uint256 drawn) private view returns (address) {
        return [FIRST, SECOND, SUBMITTER, address(registry)][drawn % 4];
    }

    function _packed(bytes memory call) private view returns (bytes memory) {
        return abi.encodeCall(I.submitPacked, (packing.pack(call)));
    }

    /// @dev Requires the same outcome of two calls, and undoes both. Returns whether they have succeeded.
    function _endsAlike(address sender, bytes memory one, bytes memory other) private returns (bool) {
        (bool succeeded, bytes memory expected) = _outcomeOf(sender, one);
        (, bytes memory outcome) = _outcomeOf(sender, other);
        vm.assertEq(outcome, expected);
        return succeeded;
    }

    /// @dev A call's error, or else its events and every write to storage.
    function _outcomeOf(address sender, bytes memory call) private returns (bool succeeded, bytes memory outcome) {
        Recording cheats = Recording(address(vm));
        address[4] memory parts = [address(state), address(vault), address(state.bookings()), address(registry)];
        uint256 start = Snapshots(address(vm)).snapshotState();
        cheats.record();
        vm.recordLogs();
        vm.prank(sender);
        (succeeded, outcome) = address(state).call(call);
        Vm.Log[] memory logs = vm.getRecordedLogs();
        if (succeeded) outcome = abi.encode(logs);
        for (uint256 i; i < parts.length; ++i) {
            (, bytes32[] memory writes) = cheats.accesses(parts[i]);
            for (uint256 j; j < writes.length; ++j) {
                outcome = abi.encodePacked(outcome, parts[i], writes[j], cheats.load(parts[i], writes[j]));
            }
        }
        outcome = abi.encodePacked(succeeded, outcome);
        Snapshots(address(vm)).revertToState(start);
    }
}
