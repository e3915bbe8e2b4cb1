# Runs in an empty folder and a network namespace of its own. $1 is lux9.
set -eu
lux9=$1
PATH=$PATH:/usr/sbin:/sbin
ip link set lo up
{
    umoci init --layout layout
    umoci new --image layout:v1
    umoci unpack --rootless --image layout:v1 bundle
    mkdir bundle/rootfs/bin bundle/rootfs/share
    cp "$(command -v busybox)" bundle/rootfs/bin/
    ln -s busybox bundle/rootfs/bin/sh
    touch bundle/rootfs/share/first
    umoci repack --refresh-bundle --image layout:v1 bundle
    mv bundle/rootfs/share/first bundle/rootfs/share/second
    umoci repack --image layout:v1 bundle
    umoci config --image layout:v1 --config.env ORIGIN=from-image

    echo "{version: 0.1, storage: {filesystem: {rootdirectory: $PWD/registry}}, http: {addr: '127.0.0.1:5000'}}" >registry.yml
    docker-registry serve registry.yml >registry.log 2>&1 &
    registry=$!
    trap 'kill $registry' EXIT
    until grep -q listening registry.log; do kill -0 $registry && sleep 0.05 || exit; done
    skopeo --insecure-policy copy -q --preserve-digests oci:layout:v1 oci-archive:image.tar
    skopeo --insecure-policy copy -q --preserve-digests --dest-tls-verify=false oci:layout:v1 docker://127.0.0.1:5000/tools:v1
} >&2
digest=$(skopeo inspect --format '{{.Digest}}' oci:layout:v1)

for source in oci:layout oci-archive:image.tar docker://127.0.0.1:5000/tools; do
    way=${source%%:*}
    echo "image: $source@$digest" >lux9.workspace.yaml
    "$lux9" enter --home "home-$way" --allow "$(sha256sum <lux9.workspace.yaml | cut -c1-64)" >&2
    "$lux9" enter --home "home-$way" -- sh -c "cd /share; test -e /usr || echo $way: \$ORIGIN * \$OLDPWD"
done
