# A Kubernetes cluster of one node on the host node1, with its own mounts and processes.
# It has DNS for headless services, but no kube-proxy.  Sourced by bash, after
# tests/lib.sh.  Call kube_down on exit.
# shellcheck shell=bash

. tests/docker.sh && . tests/podman.sh
[ -x "$PEERS/clouds/bin/kubelet" ] && [ -x "$PEERS/kubernetes/bin/kubectl" ] ||
    skip_all "no Kubernetes (mk/deps kubernetes)"
[ -x /usr/lib/cni/ptp ] || skip_all "no CNI plugins (mk/deps kubernetes)"
need openssl

KUBE=$T/kube
KUBE_URL=https://$(ip_of node1):6443
KUBE_INIT=
export KUBECONFIG=$KUBE/admin.conf KUBECACHEDIR=$KUBE/cache

# The kubelet would set these sysctls for the whole machine, so files with its values
# cover them.  The argument is a directory for those files.
# shellcheck disable=SC2016
KUBE_MOUNTS='for dir in /run /opt /var/lib /var/log; do mount -t tmpfs tmpfs $dir; done
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
	file=$(mktemp -p "$1")
	echo "${setting#*=}" >"$file"
	mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared /
: >"$1/ready"
exec tini -- sleep infinity'

kubectl() { on node1 "$PEERS/kubernetes/bin/kubectl" "$@"; }
in_node() { nsenter -t "$KUBE_INIT" -n -m -p "$@"; }
kube_daemon() { # PROGRAM [OPTION...]
	in_node "$@" >>"$KUBE/${1##*/}.log" 2>&1 &
	disown
}

kube_configure() {
	mkdir "$KUBE/cni"
	echo admin,admin,1,system:masters >"$KUBE/tokens"
	cat >"$KUBECONFIG" <<-END
	{ "apiVersion": "v1", "kind": "Config", "current-context": "test",
	  "contexts": [ { "name": "test", "context": { "cluster": "test", "user": "admin" } } ],
	  "users": [ { "name": "admin", "user": { "token": "admin" } } ],
	  "clusters": [ { "name": "test", "cluster":
	    { "server": "$KUBE_URL", "certificate-authority": "$KUBE/apiserver.crt" } } ] }
	END
	cat >"$KUBE/cni/pods.conflist" <<-END
	{ "cniVersion": "0.4.0", "name": "pods", "plugins": [ { "type": "ptp", "ipam":
	  { "type": "host-local", "subnet": "10.244.0.0/24", "routes": [ { "dst": "10.0.0.0/8" } ] } } ] }
	END
	cat >"$KUBE/containerd.toml" <<-END
	version = 2
	root = "$KUBE/containerd"
	[plugins."io.containerd.grpc.v1.cri"]
	sandbox_image = "localhost/pause:latest"
	disable_apparmor = true
	disable_cgroup = true
	restrict_oom_score_adj = true
	cni = { bin_dir = "/usr/lib/cni", conf_dir = "$KUBE/cni" }
	END
	# With protectKernelDefaults, the kubelet exits instead of changing any other sysctl.
	cat >"$KUBE/kubelet.json" <<-END
	{ "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
	  "protectKernelDefaults": true, "cgroupsPerQOS": false, "enforceNodeAllocatable": [],
	  "localStorageCapacityIsolation": false, "failSwapOn": false, "oomScoreAdj": 0,
	  "makeIPTablesUtilChains": false, "imageGCHighThresholdPercent": 100,
	  "evictionHard": { "memory.available": "1Mi" }, "volumePluginDir": "$KUBE/plugins",
	  "authentication": { "anonymous": { "enabled": true }, "webhook": { "enabled": false } },
	  "authorization": { "mode": "AlwaysAllow" }, "resolvConf": "",
	  "clusterDNS": ["$(ip_of node1)"], "clusterDomain": "cluster.local" }
	END
	printf '%s\n' '. {' 'kubernetes cluster.local {' "kubeconfig $KUBECONFIG" '}' '}' >"$KUBE/Corefile"
	openssl genrsa -out "$KUBE/key" 2048
}

