/** Simulates an online shop with a fluctuating load of orders, searches and occasional reports. */
import type { Connection } from "mysql2/promise";
import { connectAsApplication, type LoopbackCluster } from "../../process/cluster";
import { sleep, waitUntil } from "../../waits";

const CUSTOMER_COUNT = 8;
const LOAD_CYCLE_MS = 120_000;
const PRODUCT_COUNT = 500;

export class ShopWorkload {
  private isStopped = false;
  private readonly completion: Promise<unknown>;

  private constructor(private readonly cluster: LoopbackCluster) {
    this.completion = Promise.all([
      ...Array.from({ length: CUSTOMER_COUNT }, (_, at) =>
        this.repeatUntilStopped((client) => this.placeOrder(client, at)),
      ),
      this.repeatUntilStopped((client) => this.runReportQuery(client)),
    ]);
  }

  static async start(cluster: LoopbackCluster): Promise<ShopWorkload> {
    const createTables = async (): Promise<boolean> => {
      const client = await connectToPrimary(cluster);
      await client.query(
        "CREATE TABLE IF NOT EXISTS goods (id INT PRIMARY KEY, name VARCHAR(40), price INT)",
      );
      await client.query(
        "CREATE TABLE IF NOT EXISTS sales (id INT PRIMARY KEY AUTO_INCREMENT, good INT, who INT, at DATETIME)",
      );
      await client.query(
        `REPLACE INTO goods WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${PRODUCT_COUNT})
          SELECT i, CONCAT('good ', i), i % 97 FROM n`,
      );
      client.destroy();
      return true;
    };
    await waitUntil("the shop's tables", createTables, 120_000);
    return new ShopWorkload(cluster);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.completion;
  }

  /** Reconnects to the current primary after an error, like a client of the Service. */
  private async repeatUntilStopped(act: (client: Connection) => Promise<void>): Promise<void> {
    let client: Connection | undefined;
    while (!this.isStopped)
      try {
        client ??= await connectToPrimary(this.cluster);
        await act(client);
      } catch {
        client?.destroy();
        client = undefined;
        await sleep(100);
      }
    client?.destroy();
  }

  private async placeOrder(client: Connection, at: number): Promise<void> {
    const good = 1 + Math.floor(Math.random() * PRODUCT_COUNT);
    await client.query(
      `SELECT * FROM goods WHERE price BETWEEN ${good % 90} AND ${(good % 90) + 3} ORDER BY name`,
    );
    await client.beginTransaction();
    await client.query(`SELECT price FROM goods WHERE id = ${good} FOR UPDATE`);
    await client.query(`INSERT INTO sales (good, who, at) VALUES (${good}, ${at}, NOW())`);
    await client.commit();
    const loadFactor = (1 + Math.sin((2 * Math.PI * Date.now()) / LOAD_CYCLE_MS)) / 2;
    await sleep(20 + 200 * loadFactor);
  }

  private async runReportQuery(client: Connection): Promise<void> {
    await client.query(
      `SELECT g.name, COUNT(*) AS sold FROM sales o JOIN goods g ON g.id = o.good
        GROUP BY g.name ORDER BY sold DESC LIMIT 10`,
    );
    await sleep(2_000);
  }
}

async function connectToPrimary(cluster: LoopbackCluster): Promise<Connection> {
  const endpoint = await cluster.endpoint();
  if (!endpoint) throw new Error("the cluster has no primary");
  return connectAsApplication(endpoint.ip, 5_000);
}
