/** The interface through which the routing sidecar controls a proxy. */
import type { BackendContext, DesiredBackends } from "./routingState";

export interface ProxyDriver {
  /**
   * Sets the backends that the leader reported. It returns promptly, and the driver keeps them
   * applied.
   */
  setBackends(backends: DesiredBackends, context: BackendContext): void | Promise<void>;
  /**
   * Set if the proxy can pause clients without errors. `setBackends` then resolves once the change is in
   * effect.
   */
  readonly canPauseClients?: true;
  /** Returns true while the planned switchover should wait for this proxy. */
  isPreparingSwitchover?(): boolean;
  /** Returns true if the proxy responds and has what it needs to accept clients. */
  isUp(): boolean;
  /** Closes client connections gradually. Never throws. */
  drain(): Promise<void>;
}

export type ProxyLogger = (message: string, fields?: object) => void;
