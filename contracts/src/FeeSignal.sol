// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {SafeCastLib} from "solady/utils/SafeCastLib.sol";
import {Parameters} from "./Parameters.sol";
import {IFeeSignal} from "./interfaces/IFeeSignal.sol";
import {IProverRegistry} from "./interfaces/IProverRegistry.sol";
import {IReputation} from "./interfaces/IReputation.sol";
import {IRewardVault} from "./interfaces/IRewardVault.sol";
import {IStateUpdate} from "./interfaces/IStateUpdate.sol";

/// @title The price signal of recently active provers (FM-3)
/// @notice A prover can flag once per epoch that proving is paid too little. When the flags reach a quorum of the total
/// reputation, the multiplier of the price rises by one step. It falls towards one in every epoch without a quorum. The
/// contract has no owner, and only recently active provers can change the multiplier.
/// @dev One word holds the state as of the newest flag. The decay since then is computed when the multiplier is read.
contract FeeSignal is IFeeSignal {
    /// @dev The newest voting period with a price vote, and its result.
    struct State {
        uint40 epoch;
        bool raised;
        uint64 multiplier;
        uint144 weight;
    }

    /// @dev The newest round with a petition, and the reputation of its signers (FM-8).
    struct Petition {
        uint40 round;
        bool carried;
        uint144 weight;
    }

    uint64 private constant ONE = 1_000_000;
    uint256 private constant BASIS_POINTS = 10_000;
    /// @dev The maximum number of voting periods that the highest multiplier may need to fall to one. The limit keeps
    /// reading it cheap.
    uint256 private constant MOST_DECAYS = 256;
    /// @dev A round of the petition lasts several epochs, so that signing it in vain costs little gas.
    uint40 private constant ROUND_EPOCHS = 6;
    /// @dev The share of reputation that a petition needs, in basis points. Two of three provers must reach it, even if
    /// the third has proven a little more.
    uint256 private constant PETITION_QUORUM = 6000;

    /// @inheritdoc IFeeSignal
    IReputation public immutable reputation;
    /// @inheritdoc IFeeSignal
    IProverRegistry public immutable provers;
    /// @inheritdoc IFeeSignal
    uint32 public immutable signalEpoch;
    /// @inheritdoc IFeeSignal
    uint32 public immutable minUpdates;
    /// @inheritdoc IFeeSignal
    uint16 public immutable signalQuorum;
    /// @inheritdoc IFeeSignal
    uint16 public immutable signalCap;
    /// @inheritdoc IFeeSignal
    uint32 public immutable signalStep;
    /// @inheritdoc IFeeSignal
    uint32 public immutable signalMax;
    /// @inheritdoc IFeeSignal
    uint32 public immutable signalDecay;
    /// @inheritdoc IFeeSignal
    uint32 public immutable signalIdle;

    State private _state = State({epoch: 0, raised: false, multiplier: ONE, weight: 0});
    /// @dev The epoch in which a prover flagged last, plus one; zero if it never did.
    mapping(address prover => uint40) private _flaggedIn;
    Petition private _petition;
    /// @dev The round in which a prover petitioned last, plus one.
    mapping(address prover => uint40) private _petitionedIn;

    /// @notice Sets the sources of reputation and bonds, and the parameters of the signal.
    /// @param vault The contract that knows the provers' reputation.
    /// @param provers_ The provers that deposited a bond.
    /// @param parameters The protocol's parameters.
    constructor(IReputation vault, IProverRegistry provers_, Parameters memory parameters) {
        if (parameters.signalEpoch == 0) revert FM3_NoEpoch();
        if (parameters.signalQuorum == 0 || parameters.signalQuorum > BASIS_POINTS) {
            revert FM3_QuorumOutOfRange();
        }
        if (parameters.signalCap == 0 || parameters.signalCap > BASIS_POINTS) {
            revert FM3_CapOutOfRange();
        }
        if (parameters.signalStep <= ONE) revert FM3_StepOutOfRange();
        if (parameters.signalMax < parameters.signalStep) revert FM3_MaxOutOfRange();
        if (parameters.signalDecay == 0 || parameters.signalDecay >= ONE) {
            revert FM3_DecayOutOfRange();
        }
        if (_decayed(parameters.signalMax, MOST_DECAYS, parameters.signalDecay) != ONE) revert FM3_DecayTooSlow();
        reputation = vault;
        provers = provers_;
        signalEpoch = parameters.signalEpoch;
        minUpdates = parameters.minUpdates;
        signalQuorum = parameters.signalQuorum;
        signalCap = parameters.signalCap;
        signalStep = parameters.signalStep;
        signalMax = parameters.signalMax;
        signalDecay = parameters.signalDecay;
        signalIdle = parameters.market.signalIdle;
    }

    /// @inheritdoc IFeeSignal
    function flag() external {
        (uint256 own, uint256 total) = _requireActive();
        uint40 now_ = epoch();
        if (_flaggedIn[msg.sender] == now_ + 1) revert FM3_AlreadyFlagged(now_);
        // Without this check, a weight of zero would be a quorum of a total of zero.
        if (own == 0 || total == 0) revert FM3_NoReputation();
        if (signalIdle != 0) _requireLate();
        _flaggedIn[msg.sender] = now_ + 1;

        State memory state = _state;
        if (state.epoch != now_) {
            state = State({epoch: now_, raised: false, multiplier: _multiplierAt(state, now_), weight: 0});
        }
        uint256 weight = total * signalCap / BASIS_POINTS;
        if (own < weight) weight = own;
        state.weight += SafeCastLib.toUint144(weight);
        emit Flagged(now_, msg.sender, weight, state.weight, total);
        if (!state.raised && state.weight * BASIS_POINTS >= total * signalQuorum) {
            state.raised = true;
            uint256 raised = uint256(state.multiplier) * signalStep / ONE;
            state.multiplier = raised < signalMax ? SafeCastLib.toUint64(raised) : signalMax;
            emit MultiplierRaised(now_, state.multiplier);
        }
        _state = state;
    }

    /// @inheritdoc IFeeSignal
    /// @dev A petition does not raise the price itself, or provers would gain by signing it at any price.
    function petition() external {
        (uint256 own, uint256 total) = _requireActive();
        uint40 round = epoch() / ROUND_EPOCHS;
        if (hasPetitioned(msg.sender)) revert FM8_AlreadyPetitioned(round);
        if (own == 0) revert FM3_NoReputation();
        _petitionedIn[msg.sender] = round + 1;

        Petition memory open = _petition;
        if (open.round != round) open = Petition({round: round, carried: false, weight: 0});
        open.weight += SafeCastLib.toUint144(own);
        emit Petitioned(round, msg.sender, open.weight, total);
        if (!open.carried && open.weight * BASIS_POINTS >= total * PETITION_QUORUM) {
            open.carried = true;
            emit PetitionCarried(round);
        }
        _petition = open;
    }

    /// @inheritdoc IFeeSignal
    function multiplier() external view returns (uint64) {
        return _multiplierAt(_state, epoch());
    }

    /// @inheritdoc IFeeSignal
    function hasFlagged(address prover) external view returns (bool) {
        return _flaggedIn[prover] == epoch() + 1;
    }

    /// @inheritdoc IFeeSignal
    function hasPetitioned(address prover) public view returns (bool) {
        return _petitionedIn[prover] == epoch() / ROUND_EPOCHS + 1;
    }

    /// @inheritdoc IFeeSignal
    function epoch() public view returns (uint40) {
        return SafeCastLib.toUint40(block.timestamp / signalEpoch);
    }

    /// @dev FM-3: returns the caller's reputation and the total, if the caller has a bond and has worked enough.
    function _requireActive() private view returns (uint256, uint256) {
        if (!provers.isRegistered(msg.sender)) revert FM3_NotRegistered(msg.sender);
        (uint256 own, uint256 updates) = reputation.reputationOf(msg.sender);
        if (updates < minUpdates) revert FM3_NotActive(updates, minUpdates);
        return (own, reputation.totalReputation());
    }

    /// @dev FM-7: reverts unless blocks have waited for `signalIdle`. Provers that vote must leave blocks unsettled,
    /// and any other prover can take that work.
    function _requireLate() private view {
        address stateUpdate = IRewardVault(address(reputation)).registry().stateUpdate();
        uint256 since = IStateUpdate(stateUpdate).idleSince();
        if (since == 0 || block.timestamp < since + signalIdle) revert FM7_BlocksOnTime();
    }

    /// @dev The multiplier in an epoch `later` >= `state.epoch`. It decays once for every ended epoch without a quorum.
    function _multiplierAt(State memory state, uint40 later) private view returns (uint64) {
        uint256 ended = later - state.epoch;
        uint256 quiet = state.raised && ended != 0 ? ended - 1 : ended;
        return _decayed(state.multiplier, quiet, signalDecay);
    }

    function _decayed(uint64 from, uint256 epochs, uint32 decay) private pure returns (uint64) {
        for (uint256 i; i < epochs && from > ONE; ++i) {
            from = from * decay / ONE;
        }
        return from > ONE ? from : ONE;
    }
}
