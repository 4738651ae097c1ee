// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

// Makes forge compile the examples' contracts that tests deploy by name.
import {CounterVerifier} from "../../../examples/python/keys/CounterVerifier.sol";
