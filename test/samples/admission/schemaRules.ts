/** Lists every CEL rule in the CRD schemas, with a pattern that matches its message. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";

const CRDS = join(__dirname, "../../../crds");

export interface SchemaRule {
  readonly kind: string;
  /** The rule's message, or the expression that builds it. */
  readonly text: string;
  readonly pattern: RegExp;
}

interface RuleMessage {
  readonly message?: string;
  readonly messageExpression?: string;
}

interface Crd {
  readonly spec: {
    readonly names: { readonly kind: string };
    readonly versions: readonly { readonly schema: { readonly openAPIV3Schema: object } }[];
  };
}

/** Rules with the same message are listed once. */
export function listSchemaRules(): readonly SchemaRule[] {
  return readdirSync(CRDS).flatMap((file) => {
    const { spec } = load(readFileSync(join(CRDS, file), "utf8")) as Crd;
    const rules = spec.versions.flatMap(({ schema }) => collectRules(schema.openAPIV3Schema));
    const texts = new Map(rules.map((rule) => [rule.message ?? rule.messageExpression ?? "", rule]));
    return [...texts].map(([text, rule]) => ({
      kind: spec.names.kind,
      text,
      pattern: buildMessagePattern(rule),
    }));
  });
}

function collectRules(node: unknown): RuleMessage[] {
  if (typeof node !== "object" || node === null) return [];
  const own = (node as Record<string, unknown>)["x-kubernetes-validations"];
  const inner = Object.entries(node).filter(([key]) => key !== "x-kubernetes-validations");
  return [
    ...(Array.isArray(own) ? (own as RuleMessage[]) : []),
    ...inner.flatMap(([, value]) => collectRules(value)),
  ];
}

const escapeRegExp = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");

/**
 * Builds a pattern with a wildcard for each value. Anything in parentheses is a value: either a conditional
 * or the arguments of format().
 */
function buildMessagePattern({ message, messageExpression = "" }: RuleMessage): RegExp {
  const words: string[] = [];
  let depth = 0;
  for (const [token] of messageExpression.matchAll(/'[^']*'|[()]/g)) {
    if (token === "(") depth++;
    else if (token === ")") depth--;
    else if (depth === 0) words.push(token.slice(1, -1));
  }
  const source =
    message === undefined
      ? words.map(escapeRegExp).join(".*").replace(/%[ds]/g, ".*")
      : escapeRegExp(message);
  // The pattern is anchored, so that "cpu: must be ..." does not match "spec.resources.requests.cpu: must be
  // ...".
  return new RegExp(`(?:^|: )${source}$`);
}
