// SPDX-License-Identifier: GPL-3.0-or-later
pragma circom 2.1.6;

include "circomlib/circuits/bitify.circom";
include "merkle.circom";

// The deepest account tree there can be, and roots over as many leaves as one, two and three levels have room for.
template MerkleTest() {
    signal input enabled;
    signal input index;
    signal input oldLeaf;
    signal input newLeaf;
    signal input siblings[15][3];
    signal input top[4];
    signal input leaves[32];
    signal output newTop[4];
    signal output roots[4];

    component bits = Num2Bits(32);
    bits.in <== index;
    component update = MerkleUpdate(16);
    update.enabled <== enabled;
    update.oldLeaf <== oldLeaf;
    update.newLeaf <== newLeaf;
    update.path <== bits.out;
    update.siblings <== siblings;
    update.top <== top;
    newTop <== update.newTop;

    var counts[4] = [1, 2, 8, 32];
    component root[4];
    for (var i = 0; i < 4; i++) {
        root[i] = MerkleRoot(counts[i]);
        for (var leaf = 0; leaf < counts[i]; leaf++) {
            root[i].leaves[leaf] <== leaves[leaf];
        }
        roots[i] <== root[i].root;
    }
}

component main = MerkleTest();
