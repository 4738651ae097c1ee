// SPDX-License-Identifier: MIT
pragma solidity ^0.8.37;

import {FIELD_ORDER} from "./Types.sol";

/// @title Poseidon2, the hash that is used inside the rollup
/// @notice Contracts that read the rollup's state open headers and trees with it. Settlement itself does not need it.
/// A permutation costs some 20,000 gas.
/// @dev Over the BN254 scalar field: a state of 4, x^5, 4 + 56 + 4 rounds, Barretenberg's parameters.
library Poseidon2 {
    /// @dev The round constants in the order of their use: four for each of the first 4 rounds, one for each of the
    /// 56 partial rounds, four for each of the last 4 rounds.
    bytes private constant CONSTANTS = hex"19b849f69450b06848da1d39bd5e4a4302bb86744edc26238b0878e269ed23e5"
        hex"265ddfe127dd51bd7239347b758f0a1320eb2cc7450acc1dad47f80c8dcf34d6"
        hex"199750ec472f1809e0f66a545e1e51624108ac845015c2aa3dfc36bab497d8aa"
        hex"157ff3fe65ac7208110f06a5f74302b14d743ea25067f0ffd032f787c7f1cdf8"
        hex"2e49c43c4569dd9c5fd35ac45fca33f10b15c590692f8beefe18f4896ac94902"
        hex"0e35fb89981890520d4aef2b6d6506c3cb2f0b6973c24fa82731345ffa2d1f1e"
        hex"251ad47cb15c4f1105f109ae5e944f1ba9d9e7806d667ffec6fe723002e0b996"
        hex"13da07dc64d428369873e97160234641f8beb56fdd05e5f3563fa39d9c22df4e"
        hex"0c009b84e650e6d23dc00c7dccef7483a553939689d350cd46e7b89055fd4738"
        hex"011f16b1c63a854f01992e3956f42d8b04eb650c6d535eb0203dec74befdca06"
        hex"0ed69e5e383a688f209d9a561daa79612f3f78d0467ad45485df07093f367549"
        hex"04dba94a7b0ce9e221acad41472b6bbe3aec507f5eb3d33f463672264c9f789b"
        hex"0a3f2637d840f3a16eb094271c9d237b6036757d4bb50bf7ce732ff1d4fa28e8"
        hex"259a666f129eea198f8a1c502fdb38fa39b1f075569564b6e54a485d1182323f"
        hex"28bf7459c9b2f4c6d8e7d06a4ee3a47f7745d4271038e5157a32fdf7ede0d6a1"
        hex"0a1ca941f057037526ea200f489be8d4c37c85bbcce6a2aeec91bd6941432447"
        hex"0c6f8f958be0e93053d7fd4fc54512855535ed1539f051dcb43a26fd926361cf"
        hex"123106a93cd17578d426e8128ac9d90aa9e8a00708e296e084dd57e69caaf811"
        hex"26e1ba52ad9285d97dd3ab52f8e840085e8fa83ff1e8f1877b074867cd2dee75"
        hex"1cb55cad7bd133de18a64c5c47b9c97cbe4d8b7bf9e095864471537e6a4ae2c5"
        hex"1dcd73e46acd8f8e0e2c7ce04bde7f6d2a53043d5060a41c7143f08e6e9055d0"
        hex"011003e32f6d9c66f5852f05474a4def0cda294a0eb4e9b9b12b9bb4512e5574"
        hex"2b1e809ac1d10ab29ad5f20d03a57dfebadfe5903f58bafed7c508dd2287ae8c"
        hex"2539de1785b735999fb4dac35ee17ed0ef995d05ab2fc5faeaa69ae87bcec0a5"
        hex"0c246c5a2ef8ee0126497f222b3e0a0ef4e1c3d41c86d46e43982cb11d77951d"
        hex"192089c4974f68e95408148f7c0632edbb09e6a6ad1a1c2f3f0305f5d03b527b"
        hex"1eae0ad8ab68b2f06a0ee36eeb0d0c058529097d91096b756d8fdc2fb5a60d85"
        hex"179190e5d0e22179e46f8282872abc88db6e2fdc0dee99e69768bd98c5d06bfb"
        hex"29bb9e2c9076732576e9a81c7ac4b83214528f7db00f31bf6cafe794a9b3cd1c"
        hex"225d394e42207599403efd0c2464a90d52652645882aac35b10e590e6e691e08"
        hex"064760623c25c8cf753d238055b444532be13557451c087de09efd454b23fd59"
        hex"10ba3a0e01df92e87f301c4b716d8a394d67f4bf42a75c10922910a78f6b5b87"
        hex"0e070bf53f8451b24f9c6e96b0c2a801cb511bc0c242eb9d361b77693f21471c"
        hex"1b94cd61b051b04dd39755ff93821a73ccd6cb11d2491d8aa7f921014de252fb"
        hex"1d7cb39bafb8c744e148787a2e70230f9d4e917d5713bb050487b5aa7d74070b"
        hex"2ec93189bd1ab4f69117d0fe980c80ff8785c2961829f701bb74ac1f303b17db"
        hex"2db366bfdd36d277a692bb825b86275beac404a19ae07a9082ea46bd83517926"
        hex"062100eb485db06269655cf186a68532985275428450359adc99cec6960711b8"
        hex"0761d33c66614aaa570e7f1e8244ca1120243f92fa59e4f900c567bf41f5a59b"
        hex"20fc411a114d13992c2705aa034e3f315d78608a0f7de4ccf7a72e494855ad0d"
        hex"25b5c004a4bdfcb5add9ec4e9ab219ba102c67e8b3effb5fc3a30f317250bc5a"
        hex"23b1822d278ed632a494e58f6df6f5ed038b186d8474155ad87e7dff62b37f4b"
        hex"22734b4c5c3f9493606c4ba9012499bf0f14d13bfcfcccaa16102a29cc2f69e0"
        hex"26c0c8fe09eb30b7e27a74dc33492347e5bdff409aa3610254413d3fad795ce5"
        hex"070dd0ccb6bd7bbae88eac03fa1fbb26196be3083a809829bbd626df348ccad9"
        hex"12b6595bdb329b6fb043ba78bb28c3bec2c0a6de46d8c5ad6067c4ebfd4250da"
        hex"248d97d7f76283d63bec30e7a5876c11c06fca9b275c671c5e33d95bb7e8d729"
        hex"1a306d439d463b0816fc6fd64cc939318b45eb759ddde4aa106d15d9bd9baaaa"
        hex"28a8f8372e3c38daced7c00421cb4621f4f1b54ddc27821b0d62d3d6ec7c56cf"
        hex"0094975717f9a8a8bb35152f24d43294071ce320c829f388bc852183e1e2ce7e"
        hex"04d5ee4c3aa78f7d80fde60d716480d3593f74d4f653ae83f4103246db2e8d65"
        hex"2a6cf5e9aa03d4336349ad6fb8ed2269c7bef54b8822cc76d08495c12efde187"
        hex"2304d31eaab960ba9274da43e19ddeb7f792180808fd6e43baae48d7efcba3f3"
        hex"03fd9ac865a4b2a6d5e7009785817249bff08a7e0726fcb4e1c11d39d199f0b0"
        hex"00b7258ded52bbda2248404d55ee5044798afc3a209193073f7954d4d63b0b64"
        hex"159f81ada0771799ec38fca2d4bf65ebb13d3a74f3298db36272c5ca65e92d9a"
        hex"1ef90e67437fbc8550237a75bc28e3bb9000130ea25f0c5471e144cf4264431f"
        hex"1e65f838515e5ff0196b49aa41a2d2568df739bc176b08ec95a79ed82932e30d"
        hex"2b1b045def3a166cec6ce768d079ba74b18c844e570e1f826575c1068c94c33f"
        hex"0832e5753ceb0ff6402543b1109229c165dc2d73bef715e3f1c6e07c168bb173"
        hex"02f614e9cedfb3dc6b762ae0a37d41bab1b841c2e8b6451bc5a8e3c390b6ad16"
        hex"0e2427d38bd46a60dd640b8e362cad967370ebb777bedff40f6a0be27e7ed705"
        hex"0493630b7c670b6deb7c84d414e7ce79049f0ec098c3c7c50768bbe29214a53a"
        hex"22ead100e8e482674decdab17066c5a26bb1515355d5461a3dc06cc85327cea9"
        hex"25b3e56e655b42cdaae2626ed2554d48583f1ae35626d04de5084e0b6d2a6f16"
        hex"1e32752ada8836ef5837a6cde8ff13dbb599c336349e4c584b4fdc0a0cf6f9d0"
        hex"2fa2a871c15a387cc50f68f6f3c3455b23c00995f05078f672a9864074d412e5"
        hex"2f569b8a9a4424c9278e1db7311e889f54ccbf10661bab7fcd18e7c7a7d83505"
        hex"044cb455110a8fdd531ade530234c518a7df93f7332ffd2144165374b246b43d"
        hex"227808de93906d5d420246157f2e42b191fe8c90adfe118178ddc723a5319025"
        hex"02fcca2934e046bc623adead873579865d03781ae090ad4a8579d2e7a6800355"
        hex"0ef915f0ac120b876abccceb344a1d36bad3f3c5ab91a8ddcbec2e060d8befac"
        hex"1797130f4b7a3e1777eb757bc6f287f6ab0fb85f6be63b09f3b16ef2b1405d38"
        hex"0a76225dc04170ae3306c85abab59e608c7f497c20156d4d36c668555decc6e5"
        hex"1fffb9ec1992d66ba1e77a7b93209af6f8fa76d48acb664796174b5326a31a5c"
        hex"25721c4fc15a3f2853b57c338fa538d85f8fbba6c6b9c6090611889b797b9c5f"
        hex"0c817fd42d5f7a41215e3d07ba197216adb4c3790705da95eb63b982bfcaf75a"
        hex"13abe3f5239915d39f7e13c2c24970b6df8cf86ce00a22002bc15866e52b5a96"
        hex"2106feea546224ea12ef7f39987a46c85c1bc3dc29bdbd7a92cd60acb4d391ce"
        hex"21ca859468a746b6aaa79474a37dab49f1ca5a28c748bc7157e1b3345bb0f959"
        hex"05ccd6255c1e6f0c5cf1f0df934194c62911d14d0321662a8f1a48999e34185b"
        hex"0f0e34a64b70a626e464d846674c4c8816c4fb267fe44fe6ea28678cb09490a4"
        hex"0558531a4e25470c6157794ca36d0e9647dbfcfe350d64838f5b1a8a2de0d4bf"
        hex"09d3dca9173ed2faceea125157683d18924cadad3f655a60b72f5864961f1455"
        hex"0328cbd54e8c0913493f866ed03d218bf23f92d68aaec48617d4c722e5bd4335"
        hex"2bf07216e2aff0a223a487b1a7094e07e79e7bcc9798c648ee3347dd5329d34b"
        hex"1daf345a58006b736499c583cb76c316d6f78ed6a6dffc82111e11a63fe412df"
        hex"176563472456aaa746b694c60e1823611ef39039b2edc7ff391e6f2293d2c404";

    /// @dev The internal matrix is ones everywhere plus this diagonal.
    uint256 private constant DIAGONAL_0 = 0x10dc6e9c006ea38b04b1e03b4bd9490c0d03f98929ca1d7fb56821fd19d3b6e7;
    uint256 private constant DIAGONAL_1 = 0x0c28145b6a44df3e0149b3d0a30b3bb599df9756d4dd9b84a86b38cfb45a740b;
    uint256 private constant DIAGONAL_2 = 0x00544b8338791518b2c7645a50392798b21f75bb60e3596170067d00141cac15;
    uint256 private constant DIAGONAL_3 = 0x222c01175718386f2e2e82eb122789e352e105a3b8fa852613bc534433ee428b;

    /// @notice An input is not below the field's order, so another input would have the same hash.
    error NotInField(uint256 value);
    /// @notice A tree of this depth has no such leaf. Accepting it would give one leaf several indices.
    error NoSuchLeaf(uint256 index, uint256 depth);

    /// @notice The hash of a list of field elements: a sponge of rate 3, whose capacity starts with the list's length.
    /// @param inputs At least one field element.
    /// @return The hash.
    function hash(uint256[] memory inputs) internal pure returns (uint256) {
        bytes memory constants = CONSTANTS;
        uint256[4] memory state;
        state[3] = inputs.length << 64;
        for (uint256 i; i < inputs.length; i += 3) {
            for (uint256 j; j < 3 && i + j < inputs.length; ++j) {
                state[j] = addmod(state[j], _inField(inputs[i + j]), FIELD_ORDER);
            }
            _permute(state, constants);
        }
        return state[0];
    }

    /// @notice The root that a leaf of a tree with four children per node leads to.
    /// @param leaf The leaf's hash.
    /// @param index The leaf's position, from the left.
    /// @param siblings On each level, nearest the leaf first, the nodes whose places among the four differ from the
    /// path's in the lower bit, in the upper bit, and in both.
    /// @return root The root.
    function rootOf(uint256 leaf, uint256 index, uint256[3][] memory siblings) internal pure returns (uint256 root) {
        bytes memory constants = CONSTANTS;
        if (index >> (2 * siblings.length) != 0) revert NoSuchLeaf(index, siblings.length);
        root = _inField(leaf);
        for (uint256 level; level < siblings.length; ++level) {
            uint256 place = (index >> (2 * level)) & 3;
            uint256[4] memory children;
            children[place] = root;
            for (uint256 i; i < 3; ++i) {
                children[place ^ (i + 1)] = _inField(siblings[level][i]);
            }
            uint256 first = children[0];
            _permute(children, constants);
            root = addmod(children[0], first, FIELD_ORDER);
        }
    }

    function _inField(uint256 value) private pure returns (uint256) {
        if (value >= FIELD_ORDER) revert NotInField(value);
        return value;
    }

    /// @dev Permutes the state in place. Sums stay below five times the field's order, which fits into a word, until
    /// the next multiplication reduces them.
    function _permute(uint256[4] memory state, bytes memory constants) private pure {
        assembly ("memory-safe") {
            let r := FIELD_ORDER

            function power5(x, order) -> y {
                y := mulmod(x, x, order)
                y := mulmod(mulmod(y, y, order), x, order)
            }

            // The external matrix: 5 7 1 3 / 4 6 1 1 / 1 3 5 7 / 1 1 4 6.
            function mix(a, b, c, d, order) -> e, f, g, h {
                let ab := add(a, b)
                let cd := add(c, d)
                let bcd := add(add(b, b), cd)
                let abd := add(add(d, d), ab)
                h := addmod(mulmod(4, cd, order), abd, order)
                f := addmod(mulmod(4, ab, order), bcd, order)
                e := addmod(abd, f, order)
                g := addmod(bcd, h, order)
            }

            let s0, s1, s2, s3 :=
                mix(mload(state), mload(add(state, 0x20)), mload(add(state, 0x40)), mload(add(state, 0x60)), r)
            let at := add(constants, 0x20)
            for { let round := 0 } lt(round, 8) { round := add(round, 1) } {
                if eq(round, 4) {
                    for { let end := add(at, 0x700) } lt(at, end) { at := add(at, 0x20) } {
                        let x := add(s0, mload(at))
                        s0 := mulmod(x, x, r)
                        s0 := mulmod(mulmod(s0, s0, r), x, r)
                        let sum := addmod(add(s0, s1), add(s2, s3), r)
                        s0 := add(mulmod(s0, DIAGONAL_0, r), sum)
                        s1 := add(mulmod(s1, DIAGONAL_1, r), sum)
                        s2 := add(mulmod(s2, DIAGONAL_2, r), sum)
                        s3 := add(mulmod(s3, DIAGONAL_3, r), sum)
                    }
                }
                s0 := power5(add(s0, mload(at)), r)
                s1 := power5(add(s1, mload(add(at, 0x20))), r)
                s2 := power5(add(s2, mload(add(at, 0x40))), r)
                s3 := power5(add(s3, mload(add(at, 0x60))), r)
                s0, s1, s2, s3 := mix(s0, s1, s2, s3, r)
                at := add(at, 0x80)
            }
            mstore(state, s0)
            mstore(add(state, 0x20), s1)
            mstore(add(state, 0x40), s2)
            mstore(add(state, 0x60), s3)
        }
    }
}
