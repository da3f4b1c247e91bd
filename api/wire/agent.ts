/**
 * The agent's HTTP API. The agent, the controller and the CLI share the types in this folder.
 *
 * Port 9443 uses mutual TLS. Every endpoint except GET /v1/ping requires the agents' certificate, which the
 * controller also holds. A request that conflicts with the agent's state gets a 409 with the reason.
 *
 *   PUT  /v1/intent    Sets the desired state (intent.ts). Idempotent, and monotonic in (epoch, generation).
 *                      An older intent, or one for a different cluster than the volume's, gets a 409.
 *   GET  /v1/status    Returns the member's status (memberStatus.ts).
 *   GET  /v1/gone/9.7  Lists features in use that the given series has removed (upgradeCheck.ts).
 *   POST /v1/transfer  Starts a switchover, or returns why it cannot (transfer.ts).
 *   POST /v1/recover   Plans or executes a quorum recovery (recovery.ts).
 *   POST /v1/rebuild   Replaces this member's data with a clone, on the same volume (rebuild.ts). Returns 204.
 *   POST /v1/drain     Closes a switchover target's idle client connections. GET counts them (drain.ts).
 *   POST /v1/read-services  Tells the primary whether a replica is stale (readServices.ts).
 *   POST /v1/verify    Compares the members' data, using POST /v1/checksum and /v1/checksums (verification.ts).
 *   POST /v1/disk-test Starts a write test of the data volume (diskProbe.ts). Returns 204.
 *   POST /v1/site      Moves the writer role between two clusters (site.ts).
 *   POST /v1/skip      Skips or replaces the transaction that has stopped a migration (site.ts).
 *   POST /v1/restore   Performs a step of an in-place restore on this volume (restore.ts).
 *   PUT  /v1/agent     Replaces the agent's bundle, checked against header x-sha256, while mysqld keeps running.
 *   POST /v1/raft      Delivers a Raft message from a peer (raft.ts). Returns 204.
 *   GET  /v1/raft      With `Upgrade`, opens a connection for Raft messages (agent/peers/frameChannel.ts). Returns 101.
 *   POST /v1/publish   Writes an EndpointSlice for a leader that cannot reach the Kubernetes API. Returns 204.
 *   GET  /v1/primary-addresses  Reads the primary Service's addresses for such a member (publish.ts).
 *   POST /v1/service-probe    Connects through a Service for a member that has left it (publish.ts).
 *   GET  /v1/account-hosts    Lists the accounts' hosts for a former primary that forwards clients (drain.ts).
 *   POST /v1/drain/forwarded  Closes the idle sessions that a former primary has forwarded (drain.ts).
 *
 * Port 8080 is plain HTTP and read-only. It serves /livez, /readyz, /primary and /replica (200 or 503),
 * /metrics, /status, and /route for proxies (route.ts).
 */
export const AGENT_PORT = 9443;
export const AGENT_HEALTH_PORT = 8080;
export const MYSQL_PORT = 3306;
/**
 * The protocol of every Service port for MySQL. Without `appProtocol`, a mesh sidecar waits for the client's first
 * bytes to detect the protocol, while the client waits for the server's greeting.
 */
export const MYSQL_SERVICE_PROTOCOL = { protocol: "TCP", appProtocol: "tcp" } as const;
/** Between pods in Istio's ambient mode, a NetworkPolicy sees this port instead of the real one. */
export const ISTIO_TUNNEL_PORT = 15008;
/**
 * MySQL's administrative interface. Members replicate and clone through it, because it has no connection limit
 * and never presents an externally signed certificate (docs/adr/0017-an-entrance-for-members.md).
 */
export const MYSQL_ADMIN_PORT = 33062;
/** "Too many connections", which the administrative interface never returns. */
export const ER_CON_COUNT_ERROR = 1040;
