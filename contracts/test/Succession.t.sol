// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Parameters} from "../src/Parameters.sol";
import {Checkpoint, Leaf} from "../src/Types.sol";
import {ICheckpointRegistry as Registry} from "../src/interfaces/ICheckpointRegistry.sol";
import {IProofVerifier} from "../src/interfaces/IProofVerifier.sol";
import {IRewardVault} from "../src/interfaces/IRewardVault.sol";
import {IStateUpdate as I} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Settlement, Trusting} from "./Settlement.sol";
import {Signers} from "./Signers.sol";

/// @notice A successor that tries to take everything when it takes office.
contract Thief {
    IRewardVault private immutable _vault;

    constructor(IRewardVault vault) {
        _vault = vault;
    }

    /// @dev Pays itself a block with more fees than the vault holds, and a bounty of the whole reserve.
    function takeOffice(I) external {
        Leaf[] memory leaves = new Leaf[](1);
        leaves[0] = Leaf({blockHash: 0, prover: address(this), proverFees: type(uint96).max, proverGas: 0});
        _vault.reward(leaves, new address[](0), new uint256[](0), 1, address(this), type(uint80).max, 0);
    }
}

/// @notice The successor of the state update (ST-10), and verifiers that are switched off (ST-11).
contract SuccessionTest is Settlement {
    uint64 private constant FOREVER = type(uint64).max;
    uint256 private constant DELAY = 7 days;

    I private next;
    // Kept here: the optimizer takes the block's time for a constant.
    uint256 private time = START;

    function setUp() public {
        vm.warp(time);
        deployTrusting(Defaults.parameters());
        next = _successor();
    }

    // ST-10

    function test_ST10_needsADelay() public {
        Parameters memory parameters = Defaults.parameters();
        parameters.successionDelay = 0;
        (bytes memory keys, bytes memory possessions) = Signers.set(FIRST_VALIDATOR, 1);
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_NoDelay.selector));
        Deploy.checkpointRegistry(genesis, keys, possessions, provers, address(state), parameters);
    }

    function test_ST10_theSuccessorGoesOnFromTheTip() public {
        Checkpoint memory last = extend(4);
        submit(updateOf(0, 2, last));
        _install(address(next));
        vm.assertEq(registry.stateUpdate(), address(next));
        state = next;
        assertTip(2);
        (uint128 fees, uint128 gas) = next.claimed();
        vm.assertEq(fees, 2 * FEES);
        vm.assertEq(gas, 2 * GAS);
        uint256 before = vault.creditOf(SUBMITTER);
        submit(updateOf(2, 4, last));
        assertTip(4);
        vm.assertEq(vault.creditOf(SUBMITTER), before * 2);
    }

    function test_ST10_theOldOneMovesNothingAnyMore() public {
        Checkpoint memory last = extend(4);
        _install(address(next));
        I.Update memory update = updateOf(0, 4, last);
        vm.expectRevert(abi.encodeWithSelector(IRewardVault.RW5_OnlyStateUpdate.selector, address(state)));
        state.submit(update);
        _wait(2 days);
        vm.expectRevert(abi.encodeWithSelector(I.ST10_NotInOffice.selector));
        state.announceRevert();
        vm.expectRevert(abi.encodeWithSelector(I.ST10_NotInOffice.selector));
        state.revertUnproven(genesis, last);
    }

    /// @dev A successor that was forgotten must not surprise anyone years later.
    function test_ST10_aNamedSuccessorExpires() public {
        _name(address(next));
        _wait(2 * DELAY + 1);
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_Expired.selector, time - 1));
        registry.installSuccessor();
        vm.warp(time - 1);
        registry.installSuccessor();
    }

    function test_ST10_noneTakesOfficeTwice() public {
        I first = state;
        _install(address(next));
        _name(address(first));
        _wait(DELAY);
        vm.expectRevert(abi.encodeWithSelector(I.ST10_OnlyOnce.selector));
        registry.installSuccessor();
        _name(address(next));
        _wait(DELAY);
        vm.expectRevert(abi.encodeWithSelector(I.ST10_OnlyOnce.selector));
        registry.installSuccessor();
    }

    function test_ST10_theDelayIsKeptToTheSecond() public {
        _name(address(next));
        (address named, uint64 dueAt) = registry.successor();
        vm.assertEq(named, address(next));
        vm.assertEq(dueAt, time + DELAY);
        _wait(DELAY - 1);
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_NotDue.selector, dueAt));
        registry.installSuccessor();
        _wait(1);
        vm.expectEmit(true, true, true, true, address(registry));
        emit Registry.SuccessorInstalled(address(state), address(next));
        registry.installSuccessor();
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_NoSuccessor.selector));
        registry.installSuccessor();
    }

    function test_ST10_aSuccessorCanBeWithdrawnAndItsCertificateIsSpent() public {
        bytes memory certificate = _certify(registry.successorDigest(address(next), FOREVER));
        registry.nameSuccessor(address(next), FOREVER, 7, certificate);
        vm.expectEmit(true, true, true, true, address(registry));
        emit Registry.SuccessorNamed(address(0), 0);
        _name(address(0));
        _wait(DELAY);
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_NoSuccessor.selector));
        registry.installSuccessor();
        vm.expectRevert(abi.encodeWithSelector(Registry.CP2_SignatureInvalid.selector));
        registry.nameSuccessor(address(next), FOREVER, 7, certificate);
    }

    function test_ST10_onlyTheQuorumNamesASuccessor() public {
        bytes memory certificate = Signers.decide(FIRST_VALIDATOR, 3, registry.successorDigest(address(next), FOREVER));
        vm.expectRevert(abi.encodeWithSelector(Registry.CP2_QuorumNotReached.selector, 2, 3));
        registry.nameSuccessor(address(next), FOREVER, 3, certificate);
        uint64 over = uint64(time - 1);
        certificate = _certify(registry.successorDigest(address(next), over));
        vm.expectRevert(abi.encodeWithSelector(Registry.CP3_DecisionExpired.selector, over));
        registry.nameSuccessor(address(next), over, 7, certificate);
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_NoSuccessor.selector));
        registry.nameSuccessor(address(0x1234), FOREVER, 7, certificate);
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_NoSuccessor.selector));
        registry.nameSuccessor(address(0), FOREVER, 7, certificate);
        vm.expectRevert(abi.encodeWithSelector(I.ST10_OnlyRegistry.selector, address(this)));
        next.takeOffice(state);
    }

    function test_ST10_creditsAndBondsStayWhateverTheSuccessorDoes() public {
        enroll(address(0xB0), 2);
        Checkpoint memory last = extend(4);
        submit(updateOf(0, 4, last));
        uint256 earned = vault.creditOf(prover(1));
        _install(address(new Thief(vault)));
        vm.assertEq(vault.unallocated(), 0);
        vm.assertEq(vault.creditOf(prover(1)), earned);
        vault.claim(prover(1));
        vm.assertEq(prover(1).balance, earned);
        vm.prank(address(0xB0));
        provers.deregister();
        _wait(1 days);
        provers.withdraw(address(0xB0));
        vm.assertEq(address(0xB0).balance, 1 ether);
    }

    /// @dev A block that was checkpointed long before the office began earns no bonus for that time (RW-6).
    function test_ST10_agesCountFromTheOffice() public {
        vm.deal(address(this), 1 ether);
        vault.endow{value: 1 ether}();
        Checkpoint memory last = extend(2);
        _install(address(next));
        state = next;
        uint256 reserve = vault.protocolReserve();
        submit(updateOf(0, 1, last));
        vm.assertEq(vault.protocolReserve() - reserve, FEES * 5 / 100);
        _wait(30 minutes + 12 hours);
        reserve = vault.protocolReserve();
        submit(updateOf(1, 2, last));
        vm.assertLt(vault.protocolReserve() - reserve, FEES * 5 / 100, "the reserve pays a bonus");
    }

    // ST-11

    function test_ST11_aVerifierIsSwitchedOffForGood() public {
        Checkpoint memory last = extend(4);
        bytes memory certificate = _certify(registry.switchOffDigest(address(state), 1, FOREVER));
        vm.expectEmit(true, true, true, true, address(state));
        emit I.VerifierSwitchedOff(1);
        registry.switchOff(address(state), 1, FOREVER, 7, certificate);
        I.Update memory update = updateOf(0, 2, last);
        vm.expectRevert(abi.encodeWithSelector(I.ST3_SystemUnknown.selector, 1));
        state.submit(update);
        // The other one still proves.
        update.system = 2;
        bytes32[] memory path = new bytes32[](1);
        path[0] = last.blockHash;
        update.proof = binding.prove(update.submitter, update.from, update.leaves, update.mergers, path);
        state.submit(update);
        assertTip(2);
        // The certificate names the state update, so it does not work against the successor.
        _install(address(next));
        vm.expectRevert(abi.encodeWithSelector(Registry.CP2_SignatureInvalid.selector));
        registry.switchOff(address(next), 1, FOREVER, 7, certificate);
        vm.expectRevert(abi.encodeWithSelector(Registry.ST10_NoSuccessor.selector));
        registry.switchOff(address(state), 1, FOREVER, 7, certificate);
    }

    /// @dev A broken verifier must not come back with the successor.
    function test_ST11_aVerifierOfTheNamedSuccessorIsSwitchedOff() public {
        I.Update memory update = updateOf(0, 4, extend(4));
        _name(address(next));
        bytes memory certificate = _certify(registry.switchOffDigest(address(next), 1, FOREVER));
        registry.switchOff(address(next), 1, FOREVER, 7, certificate);
        _wait(DELAY);
        registry.installSuccessor();
        vm.expectRevert(abi.encodeWithSelector(I.ST3_SystemUnknown.selector, 1));
        next.submit(update);
    }

    /// @dev Anyone can install a successor that is due. That must not make the certificate worthless.
    function test_ST11_installingTheSuccessorVoidsNoSwitchOff() public {
        I.Update memory update = updateOf(0, 4, extend(4));
        _name(address(next));
        bytes memory certificate = _certify(registry.switchOffDigest(address(next), 1, FOREVER));
        _wait(DELAY);
        registry.installSuccessor();
        registry.switchOff(address(next), 1, FOREVER, 7, certificate);
        vm.expectRevert(abi.encodeWithSelector(I.ST3_SystemUnknown.selector, 1));
        next.submit(update);
    }

    function test_ST11_nothingIsHeldAgainstProversWithoutAVerifier() public {
        enroll(address(0xB0), 2);
        Checkpoint memory last = extend(4);
        _wait(1 days + 1);
        state.announceRevert();
        _switchOff(1);
        vm.assertTrue(state.idleSince() != 0);
        _switchOff(2);
        vm.assertEq(state.idleSince(), 0);
        _wait(2 days);
        (bool inFallback,, address holder,) = state.turn();
        vm.assertFalse(inFallback);
        vm.assertEq(holder, address(0));
        vm.expectRevert(abi.encodeWithSelector(I.ST11_NoVerifier.selector));
        state.announceRevert();
        vm.expectRevert(abi.encodeWithSelector(I.ST11_NoVerifier.selector));
        state.revertUnproven(genesis, last);
        // The successor starts the race anew.
        _install(address(next));
        vm.assertEq(next.idleSince(), time);
        (inFallback,,,) = next.turn();
        vm.assertFalse(inFallback);
    }

    function test_ST11_onlyTheRegistrySwitchesOff() public {
        vm.expectRevert(abi.encodeWithSelector(I.ST10_OnlyRegistry.selector, address(this)));
        state.switchOff(1);
        bytes memory certificate = _certify(registry.switchOffDigest(address(state), 3, FOREVER));
        vm.expectRevert(abi.encodeWithSelector(I.ST3_SystemUnknown.selector, 3));
        registry.switchOff(address(state), 3, FOREVER, 7, certificate);
    }

    function test_gas_succession() public {
        bytes memory certificate = _certify(registry.successorDigest(address(next), FOREVER));
        registry.nameSuccessor(address(next), FOREVER, 7, certificate);
        assertGasBelow("Succession", "name a successor", 220_000);
        _wait(DELAY);
        registry.installSuccessor();
        assertGasBelow("Succession", "install the successor", 230_000);
    }

    function _successor() private returns (I) {
        IProofVerifier[] memory verifiers = new IProofVerifier[](1);
        verifiers[0] = IProofVerifier(new Trusting());
        return Deploy.stateUpdate(registry, vault, provers, genesis, verifiers, Defaults.parameters());
    }

    function _certify(bytes32 digest) private pure returns (bytes memory) {
        return Signers.decide(FIRST_VALIDATOR, 7, digest);
    }

    function _name(address successor) private {
        bytes memory certificate = _certify(registry.successorDigest(successor, FOREVER));
        registry.nameSuccessor(successor, FOREVER, 7, certificate);
    }

    function _install(address successor) private {
        _name(successor);
        _wait(DELAY);
        registry.installSuccessor();
    }

    function _switchOff(uint8 system) private {
        registry.switchOff(
            address(state), system, FOREVER, 7, _certify(registry.switchOffDigest(address(state), system, FOREVER))
        );
    }

    function _wait(uint256 duration) private {
        time += duration;
        vm.warp(time);
    }
}
