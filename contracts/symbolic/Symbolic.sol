// SPDX-License-Identifier: GPL-3.0-or-later
pragma solidity 0.8.37;

interface Vm {
    function assume(bool) external pure;
    function deal(address, uint256) external;
    function etch(address, bytes calldata) external;
    function fee(uint256) external;
    function getCode(string calldata) external view returns (bytes memory);
    function load(address, bytes32) external view returns (bytes32);
    function prank(address) external;
    function store(address, bytes32, bytes32) external;
    function warp(uint256) external;
}

interface SymbolicVm {
    function enableSymbolicStorage(address) external;
}

/// @notice Halmos runs each function `check_…` for all values of its arguments, on the bytecode in `compiled.json`.
/// A path that reverts is left out, so a property that requires success uses `succeeds`.
abstract contract Symbolic {
    Vm internal constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
    SymbolicVm private constant svm = SymbolicVm(address(uint160(uint256(keccak256("svm cheat code")))));
    uint40 internal constant START = 1_800_000_000;
    address internal constant ALICE = address(0xA000);
    address internal constant BOB = address(0xB000);
    address internal constant CAROL = address(0xC000);

    function deploy(string memory artifact, bytes memory arguments) internal returns (address deployed) {
        bytes memory code = bytes.concat(vm.getCode(artifact), arguments);
        assembly {
            deployed := create(0, add(code, 32), mload(code))
        }
        require(deployed != address(0));
    }

    /// @notice Copies a contract's code to an address whose storage can have any values.
    function withAnyStorage(address deployed) internal returns (address copy) {
        copy = address(0xC0DE);
        vm.etch(copy, deployed.code);
        svm.enableSymbolicStorage(copy);
    }

    function slotOf(address target, uint256 slot) internal view returns (uint256) {
        return uint256(vm.load(target, bytes32(slot)));
    }

    function succeeds(address sender, address target, bytes memory call) internal returns (bool success) {
        vm.prank(sender);
        (success,) = target.call(call);
    }
}
