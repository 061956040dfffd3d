#!/usr/bin/env bash
# Writes the image allegro:VERSION to standard output, for `docker load` and `podman load`. It has the same
# layout as the Dockerfile's image and needs no container engine or registry. The output is reproducible.
#
#   cmd/packaging/image.sh PROGRAM GOARCH VERSION TIME >FILE
#
# PROGRAM is a static Linux binary. TIME is the modification time of all files, in Unix seconds.
set -euo pipefail
umask 022
export LC_ALL=C # fixes the order of the certificates

[ $# = 4 ] || { echo "usage: image.sh PROGRAM GOARCH VERSION TIME >FILE" >&2; exit 2; }
program=$1 arch=$2 tag=${3//+/_} time=$4
user=65532
# The bundle in /etc/ssl would also include authorities that only this machine trusts.
authorities=/usr/share/ca-certificates/mozilla
[ -d $authorities ] || { echo "image.sh: $authorities is missing: install the Debian package ca-certificates" >&2; exit 1; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
install -D -m 755 "$program" "$work/root/usr/local/bin/allegro"
install -D -m 644 "$(dirname "$0")/../../LICENSE" "$work/root/usr/local/share/doc/allegro/LICENSE"
cd "$work"
mkdir -p root/{etc/ssl/certs,home/nonroot,tmp} blobs/sha256
chmod 700 root/home/nonroot
chmod 1777 root/tmp
awk 1 $authorities/*.crt >root/etc/ssl/certs/ca-certificates.crt # awk adds missing final newlines
printf '%s\n' root:x:0:0:root:/:/sbin/nologin "nonroot:x:$user:$user:nonroot:/home/nonroot:/sbin/nologin" >root/etc/passwd
printf '%s\n' root:x:0: "nonroot:x:$user:" >root/etc/group

# pack OWNER ARGUMENT...: runs tar without recording metadata of this machine.
pack() { tar --format=ustar --sort=name --mtime="@$time" --owner="$1" --group="$1" --numeric-owner --mode=g-s "${@:2}"; }
digest() { sha256sum "$1" | cut -d ' ' -f 1; }
# descriptor FILE TYPE: prints the fields of an OCI content descriptor.
descriptor() { printf '"mediaType":"application/vnd.oci.image.%s","digest":"sha256:%s","size":%d' "$2" "$(digest "$1")" "$(wc -c <"$1")"; }

pack 0 --create -f layer -C root --exclude home/nonroot etc home tmp usr
pack $user --append -f layer -C root home/nonroot
gzip --no-name --keep layer
created=$(date -u -d "@$time" +%FT%TZ)
cat >config <<JSON
{"created":"$created","architecture":"$arch","os":"linux",
"config":{"User":"$user:$user","Env":["PATH=/usr/local/bin","HOME=/home/nonroot"],"WorkingDir":"/home/nonroot","Entrypoint":["/usr/local/bin/allegro"]},
"rootfs":{"type":"layers","diff_ids":["sha256:$(digest layer)"]},
"history":[{"created":"$created","created_by":"cmd/packaging/image.sh"}]}
JSON
cat >manifest <<JSON
{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json",
"config":{$(descriptor config config.v1+json)},"layers":[{$(descriptor layer.gz layer.v1.tar+gzip)}]}
JSON

# The archive has two tables of contents: OCI's, and the one that Docker reads without containerd.
echo '{"imageLayoutVersion":"1.0.0"}' >oci-layout
cat >index.json <<JSON
{"schemaVersion":2,"mediaType":"application/vnd.oci.image.index.v1+json",
"manifests":[{$(descriptor manifest manifest.v1+json),"platform":{"architecture":"$arch","os":"linux"},
"annotations":{"io.containerd.image.name":"docker.io/library/allegro:$tag","org.opencontainers.image.ref.name":"$tag"}}]}
JSON
cat >manifest.json <<JSON
[{"Config":"blobs/sha256/$(digest config)","RepoTags":["allegro:$tag"],"Layers":["blobs/sha256/$(digest layer.gz)"]}]
JSON
for part in layer.gz config manifest; do mv $part "blobs/sha256/$(digest $part)"; done
pack 0 --create -f - oci-layout index.json manifest.json blobs
