/** Flag definitions, including the kubectl flags that every command accepts. */

export interface Switch {
  readonly type: "boolean" | "string";
  /** One letter. */
  readonly short?: string;
  /** The description in the help, as complete sentences. */
  readonly help: string;
  /** The placeholder for the value in the help, such as INSTANCE. */
  readonly value?: string;
  /** The allowed values, which shell completion also offers. */
  readonly choices?: readonly string[];
  /** The value is optional and follows `=`. The bare flag means "true"; "false" and "none" mean absent. */
  readonly optionalValue?: true;
  /** May be given several times. */
  readonly multiple?: true;
}

export type Switches = Readonly<Record<string, Switch>>;

type ValueOf<S extends Switch> = S["type"] extends "boolean"
  ? boolean
  : S extends { readonly multiple: true }
    ? readonly string[]
    : string | undefined;

export type ValuesOf<S extends Switches> = { readonly [name in keyof S]: ValueOf<S[name]> };

export const FORMATS = ["wide", "yaml", "json", "name"] as const;
export type Format = (typeof FORMATS)[number];

/** The standard kubectl flags. */
export const COMMON = {
  namespace: { type: "string", short: "n", value: "NAMESPACE", help: "namespace of the cluster" },
  "all-namespaces": { type: "boolean", short: "A", help: "look in all namespaces" },
  output: { type: "string", short: "o", value: "FORMAT", choices: FORMATS, help: "format of the output" },
  context: { type: "string", value: "NAME", help: "context of the kubeconfig" },
  cluster: { type: "string", value: "NAME", help: "Kubernetes cluster of the kubeconfig" },
  user: { type: "string", value: "NAME", help: "user of the kubeconfig" },
  kubeconfig: { type: "string", value: "FILE", help: "kubeconfig to use" },
  as: { type: "string", value: "USER", help: "act as this user" },
  "as-group": { type: "string", value: "GROUP", multiple: true, help: "act as a member of this group" },
  "request-timeout": {
    type: "string",
    value: "TIME",
    help: "longest wait for an answer, as 30s; 0 = no limit",
  },
  v: {
    type: "string",
    short: "v",
    value: "LEVEL",
    help: "log level: 1 prints the context, 6 also each request",
  },
  help: { type: "boolean", short: "h", help: "explain the verb" },
} as const satisfies Switches;

export type CommonSwitches = ValuesOf<typeof COMMON>;
