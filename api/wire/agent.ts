/**
 * The agent's HTTP protocol, typed once for both ends: the controller and the CLI on one, the agent on the
 * other.
 *
 * Port 9443 (mutual TLS; all but GET /v1/ping want the agents' certificate, which is the controller's, too):
 *   PUT /v1/intent Intent → IntentAnswer; idempotent, monotonic in (epoch, generation); 409 for an older
 *                      one, and for one of another cluster than the volume's
 *   GET  /v1/status                 → MemberStatus
 *   GET  /v1/gone/9.7               → GoneAnswer: what is used here and that series no longer has
 *   POST /v1/transfer  Transfer     → TransferAnswer; leadership is handed over, or the reason why not
 *   POST /v1/recover   RecoverPlanRequest → RecoverPlan, RecoverExecuteRequest → Recovered; 409 with a reason
 *   POST /v1/verify, /v1/checksum → verification.ts
 *   POST /v1/site      SiteRequest → SiteAnswer; the writer of two clusters changes; 409 with a reason
 *   POST /v1/restore   RestoreRequest → RestoreAnswer; a restore in place on this volume; 409 with a reason
 *   PUT  /v1/agent     the agent's bundle, header x-sha256 → RenewAnswer; mysqld runs on; 409 with a reason
 *   POST /v1/raft      a message of agent/raft (peers only), 204
 *   GET  /v1/raft      with `Upgrade`: a connection for such messages (agent/peers/wire.ts), 101
 *   POST /v1/publish PublishRequest → 204; a leader without the Kubernetes API asks a peer to write for it
 *   Port 8080 (plain, read-only): /livez /readyz /primary /replica (200 or 503), /metrics, /status
 *   (MemberStatus), /route (route.ts, for proxies).
 */
export const AGENT_PORT = 9443;
export const HEALTH_PORT = 8080;
export const MYSQL_PORT = 3306;
/**
 * MySQL's administrative interface. Members replicate and clone through it if port 3306 presents an
 * externally signed certificate (docs/adr/0017-an-entrance-for-members.md).
 */
export const ADMIN_PORT = 33062;
