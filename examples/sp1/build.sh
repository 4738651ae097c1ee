#!/usr/bin/env bash
# Builds parts of this example from crates.io and Go's registry. README.md lists the tools.
#
#   prover    the command lignum-sp1, and the programs that it runs
#   programs  the programs that SP1 proves
#   tests     for the quick mode: the EVM program without SP1's precompiles, one for recorded OP Stack blocks, and a range program
#   circuit   Groth16 keys for development chains
#   cuda      the command, and SP1's server for GPUs. It needs the CUDA toolkit
#   stand-in  for tests: a program that imitates that server, and a proving service
set -euo pipefail
cd "$(dirname "$0")"
mkdir -p "${SP1_BUILD:=build}/bin"
out="$(cd "$SP1_BUILD" && pwd)"
tools="$out/tools"
runner="$out/bin/sp1-runner"

fail() {
  echo "build.sh: $1" >&2
  exit 1
}

# Usage: install_tools FOLDER PACKAGE…
install_tools() {
  [[ -d $1 ]] && return
  command -v micromamba > /dev/null || fail "it needs micromamba, to install ${*:2} from conda-forge."
  micromamba create --yes --quiet --channel conda-forge --prefix "$@" >&2
}

# Runs cargo with the tools that SP1's crates need.
host_cargo() {
  install_tools "$tools" libprotobuf libclang
  # SP1 runs programs in a second binary. Its build script would start a nested build for that one,
  # unless this variable names a file. The command remembers the file's path.
  export SP1_CORE_RUNNER_OVERRIDE_BINARY="$runner"
  touch -a "$SP1_CORE_RUNNER_OVERRIDE_BINARY"
  PROTOC="$tools/bin/protoc" LIBCLANG_PATH="$tools/lib" \
    BINDGEN_EXTRA_CLANG_ARGS="-I$(gcc -print-file-name=include)" RUSTFLAGS="-C target-cpu=native" \
    cargo "$@"
}

host_build() {
  host_cargo build --locked --profile host --target-dir "$out/host" \
    --package lignum-sp1 --package sp1-core-executor-runner-binary --bins "$@"
  install "$out/host/host/sp1-core-executor-runner-binary" "$SP1_CORE_RUNNER_OVERRIDE_BINARY"
  install "$out/host/host/lignum-sp1" "$out/bin"
}

prover() {
  host_build
  cargo build --locked --release --target-dir "$out/native" --package evm-dry-run
  cargo build --locked --release --target-dir "$out/native" --package op-evm-dry-run
  install "$out"/native/release/{evm,op-evm}-dry-run "$out/bin"
}

# Stock rustc has no standard library for SP1's target, so cargo builds it from the sources.
#
# Validators check a program by building it, so no path and no local compiler may change its key.
# That is why the programs stay on Rust 1.95.
# cargo hashes the path of those sources into each symbol, unless they lie inside the compiler's folder.
target=riscv64im-succinct-zkvm-elf
elves="$out/guest/$target/guest"
guest() {
  local rust="$out/rust-1.95.0"
  install_tools "$rust" --no-deps {rust,rust-src,rust-std-x86_64-unknown-linux-gnu}=1.95.0
  local flags=(
    -Cpasses=lower-atomic -Clink-arg=--image-base=0x78000000 -Cpanic=abort
    '--cfg=getrandom_backend="custom"'
    "--remap-path-prefix=$out=build"
  )
  # A registry's folder is named after its mirror.
  "$rust/bin/cargo" fetch --locked
  for crates in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do flags+=("--remap-path-prefix=$crates=crates"); done
  RUSTC_BOOTSTRAP=1 RUSTC="$rust/bin/rustc" \
    CARGO_ENCODED_RUSTFLAGS="$(IFS=$'\x1f' && echo "${flags[*]}")" \
    "$rust/bin/cargo" build --locked --profile guest --target-dir "$out/guest" --target "guest/$target.json" \
    -Zjson-target-spec -Zbuild-std=std,panic_abort -Zbuild-std-features=compiler-builtins-mem "$@"
}

