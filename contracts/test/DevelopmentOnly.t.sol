// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

import {DevelopmentOnly} from "../src/DevelopmentOnly.sol";
import {Base} from "./Base.sol";

contract StandIn is DevelopmentOnly {}

contract DevelopmentOnlyTest is Base {
    function test_ST3_aStandInDeploysOnlyOnADevelopmentChain() public {
        vm.chainId(1337);
        this.deploy();
        vm.chainId(31337);
        this.deploy();
        vm.chainId(1);
        vm.expectRevert(abi.encodeWithSelector(DevelopmentOnly.ST3_DevelopmentOnly.selector, 1));
        this.deploy();
    }

    function deploy() external {
        new StandIn();
    }
}
