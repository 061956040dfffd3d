#!/usr/bin/env bash
# Builds a release:
#
#   cmd/packaging/release.sh FOLDER [COMMIT [GOOS/GOARCH ...]]
#
# COMMIT defaults to HEAD. The default targets are Linux and macOS on amd64 and arm64, and Windows on amd64.
# FOLDER receives:
#   - for each Unix target, an archive with the program, its manual, completion for four shells, the systemd
#     unit and the licence
#   - for Windows, a zip file with the program, completion and the licence
#   - for each Linux target, the container image from image.sh
#   - the two packages from npm.sh, and SHA256SUMS for all files
#
# The build uses a fresh clone, and is reproducible with the same Go, npm, C compiler and CA certificates.
# Go derives the version from the commit's tag; `allegro version` prints it with the commit. To install:
#
#   tar xzf allegro-VERSION-linux-amd64.tar.gz -C /usr/local --strip-components 1
#
# Linux programs are static. They include a C library that recovers payment signers much faster than Go does,
# so they need a C compiler for their architecture. macOS and Windows programs use pure Go, because cgo would
# need those systems' libraries; they link only to the operating system.
set -euo pipefail
umask 022 # archives record file modes

out=${1:?usage: release.sh FOLDER [COMMIT [GOOS/GOARCH ...]]}
commit=${2-HEAD}
targets=("${@:3}")
[ ${#targets[@]} -gt 0 ] || targets=(linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64)
for target in "${targets[@]}"; do
  case $target in
  linux/*|darwin/*) ;;
  windows/*) command -v zip >/dev/null || { echo "release.sh: $target needs zip: install the Debian package zip" >&2; exit 1; } ;;
  *)
    echo "release.sh: $target is not supported: use linux, darwin or windows, as in linux/amd64" >&2
    exit 2
    ;;
  esac
done

command -v npm >/dev/null || { echo "release.sh: the npm packages need npm: install the Debian package npm" >&2; exit 1; }

repository=$(cd "$(dirname "$0")/../.." && pwd)
commit=$(git -C "$repository" rev-parse --verify "$commit^{commit}")
mkdir -p "$out"
out=$(cd "$out" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

git clone -q "$repository" "$work/source"
cd "$work/source"
git -c advice.detachedHead=false checkout -q "$commit"
# Archive entries have the commit's time, a fixed order and owner 0.
time=$(git show -s --format=%ct "$commit")
archive() { tar --create --sort=name --mtime="@$time" --owner=0 --group=0 --numeric-owner --mode='u+rw,go+r-w' "$@" | gzip --no-name --best; }
zipped() ( # zipped FOLDER FILE, both in $work
  cd "$work"
  find "$1" -exec touch -d "@$time" {} +
  find "$1" -type f | LC_ALL=C sort | env -u ZIP -u ZIPOPT TZ=UTC zip -q -X -@ "$2"
)

# This machine's Go settings must not affect the output.
export GOFLAGS=-mod=readonly GOAMD64=v1 GOARM64=v8.0
export CGO_CFLAGS='-O2 -g0' CGO_LDFLAGS=''
# compiler GOARCH: prints the C compiler for Linux, under the name that Debian uses on every architecture.
compiler() {
  local machine=x86_64
  [ "$1" = amd64 ] || machine=aarch64
  command -v "$machine-linux-gnu-gcc" ||
    { echo "release.sh: linux/$1 needs $machine-linux-gnu-gcc: install the Debian package gcc-${machine/_/-}-linux-gnu" >&2; return 1; }
}
# build GOOS GOARCH FILE: builds the program without local paths or debug symbols.
build() {
  local cc
  if [ "$1" != linux ]; then
    CGO_ENABLED=0 GOOS=$1 GOARCH=$2 go build -trimpath -buildvcs=true -ldflags='-s -w' -o "$3" ./cmd/allegro
    return
  fi
  cc=$(compiler "$2")
  CGO_ENABLED=1 CC=$cc GOOS=$1 GOARCH=$2 go build -trimpath -buildvcs=true -tags netgo,osusergo \
    -ldflags='-s -w -linkmode external -extldflags "-static -Wl,--build-id=none"' -o "$3" ./cmd/allegro
}

# A native build generates the files that are the same for all targets.
own=$(go env GOHOSTOS)/$(go env GOHOSTARCH)
build "${own%/*}" "${own#*/}" "$work/allegro"
version=$("$work/allegro" version -o json | sed -n 's/^  "version": "\(.*\)",$/\1/p')
same=$work/same # same layout as /usr/local
mkdir -p "$same"/share/{doc/allegro,bash-completion/completions,zsh/site-functions,fish/vendor_completions.d,powershell} "$same"/lib/{systemd/system,sysusers.d}
cp LICENSE "$same/share/doc/allegro"
cp cmd/packaging/systemd/allegro@.service "$same/lib/systemd/system"
cp cmd/packaging/systemd/allegro.conf "$same/lib/sysusers.d"
"$work/allegro" man --dir "$same/share/man/man1" >/dev/null
"$work/allegro" completion bash >"$same/share/bash-completion/completions/allegro"
"$work/allegro" completion zsh >"$same/share/zsh/site-functions/_allegro"
"$work/allegro" completion fish >"$same/share/fish/vendor_completions.d/allegro.fish"
"$work/allegro" completion pwsh >"$same/share/powershell/allegro.ps1" # named like the command

for target in "${targets[@]}"; do
  name=allegro-$version-${target%/*}-${target#*/}
  if [ "${target%/*}" = windows ]; then
    # Older commits do not build for Windows. That is an error only if the target was requested.
    [ -e cmd/allegro/system_windows.go ] || [ -e cmd/internal/cli/system_windows.go ] || [ $# -gt 2 ] || continue
    build windows "${target#*/}" "$work/$name/allegro.exe"
    cp LICENSE "$work/$name"
    # If the script were next to the program, PowerShell would run it instead.
    install -D -m 644 "$same/share/powershell/allegro.ps1" "$work/$name/completion/allegro.ps1"
    zipped "$name" "$name.zip"
    mv "$work/$name.zip" "$out"
    echo "$out/$name.zip"
    continue
  fi
  mkdir -p "$work/$name/bin"
  cp -r "$same/." "$work/$name"
  if [ "$target" = "$own" ]; then
    cp "$work/allegro" "$work/$name/bin/allegro"
  else
    build "${target%/*}" "${target#*/}" "$work/$name/bin/allegro"
  fi
  archive -C "$work" "$name" >"$out/$name.tar.gz"
  echo "$out/$name.tar.gz"
  if [ "${target%/*}" = linux ]; then
    "$repository/cmd/packaging/image.sh" "$work/$name/bin/allegro" "${target#*/}" "$version" "$time" >"$work/image.tar"
    mv "$work/image.tar" "$out/$name.image.tar"
    echo "$out/$name.image.tar"
  fi
done
# Older commits have no packages.
[ ! -e cmd/packaging/npm.sh ] || cmd/packaging/npm.sh "$out" "$version"
shopt -s nullglob
cd "$out" && sha256sum "allegro-$version-"*.{tar.gz,image.tar,zip} allegro-p2p-*"-${version#v}.tgz" >SHA256SUMS
