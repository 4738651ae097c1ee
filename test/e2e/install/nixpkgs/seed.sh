#!/usr/bin/env bash
# Makes the STAND-IN for nixpkgs in the current folder, from the programs in the PATH.
set -euo pipefail
copy() { for name in "${@:2}"; do install -D "$(type -P "$name")" "$1/bin/$name"; done; }

cp "$(dirname "$0")/flake.nix" .
copy bash bash
cp bash/bin/{bash,sh}
copy coreutils chmod cp install ln mkdir mv nice rm sleep touch
copy usual find gzip tar
copy patchelf patchelf
copy nodejs_26 node
for library in $(ldd ./*/bin/* | grep -oP '\s\K/\S+' | sort -u); do
  case ${library##*/} in
    ld-linux*) install -Dt glibc/lib "$library" ;;
    libc.so*) install -Dt glibc/lib "${library%/*}"/lib{c,dl,m,pthread,rt}.so.? ;;
    libatomic* | libgcc_s* | libstdc++*) install -Dt gcc/lib "$library" ;;
    *) install -Dt others/lib "$library" ;;
  esac
done
copy nodejs_26 npm
cp -r "$(dirname "$(realpath "$(type -P npm)")")/.." nodejs_26/npm