programs() {
  for folder in programs/*/; do
    guest --package "$(basename "$folder")"
    cp "$elves/$(basename "$folder")" "$out/bin/$(basename "$folder").elf"
  done
}

tests() {
  guest --package evm --features plain
  cp "$elves/evm" "$out/bin/evm-plain.elf"
  guest --package op-evm --example op-block
  cp "$elves/examples/op-block" "$out/bin/op-block.elf"
  guest --package guest --example echo
  cp "$elves/examples/echo" "$out/bin/echo.elf"
}

circuit() {
  local folder="$out/circuit" crates="${CARGO_HOME:-$HOME/.cargo}/registry/src"
  [[ -f $folder/SP1VerifierGroth16.sol ]] && return
  [[ -x $out/bin/lignum-sp1 ]] || prover
  # SP1's circuit is a Go package inside one of its crates.
  ln -sfn "$(ls -d "$crates"/*/sp1-recursion-gnark-ffi-6.10.0/go | head -n 1)" devkeys/sp1-gnark
  go build -C devkeys -o "$out/bin/devkeys" .
  "$out/bin/lignum-sp1" circuit constraints "$folder" "$(ls "$crates"/*/sp1-prover-6.10.0/wrapped_proof.bin | head -n 1)"
  [[ -f $folder/groth16_circuit.bin ]] || "$out/bin/devkeys" compile "$folder"
  [[ -f $folder/groth16_pk.bin ]] || "$out/bin/devkeys" setup "$folder"
  "$out/bin/lignum-sp1" circuit contract "$folder"
}

# Finds within seconds what would stop the server's build, or its start, much later.
check_cuda() {
  local tool trial="$out/cuda/trial"
  for tool in nvcc make g++ go; do
    command -v "$tool" > /dev/null || fail "SP1's server for GPUs needs the CUDA toolkit, make, g++ and Go, and $tool is not on the PATH."
  done
  [[ $(nvcc --version) =~ release\ ([0-9]+) ]] && ((BASH_REMATCH[1] >= 12)) ||
    fail "SP1's server for GPUs needs CUDA 12 or later, and $(command -v nvcc) is older."
  export CUDA_PATH="${CUDA_PATH:-$(dirname "$(dirname "$(realpath "$(command -v nvcc)")")")}"
  mkdir -p "$out/cuda"
  echo 'int main() {}' > "$trial.cu"
  nvcc -std=c++20 -c "$trial.cu" -o "$trial.o" ||
    fail "nvcc cannot compile with this machine's g++. Install a newer CUDA, or put a g++ that it accepts first on the PATH."
  g++ "$trial.o" -o "$trial" -L"$CUDA_PATH/lib64" -L"$CUDA_PATH/lib" -Wl,--no-as-needed -lcudart -lcudadevrt -lgomp ||
    fail "CUDA's libraries are not in $CUDA_PATH. Set CUDA_PATH to the toolkit's folder."
  "$trial" || fail "programs do not find CUDA's libraries. Add their folder in $CUDA_PATH to LD_LIBRARY_PATH, for the node too."
}

# cargo checks the hash of each crate. SP1's own client would download a binary, and check nothing.
gpu_server() {
  # The command's runner is built for a short compilation, and a GPU would wait for it.
  local runner="$out/bin/sp1-gpu-runner"
  # The system's CMake may be too old.
  install_tools "$out/cmake" 'cmake>=3.24'
  CMAKE="$out/cmake/bin/cmake" host_cargo install --locked --root "$out" --target-dir "$out/cuda" sp1-gpu-server@6.10.0
  host_cargo build --locked --release --target-dir "$out/cuda" --package sp1-core-executor-runner-binary --bins
  install "$out/cuda/release/sp1-core-executor-runner-binary" "$runner"
}

cuda() {
  gpu_server
  prover
}

stand-in() {
  host_build --example stand-in
  install "$out/host/host/examples/stand-in" "$out/bin/sp1-stand-in"
}

(($# > 0)) || set -- prover programs
for part in "$@"; do
  [[ $part =~ ^(prover|programs|tests|circuit|cuda|stand-in)$ ]] ||
    fail "there is no part \"$part\". Name prover, programs, tests, circuit, cuda or stand-in."
done
command -v cargo > /dev/null || fail "it needs Rust 1.100, and finds no cargo."
[[ " $* " != *" cuda "* ]] || check_cuda
for part in "$@"; do "$part"; done
