name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tests:
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        command: [.ci/run slow heavy, .ci/run long, .ci/run manual, npm ci --prefix site && npm run build --prefix site]
    steps:
      - uses: actions/checkout@v5
        with:
          # Some tests run earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: examples/evm/go.mod
          cache: false
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: rustup default 1.100
      # Only the project `manual` needs these. .ci/run installs the other tools.
      - if: matrix.command == '.ci/run manual'
        run: |
          sudo apt-get update
          sudo apt-get install --yes buildah debian-archive-keyring debootstrap nix-bin patchelf
      # Nix's sandbox needs user namespaces, which Ubuntu restricts.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      # The tests of networks, containers and systemd need root.
      - run: |
          sudo git config --system --add safe.directory '*'
          sudo env "PATH=$PATH" "RUSTUP_HOME=$HOME/.rustup" bash -c "$COMMAND"
        env:
          COMMAND: ${{ matrix.command }}

  # The commands of test/e2e/install/nix.long.test.ts, with the real nixpkgs.
  nix:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: cachix/install-nix-action@v31
      - run: nix build --print-build-logs
      - run: nix build --print-build-logs --rebuild .#lignum .#lignum.node
      - run: nix flake check --print-build-logs
      - run: nix run . -- --until-updates 1 --json
      - run: nix develop --command bash -ec 'install-modules; npm test -- types format lint contracts'

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker build --build-arg "COMMIT=$GITHUB_SHA" --tag lignum .
      - run: docker run --rm lignum devnet --until-updates 1 --json
