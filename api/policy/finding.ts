export interface PolicyFinding {
  /** The path of a field of the MySQLCluster, or the kind of an object that is missing or unfit. */
  readonly field: string;
  /** A clause without a full stop. */
  readonly problem: string;
  /** One or more complete sentences. */
  readonly remedy: string;
}

export const findingUnless = (isMet: boolean, finding: PolicyFinding): PolicyFinding[] =>
  isMet ? [] : [finding];
