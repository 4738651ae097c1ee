/** A private key, and files of several programs that have it encrypted. */
export const key = "0x7a28b5ba57c53603b0b07b56bba752f7784bf506fa95edc395f5cf6c7514fe9d"
export const password = "testpassword"

export const examples = {
  /** An example of the format's definition. */
  pbkdf2: {
    cipher: "aes-128-ctr",
    cipherparams: { iv: "6087dab2f9fdbbfaddc31a909735c1e6" },
    ciphertext: "5318b4d5bcd28de64ee5559e671353e16f075ecae9f99c7a79a38af5f869aa46",
    kdf: "pbkdf2",
    kdfparams: {
      c: 262_144,
      dklen: 32,
      prf: "hmac-sha256",
      salt: "ae3cd4e7013836a3df6bd7241b12db061dbe2c6785853cce422d148a624ce0bd"
    },
    mac: "517ead924a9d0dc3124507e3393d175ce3ff7c1e96529c6c555ce9e51205e9b2"
  },
  /** With the parameters of `cast wallet`. */
  foundry: {
    cipher: "aes-128-ctr",
    cipherparams: { iv: "83dbcc02d8ccb40e466191a123791e0e" },
    ciphertext: "91c23c03a8b5117a6e3d78dbb5dfc46f037aff9351dff59c2879586f51756502",
    kdf: "scrypt",
    kdfparams: {
      dklen: 32,
      n: 8_192,
      p: 1,
      r: 8,
      salt: "ab0c7876052600dd703518d6fc3fe8984592145b591fc8fb5c6d43190334ba19"
    },
    mac: "8f8639fe08fe1f43d6c13006d66ad2d993c6674ee2ba03f025596797a73614b9"
  },
  /** With a small r, as eth-account writes it. */
  python: {
    cipher: "aes-128-ctr",
    cipherparams: { iv: "83dbcc02d8ccb40e466191a123791e0e" },
    ciphertext: "e2b7617c65c4a8e9eea62e616a6f99231252ec16c82cccfed86d4aad932dcc8d",
    kdf: "scrypt",
    kdfparams: {
      dklen: 32,
      n: 65_536,
      p: 1,
      r: 1,
      salt: "ab0c7876052600dd703518d6fc3fe8984592145b591fc8fb5c6d43190334ba19"
    },
    mac: "a450ecccb86679a395aef2497de1875e7cbaa7c1cb7bae551000aab07dcdeb39"
  }
}
/** A whole file. */
export const textOf = (crypto: object) =>
  JSON.stringify({ crypto, id: "3198bc9c-6672-5ab3-d995-4942343ae5b6", version: 3 })
