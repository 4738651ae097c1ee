{
  description = "lignum proves and settles a rollup's blocks on L1, by provers who do not trust each other";

  inputs.nixpkgs.url = "github:NixOS/nixpkgs/nixos-26.05";

  outputs =
    { self, nixpkgs }:
    let
      inherit (nixpkgs) lib;

      # Each system with npm's name for its processor.
      systems = {
        x86_64-linux = "x64";
        aarch64-linux = "arm64";
      };

      manifest = lib.importJSON ./package.json;
      lock = lib.importJSON ./package-lock.json;
      lockedPackages = removeAttrs lock.packages [ "" ];

      # nixpkgs has Node, and only the contracts' tests need forge.
      isUnused = place: builtins.match "node_modules/(node-linux|@foundry-rs/forge)-.*" place != null;

      perSystem =
        system: cpu:
        let
          pkgs = nixpkgs.legacyPackages.${system};
          nodejs = pkgs.nodejs_24;

          # The name of this processor in the packages of bb and anvil.
          arch = if cpu == "x64" then "amd64" else cpu;
          loader = pkgs.stdenv.cc.bintools.dynamicLinker;
          libgcc = lib.getLib pkgs.stdenv.cc.cc;

          # The lock file says what each tarball hashes to, not where it lies: everybody installs from the registry
          # of their choice, and this project names none. nixpkgs' own fetchers need a whole address; npm needs a name
          # and a version and knows its default registry. So npm fetches, from there or from $npm_config_registry.
          fetchPackage =
            place: entry:
            let
              # An alias carries its real name; else the name is what follows the last node_modules.
              name = entry.name or (lib.head (builtins.match ".*node_modules/(.+)" place));
            in
            pkgs.runCommand "${baseNameOf name}-${entry.version}.tgz" {
              spec = "${name}@${entry.version}";
              outputHash = entry.integrity;
              nativeBuildInputs = [ nodejs ];
              impureEnvVars = lib.fetchers.proxyImpureEnvVars ++ [ "npm_config_registry" ];
            } ''
              export HOME="$TMPDIR"
              mkdir packed
              # As with nixpkgs' fetchers, the hash says what may come in, not the server's certificate.
              npm pack "$spec" --pack-destination packed --strict-ssl=false \
                --no-update-notifier --no-progress --loglevel=error
              mv packed/*.tgz "$out"
            '';

          tarballs = lib.mapAttrs fetchPackage lockedPackages;

          # What npm would refuse to install on this system is not fetched either.
          fits =
            entry:
            lib.elem "linux" (entry.os or [ "linux" ])
            && lib.elem cpu (entry.cpu or [ cpu ])
            && lib.elem "glibc" (entry.libc or [ "glibc" ]);

          wanted = lib.filterAttrs (place: entry: !isUnused place && fits entry) lockedPackages;

          # importNpmLock passes over optional dependencies, so the wanted ones become plain dependencies.
          reduced =
            root:
            removeAttrs root [ "optionalDependencies" ]
            // {
              dependencies =
                root.dependencies
                // lib.filterAttrs (name: _: wanted ? "node_modules/${name}") root.optionalDependencies;
            };

          # Builds in a copy of the sources, with node_modules as npm makes it from the lock file.
          buildWithModules =
            args:
            pkgs.buildNpmPackage (
              {
                inherit nodejs;
                inherit (manifest) version;
                src = self;
                npmConfigHook = pkgs.importNpmLock.npmConfigHook;
                npmDeps = pkgs.importNpmLock {
                  package = reduced manifest;
                  packageLock = lock // {
                    packages = lib.filterAttrs (place: _: !isUnused place) lockedPackages // {
                      "" = reduced lock.packages."";
                    };
                  };
                  packageSourceOverrides = lib.filterAttrs (place: _: wanted ? ${place}) tarballs;
                };
                # No package needs its install script.
                npmRebuildFlags = [ "--ignore-scripts" ];
              }
              // args
            );

          commit = self.rev or self.dirtyRev or "unknown";

          # The npm package with its dependencies. test/e2e/install/nix.long.test.ts reads the phases from here, and runs them.
          lignum = buildWithModules {
            pname = "lignum";
            nativeBuildInputs = [ pkgs.makeWrapper ];

            buildPhase = ''
              runHook preBuild
              echo ${commit} > src/platform/process/commit.txt
              node packaging/build.ts
              runHook postBuild
            '';

            # Below node_modules, lignum keeps what it builds later in the user's cache, and not beside itself.
            installPhase = ''
              runHook preInstall
              npm prune --omit=dev --ignore-scripts
              # These two name all tarballs, and would keep them in the store.
              rm node_modules/.package-lock.json
              cp $src/package.json package.json

              package=$out/lib/node_modules/lignum
              mkdir -p $package
              tar -xzf "$(npm pack --silent --ignore-scripts)" --strip-components=1 -C $package
              mv node_modules $package/

              # npm's programs expect a dynamic loader that NixOS does not have.
              bb=$package/node_modules/@aztec/bb.js/build
              anvil=$package/node_modules/@foundry-rs/anvil-linux-${arch}/bin/anvil
              find $bb -mindepth 1 -maxdepth 1 ! -name ${arch}-linux -exec rm -r {} +
              patchelf --set-interpreter ${loader} $bb/${arch}-linux/bb
              patchelf --set-interpreter ${loader} $anvil
              patchelf --set-rpath ${libgcc}/lib $anvil

              makeWrapper ${nodejs}/bin/node $out/bin/lignum --add-flags $package/dist/main.js
              runHook postInstall
            '';

            doInstallCheck = true;
            installCheckPhase = ''
              $out/bin/lignum --version | grep -F ${manifest.version}
              $bb/${arch}-linux/bb --version
              $anvil --version
            '';

            # Every tarball of the lock file, by its place there.
            passthru = { inherit tarballs; };

            meta = {
              inherit (manifest) description;
              license = lib.licenses.gpl3Plus;
              mainProgram = "lignum";
              platforms = lib.attrNames systems;
            };
          };

          typesAndLint = buildWithModules {
            pname = "lignum-types-and-lint";
            buildPhase = ''
              node_modules/.bin/tsc --noEmit
              node_modules/.bin/oxlint --deny-warnings
            '';
            installPhase = "touch $out";
          };

          # `npm ci` for the development shell, with nixpkgs' programs in the place of npm's.
          installModules = pkgs.writeShellScriptBin "install-modules" ''
            npm ci --ignore-scripts "$@" && ln -sf ${nodejs}/bin/node ${pkgs.foundry}/bin/{anvil,forge} node_modules/.bin/
          '';
        in
        {
          packages = {
            inherit lignum;
            default = lignum;
          };

          apps.default = {
            type = "app";
            program = toString (
              pkgs.writeShellScript "lignum-devnet" ''exec ${lignum}/bin/lignum devnet "$@"''
            );
            meta.description = "A whole rollup on this machine, proving and settling until it is stopped";
          };

          devShells.default = pkgs.mkShell {
            packages = [
              nodejs
              pkgs.foundry
              pkgs.postgresql
              installModules
            ];
          };

          checks = {
            inherit lignum;
            types-and-lint = typesAndLint;
            devnet = pkgs.runCommand "lignum-devnet-check" { } ''
              export HOME="$TMPDIR"
              ${lignum}/bin/lignum devnet --until-updates 1 --json | tee $out
            '';
          };
        };

      outputsOf = lib.mapAttrs perSystem systems;
      bySystem = output: lib.mapAttrs (_: outputs: outputs.${output}) outputsOf;
    in
    lib.genAttrs [ "packages" "apps" "devShells" "checks" ] bySystem;
}
