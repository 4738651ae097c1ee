// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {DevelopmentOnly} from "../src/DevelopmentOnly.sol";
import {Base} from "./Base.sol";

contract StandIn is DevelopmentOnly {}

contract DevelopmentOnlyTest is Base {
    function test_ST3_aStandInDeploysOnlyOnDevelopmentChainsAndTestnets() public {
        uint24[4] memory allowed = [1337, 31337, 11155111, 560048];
        for (uint256 i; i < allowed.length; ++i) {
            vm.chainId(allowed[i]);
            this.deploy();
        }
        // Ethereum, OP Mainnet, Holesky and Base Sepolia.
        uint24[4] memory refused = [1, 10, 17000, 84532];
        for (uint256 i; i < refused.length; ++i) {
            vm.chainId(refused[i]);
            vm.expectRevert(abi.encodeWithSelector(DevelopmentOnly.ST3_DevelopmentOnly.selector, refused[i]));
            this.deploy();
        }
    }

    function deploy() external {
        new StandIn();
    }
}
