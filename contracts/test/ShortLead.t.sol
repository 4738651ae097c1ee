// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {BookedRuns} from "./BookedRuns.sol";

/// @notice A lead of at most `updateInterval` counts whole in a backlog (ST-12).
contract ShortLeadTest is BookedRuns {
    uint64 private constant LATER = BEGIN + 2 hours;

    function updateInterval() internal pure override returns (uint32) {
        return LEAD;
    }

    function test_ST12_aShortLeadCountsWholeInABacklog() public {
        extend(32);
        vm.warp(LATER);
        settle(8, 16, FIRST);
        vm.warp(LATER + LEAD - 1);
        refusedAs(FIRST, unproven(16, 24), SECOND, LATER + LEAD + DEPUTY);
        vm.warp(LATER + LEAD);
        settle(16, 24, FIRST);
        assertTip(24);
    }

    function test_ST12_aPartOfARunEndsTheLeadOfABacklog() public {
        extend(32);
        vm.warp(LATER);
        settle(8, 16, FIRST);
        settle(16, 17, SECOND);
        settle(17, 24, SUBMITTER);
        assertTip(24);
    }

    function test_ST12_aLeadBeyondTheIntervalCountsAQuarterInABacklog() public {
        lead(LEAD + 1);
        book(FIRST);
        uint256 settledAt = block.timestamp + 2 hours;
        extend(24);
        vm.warp(settledAt);
        settle(8, 16, SUBMITTER);
        refused(unproven(16, 24), FIRST, settledAt + LEAD / 4);
    }
}
