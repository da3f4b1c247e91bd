/** A statement that moves mysqld towards the declared state. */
export interface DeclaredStateChange {
  readonly sql: string;
  /** A description such as "INSERT on `shop`.* granted". */
  readonly description: string;
  readonly droppedUser?: string;
}
