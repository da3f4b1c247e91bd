export const CONSOLE_ACTIONS = [
  ...["create", "change", "switchover", "backup", "restore"],
  // These apply to an operation or restore that is in progress.
  ...["cancel", "accept", "revert"],
] as const;

export interface ConsoleActionRequest {
  readonly action: string;
  readonly namespace: string;
  /** The name of the cluster, operation or restore. */
  readonly name: string;
  /** The fields that the user filled in or changed. */
  readonly fields: Readonly<Record<string, string>>;
}

export interface DryRunResponse {
  /** If set, no dry run was performed. */
  readonly missingInput?: string;
  readonly yaml: string;
  /** Admission warnings: the change plan and advice. */
  readonly warnings: readonly string[];
  readonly rejection?: string;
}

export interface AppliedResourceRef {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export interface ActionProgressResponse {
  readonly nowMs: number;
  readonly kind: string;
  readonly name: string;
  readonly cluster: string;
  readonly since?: string;
  readonly step: string;
  readonly detail?: string;
  readonly outcome?: { readonly succeeded: boolean; readonly result: string };
  readonly yaml: string;
  readonly followUpActions: readonly ("cancel" | "accept" | "revert")[];
}
