// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Secp256k1} from "../src/Secp256k1.sol";
import {Checkpoint, CheckpointRecord, FIELD_ORDER, checkpointId} from "../src/Types.sol";
import {ICheckpointRegistry as I} from "../src/interfaces/ICheckpointRegistry.sol";
import {IProverRegistry} from "../src/interfaces/IProverRegistry.sol";
import {Base} from "./Base.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {Signers} from "./Signers.sol";

contract CheckpointRegistryTest is Base {
    uint256 private constant FIRST = 100;
    uint256 private constant SECOND = 200;
    /// @dev For hand-overs whose time is not what a test is about.
    uint64 private constant UNTIL = type(uint64).max;

    Checkpoint private genesis;
    IProverRegistry private provers;
    I private registry;
    bytes private keys;
    bytes private possessions;

    function setUp() public {
        genesis = Checkpoint({
            parentId: 0,
            number: 0,
            blockHash: bytes32(uint256(1)),
            stateRoot: bytes32(uint256(2)),
            totalProverFees: 0,
            totalProverGas: 0
        });
        (keys, possessions) = Signers.set(FIRST, 4);
        provers = Deploy.proverRegistry(Defaults.parameters());
        registry = _deploy(keys, possessions);
    }

    // CP-1

    function test_CP1_startsAtGenesis() public view {
        bytes32 id = checkpointId(genesis);
        vm.assertEq(registry.headId(), id);
        vm.assertEq(registry.genesisId(), id);
        CheckpointRecord memory known = registry.record(id);
        vm.assertEq(known.number, 0);
        vm.assertEq(known.registeredAt, block.timestamp);
    }

    function test_CP1_refusesAGenesisWithAParent() public {
        genesis.parentId = bytes32(uint256(3));
        vm.expectRevert(abi.encodeWithSelector(I.CP1_ParentIsNotHead.selector, genesis.parentId, bytes32(0)));
        _deploy(keys, possessions);
    }

    function test_CP1_appendsToTheHead() public {
        Checkpoint memory first = _next(4);
        bytes32 id = checkpointId(first);
        bytes memory signature = Signers.certify(FIRST, 7, registry.checkpointDigest(id));
        vm.warp(1_800_000_000);
        vm.expectEmit(true, true, true, true, address(registry));
        emit I.CheckpointRegistered(id, first.parentId, 4, first.blockHash, first.stateRoot, 3, 4, 7, signature);
        vm.assertEq(registry.register(first, 7, signature), id);
        vm.assertEq(registry.headId(), id);
        CheckpointRecord memory known = registry.record(id);
        vm.assertEq(known.number, 4);
        vm.assertEq(known.registeredAt, 1_800_000_000);
    }

    /// @dev What the idle clock and turns follow from (ST-4, ST-6, RW-4): when a checkpoint was continued, and among how many.
    function test_ST4_keepsWhenAndAmongHowManyItWasContinued() public {
        bytes32 id = checkpointId(genesis);
        for (uint160 i; i < 2; ++i) {
            vm.deal(address(0xB0 + i), 1 ether);
            vm.prank(address(0xB0 + i));
            provers.register{value: 1 ether}();
        }
        vm.assertEq(registry.record(id).continuedAt, 0);
        vm.assertEq(registry.record(id).continuedAmong, 0);
        vm.warp(1_800_000_000);
        _register(_next(4), 15);
        vm.assertEq(registry.record(id).continuedAt, 1_800_000_000);
        vm.assertEq(registry.record(id).continuedAmong, 2);
        vm.assertEq(registry.record(registry.headId()).continuedAt, 0);
        vm.assertEq(registry.record(registry.headId()).continuedAmong, 0);
    }

    function testFuzz_CP1_refusesAnotherParent(bytes32 parent) public {
        Checkpoint memory next = _next(4);
        vm.assume(parent != next.parentId);
        next.parentId = parent;
        vm.expectRevert(abi.encodeWithSelector(I.CP1_ParentIsNotHead.selector, parent, registry.headId()));
        registry.register(next, 15, "");
    }

    function test_CP1_refusesASecondChildOfAnOldHead() public {
        Checkpoint memory rival = _next(5);
        _register(_next(4), 15);
        vm.expectRevert(abi.encodeWithSelector(I.CP1_ParentIsNotHead.selector, rival.parentId, registry.headId()));
        registry.register(rival, 15, "");
    }

    /// forge-config: default.fuzz.runs = 32
    function testFuzz_CP1_numbersStrictlyIncrease(uint64 head, uint64 next) public {
        head = uint64(bound(head, 1, 2048));
        next = uint64(bound(next, 0, 6000));
        _register(_next(head), 15);
        Checkpoint memory checkpoint = _next(next);
        if (next <= head) {
            vm.expectRevert(abi.encodeWithSelector(I.CP1_NumberNotAboveHead.selector, next, head));
            registry.register(checkpoint, 15, "");
        } else if (next > head + 2048) {
            vm.expectRevert(abi.encodeWithSelector(I.CP1_TooFar.selector, next, head + 2048));
            registry.register(checkpoint, 15, "");
        } else {
            _register(checkpoint, 15);
            vm.assertEq(registry.headId(), checkpointId(checkpoint));
        }
    }

    /// @dev Its way to the checkpoint's block would not fit into one transaction, and only a revert could end it.
    function test_CP1_refusesACheckpointThatNoUpdateReaches() public {
        Checkpoint memory far = _next(2049);
        vm.expectRevert(abi.encodeWithSelector(I.CP1_TooFar.selector, 2049, 2048));
        registry.register(far, 15, "");
        _register(_next(2048), 15);
    }

    /// @dev No block has such a hash, so that nobody could ever prove it.
    function test_CP1_refusesAHashThatNoBlockHas() public {
        Checkpoint memory impossible = _next(4);
        impossible.blockHash = bytes32(FIELD_ORDER);
        vm.expectRevert(abi.encodeWithSelector(I.CP1_HashNotInField.selector, FIELD_ORDER));
        registry.register(impossible, 15, "");
        impossible.blockHash = bytes32(FIELD_ORDER - 1);
        _register(impossible, 15);
    }

    /// @dev The state update is this contract here. A faulty one must not leave the next one without a chain.
    function test_ST10_aFaultyStateUpdateLeavesAChain() public {
        _register(_next(4), 15);
        bytes32 head = registry.headId();
        vm.expectRevert(abi.encodeWithSelector(I.CP4_NotRevertible.selector, bytes32(uint256(1)), 0));
        registry.revertTo(bytes32(uint256(1)), 0);
        vm.expectRevert(abi.encodeWithSelector(I.CP4_NotRevertible.selector, head, type(uint64).max));
        registry.revertTo(head, type(uint64).max);
    }

    /// @dev The state update is this contract here. A faulty one claims a tip far away. The next one goes back to the real tip.
    function test_ST10_theNextStateUpdateLowersTheFloor() public {
        bytes32 genesisId = registry.headId();
        _register(_next(4), 15);
        _register(_next(9), 15);
        registry.revertTo(genesisId, 9);
        Checkpoint memory near = _next(3);
        near.parentId = genesisId;
        bytes memory signature = Signers.certify(FIRST, 15, registry.checkpointDigest(checkpointId(near)));
        vm.expectRevert(abi.encodeWithSelector(I.CP1_NumberNotAboveHead.selector, 3, 9));
        registry.register(near, 15, signature);

        Checkpoint memory far = _next(10);
        far.parentId = genesisId;
        _register(far, 15);
        registry.revertTo(genesisId, 2);
        registry.register(near, 15, signature);
        vm.assertEq(registry.headId(), checkpointId(near));
    }

    function test_CP1_refusesTheSameNumberAgain() public {
        _register(_next(4), 15);
        Checkpoint memory again = _next(4);
        bytes memory signature = Signers.certify(FIRST, 15, registry.checkpointDigest(checkpointId(again)));
        vm.expectRevert(abi.encodeWithSelector(I.CP1_NumberNotAboveHead.selector, 4, 4));
        registry.register(again, 15, signature);
    }

    // CP-2

    /// forge-config: default.fuzz.runs = 64
    function testFuzz_CP2_countsMoreThanTwoThirds(uint256 size, uint256 bitmap) public {
        size = bound(size, 1, 12);
        bitmap &= (1 << size) - 1;
        (bytes memory k, bytes memory p) = Signers.set(FIRST, size);
        registry = _deploy(k, p);
        uint256 signed;
        for (uint256 i; i < size; ++i) {
            signed += bitmap >> i & 1;
        }
        Checkpoint memory next = _next(1);
        bytes memory signature = Signers.certify(FIRST, bitmap, registry.checkpointDigest(checkpointId(next)));
        if (signed * 3 > size * 2) {
            registry.register(next, bitmap, signature);
            vm.assertEq(registry.headId(), checkpointId(next));
        } else {
            vm.expectRevert(abi.encodeWithSelector(I.CP2_QuorumNotReached.selector, signed, size * 2 / 3 + 1));
            registry.register(next, bitmap, signature);
        }
    }

    function testFuzz_CP2_refusesUnknownSigners(uint256 bitmap) public {
        bitmap = bound(bitmap, 16, type(uint256).max);
        Checkpoint memory next = _next(1);
        vm.expectRevert(abi.encodeWithSelector(I.CP2_UnknownSigner.selector, bitmap, 4));
        registry.register(next, bitmap, "");
    }

    function test_CP2_refusesABitmapThatIsNotTheSigners() public {
        Checkpoint memory next = _next(1);
        bytes memory signature = Signers.certify(FIRST, 7, registry.checkpointDigest(checkpointId(next)));
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.register(next, 11, signature);
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.register(next, 15, signature);
        registry.register(next, 7, signature);
    }

    /// @dev Each field of the checkpoint, of the domain, and the set's epoch is under the signature.
    function test_CP2_bindsEverything() public {
        Checkpoint memory next = _next(7);
        bytes32 digest = registry.checkpointDigest(checkpointId(next));
        bytes memory signature = Signers.certify(FIRST, 15, digest);
        bytes memory refusal = abi.encodeWithSelector(I.CP2_SignatureInvalid.selector);

        next.number = 8;
        vm.expectRevert(refusal);
        registry.register(next, 15, signature);
        next.number = 7;
        next.blockHash ^= bytes32(uint256(1));
        vm.expectRevert(refusal);
        registry.register(next, 15, signature);
        next.blockHash ^= bytes32(uint256(1));
        next.stateRoot ^= bytes32(uint256(1));
        vm.expectRevert(refusal);
        registry.register(next, 15, signature);
        next.stateRoot ^= bytes32(uint256(1));

        I twin = _deploy(keys, possessions);
        vm.expectRevert(refusal);
        twin.register(next, 15, signature);

        vm.chainId(block.chainid + 1);
        vm.expectRevert(refusal);
        registry.register(next, 15, signature);
        vm.chainId(block.chainid - 1);

        registry.register(next, 15, signature);
    }

    function test_CP2_digestIsAsSpecified() public view {
        bytes32 id = bytes32(uint256(77));
        bytes32 expected =
            keccak256(abi.encode(keccak256("lignum.checkpoint.v1"), block.chainid, address(registry), uint64(0), id));
        vm.assertEq(registry.checkpointDigest(id), expected);
        bytes32 handOver = keccak256(
            abi.encode(
                keccak256("lignum.handover.v2"),
                block.chainid,
                address(registry),
                uint64(0),
                keccak256("new keys"),
                UNTIL
            )
        );
        vm.assertEq(registry.handOverDigest("new keys", UNTIL), handOver);
    }

    /// @dev Two signatures are right. The third is missing, too long, another validator's, or altered.
    function test_CP2_checksEverySignature() public {
        Checkpoint memory next = _next(1);
        bytes32 digest = registry.checkpointDigest(checkpointId(next));
        bytes memory two = Signers.certify(FIRST, 3, digest);
        (uint8 v, bytes32 r, bytes32 s) = vm.sign(Signers.secret(FIRST + 2), Signers.message("Checkpoint", digest));
        bytes[10] memory wrong = [
            bytes(""),
            abi.encodePacked(r, s),
            abi.encodePacked(r, s, v, uint8(0)),
            abi.encodePacked(r, s, v, Signers.certify(FIRST, 8, digest)),
            abi.encodePacked(r, s, v - 27),
            // The other signature of the same key and message, which `ecrecover` accepts.
            abi.encodePacked(r, Signers.ORDER - uint256(s), 55 - v),
            new bytes(65),
            Signers.certify(FIRST, 2, digest),
            Signers.certify(SECOND, 4, digest),
            Signers.decide(FIRST, 4, digest)
        ];
        for (uint256 i; i < wrong.length; ++i) {
            vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
            registry.register(next, 7, bytes.concat(two, wrong[i]));
        }
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.register(next, 7, abi.encodePacked(r, s, v, two));
        registry.register(next, 7, abi.encodePacked(two, r, s, v));
    }

    /// forge-config: default.fuzz.runs = 64
    function testFuzz_CP2_refusesAnyFlippedBit(uint256 place, uint8 bit) public {
        Checkpoint memory next = _next(1);
        bytes memory signature = Signers.certify(FIRST, 15, registry.checkpointDigest(checkpointId(next)));
        signature[place % signature.length] ^= bytes1(uint8(1 << bit % 8));
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.register(next, 15, signature);
    }

    /// @dev The largest s is half the order, rounded down. Any r and s are a signature of some address.
    function test_CP2_takesSUpToHalfTheOrder() public pure {
        bytes32 message = keccak256("any message");
        (uint8 v, bytes32 r,) = vm.sign(1, message);
        for (uint256 excess; excess < 2; ++excess) {
            bytes32 s = bytes32(Signers.ORDER / 2 + excess);
            bytes memory key = abi.encodePacked(ecrecover(message, v, r, s));
            vm.assertTrue(Secp256k1.verify(key, 1, message, abi.encodePacked(r, s, v)) == (excess == 0));
        }
    }

    /// @dev A validator's account may delegate to code (EIP-7702), which has no say.
    function test_CP2_ignoresTheCodeOfAValidatorsAccount() public {
        vm.etch(vm.addr(Signers.secret(FIRST)), abi.encodePacked(hex"ef0100", provers));
        Checkpoint memory next = _next(1);
        _register(next, 7);
        vm.assertEq(registry.headId(), checkpointId(next));
    }

    // CP-3

    function test_CP3_handsOver() public {
        (bytes memory newKeys, bytes memory newPossessions) = Signers.set(SECOND, 3);
        bytes memory signature = Signers.decide(FIRST, 14, registry.handOverDigest(newKeys, UNTIL));
        vm.expectEmit(true, true, true, true, address(registry));
        emit I.ValidatorSetChanged(1, 3, newKeys);
        registry.handOver(newKeys, newPossessions, UNTIL, 14, signature);
        (uint64 epoch, uint256 validators) = registry.validatorSet();
        vm.assertEq(epoch, 1);
        vm.assertEq(validators, 3);
        vm.assertEq(registry.validatorKeys(), newKeys);

        Checkpoint memory next = _next(1);
        bytes32 digest = registry.checkpointDigest(checkpointId(next));
        bytes memory old = Signers.certify(FIRST, 7, digest);
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.register(next, 7, old);
        registry.register(next, 7, Signers.certify(SECOND, 7, digest));
    }

    /// @dev One that validators signed and gave up, say because a new key leaked, must not be carried out a month later.
    function test_CP3_aHandOverExpires() public {
        (bytes memory newKeys, bytes memory newPossessions) = Signers.set(SECOND, 3);
        uint64 validUntil = uint64(block.timestamp) + 1 days;
        bytes memory signature = Signers.decide(FIRST, 15, registry.handOverDigest(newKeys, validUntil));
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.handOver(newKeys, newPossessions, validUntil + 1, 15, signature);
        vm.warp(validUntil + 1);
        vm.expectRevert(abi.encodeWithSelector(I.CP3_DecisionExpired.selector, validUntil));
        registry.handOver(newKeys, newPossessions, validUntil, 15, signature);
        vm.warp(validUntil);
        registry.handOver(newKeys, newPossessions, validUntil, 15, signature);
    }

    function test_CP3_aHandOverCannotBeReplayed() public {
        (bytes memory newKeys, bytes memory newPossessions) = Signers.set(SECOND, 3);
        bytes memory signature = Signers.decide(FIRST, 15, registry.handOverDigest(newKeys, UNTIL));
        registry.handOver(newKeys, newPossessions, UNTIL, 15, signature);
        // Back to the first set: its old certificate for the second one must be worth nothing now.
        registry.handOver(keys, possessions, UNTIL, 7, Signers.decide(SECOND, 7, registry.handOverDigest(keys, UNTIL)));
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.handOver(newKeys, newPossessions, UNTIL, 15, signature);
    }

    function test_CP3_needsTheCurrentSetsQuorum() public {
        (bytes memory newKeys, bytes memory newPossessions) = Signers.set(SECOND, 3);
        bytes32 digest = registry.handOverDigest(newKeys, UNTIL);
        bytes memory few = Signers.decide(FIRST, 3, digest);
        vm.expectRevert(abi.encodeWithSelector(I.CP2_QuorumNotReached.selector, 2, 3));
        registry.handOver(newKeys, newPossessions, UNTIL, 3, few);
        bytes memory own = Signers.decide(SECOND, 7, digest);
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.handOver(newKeys, newPossessions, UNTIL, 7, own);
    }

    function test_CP3_aCheckpointCertificateIsNoHandOver() public {
        (bytes memory newKeys, bytes memory newPossessions) = Signers.set(SECOND, 3);
        bytes memory signature = Signers.decide(FIRST, 15, registry.checkpointDigest(keccak256(newKeys)));
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.handOver(newKeys, newPossessions, UNTIL, 15, signature);
        signature = Signers.certify(FIRST, 15, registry.handOverDigest(newKeys, UNTIL));
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.handOver(newKeys, newPossessions, UNTIL, 15, signature);
    }

    function test_CP3_refusesMalformedKeys() public {
        bytes memory longer = bytes.concat(keys, hex"00");
        vm.expectRevert(abi.encodeWithSelector(I.CP3_KeysMalformed.selector, 81, 260));
        _deploy(longer, possessions);
        bytes memory more = bytes.concat(possessions, new bytes(65));
        vm.expectRevert(abi.encodeWithSelector(I.CP3_KeysMalformed.selector, 80, 325));
        _deploy(keys, more);
        vm.expectRevert(abi.encodeWithSelector(I.CP3_KeysMalformed.selector, 80, 0));
        _deploy(keys, "");
    }

    function test_CP3_refusesEmptyAndOversizedSets() public {
        vm.expectRevert(abi.encodeWithSelector(I.CP3_ValidatorCount.selector, 0, 64));
        _deploy("", "");
        (bytes memory most, bytes memory proofs) = Signers.set(FIRST, 65);
        vm.expectRevert(abi.encodeWithSelector(I.CP3_ValidatorCount.selector, 65, 64));
        _deploy(most, proofs);
        (most, proofs) = Signers.set(FIRST, 64);
        (, uint256 validators) = _deploy(most, proofs).validatorSet();
        vm.assertEq(validators, 64);
    }

    function test_CP3_refusesDuplicateKeys() public {
        (bytes memory one, bytes memory proof) = Signers.set(SECOND, 1);
        vm.expectRevert(abi.encodeWithSelector(I.CP3_DuplicateKey.selector, 4, 5));
        _deploy(bytes.concat(keys, one, one), bytes.concat(possessions, proof, proof));
        vm.expectRevert(abi.encodeWithSelector(I.CP3_DuplicateKey.selector, 0, 5));
        _deploy(bytes.concat(one, keys, one), bytes.concat(proof, possessions, proof));
    }

    function test_CP3_refusesAnotherKeysPossession() public {
        (bytes memory one,) = Signers.set(SECOND, 1);
        bytes memory proof = Signers.sign(Signers.secret(666), Signers.message("Possession", keccak256(one)));
        vm.expectRevert(abi.encodeWithSelector(I.CP3_PossessionInvalid.selector, 4));
        _deploy(bytes.concat(keys, one), bytes.concat(possessions, proof));
        vm.expectRevert(abi.encodeWithSelector(I.CP3_PossessionInvalid.selector, 0));
        _deploy(bytes.concat(one, keys), bytes.concat(proof, possessions));
    }

    /// @dev `ecrecover` returns the zero address for a malformed signature, so anyone could sign in that seat.
    function test_CP3_refusesTheZeroAddress() public {
        vm.expectRevert(abi.encodeWithSelector(I.CP3_PossessionInvalid.selector, 4));
        _deploy(bytes.concat(keys, new bytes(20)), bytes.concat(possessions, new bytes(65)));
    }

    /// @dev A certificate has another type than a proof of possession, even over the same bytes.
    function test_CP3_aCertificateIsNoPossession() public {
        (bytes memory key,) = Signers.set(SECOND, 1);
        bytes memory signature = Signers.certify(SECOND, 1, keccak256(key));
        vm.expectRevert(abi.encodeWithSelector(I.CP3_PossessionInvalid.selector, 0));
        _deploy(key, signature);
    }

    // Gas of whole transactions, in the steady state: not the first registration ever.

    function test_gas_registerWithFourValidators() public {
        _register(_next(1), 15);
        _register(_next(2), 7);
        assertGasBelow("CheckpointRegistry", "register, 3 of 4 validators", 110_000);
        _register(_next(3), 15);
        assertGasBelow("CheckpointRegistry", "register, 4 of 4 validators", 110_000);
    }

    function test_gas_registerWithSixtyFourValidators() public {
        (bytes memory k, bytes memory p) = Signers.set(FIRST, 64);
        registry.handOver(k, p, UNTIL, 15, Signers.decide(FIRST, 15, registry.handOverDigest(k, UNTIL)));
        assertGasBelow("CheckpointRegistry", "hand over to 64 validators", 1_200_000);
        _register(_next(1), type(uint64).max);
        _register(_next(2), (1 << 43) - 1);
        assertGasBelow("CheckpointRegistry", "register, 43 of 64 validators", 330_000);
        _register(_next(3), type(uint64).max);
        assertGasBelow("CheckpointRegistry", "register, 64 of 64 validators", 450_000);
    }

    function _deploy(bytes memory keys_, bytes memory possessions_) private returns (I) {
        return Deploy.checkpointRegistry(genesis, keys_, possessions_, provers, address(this), Defaults.parameters());
    }

    function _next(uint64 number) private view returns (Checkpoint memory) {
        return Checkpoint({
            parentId: registry.headId(),
            number: number,
            blockHash: keccak256(abi.encode("block", number)) >> 3,
            stateRoot: keccak256(abi.encode("state", number)) >> 3,
            totalProverFees: 3,
            totalProverGas: 4
        });
    }

    function _register(Checkpoint memory checkpoint, uint256 bitmap) private {
        bytes32 digest = registry.checkpointDigest(checkpointId(checkpoint));
        registry.register(checkpoint, bitmap, Signers.certify(FIRST, bitmap, digest));
    }
}
