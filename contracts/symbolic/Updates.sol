// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {Parameters, UpdateRules} from "../src/Parameters.sol";
import {Checkpoint, CheckpointRecord, Leaf, checkpointId} from "../src/Types.sol";
import {IProverRegistry} from "../src/interfaces/IProverRegistry.sol";
import {IStateUpdate} from "../src/interfaces/IStateUpdate.sol";
import {Defaults} from "../test/Defaults.sol";
import {Symbolic} from "./Symbolic.sol";

/// @notice Stands in for the checkpoint registry, the vault, the verifier and the predecessor. Records the last reward.
abstract contract StandIns is Symbolic {
    uint40 public constant redundancyWindow = 1 hours;
    address public registry = address(this);
    address public stateUpdate;
    IProverRegistry public provers;
    bytes32 public genesisId;
    bytes32 public constant headId = 0;

    uint256 internal firstPaid;
    uint256 internal paidBlocks;
    address internal payee;
    uint256 internal bounty;

    function reward(
        Leaf[] memory leaves,
        address[] memory,
        uint256[] memory,
        uint64 first,
        address to,
        uint80 extra,
        uint256
    ) external returns (uint256[] memory shares) {
        (firstPaid, paidBlocks, payee, bounty) = (first, leaves.length, to, extra);
        shares = new uint256[](leaves.length);
        shares[0] = 1;
    }

    function rewardRedundancy(address, uint64, uint256[] calldata, uint64) external pure returns (uint256) {
        return 1;
    }

    function isLive(bytes32) external pure returns (bool) {
        return true;
    }

    function record(bytes32) external pure returns (CheckpointRecord memory) {
        return CheckpointRecord(0, START, START, 3, 0, 0);
    }

    function verify(address, bytes32, Leaf[] calldata, address[] calldata, bytes32[] calldata, bytes calldata)
        external
        pure
        returns (bool)
    {
        return true;
    }

    function tip() external pure returns (bytes32, uint64) {}

    function claimed() external pure returns (uint128, uint128) {}
}

/// @notice Whom the state update pays, and when. Alice has the first turn, because the head's id is zero.
contract Updates is StandIns {
    /// @dev While it explores, Halmos follows only divisions by a power of two.
    uint32 private constant TURN = 2048;

    IStateUpdate private state;

    function setUp() public {
        vm.warp(START);
        Parameters memory parameters = Defaults.parameters();
        (parameters.turnLength, parameters.bonusCap) = (TURN, 0);
        provers = IProverRegistry(deploy("code/ProverRegistry.json", abi.encode(parameters)));
        _register(ALICE);
        _register(BOB);
        _register(CAROL);
        Checkpoint memory genesis;
        UpdateRules memory rules;
        genesisId = checkpointId(genesis);
        address[] memory verifiers = new address[](1);
        verifiers[0] = address(this);
        stateUpdate =
            deploy("code/StateUpdate.json", abi.encode(this, this, provers, genesis, verifiers, parameters, rules));
        state = IStateUpdate(stateUpdate);
        state.takeOffice(IStateUpdate(address(this)));
    }

    /// @notice ST-5: a stranger's update is always accepted, and is paid for exactly five hours.
    function check_raceLastsFiveHours(uint16 wait) public {
        vm.assume(wait < 5 hours + TURN);
        vm.warp(uint256(START) + wait);
        assert(succeeds(CAROL, stateUpdate, abi.encodeCall(state.submit, (_update(0, 1, address(0xD000))))));
        assert((payee != address(0)) == (wait < 5 hours));
    }

    /// @notice ST-6: of any two submitters in the first turn, only the holder is paid, and it gets at most one bounty.
    function check_onlyTheHolderIsPaid(uint16 wait, address first, address second) public {
        vm.assume(wait < TURN - 1);
        vm.warp(START + 5 hours + 1);
        state.submit(_update(0, 1, first));
        assert(first == ALICE ? payee == ALICE : payee == address(0) && bounty == 0);
        vm.warp(block.timestamp + wait);
        state.submit(_update(1, 1, second));
        assert(second == ALICE ? payee == ALICE : payee == address(0));
        assert(bounty == 0 || (second == ALICE && first != ALICE));
    }

    /// @notice RW-4: a redundant proof counts once, from its holder, and for exactly an hour.
    function check_redundancyLastsAnHour(uint32 wait, address sender) public {
        IStateUpdate.Update memory update = _update(0, 1, ALICE);
        state.submit(update);
        IStateUpdate.Redundancy memory proof;
        proof.transition = IStateUpdate.Transition(0, 0, 1, update.leaves, new uint256[](1), BOB, START);
        proof.transition.shares[0] = 1;
        (proof.system, proof.provers) = (1, new address[](1));
        proof.provers[0] = BOB;
        vm.warp(uint256(START) + wait);
        bytes memory call = abi.encodeCall(state.submitRedundant, (proof));
        assert(succeeds(sender, stateUpdate, call) == (wait <= 1 hours && sender == BOB));
        assert(!succeeds(sender, stateUpdate, call));
    }

    /// @notice RW-3: with the tip at block 2, an update of three blocks with any hashes pays only for the new ones.
    function check_noBlockIsPaidTwice(uint8 from, uint32 tooFew, bytes32[3] memory hashes) public {
        state.submit(_update(0, 1, ALICE));
        state.submit(_update(1, 1, ALICE));
        // Each branch gives Halmos a concrete number.
        IStateUpdate.Update memory update = _update(from == 0 ? 0 : from == 1 ? 1 : from == 2 ? 2 : 3, 3, ALICE);
        for (uint256 i; i < 3; ++i) {
            update.leaves[i].blockHash = hashes[i];
        }
        (update.tooFew, firstPaid, paidBlocks) = (tooFew, 3, 0);
        state.submit(update);
        (, uint64 number) = state.tip();
        assert(firstPaid == 3 && number == 2 + paidBlocks);
        assert(paidBlocks == 0 || number == uint256(from) + 3);
    }

    /// @notice ST-13: a packed call that is reserved for the registry succeeds for no other sender.
    function check_aPackedCallHasItsSendersRights(address sender) public {
        bytes memory packed = abi.encodePacked(IStateUpdate.switchOff.selector, hex"0101");
        assert(succeeds(sender, stateUpdate, abi.encodeCall(state.submitPacked, (packed))) == (sender == registry));
    }

    function _register(address prover) private {
        vm.deal(prover, 1 ether);
        vm.prank(prover);
        provers.register{value: 1 ether}();
    }

    /// @dev Each block's hash is its number.
    function _update(uint256 from, uint256 count, address submitter)
        private
        pure
        returns (IStateUpdate.Update memory update)
    {
        (update.system, update.submitter, update.from) = (1, submitter, bytes32(from));
        update.leaves = new Leaf[](count);
        for (uint256 i; i < count; ++i) {
            update.leaves[i].blockHash = bytes32(from + i + 1);
        }
        update.checkpoints = new Checkpoint[](1);
        (update.checkpoints[0].number, update.checkpoints[0].blockHash) = (100, bytes32(uint256(100)));
    }
}
