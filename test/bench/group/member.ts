/** Lists the pods of a baseline and queries their MySQL servers by pod IP address. */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { getSandboxKubeClient } from "../../kit/cluster/read";
import type { KubeObject } from "../../../lib/kube/objects";
import { BASELINE_ADMIN_USER, BASELINE_MYSQL_PORT, type BaselineClusterRef } from "./config";
import { buildBaselinePodLabels } from "./manifests";
import { openConnection } from "../../kit/process/query";

export interface BaselinePod {
  readonly name: string;
  readonly uid: string;
  readonly ip: string;
  readonly node: string;
  readonly isTerminating: boolean;
}

interface PodObject extends KubeObject {
  readonly spec?: { readonly nodeName?: string };
  readonly status?: { readonly podIP?: string };
}

/** Returns the pods sorted by name. */
export async function listBaselinePods(ref: BaselineClusterRef): Promise<BaselinePod[]> {
  const query = {
    apiVersion: "v1",
    kind: "Pod",
    namespace: ref.namespace,
    labels: buildBaselinePodLabels(ref),
  };
  const pods = await getSandboxKubeClient().list<PodObject>(query);
  return pods
    .map(({ metadata, spec, status }) => ({
      name: metadata.name,
      uid: metadata.uid ?? "",
      ip: status?.podIP ?? "",
      node: spec?.nodeName ?? "",
      isTerminating: metadata.deletionTimestamp !== undefined,
    }))
    .sort((a, b) => a.name.localeCompare(b.name));
}

export interface BaselineCredentials {
  readonly password: string;
  readonly ca: string;
}

/** A session that connects on demand, and reconnects after an error or a change of the pod's address. */
export class BaselineMemberSession {
  private connection: Connection | undefined;

  constructor(
    readonly name: string,
    private ip: string,
    private readonly credentials: BaselineCredentials,
  ) {}

  get address(): string {
    return this.ip;
  }

  /** Updates the address after the pod was recreated. */
  setAddress(ip: string): void {
    if (ip === this.ip) return;
    this.ip = ip;
    this.close();
  }

  /** Throws on a MySQL error or a timeout. */
  async query(sql: string, timeoutMs = 1_000): Promise<RowDataPacket[]> {
    try {
      this.connection ??= await this.open(Math.min(timeoutMs, 1_000));
      const [rows] = await this.connection.query<RowDataPacket[]>({ sql, timeout: timeoutMs });
      return rows;
    } catch (cause) {
      this.close();
      throw cause;
    }
  }

  close(): void {
    this.connection?.destroy();
    this.connection = undefined;
  }

  private open(connectTimeout: number): Promise<Connection> {
    const { password, ca } = this.credentials;
    const user = BASELINE_ADMIN_USER;
    const access = { host: this.ip, port: BASELINE_MYSQL_PORT, user, password, ssl: { ca }, connectTimeout };
    return openConnection(access);
  }
}
