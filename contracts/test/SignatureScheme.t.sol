// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Checkpoint, checkpointId} from "../src/Types.sol";
import {ICheckpointRegistry as I} from "../src/interfaces/ICheckpointRegistry.sol";
import {Base, Vm} from "./Base.sol";
import {Defaults} from "./Defaults.sol";
import {Deploy} from "./Deploy.sol";
import {P256Scheme} from "./P256Scheme.sol";
import {Signers} from "./Signers.sol";

/// @notice A scheme that accepts everything, and takes each byte for a key.
contract LaxScheme {
    function checkKeys(bytes calldata keys, bytes calldata) external pure returns (uint256) {
        return keys.length;
    }

    function verify(bytes calldata, uint256, bytes32, bytes calldata) external pure returns (bool) {
        return true;
    }
}

/// @notice A faulty scheme that takes each byte for a key, and accepts no signature.
contract RefusingScheme {
    function checkKeys(bytes calldata keys, bytes calldata) external pure returns (uint256) {
        return keys.length;
    }

    function verify(bytes calldata, uint256, bytes32, bytes calldata) external pure returns (bool) {
        return false;
    }
}

contract SignatureSchemeTest is Base {
    /// @dev Four validators of a scheme, with secrets that are seeded from `first` on.
    struct Set {
        address scheme;
        uint256 first;
    }

    /// @dev The arguments of `changeScheme`, but for the current set's bitmap.
    struct Change {
        address scheme;
        bytes keys;
        bytes possessions;
        uint64 validUntil;
        bytes signature;
        uint256 newSigners;
        bytes newSignature;
    }

    uint64 private constant UNTIL = type(uint64).max;
    address private constant GOVERNOR = address(0x60);

    I private registry;
    Set private builtIn = Set(address(0), 100);
    Set private second;

    function setUp() public {
        second = Set(address(new P256Scheme()), 200);
        registry = _deploy(address(0));
    }

    function test_CP8_changesTheSchemeThreeTimes() public {
        Set[4] memory sets = [builtIn, second, Set(address(0), 300), Set(address(new P256Scheme()), 400)];
        vm.assertEq(registry.signatureScheme(), address(0));
        _register(sets[0]);
        for (uint256 i = 1; i < sets.length; ++i) {
            _change(sets[i - 1], sets[i]);
            (uint64 epoch, uint256 validators) = registry.validatorSet();
            (bytes memory keys,) = _keysOf(sets[i]);
            vm.assertEq(epoch, i);
            vm.assertEq(validators, 4);
            vm.assertEq(registry.signatureScheme(), sets[i].scheme);
            vm.assertEq(registry.validatorKeys(), keys);
            (Checkpoint memory next, bytes memory former) = _certified(sets[i - 1]);
            vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
            registry.register(next, 13, former);
            _register(sets[i]);
            _register(sets[i]);
        }
        vm.assertEq(registry.record(registry.headId()).number, 7);
    }

    function test_CP8_aHandOverKeepsTheScheme() public {
        _change(builtIn, second);
        (bytes memory keys, bytes memory possessions) = _keysOf(builtIn);
        bytes memory signature = _sign(second, "Decision", registry.handOverDigest(keys, UNTIL));
        vm.expectRevert(abi.encodeWithSelector(P256Scheme.Refused.selector));
        registry.handOver(keys, possessions, UNTIL, 13, signature);

        Set memory next = Set(second.scheme, 300);
        (keys, possessions) = _keysOf(next);
        signature = _sign(second, "Decision", registry.handOverDigest(keys, UNTIL));
        vm.expectEmit(true, true, true, true, address(registry));
        emit I.SchemeNamed(2, second.scheme);
        registry.handOver(keys, possessions, UNTIL, 13, signature);
        vm.assertEq(registry.signatureScheme(), second.scheme);
        _register(next);
    }

    function test_CP8_namesEverySchemeButTheBuiltInOne() public {
        vm.recordLogs();
        _change(builtIn, second);
        _change(second, builtIn);
        Vm.Log[] memory logs = vm.getRecordedLogs();
        vm.assertEq(logs.length, 3);
        vm.assertEq(logs[0].topics[0], I.ValidatorSetChanged.selector);
        vm.assertEq(abi.encode(logs[1].topics), abi.encode(_topics(1, second.scheme)));
        vm.assertEq(logs[2].topics[0], I.ValidatorSetChanged.selector);
    }

    function test_CP8_digestIsAsSpecified() public view {
        bytes32 what = keccak256(abi.encode(second.scheme, keccak256("keys")));
        vm.assertEq(
            registry.changeSchemeDigest(second.scheme, "keys", 7),
            keccak256(abi.encode(keccak256("lignum.scheme.v1"), block.chainid, registry, uint64(0), what, uint64(7)))
        );
    }

    function test_CP8_theCertificateBindsEverything() public {
        Change memory signed = _prepare(builtIn, second);
        Change[5] memory wrong;
        for (uint256 i; i < wrong.length; ++i) {
            wrong[i] = _prepare(builtIn, second);
        }
        wrong[0].scheme = address(new LaxScheme());
        wrong[1] = _prepare(builtIn, Set(second.scheme, 300));
        wrong[1].signature = signed.signature;
        wrong[2].validUntil = UNTIL - 1;
        wrong[3].signature = _sign(builtIn, "Checkpoint", _digestOf(second));
        wrong[4].signature = _sign(builtIn, "Decision", registry.handOverDigest(signed.keys, UNTIL));
        bytes memory refusal = abi.encodeWithSelector(I.CP2_SignatureInvalid.selector);
        for (uint256 i; i < wrong.length; ++i) {
            vm.expectRevert(refusal);
            _send(registry, wrong[i]);
        }
        vm.expectRevert(refusal);
        registry.handOver(signed.keys, signed.possessions, UNTIL, 13, signed.signature);
        I twin = _deploy(address(0));
        vm.expectRevert(refusal);
        _send(twin, signed);

        _send(registry, signed);
        _change(second, builtIn);
        vm.expectRevert(refusal);
        _send(registry, signed);
    }

    function test_CP8_refusesASchemeThatAcceptsKeysAndNoCertificate() public {
        address scheme = address(new RefusingScheme());
        bytes memory signature = _sign(builtIn, "Decision", registry.changeSchemeDigest(scheme, "abcd", UNTIL));
        vm.expectRevert(abi.encodeWithSelector(I.CP8_NewSignatureInvalid.selector));
        registry.changeScheme(scheme, "abcd", "", UNTIL, 13, signature, 13, "");
        _register(builtIn);

        registry = _deploy(GOVERNOR);
        vm.expectRevert(abi.encodeWithSelector(I.CP8_NewSignatureInvalid.selector));
        _changeAsGovernor(scheme, "abcd", "", "");
        _register(builtIn);
    }

    function test_CP8_aQuorumOfTheNewSetSignsThisVeryChange() public {
        bytes32 digest = _digestOf(second);
        Change memory change = _prepare(builtIn, second);
        bytes[4] memory wrong = [
            _sign(builtIn, "Possession", digest),
            _sign(Set(second.scheme, 300), "Possession", digest),
            _sign(second, "Decision", digest),
            _sign(second, "Possession", registry.changeSchemeDigest(second.scheme, change.keys, UNTIL - 1))
        ];
        for (uint256 i; i < wrong.length; ++i) {
            change.newSignature = wrong[i];
            vm.expectRevert(abi.encodeWithSelector(I.CP8_NewSignatureInvalid.selector));
            _send(registry, change);
        }
        change = _prepare(builtIn, second);
        change.newSigners = 5;
        vm.expectRevert(abi.encodeWithSelector(I.CP2_QuorumNotReached.selector, 2, 3));
        _send(registry, change);
        _change(builtIn, second);
    }

    function test_CP8_theNewSetsSignatureApprovesNothing() public {
        Change memory change = _prepare(builtIn, builtIn);
        change.signature = change.newSignature;
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        _send(registry, change);
    }

    function test_CP8_aChangeExpires() public {
        vm.warp(8);
        vm.expectRevert(abi.encodeWithSelector(I.CP3_DecisionExpired.selector, 7));
        registry.changeScheme(second.scheme, "", "", 7, 13, "", 13, "");
    }

    function test_CP8_theTypesStayApartUnderAnotherScheme() public {
        _change(builtIn, second);
        (Checkpoint memory next,) = _certified(second);
        bytes memory signature = _sign(second, "Decision", registry.checkpointDigest(checkpointId(next)));
        vm.expectRevert(abi.encodeWithSelector(I.CP2_SignatureInvalid.selector));
        registry.register(next, 13, signature);
    }

    function test_CP8_theRegistryStillCountsValidatorsAndSigners() public {
        registry = _deploy(GOVERNOR);
        address lax = address(new LaxScheme());
        vm.expectRevert(abi.encodeWithSelector(I.CP3_ValidatorCount.selector, 0, 64));
        _changeAsGovernor(lax, "", "", "");
        vm.expectRevert(abi.encodeWithSelector(I.CP3_ValidatorCount.selector, 65, 64));
        _changeAsGovernor(lax, new bytes(65), "", "");
        _changeAsGovernor(lax, "abcd", "", "");
        (Checkpoint memory next,) = _certified(builtIn);
        vm.expectRevert(abi.encodeWithSelector(I.CP2_QuorumNotReached.selector, 2, 3));
        registry.register(next, 3, "");
        vm.expectRevert(abi.encodeWithSelector(I.CP2_UnknownSigner.selector, 19, 4));
        registry.register(next, 19, "");
        registry.register(next, 7, "");
    }

    /// @dev The addresses are an account without code, the precompile that echoes its input, and another contract.
    function test_CP8_refusesWhatIsNoScheme() public {
        registry = _deploy(GOVERNOR);
        (bytes memory keys, bytes memory possessions) = _keysOf(builtIn);
        address[3] memory wrong = [address(0xdead), address(4), address(registry)];
        for (uint256 i; i < wrong.length; ++i) {
            vm.prank(GOVERNOR);
            (bool isDone,) = address(registry)
                .call(abi.encodeCall(I.changeScheme, (wrong[i], keys, possessions, UNTIL, 0, "", 13, "")));
            vm.assertFalse(isDone);
        }
        _register(builtIn);
    }

    function test_CP8_withAGovernorTheValidatorsCannotChangeIt() public {
        registry = _deploy(GOVERNOR);
        (bytes memory keys, bytes memory possessions) = _keysOf(second);
        bytes memory signature = _sign(builtIn, "Decision", registry.changeSchemeDigest(second.scheme, keys, UNTIL));
        vm.expectRevert(abi.encodeWithSelector(I.CP5_OnlyGovernor.selector, GOVERNOR));
        registry.changeScheme(second.scheme, keys, possessions, UNTIL, 13, signature, 13, "");
    }

    function test_CP8_aGovernorLeavesASchemeThatNoLongerWorks() public {
        registry = _deploy(GOVERNOR);
        (bytes memory keys, bytes memory possessions) = _keysOf(second);
        _changeAsGovernor(second.scheme, keys, possessions, _prove(second));
        vm.etch(second.scheme, hex"fe");
        (keys, possessions) = _keysOf(builtIn);
        _changeAsGovernor(address(0), keys, possessions, _prove(builtIn));
        _register(builtIn);
    }

    function _deploy(address governor) private returns (I) {
        Checkpoint memory genesis;
        (bytes memory keys, bytes memory possessions) = _keysOf(builtIn);
        return Deploy.checkpointRegistry(
            genesis,
            keys,
            possessions,
            Deploy.proverRegistry(Defaults.parameters()),
            address(this),
            Defaults.parameters(),
            governor
        );
    }

    function _prepare(Set memory from, Set memory to) private view returns (Change memory) {
        (bytes memory keys, bytes memory possessions) = _keysOf(to);
        return Change(to.scheme, keys, possessions, UNTIL, _sign(from, "Decision", _digestOf(to)), 13, _prove(to));
    }

    function _send(I to, Change memory c) private {
        to.changeScheme(c.scheme, c.keys, c.possessions, c.validUntil, 13, c.signature, c.newSigners, c.newSignature);
    }

    function _change(Set memory from, Set memory to) private {
        _send(registry, _prepare(from, to));
    }

    function _changeAsGovernor(address scheme, bytes memory keys, bytes memory possessions, bytes memory proof)
        private
    {
        vm.prank(GOVERNOR);
        registry.changeScheme(scheme, keys, possessions, UNTIL, 0, "", 13, proof);
    }

    /// @dev A new set's signature of the change that installs it.
    function _prove(Set memory set) private view returns (bytes memory) {
        return _sign(set, "Possession", _digestOf(set));
    }

    function _digestOf(Set memory set) private view returns (bytes32) {
        (bytes memory keys,) = _keysOf(set);
        return registry.changeSchemeDigest(set.scheme, keys, UNTIL);
    }

    function _register(Set memory set) private {
        (Checkpoint memory next, bytes memory signature) = _certified(set);
        vm.assertEq(registry.register(next, 13, signature), registry.headId());
    }

    function _certified(Set memory set) private view returns (Checkpoint memory next, bytes memory signature) {
        next.parentId = registry.headId();
        next.number = registry.record(next.parentId).number + 1;
        signature = _sign(set, "Checkpoint", registry.checkpointDigest(checkpointId(next)));
    }

    function _keysOf(Set memory set) private pure returns (bytes memory keys, bytes memory possessions) {
        if (set.scheme == address(0)) return Signers.set(set.first, 4);
        for (uint256 i; i < 4; ++i) {
            (uint256 x, uint256 y) = vm.publicKeyP256(Signers.secret(set.first + i));
            (bytes32 r, bytes32 s) = vm.signP256(Signers.secret(set.first + i), keccak256(abi.encode(x, y)));
            keys = abi.encodePacked(keys, x, y);
            possessions = abi.encodePacked(possessions, r, s);
        }
    }

    /// @dev The signatures of all validators but the second, whose bitmap is 13.
    function _sign(Set memory set, string memory name, bytes32 digest) private pure returns (bytes memory signature) {
        bytes32 message = Signers.message(name, digest);
        if (set.scheme == address(0)) return Signers.signAll(set.first, 13, message);
        for (uint256 i; i < 4; ++i) {
            (bytes32 r, bytes32 s) = vm.signP256(Signers.secret(set.first + i), message);
            if (i != 1) signature = abi.encodePacked(signature, r, s);
        }
    }

    function _topics(uint256 epoch, address scheme) private pure returns (bytes32[] memory topics) {
        topics = new bytes32[](3);
        (topics[0], topics[1], topics[2]) = (I.SchemeNamed.selector, bytes32(epoch), bytes32(uint256(uint160(scheme))));
    }
}
