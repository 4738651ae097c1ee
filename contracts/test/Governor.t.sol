// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Checkpoint, checkpointId} from "../src/Types.sol";
import {ICheckpointRegistry as Registry} from "../src/interfaces/ICheckpointRegistry.sol";
import {IProofVerifier} from "../src/interfaces/IProofVerifier.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement} from "./Settlement.sol";
import {Signers} from "./Signers.sol";

/// @notice A rollup with a governor (CP-5), whose first validators' keys are all in other hands.
contract GovernorTest is Settlement {
    address private constant SAFE = address(0x5AFE);
    address private constant NEXT_SAFE = address(0x5AFE2);
    uint256 private constant NEW_VALIDATORS = 900;
    uint64 private constant FOREVER = type(uint64).max;

    function setUp() public {
        vm.warp(START);
        firstGovernor = SAFE;
        deployTrusting(Defaults.parameters());
        // Only the verifier that refuses false proofs stays.
        vm.prank(SAFE);
        registry.switchOff(address(state), 1, FOREVER, 0, "");
    }

    function test_CP5_validatorsNeitherHandOverNorNameNorWithdrawASuccessor() public {
        (bytes memory keys, bytes memory possessions) = Signers.set(NEW_VALIDATORS, 4);
        bytes memory signature = _stolen(registry.handOverDigest(keys, FOREVER));
        _expectOnly(SAFE);
        registry.handOver(keys, possessions, FOREVER, 15, signature);

        signature = _stolen(registry.successorDigest(address(this), FOREVER));
        _expectOnly(SAFE);
        registry.nameSuccessor(address(this), FOREVER, 15, signature);

        _nameSuccessor();
        signature = _stolen(registry.successorDigest(address(0), FOREVER));
        _expectOnly(SAFE);
        registry.nameSuccessor(address(0), FOREVER, 15, signature);
    }

    function test_CP5_theGovernorCertifiesNoCheckpoint_andAStrangerSwitchesNothingOff() public {
        Checkpoint memory next = following(4);
        vm.expectRevert(abi.encodeWithSelector(Registry.CP2_QuorumNotReached.selector, 0, 3));
        vm.prank(SAFE);
        registry.register(next, 0, "");
        vm.expectRevert(abi.encodeWithSelector(Registry.CP2_QuorumNotReached.selector, 0, 3));
        registry.switchOff(address(state), 2, FOREVER, 0, "");
    }

    function test_CP5_theGovernorWaitsForTheDelay() public {
        _nameSuccessor();
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_NotDue.selector, START + 7 days));
        vm.prank(SAFE);
        registry.installSuccessor();
    }

    function test_CP5_theGovernorsDecisionsExpire() public {
        uint64 over = START - 1;
        bytes[4] memory calls = [
            abi.encodeCall(Registry.handOver, ("", "", over, 0, "")),
            abi.encodeCall(Registry.nameSuccessor, (address(this), over, 0, "")),
            abi.encodeCall(Registry.switchOff, (address(state), 2, over, 0, "")),
            abi.encodeCall(Registry.nameGovernor, (NEXT_SAFE, over))
        ];
        for (uint256 i; i < calls.length; ++i) {
            vm.prank(SAFE);
            (, bytes memory reason) = address(registry).call(calls[i]);
            vm.assertEq(reason, abi.encodeWithSelector(Registry.CP3_DecisionExpired.selector, over));
        }
    }

    function test_CP5_theRoleMovesOnlyWhenTheNamedAccountAccepts() public {
        vm.prank(SAFE);
        registry.nameGovernor(NEXT_SAFE, START);
        _expectOnly(SAFE);
        vm.prank(NEXT_SAFE);
        registry.nameGovernor(NEXT_SAFE, FOREVER);
        vm.expectRevert(abi.encodeWithSelector(Registry.CP5_NotNamed.selector, NEXT_SAFE));
        registry.acceptGovernor();

        vm.expectEmit(true, true, true, true, address(registry));
        emit Registry.GovernorChanged(SAFE, NEXT_SAFE);
        vm.prank(NEXT_SAFE);
        registry.acceptGovernor();
        vm.assertEq(registry.pendingGovernor(), address(0));
        _expectOnly(NEXT_SAFE);
        vm.prank(SAFE);
        registry.nameSuccessor(address(this), FOREVER, 0, "");
    }

    function test_CP5_aWithdrawnOfferCannotBeAccepted() public {
        vm.prank(SAFE);
        registry.nameGovernor(NEXT_SAFE, FOREVER);
        vm.prank(SAFE);
        registry.nameGovernor(address(0), FOREVER);
        vm.expectRevert(abi.encodeWithSelector(Registry.CP5_NotNamed.selector, address(0)));
        vm.prank(NEXT_SAFE);
        registry.acceptGovernor();
        vm.assertEq(registry.governor(), SAFE);
    }

    function test_CP5_theZeroAddressGovernsNoRollup() public {
        firstGovernor = address(0);
        deployTrusting(Defaults.parameters());
        _expectOnly(address(0));
        vm.prank(address(0));
        registry.nameGovernor(SAFE, FOREVER);
        vm.expectRevert(abi.encodeWithSelector(Registry.CP2_QuorumNotReached.selector, 0, 3));
        vm.prank(address(0));
        registry.switchOff(address(state), 1, FOREVER, 0, "");
    }

    function test_CP5_recoversFromAnUnprovableCheckpoint_inADayAndATurn() public {
        Checkpoint memory invented = _invent();
        _replaceValidators();
        _revertAndSettle(invented);
        vm.assertEq(block.timestamp - START, 1 days + 30 minutes + 2);
    }

    function test_CP5_recoversWithAllVerifiersOff_inEightDaysAndATurn() public {
        Checkpoint memory invented = _invent();
        registry.switchOff(
            address(state), 2, FOREVER, 15, _stolen(registry.switchOffDigest(address(state), 2, FOREVER))
        );
        _replaceValidators();
        I next = _nameSuccessor();
        bytes memory signature = _stolen(registry.switchOffDigest(address(next), 2, FOREVER));
        vm.expectRevert(abi.encodeWithSelector(Registry.CP2_SignatureInvalid.selector));
        registry.switchOff(address(next), 2, FOREVER, 15, signature);
        vm.warp(block.timestamp + 7 days);
        registry.installSuccessor();
        state = next;
        _revertAndSettle(invented);
        vm.assertEq(block.timestamp - START, 8 days + 30 minutes + 2);
    }

    /// @dev Settles block 4. The thief then certifies a block 8 that the verifier refuses.
    function _invent() private returns (Checkpoint memory invented) {
        extend(4);
        _prove(0, 4);
        invented = following(8);
        invented.blockHash = blockHash(666);
        registry.register(invented, 7, certify(invented));
        chain.push(invented);
        I.Update memory update = unproven(4, 8);
        (update.system, update.leaves[3].blockHash) = (2, invented.blockHash);
        vm.expectRevert(abi.encodeWithSelector(I.ST3_ProofInvalid.selector));
        state.submit(update);
    }

    function _revertAndSettle(Checkpoint memory invented) private {
        vm.assertTrue(_isOpen(blockHash(4)) && !_isOpen(invented.blockHash));
        vm.warp(state.idleSince() + state.proofDeadline() + 1);
        state.announceRevert();
        vm.warp(state.revertDueAt() + 1);
        revertChain();
        Checkpoint memory real = following(8);
        registry.register(real, 7, Signers.certify(NEW_VALIDATORS, 7, registry.checkpointDigest(checkpointId(real))));
        chain.push(real);
        _prove(4, 8);
        vm.assertTrue(_isOpen(blockHash(8)) && !_isOpen(invented.blockHash));
    }

    function _prove(uint64 from, uint64 to) private {
        I.Update memory update = unproven(from, to);
        update.system = 2;
        update.proof = binding.prove(SUBMITTER, update.from, update.leaves, update.mergers, update.ancestry);
        state.submit(update);
    }

    function _replaceValidators() private {
        (bytes memory keys, bytes memory possessions) = Signers.set(NEW_VALIDATORS, 4);
        vm.prank(SAFE);
        registry.handOver(keys, possessions, FOREVER, 0, "");
    }

    function _nameSuccessor() private returns (I next) {
        IProofVerifier[] memory verifiers = new IProofVerifier[](2);
        verifiers[0] = verifiers[1] = binding;
        next = Deploy.stateUpdate(registry, vault, provers, genesis, verifiers, Defaults.parameters());
        vm.prank(SAFE);
        registry.nameSuccessor(address(next), FOREVER, 0, "");
    }

    function _expectOnly(address governor) private {
        vm.expectRevert(abi.encodeWithSelector(Registry.CP5_OnlyGovernor.selector, governor));
    }

    function _isOpen(bytes32 hash) private view returns (bool proven) {
        (proven,,) = I(registry.stateUpdate()).boundary(hash);
    }

    function _stolen(bytes32 digest) private pure returns (bytes memory) {
        return Signers.decide(FIRST_VALIDATOR, 15, digest);
    }
}
