// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice Gives the chain's blocks something to execute: it writes and deletes storage, logs, pays, and reads the hash
/// of an older block. Its draw is easy to rig.
contract Raffle {
    address payable[] private _players;

    event Won(address winner, uint256 prize);

    function enter(address payable player) external payable {
        _players.push(player);
        if (_players.length < 8) return;
        address payable winner = _players[uint256(blockhash(block.number - 3)) % 8];
        delete _players;
        emit Won(winner, address(this).balance);
        (bool paid,) = winner.call{value: address(this).balance}("");
        require(paid);
    }
}
