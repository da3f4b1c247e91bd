/** Creates schema objects on a Job's mysqld from the exact bytes of their definitions. */
import { createConnection, type Connection } from "mysql2/promise";
import { quoteIdentifier, quoteString } from "../../../api/mysql/quote";
import type { SchemaObjectKind } from "../../../api/kinds/migrationExclusions";
import { setStatementCharset } from "../../../lib/mysqlProtocol/mysql2Client";
import { getErrorMessage } from "../../../utils/errorMessage";
import { SQL_LOADER_ACCOUNT } from "../../dump/createDatadir";
import { quoteObjectName, type ExternalObjectDefinition, type QualifiedObjectName } from "../schema";
import { getMysqlErrno } from "../server";

export interface SchemaObject extends QualifiedObjectName {
  readonly kind: SchemaObjectKind;
  readonly table?: string;
  /** Assignments for the session variables with which the object was created. */
  readonly sessionSettings: readonly string[];
  readonly definition: Buffer;
  readonly databaseCollation?: ExternalObjectDefinition["databaseCollation"];
}

export interface ServerRejection {
  readonly errno: number;
  readonly message: string;
}

const UTF8_SESSION =
  "character_set_client=utf8mb4, character_set_results=utf8mb4, collation_connection=utf8mb4_0900_ai_ci";

/** The number of the binary character set, for which the driver sends each latin1 character as one byte. */
const BINARY_CHARSET = 63;

export class DefinitionSession {
  /** The system variables that the previous attempt assigned. */
  private assignedVariables: readonly string[] = [];

  private constructor(private readonly connection: Connection) {}

  static async use<T>(socketPath: string, work: (session: DefinitionSession) => Promise<T>): Promise<T> {
    const connection = await createConnection({
      socketPath,
      user: SQL_LOADER_ACCOUNT,
      charset: "BINARY",
      flags: ["-IGNORE_SPACE", "-LOCAL_FILES"],
    });
    connection.on("error", () => undefined);
    return work(new DefinitionSession(connection)).finally(() => connection.destroy());
  }

  /** @param overrides further session assignments */
  async create(
    object: SchemaObject,
    overrides: readonly string[] = [],
  ): Promise<ServerRejection | undefined> {
    const { original, current } = object.databaseCollation ?? {};
    const setCollation = async (name: string | undefined) =>
      name === undefined
        ? undefined
        : this.attempt(object, [], `ALTER DATABASE COLLATE ${quoteString(name)}`);
    const error =
      (await setCollation(original)) ??
      (await this.attempt(object, [...object.sessionSettings, ...overrides], object.definition));
    return (await setCollation(current)) ?? error;
  }

  /** Resolves a query on the view under the server's own sql_mode, which CREATE VIEW does not do. */
  probeView(view: SchemaObject): Promise<ServerRejection | undefined> {
    const select = Buffer.from(`SELECT * FROM ${quoteObjectName(view)}`).toString("hex");
    return this.attempt(
      view,
      ["transaction_read_only=ON", `@probe=_utf8mb4 X${quoteString(select)}`],
      "PREPARE probe FROM @probe",
    );
  }

  /** The driver follows changes of character_set_client, and would encode the bytes a second time. */
  private async send(sql: string | Buffer): Promise<void> {
    // The driver may still be asking the server for the character set after the previous statement.
    await this.connection.ping();
    setStatementCharset(this.connection, BINARY_CHARSET);
    await this.connection.query(Buffer.from(sql).toString("latin1"));
  }

  /** @throws Error naming the object if the connection is lost */
  private async attempt(
    object: SchemaObject,
    settings: readonly string[],
    statement: string | Buffer,
  ): Promise<ServerRejection | undefined> {
    try {
      await this.send(
        `SET ${[...this.assignedVariables.map((name) => `${name}=DEFAULT`), UTF8_SESSION].join(", ")}`,
      );
      await this.send(`USE ${quoteIdentifier(object.db)}`);
      if (settings.length > 0) await this.send(`SET ${settings.join(", ")}`);
      this.assignedVariables = settings.flatMap((assignment) => /^\w+/.exec(assignment) ?? []);
      await this.send(statement);
      return undefined;
    } catch (cause) {
      const errno = getMysqlErrno(cause);
      const message = Buffer.from(getErrorMessage(cause), "latin1").toString();
      if (errno !== undefined) return { errno, message };
      throw new Error(`lost the connection to mysqld while creating ${quoteObjectName(object)}: ${message}`, {
        cause,
      });
    }
  }
}
