/*
 * The pages of the manual to which condition.def refers.  mk/doc-links checks
 * that they exist.
 */
#ifndef COMMON_PRIVSEP_CONDITION_PAGE_H
#define COMMON_PRIVSEP_CONDITION_PAGE_H

#define PAGE_API \
	"docs/troubleshooting.md#discoctl-cannot-reach-the-agent"
#define PAGE_BACKGROUND	"docs/troubleshooting.md#a-watch-or-a-log-file-fails"
#define PAGE_CONFIG	"docs/troubleshooting.md#run-doctor-first"
#define PAGE_DAEMON	"docs/troubleshooting.md#a-daemon-restarts-or-hangs"
#define PAGE_DATA	"docs/troubleshooting.md#the-data-directory-was-deleted"
#define PAGE_DISK	"docs/troubleshooting.md#a-disk-is-slow-or-full"
#define PAGE_FAILED \
	"docs/troubleshooting.md#a-running-node-is-reported-as-failed"
#define PAGE_FOUNDING	"docs/troubleshooting.md#new-servers-elect-no-leader"
#define PAGE_JOIN	"docs/troubleshooting.md#a-node-does-not-join"
#define PAGE_NEXT_START	"docs/troubleshooting.md#a-change-has-no-effect"
#define PAGE_REFUSED	"docs/troubleshooting.md#a-program-ignores-an-error"
#define PAGE_REMOVED	"docs/troubleshooting.md#a-service-has-disappeared"
#define PAGE_EXPIRED	"docs/troubleshooting.md#a-certificate-has-expired"
#define PAGE_SPLIT \
	"docs/troubleshooting.md#a-server-has-created-a-second-cluster"
#define PAGE_START	"docs/troubleshooting.md#the-agent-does-not-start"
#define PAGE_WRITES	"docs/troubleshooting.md#writes-fail-with-status-500"

#define PAGE_ACCESS	"docs/guides/access-control.md"
#define PAGE_BACKUPS	"docs/guides/secure-cluster.md"
#define PAGE_CLOCKS	"docs/concepts.md#wrong-clocks"
#define PAGE_CONSUL	"docs/reference/compatibility.md"
#define PAGE_CONTAINERS	"docs/guides/services.md#register-containers"
#define PAGE_DATACENTERS "docs/guides/datacenters.md"
#define PAGE_DIFFER	"docs/guides/recovery.md#if-the-servers-differ"
#define PAGE_DNS	"docs/guides/dns.md"
#define PAGE_EXTERNAL	"docs/guides/services.md#check-an-external-service"
#define PAGE_FEATURE_LOSS \
	"docs/guides/migrate-from-consul.md#if-the-data-uses-features-that-disco-lacks"
#define PAGE_HUBS \
	"docs/reference/ports.md#clients-that-reach-only-the-servers"
#define PAGE_IDENTITY	"docs/guides/operate.md"
#define PAGE_IMAGE	"docs/guides/install.md#build-a-container-image"
#define PAGE_LAST_RESORTS "docs/guides/last-resorts.md"
#define PAGE_IMPORT \
	"docs/guides/migrate-from-consul.md#if-doctor-reports-import-doubts"
#define PAGE_RECOVERY_RETRY \
	"docs/guides/recovery.md#if-the-recovery-gives-no-leader"
#define PAGE_RESTART	"docs/guides/restart.md"
#define PAGE_LEASES	"docs/guides/services.md#use-a-lease"
#define PAGE_NO_AGENT	"docs/guides/services.md#register-without-a-local-agent"
#define PAGE_LIMITS	"docs/reference/limits.md"
#define PAGE_LOST_WRITES "docs/guides/recovery.md#recover-lost-writes"
#define PAGE_MESH	"docs/guides/service-mesh.md"
#define PAGE_METRICS	"docs/reference/metrics.md#collectors"
#define PAGE_MIGRATION	"docs/guides/migrate-from-consul.md#if-a-standby-waits"
#define PAGE_NOMAD	"docs/guides/service-mesh-nomad.md"
#define PAGE_PORTS	"docs/reference/ports.md"
#define PAGE_QUORUM	"docs/guides/recovery.md"
#define PAGE_SANDBOX	"docs/guides/install.md#hardened-units-and-old-kernels"
#define PAGE_SECURITY	"docs/reference/security-model.md"
#define PAGE_SERVERS	"docs/guides/operate.md"
#define PAGE_SERVICES	"docs/guides/services.md"
#define PAGE_SHARED	"docs/reference/limits.md#shared-limits"
#define PAGE_TLS	"docs/guides/manual-security.md"
#define PAGE_UPGRADE	"docs/guides/upgrade.md"

#endif