# kube_import IMAGE: copies an image from Podman to the node.
kube_import() { podman save -q "$1" | in_node ctr -n k8s.io images import -; }
import_pause() {
	box_files | podman import -q -c 'ENTRYPOINT ["/bin/sleep", "infinity"]' - localhost/pause &&
	    kube_import localhost/pause
}

# kube_volumes COUNT: offers volumes that only the group 1000 can write to.
kube_volumes() {
	local dir
	for _ in $(seq "$1"); do
		dir=$(mktemp -d "$KUBE/volumeXXXXXX") && chgrp 1000 "$dir" && chmod 2770 "$dir" || return 1
		echo "{ \"apiVersion\": \"v1\", \"kind\": \"PersistentVolume\",
		    \"metadata\": { \"generateName\": \"volume-\" }, \"spec\": { \"local\": { \"path\": \"$dir\" },
		    \"capacity\": { \"storage\": \"10Gi\" }, \"accessModes\": [\"ReadWriteOnce\"],
		    \"nodeAffinity\": { \"required\": { \"nodeSelectorTerms\": [ { \"matchExpressions\":
		    [ { \"key\": \"kubernetes.io/hostname\", \"operator\": \"Exists\" } ] } ] } } } }"
	done | kubectl create -f -
}

kube_up() {
	local bin=$PEERS/clouds/bin outer
	mkdir "$KUBE" "$KUBE/sysctl"
	check "Kubernetes is configured" kube_configure
	on node1 sysctl -qw net.ipv4.ip_forward=1
	nsenter --net="/run/netns/$(ns node1)" unshare -p -f --mount-proc --kill-child \
	    sh -ec "$KUBE_MOUNTS" sh "$KUBE/sysctl" >>"$KUBE/init.log" 2>&1 &
	outer=$!
	disown
	eventually "the node has its own mounts" test -e "$KUBE/sysctl/ready" || return 1
	KUBE_INIT=$(pgrep -P "$outer")

	kube_daemon containerd -c "$KUBE/containerd.toml"
	kube_daemon "$bin/etcd" --data-dir /var/lib/etcd
	kube_daemon "$bin/kube-apiserver" --etcd-servers=http://127.0.0.1:2379 --cert-dir="$KUBE" \
	    --advertise-address="$(ip_of node1)" --service-cluster-ip-range=10.96.0.0/24 \
	    --service-account-{key,signing-key}-file="$KUBE/key" --service-account-issuer="$KUBE_URL" \
	    --token-auth-file="$KUBE/tokens" --authorization-mode=RBAC \
	    --kubelet-preferred-address-types=InternalIP
	eventually "containerd has the image for sandboxes" import_pause || return 1
	eventually "the API server listens" listens node1 6443 || return 1
	within $((2 * HANGS_S)) "and is ready" kubectl get --raw /readyz || return 1
	kube_daemon "$bin/kube-controller-manager" --kubeconfig="$KUBECONFIG" --leader-elect=false \
	    --secure-port=0 --root-ca-file="$KUBE/apiserver.crt" --flex-volume-plugin-dir="$KUBE/plugins" \
	    --service-account-private-key-file="$KUBE/key" --node-monitor-grace-period=10m
	kube_daemon "$bin/kube-scheduler" --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0
	kube_daemon "$PEERS/kubernetes/bin/coredns" -conf "$KUBE/Corefile"
	kube_daemon "$bin/kubelet" --config="$KUBE/kubelet.json" --kubeconfig="$KUBECONFIG" \
	    --hostname-override=node1 --node-ip="$(ip_of node1)"
	eventually "the node is ready" kubectl wait --for=condition=Ready --timeout=20s node/node1 &&
	    eventually "pods can be created" kubectl get serviceaccount/default configmap/kube-root-ca.crt
}

# runc must delete the containers, or their control groups would stay.
kube_down() {
	local runc="runc --root /run/containerd/runc/k8s.io"
	if [ -n "$KUBE_INIT" ]; then
		kill -KILL "$(pgrep --ns "$KUBE_INIT" --nslist pid -x kubelet)"
		in_node sh -c "$runc list -q | xargs -rn 1 $runc delete -f"
		kill_wait -KILL "$KUBE_INIT"
	fi 2>/dev/null
	podman_down
}
